// Requests to the member that serves this page, and the status of the others.

import {percentEncoded} from './text.js';
import {authorization} from './token.js';

/** @import {ChangeResult, Explained, LogPage, Page, Status} from './types.d.ts' */

/** Why a request has failed, as a sentence. */
export class Refused extends Error {
  /**
   * @param {number} status Of HTTP; 0 if there was no answer.
   * @param {string} code
   * @param {string} message
   */
  constructor(status, code, message) {
    super(message);
    this.status = status;
    this.code = code;
  }

  /** Whether a change may have been done, or may be done later. */
  get isUnknown() {
    // Without a code, the answer is that of a proxy, which may have passed the change on.
    return this.code === 'outcome_unknown' || this.status === 504
           || (this.status >= 500 && !this.code);
  }
}

/** Longer than a member takes to answer with its default settings. */
const patience = 8000;

/** A member lets a value arrive this slowly, in bytes for each millisecond. */
const slowestUpload = 64;

/**
 * @param {Response} response
 * @returns {Promise<Refused>}
 */
async function refusal(response) {
  const body = await response.json().catch(() => ({}));
  return new Refused(response.status, String(body.error ?? ''),
                     String(body.message ?? `the answer is ${response.status} ${
                       response.statusText}`.trim()));
}

/**
 * Sends a request to the member that serves this page.
 * @param {string} path Relative to this page, which may be behind a proxy.
 * @param {RequestInit & {headers?: Record<string, string>}} [how]
 */
async function ask(path, how = {}) {
  const response = await fetch(path, {
    cache: 'no-store', signal: AbortSignal.timeout(patience), ...how,
    headers: {...authorization(), ...how.headers},
  }).catch(() => {
    const isRead = (how.method ?? 'GET') === 'GET' || path.endsWith('?dry_run');
    throw isRead
      ? new Refused(0, 'no_answer', 'this member does not answer')
      : new Refused(0, 'outcome_unknown', 'this member does not answer; the '
                    + 'change may or may not take effect');
  });
  if (!response.ok)
    throw await refusal(response);
  return response;
}

/**
 * Reads how a member is; throws if it does not answer.
 * @param {string} address Of its console; empty: that of this page.
 * @param {string | null} cluster A member answers pages of others only if they
 *   name its cluster.
 * @returns {Promise<{status: Status, explained: Explained[]}>}
 */
export async function readMember(address, cluster) {
  const read = async (/** @type {string} */ path) => {
    const response = await fetch(
      address ? `${address}${path}?cluster=${cluster}` : path,
      {cache: 'no-store', credentials: 'omit', headers: authorization(),
       signal: AbortSignal.timeout(1500)});
    if (!response.ok)
      throw await refusal(response);
    return response.json();
  };
  const [status, {findings: explained}] = await Promise.all(
    [read('status'), read('explain')]);
  return {status, explained};
}

// -- keys ---------------------------------------------------------------------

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
 * @param {Uint8Array} start
 * @param {boolean} isLocal Whether this member's copy is good enough.
 * @returns {Promise<Page>}
 */
export async function listKeys(prefix, start, isLocal) {
  const response = await ask(
    `kv?limit=50&prefix=${percentEncoded(prefix)}&start=${percentEncoded(start)}`
    + (isLocal ? '&consistency=local' : ''));
  return response.json();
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
 * Returns the first key that begins like this: the key itself, if it exists.
 * @param {Uint8Array} prefix
 */
export async function firstKey(prefix) {
  const response = await ask(`kv?limit=1&prefix=${percentEncoded(prefix)}`);
  return /** @type {Page} */ (await response.json()).items.at(0);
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

// -- the log and the members --------------------------------------------------

/**
 * @param {number} from
 * @param {number} limit
 * @returns {Promise<LogPage>}
 */
export async function readLog(from, limit) {
  return (await ask(`log?from=${from}&limit=${limit}`)).json();
}

/**
 * A change of the members.
 * @typedef {object} Change
 * @property {string} method
 * @property {string} path
 * @property {object} [body]
 */

/**
 * Changes the members.
 * @param {Change} change
 * @param {number | null} index The index of the members that the change was
 *   tried with; null: only try it.
 * @returns {Promise<ChangeResult>}
 */
export async function changeMembers({method, path, body}, index) {
  const response = await ask(index === null ? `${path}?dry_run` : path, {
    method, body: body && JSON.stringify(body),
    headers: index === null ? {} : {'If-Match': `"${index}"`}});
  return response.json();
}

/** @param {number} to */
export async function moveLeadership(to) {
  await ask('leadership', {method: 'POST', body: JSON.stringify({to})});
}
