// Says what is wrong with one member, why, and what helps. Pure functions.

import {advice} from './advice.js';
import {quorumOf, says} from './cluster.js';
import {History, mean, median} from './measures.js';
import {counted, duration} from './text.js';

/** @import {Cluster, MemberView} from './cluster.js' */

/**
 * @typedef {object} Finding
 * @property {'bad' | 'slow' | 'note'} level `bad`: something does not work;
 *   `slow`: it works, but not as well as it could.
 * @property {number | null} member The member it is about; null: the cluster.
 * @property {string} short A few words for the list of members.
 * @property {string} text
 * @property {string} help What follows, and what to do.
 * @property {'disk' | 'network' | 'log'} [cause] The measure that shows it.
 */

/**
 * A rule for one member. Each returns null if it does not apply.
 * @typedef {(x: MemberView, all: Cluster, history: History) => Finding | null}
 *   Rule
 */

/**
 * @param {MemberView} x
 * @param {Finding['level']} level
 * @param {string} short
 * @param {string} text
 * @param {string} help
 * @param {Finding['cause']} [cause]
 * @returns {Finding}
 */
function about(x, level, short, text, help, cause) {
  return {level, member: x.id, short, text: `Member ${x.id} ${text}`, help, cause};
}

/**
 * Compares a member with the others.
 * @param {MemberView} x
 * @param {Cluster} all
 * @param {(x: MemberView) => number | null | undefined} measure In milliseconds.
 * @param {number} least What is always fast enough.
 * @returns {{own: number, others: number | null} | null} Null if the member is
 *   not slow. `others` is null if there is nothing to compare it with.
 */
function slowness(x, all, measure, least) {
  const own = measure(x);
  const others = median(all.members.filter(y => y.id !== x.id)
    .flatMap(y => measure(y) ?? []));
  return typeof own === 'number' && own >= least
         && (others === null || own >= 4 * others) ? {own, others} : null;
}

/** @param {number | null} time */
const compared = time =>
  time === null ? '' : `; the others need ${duration(time)}`;

// -- members that do not answer -----------------------------------------------

/** What the loss of a member means for the others. @param {Cluster} all */
function spare(all) {
  const {needed, up} = quorumOf(all);
  if (up < needed || !all.leading)
    return '';
  return up === needed
    ? ' The others serve all requests, but if one more fails, the cluster stops.'
    : ' The others serve all requests.';
}

/** Whether a process answers at its address, but no connection comes of it.
 *  @param {MemberView} x */
export const isRefused = x => /\bTLS\b|certificate|^refused: /.test(x.refusal ?? '');

/** @param {MemberView} x @param {Cluster} all */
const isConnected = (x, all) =>
  all.members.some(y => says(y, ['member_silent', 'vote_missing'], x.id));

/**
 * Returns whether a member that is down has a process, so that starting it does not help.
 * @param {MemberView} x
 * @param {Cluster} all
 */
export const isRunning = (x, all) => isRefused(x) || isConnected(x, all);

/** @param {MemberView} x */
export const hasLostDirectory = x => /lost its directory/.test(x.refusal ?? '')
  || x.explained.some(y => y.code === 'no_cluster');

/** Whether it runs, but cannot stand in for another member yet. @param {MemberView} x */
export const catchesUp = x => !x.isNew && Boolean(
  x.status?.waiting_for || x.member.promote || x.peer?.state === 'snapshot'
  || x.explained.some(y => y.code === 'applying'));

/** @type {Rule} */
function emptied(x, all) {
  if (x.state !== 'down' || x.status || !hasLostDirectory(x))
    return null;
  return about(x, 'bad', 'no directory', 'runs, but has lost its directory.',
               `It needs a leader to get the data again.${spare(all)}`);
}

/** @type {Rule} */
function refused(x, all) {
  if (x.state !== 'down' || !isRefused(x))
    return null;
  return about(x, 'bad', 'no connection', `runs, but is not connected: ${x.refusal}.`,
    (/\bTLS\b|certificate/.test(x.refusal ?? '')
      ? advice.certificates
      : 'Look at its log, its arguments and its data directory.') + spare(all));
}

/** @type {Rule} */
function notStarted(x) {
  if (!x.isNew)
    return null;
  return about(x, 'note', 'has not joined yet',
    `was added, but has not joined yet${x.refusal ? ` (${x.refusal})` : ''}.`,
    `${advice.join(x.id)} If it runs, check that the others can reach it `
    + `at ${x.member.address}.`);
}

/** "for 9 s"; empty if that is not known. @param {MemberView} x */
const forHowLong = ({silence, wasHeard}) =>
  silence === null ? '' : ` for ${wasHeard ? '' : 'at least '}${duration(silence)}`;

/** @type {Rule} */
function cutOff(x, all) {
  // After a pause it answers this page before the leader has noticed.
  if (x.state !== 'down' || x.answersFor < 2500)
    return null;
  return about(x, 'bad', 'cut off from the leader',
    `runs, but the leader has not heard from it${forHowLong(x)}${
      x.refusal ? `, and cannot reach it at ${x.member.address}: ${x.refusal}` : ''}.`,
    'The network between them is interrupted or does not let the ports for peers '
    + `through, or the member listens elsewhere.${spare(all)}`);
}

/** @type {Rule} */
function down(x, all) {
  if (x.state !== 'down')
    return null;
  const short = `no answer${forHowLong(x)}`;
  if (isConnected(x, all))
    return about(x, 'bad', short,
      `hangs: it is connected, but has not answered${forHowLong(x)}.`,
      'Its process or its machine is paused or overloaded, or the network to it loses '
      + `everything.${spare(all)}`);
  const heard = x.silence === null ? ''
    : x.wasHeard ? ` It was last heard ${duration(x.silence)} ago.`
      : ' The present leader has never heard from it.';
  return about(x, 'bad', short,
    `does not answer.${heard}${x.refusal ? ` It cannot be reached: ${x.refusal}.` : ''}`,
    'Start it again with the same arguments, or look at its log and its '
    + `network.${spare(all)}`);
}

// -- slow members -------------------------------------------------------------

// The pauses of a machine are part of all times that are measured, also of those of its
// disk and its network. The answers to this page tell them apart. These need no disk, and
// a long way delays them all alike, while pauses delay each one by a different time.

/** @param {MemberView} x @param {string} [sign] */
const paused = (x, sign = 'it runs only now and then') =>
  about(x, 'slow', 'slow machine', `is slow because of its machine: ${sign}.`,
        'Its processor is probably busy or limited, or its process is paused again and '
        + 'again. Look at what else runs there, and at its CPU quota.');

/** Answers differ by less than this without a reason, in milliseconds. */
const noise = 10;

/**
 * Returns by how much the answers of a member are later than those of all others, in
 * milliseconds.
 * @param {MemberView} x
 * @param {Cluster} all
 * @param {(id: number) => number | undefined} measure
 */
const lateness = (x, all, measure) => (measure(x.id) ?? 0)
  - Math.max(0, ...all.members.filter(y => y !== x).map(y => measure(y.id) ?? 0));

/**
 * Returns whether the answers of a member show pauses that explain a time: they are
 * late, each by another time, and some come almost at once.
 * @param {MemberView} x
 * @param {Cluster} all
 * @param {History} history
 * @param {number} time In milliseconds.
 */
function pauses(x, all, history, time) {
  const late = lateness(x, all, id => history.answers(id)?.usual);
  return late >= Math.max(noise, time / 5)
    && (history.answers(x.id)?.swing ?? 0) >= Math.max(noise / 2, time / 10)
    && lateness(x, all, id => history.answers(id)?.quickest) < late / 2;
}

/**
 * Returns whether the newest answers of a member look like pauses that explain a time.
 * They may have just begun, or this page has just been opened.
 * @param {MemberView} x
 * @param {Cluster} all
 * @param {History} history
 * @param {number} time In milliseconds.
 */
function mayPause(x, all, history, time) {
  const own = history.newestAnswers(x.id);
  // With a token, some answers take two round trips. Few answers may be alike by chance.
  const typical = own.length < 6 ? Math.max(...own) : mean(own);
  const isSteady = own.length >= 3 && typical < 2 * Math.min(...own);
  return !isSteady && lateness(x, all, id => mean(history.newestAnswers(id)))
                      >= Math.max(noise, time / 8);
}

/**
 * Returns the finding of a rule, unless pauses may be why a member is slow.
 * @param {Finding} finding
 * @param {number} time What the rule has measured, in milliseconds.
 * @param {MemberView} x
 * @param {Cluster} all
 * @param {History} history
 */
function unlessPaused(finding, time, x, all, history) {
  if (pauses(x, all, history, time))
    return paused(x);
  // The leader measures all but the disk, so its own pauses count as well.
  if (finding.cause !== 'disk'
      && all.members.some(y => y.leads && pauses(y, all, history, time)))
    return null;
  if (mayPause(x, all, history, time))
    return about(x, 'slow', 'slow', 'is slow.',
                 'This page needs some more seconds to tell why.');
  return finding;
}

/** @type {Rule} */
function slowAnswers(x, all, history) {
  const others = all.members.filter(y => y.id !== x.id);
  const own = history.answers(x.id)?.slow ?? 0;
  // The slowest of them: the page reaches the member that serves it faster than others.
  const usual = Math.max(...others.map(y => history.answers(y.id)?.slow ?? 0));
  // From far away, every answer takes long.
  const distance = Math.max(...(x.leads ? others : [x]).map(y => history.distance(y.id)));
  if (own >= 100 && usual > 0 && own >= 4 * Math.max(usual, distance))
    return paused(x, `it answers this page after ${duration(own)}${compared(usual)}`);
  // Pauses of this length matter even if nothing else shows them.
  return usual > 0 && pauses(x, all, history, Math.max(200, distance)) ? paused(x) : null;
}

/** @type {Rule} */
function slowDisk(x, all, history) {
  const slow = slowness(x, all, y => {
    const times = history.disk(y.id);
    // The first writes after a start take longer, but not seconds.
    return times && (times.count >= 10 || times.count * times.mean >= 1000)
      ? times.mean : null;
  }, 10);
  // A write that waited while the process was paused says nothing about the disk.
  const wasPaused = (history.outage(x.id)?.ago ?? Infinity) < History.long;
  if (!slow || wasPaused)
    return null;
  const finding = about(x, 'slow', 'slow disk',
    `is slow because of its disk: storing a write takes ${duration(slow.own)}`
    + `${compared(slow.others)}.`,
    'Look for other programs that use this disk, or move the data directory to '
    + 'a faster one. '
    + (x.leads ? 'It leads, so writes wait for it: let another member lead.'
               : 'Requests at this member wait for it, those at others do not.'),
    'disk');
  return unlessPaused(finding, slow.own, x, all, history);
}

/** @type {Rule} */
function slowNetwork(x, all, history) {
  const slow = slowness(x, all, y => y.roundTrip, 20);
  if (!slow)
    return null;
  if (!x.status)
    return about(x, 'slow', 'slow answers',
      `takes ${duration(slow.own)} to answer the leader${compared(slow.others)}.`,
      'It is far away, its network is slow, or its machine runs only now and then. This '
      + 'page cannot ask it: open its own console.', 'network');
  const finding = about(x, 'slow', 'slow network',
    'is slow because of its network: from the leader and back takes '
    + `${duration(slow.own)}${compared(slow.others)}.`,
    'It may just be far away. If not, look at the network of its machine.',
    'network');
  return unlessPaused(finding, slow.own, x, all, history);
}

/** @type {Rule} */
function slowProcess(x, all, history) {
  const slow = slowness(x, all, y => y.acknowledges, 50);
  // Without writes, the time is that of the last ones.
  if (!slow || x.isStuck || !history.points.at(-1)?.values.get('write rate'))
    return null;
  const finding = about(x, 'slow', 'slow writes',
    `takes ${duration(slow.own)} to acknowledge a write${compared(slow.others)}.`,
    x.status ? 'Its network is fast, so its disk or its processor is busy.'
             : 'Its network is fast. This page cannot ask it about its disk: open '
               + 'its own console.');
  return unlessPaused(finding, slow.own, x, all, history);
}

// -- the log and the past -----------------------------------------------------

/** @type {Rule} */
function behind(x, _all, history) {
  const missing = x.behind ?? 0;
  const writes = history.points.at(-1)?.values.get('write rate') ?? 0;
  // Some entries are always on their way. Snapshots are explained by the leader.
  if (missing < Math.max(1000, writes) || x.peer?.state === 'snapshot')
    return null;
  const speed = history.approach(x.id);
  const left = speed > 0
    ? `It catches up in about ${duration(missing / speed * 1000)}.`
    : 'It does not catch up at the moment: it stores less than is written.';
  return about(x, 'slow', `${counted(missing, 'entry', 'entries')} behind`,
    `is ${counted(missing, 'entry', 'entries')} behind the leader.`, left, 'log');
}

/** @type {Rule} */
function wasSilent(x, _all, history) {
  const outage = history.outage(x.id);
  if (!outage || x.explained.some(y => y.level === 'error'))
    return null;
  const {ago, silence, refusal, hasRestarted} = outage;
  return hasRestarted
    ? about(x, 'note', 'has started again', `started again ${
      duration(ago)} ago, after ${duration(silence)} without an answer.`, '')
    : about(x, 'slow', `was silent for ${duration(silence)}`,
      `did not answer the leader for ${duration(silence)}, until ${duration(ago)} ago.`,
      refusal ? `It could not be reached: ${refusal}.`
        : 'Its process or its machine was paused or overloaded, or the network between '
          + 'them was interrupted.');
}

/** The first one that applies explains the others. */
const rules = [refused, notStarted, emptied, cutOff, down, slowAnswers, slowDisk,
               slowNetwork, slowProcess, behind, wasSilent];

/**
 * Returns what is wrong with a member; null if nothing is.
 * @type {Rule}
 */
export function findingOf(x, all, history) {
  for (const rule of rules) {
    const found = rule(x, all, history);
    if (found)
      return found;
  }
  return null;
}
