// Requests for leases. Their lists have no pages, so these functions avoid long ones.

import {ask, Refused} from './api.js';
import {bytesIn} from './key_api.js';

/** @import {Item, LeaseTime} from './store_types.d.ts' */

/** With more leases in the store, they are not listed. */
const mostLeases = 5000;

/** A longer list of the keys of a lease is not received. In bytes. */
const longestList = 2 ** 18;

/** The leases that had such a list. They are not asked again. @type {Set<string>} */
const tooLarge = new Set;

/**
 * Returns all leases by their ids; null if they are too many. Not for a token with a prefix.
 * @returns {Promise<Map<string, LeaseTime> | null>}
 */
export async function listLeases() {
  const metrics = await (await ask('metrics')).text();
  if (Number(metrics.match(/^kvnode_store_leases\b.* (\S+)$/m)?.[1]) > mostLeases)
    return null;
  /** @type {{leases: (LeaseTime & {id: string})[]}} */
  const {leases} = await (await ask('kv?leases')).json();
  return new Map(leases.map(({id, ...time}) => [id, time]));
}

/**
 * Returns null for a lease that has ended or is another tenant's; throws other errors.
 * @param {unknown} error
 */
function nullIfHidden(error) {
  if (error instanceof Refused && (error.status === 404 || error.status === 403))
    return null;
  throw error;
}

/**
 * Returns the keys of a lease; null if they are too many.
 * @param {string} id
 */
export async function keysOfLease(id) {
  if (tooLarge.has(id))
    return null;
  const response = await ask(`kv?lease=${id}`).catch(nullIfHidden);
  if (!response)
    return [];
  if (Number(response.headers.get('Content-Length')) > longestList) {
    tooLarge.add(id);
    await response.body?.cancel();
    return null;
  }
  /** @type {{items: Item[]}} */
  const {items} = await response.json();
  return items.map(x => bytesIn(x.key, x.key_base64));
}

/**
 * Returns the time of a lease, if it still exists. Only etcd's route leaves out its keys.
 * @param {string} id
 * @returns {Promise<LeaseTime | undefined>}
 */
export async function timeOfLease(id) {
  const how = {method: 'POST', body: JSON.stringify({ID: id})};
  const response = await ask('v3/lease/timetolive', how, true).catch(nullIfHidden);
  const {grantedTTL, TTL = 0} = await response?.json() ?? {};
  return grantedTTL && {ttl: Number(grantedTTL), remaining: Number(TTL)};
}
