// Reads keys as a tree whose folders end with a slash. The store has no folders: a list
// that runs into one goes on behind it, so the cost does not depend on what it contains.

import {noBytes, slash, startsWith} from './bytes.js';
import {countKeys, listKeys} from './key_api.js';
import {percentEncoded} from './text.js';

/** @import {Pair} from './store_types.d.ts' */

/**
 * A key or a folder.
 * @typedef {object} Branch
 * @property {Uint8Array} path The key, or the prefix of the folder.
 * @property {Pair} [pair] Absent for a folder.
 * @property {number} [count] How many keys the folder has, if that is known.
 * @property {Level} [inside] The first page of a folder that is open.
 */

/**
 * A page of the keys and folders with one prefix.
 * @typedef {object} Level
 * @property {Uint8Array} prefix
 * @property {Branch[]} branches
 * @property {Uint8Array | null} next Where the next page begins.
 * @property {number} [revision] That of the first answer; the others may be newer.
 */

/**
 * @typedef {object} How
 * @property {Set<string>} open The folders that are open, percent-encoded.
 * @property {AbortSignal} signal
 * @property {boolean} [isLocal]
 */

const pageSize = 50;

/** Lists always come with values. A page ends when it has cost so many bytes of them. */
const pageBytes = 2 ** 22;

/** Returns the first key after a folder. @param {Uint8Array} folder */
const behind = folder => Uint8Array.of(...folder.subarray(0, -1), slash + 1);

/**
 * @param {Branch | undefined} branch
 * @param {Uint8Array} key
 */
const contains = (branch, key) => branch && !branch.pair && startsWith(key, branch.path);

/**
 * @param {Level} level
 * @param {Pair} pair
 */
function add({prefix, branches}, pair) {
  const end = pair.key.indexOf(slash, prefix.length) + 1;
  if (!contains(branches.at(-1), pair.key))
    branches.push(end ? {path: pair.key.subarray(0, end)} : {path: pair.key, pair});
}

/**
 * Takes at most one request for each branch.
 * @param {Uint8Array} prefix
 * @param {Uint8Array} start
 * @param {How} how
 */
async function readLevel(prefix, start, {signal, isLocal}) {
  /** @type {Level} */
  const level = {prefix, branches: [], next: start};
  const {branches} = level;
  let limit = pageSize;
  let bytes = 0;
  while (level.next && branches.length < pageSize && bytes < pageBytes) {
    signal.throwIfAborted();
    const before = branches.length;
    const {pairs, next, revision} = await listKeys(prefix, {limit, start: level.next, isLocal});
    for (const pair of pairs) {
      add(level, pair);
      bytes += pair.value.length;
    }
    const last = branches[branches.length - 1];
    level.next = next && contains(last, next) ? behind(last.path) : next;
    level.revision ??= revision;
    // Among large folders, all keys of a list but the first are read in vain.
    limit = Math.min(4 * (branches.length - before), pageSize - branches.length);
  }
  return level;
}

/**
 * Reads a page, and the first pages of the open folders on it.
 * @param {Uint8Array} prefix
 * @param {Uint8Array} start
 * @param {How} how
 */
export async function readTree(prefix, start, how) {
  const level = await readLevel(prefix, start, how);
  const folders = level.branches.filter(x => !x.pair);
  // The tree also works where transactions do not, as before version 2 of the store.
  const counts = await countKeys(folders.map(x => x.path), how.isLocal).catch(() => []);
  for (const [i, folder] of folders.entries()) {
    folder.count = counts[i];
    if (how.open.has(percentEncoded(folder.path)))
      folder.inside = await readTree(folder.path, noBytes, how);
  }
  return level;
}
