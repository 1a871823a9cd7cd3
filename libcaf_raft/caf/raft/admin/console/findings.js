// Says in sentences what is wrong, why, and what helps. Pure functions.

import {advice} from './advice.js';
import {quorumOf} from './cluster.js';
import {catchesUp, findingOf, hasLostDirectory, isRefused, isRunning}
  from './member_findings.js';
import {capitalized, counted, members, number} from './text.js';

/** @import {Cluster, MemberView} from './cluster.js' */
/** @import {History} from './measures.js' */
/** @import {Finding} from './member_findings.js' */
/** @import {Explained} from './types.d.ts' */

// -- what members say ---------------------------------------------------------

/** @type {Record<Explained['level'], Finding['level']>} */
const levels = {error: 'bad', warning: 'slow', info: 'note'};

/**
 * Puts the id of a member where it speaks of itself.
 * @param {number} id
 * @param {string} text
 */
const named = (id, text) => text.replace(/(t|T)his member/g, (_, first) =>
  `${first === 'T' ? 'M' : 'm'}ember ${id}`);

/**
 * Adds what the members say themselves (docs/operate/explain.md). Each thing is said
 * once, and nothing about members that a finding explains already.
 * @param {Cluster} all
 * @param {Finding[]} found
 * @param {(code: string) => boolean} isAboutCluster
 * @returns {Finding[]}
 */
function explained(all, found, isAboutCluster) {
  const isKnown = (/** @type {number} */ id) => found.some(x => x.member === id);
  const waits = (/** @type {Explained} */ x) =>
    x.code === 'requests_wait' || x.code === 'commit_waits';
  // Requests wait because of another problem here, or as the leader says itself.
  const isEffect = (/** @type {MemberView} */ {id, explained}, /** @type {Explained} */ x) =>
    x.code === 'requests_wait'
    && (isKnown(id) || explained.some(y => y !== x && y.level === 'error')
        || all.members.some(y => x.members.includes(y.id) && y.explained.some(waits)));
  // A member that is paused or cut off misses the leader. If there is none, it was said.
  const isEcho = (/** @type {MemberView} */ {id}, /** @type {Explained} */ x) =>
    ['no_leader', 'vote_missing'].includes(x.code)
      ? isKnown(id) || found.some(y => y.short === 'no leader')
      : x.code === 'no_majority' && isKnown(id) && all.leading !== null;
  const said = new Set();
  // The leader knows most.
  return [...all.members].sort((x, y) => Number(y.leads) - Number(x.leads))
    .flatMap(member => member.explained.flatMap(x => {
      const {id, leads} = member;
      const topic = `${x.code} ${x.members}`;
      // A member that is being rebuilt is also down for a moment, but this is the cause.
      const isCause = x.code === 'member_diverged';
      if (said.has(topic) || (!isCause && x.members.length && x.members.every(isKnown))
          || isEffect(member, x) || isEcho(member, x))
        return [];
      // All others are about the member that says them.
      const isShared = x.members.length > 0 || x.code === 'change_in_progress'
        || isAboutCluster(x.code);
      if (isShared)
        said.add(topic);
      const text = named(id, x.text);
      const isClear = text !== x.text || (leads && isShared);
      // What the others say about someone is a problem of their own.
      return [{level: levels[x.level], member: (leads && x.members[0]) || id,
               short: x.code.replaceAll('_', ' '),
               cause: x.code === 'disk_stuck' ? 'disk' : undefined,
               text: isClear ? text : `Member ${id}: ${text}`,
               help: named(id, x.advice ?? '')}];
    }));
}

// -- the cluster --------------------------------------------------------------

/**
 * Says why there is no leader; null if there is one.
 * @param {Cluster} all
 * @returns {Finding | null}
 */
function withoutLeader(all) {
  const leader = all.members.find(x => x.leads);
  if (!all.isFormed || (leader && leader.state !== 'down'))
    return null;
  const finding = (/** @type {string} */ text, /** @type {string} */ help) =>
    ({level: /** @type {const} */ ('bad'), member: null, short: 'no leader', text, help});
  if (all.members.every(x => !x.status))
    return finding('No member answers this page.',
                   'They are down, or this computer has no connection to them.');
  const {voters, needed, up} = quorumOf(all);
  if (!hasMajority(all, x => !hasLostDirectory(x)))
    return finding(
      `The cluster cannot serve: it lacks the data of ${
        members(voters.filter(hasLostDirectory).map(x => x.id))}.`,
      advice.lostMajority);
  if (up < needed) {
    const missing = voters.filter(x => x.state === 'down');
    const names = members(missing.map(x => x.id));
    // Those that refuse connections may be a working majority.
    const who = missing.some(isRefused)
      ? capitalized(members(all.members.filter(x => x.status).map(x => x.id)))
      : 'The cluster';
    return finding(
      `${who} cannot serve: ${up} of ${voters.length} voters answer, and it needs `
      + `${needed}.`,
      missing.some(x => isRunning(x, all)) ? `It waits for ${names}.`
        : `Start ${names} again, or repair the network.`);
  }
  if (!hasMajority(all, x => x.state !== 'down' && !x.isStuck))
    return finding('The cluster cannot serve: too many voters cannot store a vote.',
                   'Look at their disks.');
  const asked = all.members.filter(x => x.status && x.member.voter);
  if (asked.length && asked.every(x => x.explained.some(y => y.code === 'no_majority')))
    return finding('The cluster cannot serve: the voters cannot reach each other.',
                   advice.noMajority);
  if (!hasMajority(all, x => x.state === 'up'))
    return finding(
      `No leader is known, and this page cannot ask ${members(
        voters.filter(x => x.state === 'unknown').map(x => x.id))}.`,
      'An election takes some seconds. If this lasts, too few voters work.');
  return finding(
    leader ? `Member ${leader.id} led and does not answer. The others elect a new leader.`
           : 'There is no leader. The members elect one.',
    'This takes some seconds. Requests wait, or are answered with 503.');
}

/**
 * @param {Cluster} all
 * @param {(x: MemberView) => boolean} counts
 */
function hasMajority(all, counts) {
  const {needed, up} = quorumOf(all, counts);
  return up >= needed;
}

/**
 * @param {History} history
 * @param {number} now
 * @returns {Finding | null}
 */
function unstable(history, now) {
  const count = history.elections(now);
  return count < 3 ? null : {
    level: 'slow', member: null, short: 'many elections',
    text: `There were ${number(count)} elections in the last minute.`,
    help: 'Unless leaders were stopped or handed over, processes or machines pause, or '
          + `the network loses messages. Then a longer ${advice.electionTimeout} helps.`,
  };
}

/**
 * Returns everything that deserves attention, the worst first.
 * @param {Cluster} all
 * @param {History} history
 * @param {number} now
 * @param {(code: string) => boolean} [isAboutCluster] For the codes of the application.
 */
export function findings(all, history, now, isAboutCluster = () => false) {
  const ofMembers = all.members.map(x => findingOf(x, all, history));
  const found = [withoutLeader(all), unstable(history, now), ...ofMembers]
    .filter(x => x !== null);
  const order = Object.values(levels);
  return [...found, ...explained(all, found, isAboutCluster)]
    .sort((x, y) => order.indexOf(x.level) - order.indexOf(y.level));
}

/**
 * Says why this page may get no answer from a member that runs. Browsers do not tell it.
 * @param {boolean} isEncrypted Whether this page came with TLS.
 */
export function whyNotAsked(isEncrypted) {
  return isEncrypted
    ? 'Probably this browser does not trust the authority of the certificates: import '
      + 'it (ca.crt), or open the console of each member once and accept its certificate. '
      + 'If that does not open, the console is at another address.'
    : 'The console may be at another address, or not open to this computer.';
}

/**
 * Sums up a cluster in which nothing is wrong.
 * @param {Cluster} all
 */
export function allIsWell(all) {
  const started = all.members.filter(x => !x.isNew);
  const unknown = started.filter(x => x.state === 'unknown').map(x => x.id);
  const count = counted(started.length, 'member');
  const late = started.filter(catchesUp).map(x => x.id);
  if (late.length)
    return `${capitalized(members(late))} ${late.length > 1 ? 'have' : 'has'} yet to `
           + `catch up. Member ${all.leader} leads.`;
  if (unknown.length)
    return `Member ${all.leader} leads ${count}. This page cannot ask ${members(unknown)}.`;
  if (started.length === 1)
    return all.members.length === 1 ? 'The only member is up.'
                                    : `Member ${all.leader} is up and leads.`;
  return `${capitalized(count)} are up and up to date. Member ${all.leader} leads.`;
}
