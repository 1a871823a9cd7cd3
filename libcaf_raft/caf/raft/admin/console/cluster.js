// Joins the answers of all members to one picture of the cluster. Pure functions.

/** @import {Explained, Member, Peer, Status} from './types.d.ts' */

/**
 * What this page knows of one member by itself.
 * @typedef {object} Contact
 * @property {Status} status Its last answer.
 * @property {Explained[]} explained What it said that it waits for.
 * @property {number} at When that arrived, in milliseconds.
 * @property {boolean} isUp Whether it answered the last request.
 * @property {number} since When it began to answer every request, in milliseconds.
 * @property {number} took How long it took to answer, in milliseconds.
 */

/**
 * A member as the page shows it.
 * @typedef {object} MemberView
 * @property {number} id
 * @property {Member} member
 * @property {Status | null} status Its own answer, unless that is outdated.
 * @property {Explained[]} explained What it says that it waits for.
 * @property {number} answersFor For how long it has answered this page, in milliseconds.
 * @property {boolean} isStuck Whether its disk stores nothing.
 * @property {Peer | null} peer What the leader says about it.
 * @property {boolean} leads
 * @property {string | null} version Null if nobody who answers is connected to it.
 * @property {'up' | 'down' | 'unknown'} state
 * @property {boolean} isNew Whether it was added and has never taken part.
 * @property {number | null} silence For how long nobody has heard from it, in
 *   milliseconds; null if that is not known.
 * @property {boolean} wasHeard Whether it was heard when the silence began. If not,
 *   that is when the leader began to listen.
 * @property {string | null} refusal Why others cannot connect to it, such as
 *   "Connection refused".
 * @property {number | null} behind How many entries of the leader it lacks.
 * @property {number | null} roundTrip From the leader and back, in milliseconds.
 * @property {number | null} acknowledges How long it usually takes to
 *   acknowledge entries, in milliseconds.
 */

/**
 * @typedef {object} Cluster
 * @property {boolean} isFormed Whether any member knows the others.
 * @property {number | null} leader The id of the leader; null if none is known.
 * @property {number} term
 * @property {Status | null} leading The leader's own answer.
 * @property {MemberView[]} members
 */

/** For how long an answer counts, in milliseconds. */
const fresh = 5000;

/** The leader hears from each member every 100 ms, unless settings say more. */
const silent = 2000;

/** After this time the others have noticed that their leader is gone. */
const forgotten = 5000;

/**
 * Returns where the console of another member should be. A status has only the
 * addresses for peers, so this assumes that the HTTP ports of two members are
 * as far apart as those.
 * @param {URL} page The address of this page.
 * @param {Member} home The member that serves it.
 * @param {Member} other
 */
export function consoleAddress(page, home, other) {
  const [from, to] = [home, other].map(({address}) => {
    const colon = address.lastIndexOf(':');
    return {host: address.slice(0, colon), port: Number(address.slice(colon + 1))};
  });
  const host = from.host === to.host ? page.hostname : to.host;
  const usual = page.protocol === 'https:' ? 443 : 80;
  const port = Number(page.port || usual) + to.port - from.port;
  return port > 0 && port < 65536 ? `${page.protocol}//${host}:${port}/` : '';
}

/**
 * Returns the newest answer that names members.
 * @param {Iterable<Contact>} contacts
 */
export function newest(contacts) {
  /** @type {Status | null} */
  let result = null;
  for (const {status} of contacts)
    if (status.members.length
        && (!result || status.term > result.term
            || (status.term === result.term
                && status.last_index > result.last_index)))
      result = status;
  return result;
}

/**
 * Returns whether a member says one of these things about another one.
 * @param {{explained: Explained[]}} x
 * @param {string[]} codes
 * @param {number} id
 */
export const says = (x, codes, id) =>
  x.explained.some(y => codes.includes(y.code) && y.members.includes(id));

/** The codes with which a member names those that it cannot connect to. */
export const noConnection = ['unreachable', 'leader_unreachable', 'no_majority'];

/**
 * @param {number} id
 * @param {Contact[]} current Those that answer this page.
 */
function refusalOf(id, current) {
  const reason = RegExp(`member ${id} at \\S+ \\((.+?)\\)(, member \\d|\\.$)`);
  // The leader first.
  return [...current].sort((x, y) => Number(!x.status.peers) - Number(!y.status.peers))
    .flatMap(x => x.explained).filter(x => noConnection.includes(x.code))
    .map(x => x.text.match(reason)?.[1]).find(x => x) ?? null;
}

/**
 * @param {number} id
 * @param {Status | null} status Its own answer.
 * @param {Contact[]} current Those that answer this page.
 */
function versionOf(id, status, current) {
  // Later versions say which they are.
  if (status)
    return status.version ?? '0.1.0';
  return current.flatMap(x => x.status.members)
    .find(x => x.id === id && x.version)?.version ?? null;
}

/**
 * @param {Member} member
 * @param {Contact | undefined} contact
 * @param {Peer | null} peer
 * @param {Contact[]} current
 * @param {number} now
 * @returns {Pick<MemberView, 'state' | 'isNew' | 'silence' | 'wasHeard'>}
 */
function lifeOf({id, voter, incarnation}, contact, peer, current, now) {
  // It may answer this page, but the cluster needs the way to the leader.
  const silence = peer ? peer.last_ack_ms : contact ? now - contact.at : null;
  const wasHeard = peer ? peer.match_index > 0 || Boolean(peer.round_trip_us)
                        : contact !== undefined;
  const isNew = !voter && !incarnation && !wasHeard && !contact;
  // This page may just have no way to a member. So it counts what the others say.
  const isMissed = !wasHeard && current.length > 0
    && (current.every(x => says(x, noConnection, id))
        || current.some(x => says(x, ['vote_missing'], id)));
  return {isNew, silence, wasHeard,
          state: isNew || isMissed ? 'down' : silence === null ? 'unknown'
            : silence < silent ? 'up' : 'down'};
}

/** @param {number | null | undefined} us */
const inMs = us => typeof us === 'number' ? us / 1000 : null;

/**
 * @param {Map<number, Contact>} contacts By the id of the member.
 * @param {number} now In milliseconds.
 * @returns {Cluster}
 */
export function clusterOf(contacts, now) {
  const isCurrent = (/** @type {Contact} */ x) => x.isUp && now - x.at < fresh;
  const current = [...contacts.values()].filter(isCurrent);
  const known = newest(current) ?? newest(contacts.values());
  const leading = newest(current.filter(x => x.status.role === 'leader'));
  const isNewest = leading && leading.term >= (known?.term ?? 0);
  const leader = isNewest ? leading.id : known?.leader ?? null;
  const end = isNewest ? leading.last_index : null;
  // Members that wait for their first cluster only know themselves.
  const all = known?.members
    ?? [...contacts.keys()].map(id => ({id, address: '', voter: true}));
  const members = all.map(member => {
    const contact = contacts.get(member.id);
    const answer = contact && isCurrent(contact) ? contact : null;
    const status = answer?.status ?? null;
    const peer = isNewest
      ? leading.peers?.find(x => x.id === member.id) ?? null : null;
    const leads = member.id === leader;
    // A new leader does not know yet what the others have: that is 0.
    const stored = leads ? end : peer?.match_index || status?.last_index;
    const life = lifeOf(member, contact, peer, current, now);
    const isFollowed = leads && (life.silence ?? 0) > forgotten
      && current.some(x => x.status.leader === member.id && x.status.term === known?.term
                           && !says(x, noConnection, member.id));
    return {
      id: member.id, member, status, explained: answer?.explained ?? [],
      answersFor: answer ? now - answer.since : 0,
      isStuck: answer?.explained.some(x => x.code === 'disk_stuck') ?? false,
      peer, leads, refusal: refusalOf(member.id, current),
      version: versionOf(member.id, status, current),
      ...life,
      // Only this page does not hear from a leader that others follow.
      state: isFollowed ? 'unknown' : life.state,
      behind: end === null || stored === undefined || stored === null
        ? null : Math.max(end - stored, 0),
      // What was measured before a member was lost says nothing about it.
      roundTrip: life.state === 'down' ? null : inMs(peer?.round_trip_us),
      acknowledges: inMs(peer?.usual_ack_us),
    };
  });
  return {isFormed: known !== null, leader, term: known?.term ?? 0,
          leading: isNewest ? leading : null, members};
}

/**
 * Returns the voters, how many of them the cluster needs, and how many are up. Those
 * that are not known to be down count as up. During a change, the previous voters need a
 * majority, too: the result is about those that are worse off.
 * @param {Cluster} cluster
 * @param {(x: MemberView) => boolean} [isUp]
 */
export function quorumOf({members}, isUp = x => x.state !== 'down') {
  const [next, previous] = [members.filter(x => x.member.voter),
                            members.filter(x => x.member.outgoing_voter)]
    .map(voters => ({voters, needed: Math.floor(voters.length / 2) + 1,
                     up: voters.filter(isUp).length}));
  return previous.voters.length && previous.up - previous.needed < next.up - next.needed
    ? previous : next;
}
