// Requests to the member that serves this page, and the status of the others.

import {withGroup} from './address.js';
import {percentEncoded} from './text.js';
import {authorization} from './token.js';

/** @import {ChangeResult, Explained, GroupPage, LogPage, Status} from './types.d.ts' */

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

/**
 * Says what a failed change means.
 * @param {unknown} error
 * @param {boolean} [isInDoubt] Whether the outcome of an earlier attempt is unknown.
 */
export function failure(error, isInDoubt = false) {
  if (leavesDoubt(error))
    return `Not known: ${error.message}. Try again: it is not done twice.`;
  return notDone(`${error instanceof Refused ? error.message : error}.`, isInDoubt);
}

/**
 * @param {string} why
 * @param {boolean} isInDoubt As for `failure`.
 */
export const notDone = (why, isInDoubt) => isInDoubt
  ? `Not known: an earlier attempt may have been done, or be done later. This one was not: ${why}`
  : `Not done: ${why}`;

/**
 * @param {unknown} error
 * @returns {error is Refused & {isUnknown: true}}
 */
export const leavesDoubt = error => error instanceof Refused && error.isUnknown;

/** Longer than a member takes to answer with its default settings. */
export const patience = 8000;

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

/** The group that the console shows; null: the member chooses. @type {string | null} */
let group = null;

/** @param {string | null} next Its id or its name. */
export function useGroup(next) {
  group = next;
}

export const usedGroup = () => group;

/**
 * Sends a request to the member that serves this page, for the group that is shown.
 * @param {string} path Relative to this page, which may be behind a proxy.
 * @param {RequestInit & {headers?: Record<string, string>}} [how]
 * @param {boolean} [isRead] Whether it changes nothing.
 * @returns {Promise<Response>}
 */
export function ask(path, how = {}, isRead = !how.method) {
  return askNode(withGroup(path, group), how, isRead);
}

/** The same without a group. @type {typeof ask} */
export async function askNode(path, how = {}, isRead = !how.method) {
  const response = await fetch(path, {
    cache: 'no-store', signal: AbortSignal.timeout(patience), ...how,
    headers: {...authorization(), ...how.headers},
  }).catch(() => {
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
 * Reads the answer to a change, which may break off after its status.
 * @param {Response} response
 */
export const resultOf = response => response.json().catch(() => {
  throw new Refused(0, 'outcome_unknown', 'the answer was cut off; the change may have '
                    + 'taken effect');
});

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
      withGroup(address ? `${address}${path}?cluster=${cluster}` : path, group),
      {cache: 'no-store', credentials: 'same-origin', headers: authorization(),
       signal: AbortSignal.timeout(1500)});
    if (!response.ok)
      throw await refusal(response);
    return response.json();
  };
  const [status, {findings: explained}] = await Promise.all(
    [read('status'), read('explain')]);
  return {status, explained};
}

/**
 * Reads what tells this member's cluster from others. It needs no token.
 * @returns {Promise<string | null>} Null if the member is not healthy.
 */
export const readClusterTag = () =>
  fetch('health', {cache: 'no-store', signal: AbortSignal.timeout(1500)})
    .then(x => x.json()).then(x => x.cluster_tag ?? null).catch(() => null);

/**
 * Reads a page of the groups that run at this node.
 * @param {number} from The lowest id.
 * @param {number} limit
 * @param {Uint8Array} [prefix] Of their names.
 * @returns {Promise<GroupPage>}
 */
export async function readGroups(from, limit, prefix) {
  return (await askNode(`_api/groups?limit=${limit}${from ? `&from=${from}` : ''}${
    prefix?.length ? `&prefix=${percentEncoded(prefix)}` : ''}`)).json();
}

/** @returns {Promise<import('./types.d.ts').CatalogPlan>} */
export const readCatalog = async () => (await askNode('_api/catalog?limit=50')).json();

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
    headers: index === null ? {} : {'If-Match': `"${index}"`}}, index === null);
  return index === null ? response.json() : resultOf(response);
}

/** @param {number} to */
export async function moveLeadership(to) {
  await ask('leadership', {method: 'POST', body: JSON.stringify({to})});
}
