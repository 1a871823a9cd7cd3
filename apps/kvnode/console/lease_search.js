// Finds the leases of the keys with a prefix. The store has no such query, so this goes
// through the keys if they are few, or else through the leases if those are few.

import {startsWith} from './bytes.js';
import {firstKeys} from './key_api.js';
import {keysOfLease, listLeases} from './lease_api.js';

/** @import {LeaseTime} from './store_types.d.ts' */

/**
 * @typedef {object} Found
 * @property {Map<string, Uint8Array[]>} keys Those with the prefix, by their lease.
 * @property {Map<string, LeaseTime> | null} times Null if the leases were not listed.
 * @property {boolean} isComplete If not, keys and leases may be missing.
 */

/** So many keys are searched, with one request. */
const mostKeys = 5000;

/** So many leases are searched, with one request for each. */
const mostLeases = 100;

/**
 * @param {Uint8Array} prefix If it is empty, leases without keys are found, too.
 * @param {boolean} mayList Whether the token may list all leases.
 * @param {AbortSignal} signal
 * @returns {Promise<Found>}
 */
export async function findLeases(prefix, mayList, signal) {
  const first = await firstKeys(prefix, mostKeys);
  const times = mayList ? await listLeases() : null;
  /** @type {Found} */
  const found = {keys: new Map, times, isComplete: first.keys.length === first.count};
  for (const {key, lease} of first.keys)
    if (lease)
      keysIn(found, lease).push(key);
  if (!found.isComplete && times && times.size <= mostLeases)
    await searchLeases(found, prefix, signal);
  if (prefix.length === 0)
    times?.forEach((_, id) => keysIn(found, id));
  return found;
}

/**
 * Returns the keys of a lease, which is added if it is new.
 * @param {Found} found
 * @param {string} id
 */
function keysIn({keys}, id) {
  const result = keys.get(id) ?? [];
  keys.set(id, result);
  return result;
}

/**
 * @param {Found} found
 * @param {Uint8Array} prefix
 * @param {AbortSignal} signal
 */
async function searchLeases(found, prefix, signal) {
  found.isComplete = true;
  for (const id of found.times?.keys() ?? []) {
    signal.throwIfAborted();
    const keys = (await keysOfLease(id))?.filter(x => startsWith(x, prefix));
    if (!keys)
      found.isComplete = false;
    else if (keys.length > 0)
      found.keys.set(id, keys);
  }
}
