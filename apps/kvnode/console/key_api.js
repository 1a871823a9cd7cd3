// Requests for keys.

import {ask, patience, Refused, resultOf} from './api.js';
import {base64, isSame, noBytes} from './bytes.js';
import {bytesOf, percentEncoded, unescaped, utf8} from './text.js';

/** @import {Item, KeyInfo, Page, Pair} from './store_types.d.ts' */

/** A member lets a value arrive this slowly, in bytes for each millisecond. */
const slowestUpload = 64;

/**
 * Decodes a field that an answer has either as text or in base64.
 * @param {string | undefined} text
 * @param {string | undefined} encoded
 */
export const bytesIn = (text, encoded) =>
  typeof text === 'string' ? utf8(text) : bytesOf(encoded ?? '');

/**
 * @param {Item} item As a transaction returns it.
 * @returns {Pair}
 */
const pairOf = ({key, key_base64, value, value_base64, ...numbers}) =>
  ({key: bytesIn(key, key_base64), value: bytesIn(value, value_base64), ...numbers});

/**
 * Returns the prefix of the token. No route tells it, but the text of a refusal does.
 * @param {Refused | null} refusal
 */
export const prefixOfToken = refusal =>
  unescaped(refusal?.message.match(/keys that begin with '(.*)'$/s)?.[1] ?? '');

/** @param {Uint8Array} key */
function pathOf(key) {
  const path = percentEncoded(key);
  // Browsers take these two for steps between folders, however they are encoded.
  if (path === '.' || path === '..')
    throw new Refused(0, 'bad_request', `a browser cannot address the key ${path}`
                      + '; use kvctl');
  return `kv/${path}`;
}

/**
 * @param {Uint8Array} prefix
 * @param {{limit: number, start?: Uint8Array, isLocal?: boolean}} how With `isLocal`,
 *   this member's copy is good enough.
 * @returns {Promise<Page>}
 */
export async function listKeys(prefix, {limit, start = noBytes, isLocal}) {
  const response = await ask(
    `kv?limit=${limit}&prefix=${percentEncoded(prefix)}&start=${percentEncoded(start)}`
    + (isLocal ? '&consistency=local' : ''));
  const {items, next, next_base64, revision} = await response.json();
  const pairs = /** @type {Item[]} */ (items).map(
    ({value, ...rest}) => pairOf({...rest, value_base64: value}));
  return {pairs, next: next || next_base64 ? bytesIn(next, next_base64) : null, revision};
}

/** A member sends an event every few seconds; after this many milliseconds it is gone. */
const longestSilence = 15000;

/**
 * Waits until keys may have changed: for the first change after a revision, or the end of
 * the stream. It then closes the stream, so a busy store sends no more than a quiet one.
 * EventSource cannot send a token.
 * @param {Uint8Array} prefix
 * @param {number} revision
 * @param {AbortSignal} signal
 * @throws {Refused} If the member does not begin a stream.
 */
export async function awaitChange(prefix, revision, signal) {
  const own = new AbortController;
  const close = () => own.abort();
  signal.addEventListener('abort', close);
  let timer = setTimeout(close, longestSilence);
  try {
    const {body} = await ask(
      `kv?watch&values=false&prefix=${percentEncoded(prefix)}&from=${revision + 1}`,
      {signal: own.signal});
    const reader = body?.pipeThrough(new TextDecoderStream).getReader();
    // The beginning of a line may have come with the part before.
    for (let text = '\n'; !/\nevent: (change|compacted)\n/.test(text);) {
      const part = await reader?.read().catch(() => null);
      if (!part || part.done)
        break;
      text = text.slice(-20) + part.value;
      clearTimeout(timer);
      timer = setTimeout(close, longestSilence);
    }
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', close);
    close();
  }
}

/**
 * Reads a key; null if it does not exist. Only a list tells its lease in all versions.
 * @param {Uint8Array} key
 */
export async function readKey(key) {
  const {pairs} = await listKeys(key, {limit: 1});
  return pairs.find(x => isSame(x.key, key)) ?? null;
}

/**
 * Writes a key, if it still has the given version.
 * @param {Uint8Array} key
 * @param {Uint8Array} value
 * @param {number} version 0: only if the key does not exist.
 * @param {string} [lease] The lease that the key has, and keeps.
 */
export async function writeKey(key, value, version, lease) {
  const body = new Blob([/** @type {Uint8Array<ArrayBuffer>} */ (value)]);
  await ask(pathOf(key) + (lease ? `?lease=${lease}` : ''), {
    method: 'PUT', body,
    signal: AbortSignal.timeout(patience + Math.ceil(body.size / slowestUpload)),
    headers: version ? {'If-Match': `"${version}"`} : {'If-None-Match': '*'}});
}

/**
 * Deletes a key, if it still has the given version.
 * @param {Uint8Array} key
 * @param {number} version
 */
export async function deleteKey(key, version) {
  await ask(pathOf(key),
            {method: 'DELETE', headers: {'If-Match': `"${version}"`}});
}

// -- transactions -------------------------------------------------------------

/**
 * Runs up to 128 `get` parts of a transaction.
 * @param {object[]} gets
 * @param {boolean} [isLocal]
 * @returns {Promise<{pairs: Pair[], count: number, revision: number}[]>} `count` is that
 *   of all keys in the range.
 */
export async function readRanges(gets, isLocal) {
  if (gets.length === 0)
    return [];
  const body = JSON.stringify({then: gets.map(get => ({get}))});
  const response = await ask(isLocal ? 'txn?consistency=local' : 'txn',
                             {method: 'POST', body}, true);
  /** @type {{revision: number, results: {get: {count: number, items?: Item[]}}[]}} */
  const {results, revision} = await response.json();
  return results.map(
    ({get: {items = [], count}}) => ({pairs: items.map(pairOf), count, revision}));
}

/**
 * Counts the keys with each prefix. The store does that without visiting them.
 * @param {Uint8Array[]} prefixes
 * @param {boolean} [isLocal]
 */
export async function countKeys(prefixes, isLocal) {
  const gets = prefixes.map(x => ({prefix_base64: base64(x), items: false}));
  return (await readRanges(gets, isLocal)).map(x => x.count);
}

/**
 * Returns the first keys with a prefix, and how many there are in all.
 * @param {Uint8Array} prefix
 * @param {number} limit
 * @returns {Promise<{keys: KeyInfo[], count: number, revision: number}>}
 */
export async function firstKeys(prefix, limit) {
  const [{pairs, count, revision}] = await readRanges(
    [{prefix_base64: base64(prefix), limit, values: false}]);
  return {keys: pairs, count, revision};
}

/**
 * Deletes all keys with a prefix, unless one of them was written after a revision.
 * @param {Uint8Array} prefix
 * @param {number | null} revision Null: in any case.
 * @returns {Promise<number | null>} How many were deleted; null if one was written.
 */
export async function deletePrefix(prefix, revision) {
  const keys = {prefix_base64: base64(prefix)};
  const body = JSON.stringify({
    if: revision === null ? [] : {...keys, version: {less: revision + 1}},
    then: {delete: keys}});
  const {succeeded, results} = await resultOf(await ask('txn', {method: 'POST', body}));
  return succeeded ? results[0].delete.count : null;
}
