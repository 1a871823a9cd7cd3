import assert from 'node:assert/strict';
import {test} from 'node:test';

import {allIsWell, findings, whyNotAsked} from '../../libcaf_raft/caf/raft/admin/console/findings.js';
import {clusterOf, consoleAddress} from '../../libcaf_raft/caf/raft/admin/console/cluster.js';
import {History} from '../../libcaf_raft/caf/raft/admin/console/measures.js';
import {outcome} from '../../libcaf_raft/caf/raft/admin/console/member_dialog.js';

/** @import {Contact} from '../../libcaf_raft/caf/raft/admin/console/cluster.js' */
/** @import {Explained, Peer, Status} from '../../libcaf_raft/caf/raft/admin/console/types.d.ts' */

const now = 100_000;
const stage = {count: 100, p50: 900, p99: 900, max: 900, sum: 90_000};

/** Three members, of which member 1 leads. */
class Example {
  /** @type {Map<number, Contact>} */
  contacts = new Map([1, 2, 3].map(id => [id, {
    status: this.status(id), explained: [], at: now - 500, isUp: true,
    since: now - 10_000, took: 5}]));

  /** @param {number} id @returns {Status} */
  status(id) {
    return {
      id, role: id === 1 ? 'leader' : 'follower', term: 3, leader: 1,
      commit_index: 500, applied_index: 500, first_index: 1, last_index: 500,
      snapshot_index: 0, cluster_id: 'abc', waiting_for: null, trouble: null,
      members: [1, 2, 3].map(x => ({id: x, address: `h${x}:9021`, voter: true})),
      ...(id === 1 ? {peers: [2, 3].map(x => this.peer(x))} : {}),
      stages_us: {log: {store: stage}}, http: {connections: 1, requests: 1},
    };
  }

  /** @param {number} id @returns {Peer} */
  peer(id) {
    return {id, match_index: 500, next_index: 501, state: 'replicate',
            last_ack_ms: 50, round_trip_us: 300, usual_ack_us: 1200};
  }

  /** @param {number} id */
  of(id) {
    return /** @type {Contact} */ (this.contacts.get(id));
  }

  /** What the leader says about a member. @param {number} id */
  seen(id) {
    return /** @type {Peer} */ (this.of(1).status.peers?.find(x => x.id === id));
  }

  /** No answer for some time. @param {number} id @param {number} ms */
  loses(id, ms) {
    Object.assign(this.of(id), {isUp: false, at: now - ms});
    this.seen(id) && (this.seen(id).last_ack_ms = ms);
  }

  cluster() {
    return clusterOf(this.contacts, now);
  }

  /** Shows all of this to a page, some time ago. @param {History} to @param {number} ms */
  show(to, ms) {
    const contacts = new Map([...this.contacts].map(
      ([id, x]) => [id, {...x, at: x.at - ms, since: x.since - ms}]));
    to.add(contacts, clusterOf(contacts, now - ms), now - ms);
  }

  findings(history = new History) {
    this.show(history, 0);
    return findings(this.cluster(), history, now);
  }

  /** The texts and advices. */
  said(history = new History) {
    return this.findings(history).map(x => `${x.text} ${x.help}`);
  }
}

/**
 * What a member says of those that it cannot connect to.
 * @param {string} code
 * @param {number[]} ids
 * @returns {Explained}
 */
const misses = (code, ids, reason = 'Connection refused') => ({
  code, level: 'error', advice: 'Repair the network.', members: ids,
  text: `Missing: ${ids.map(x => `member ${x} at h${x}:9021 (${reason})`).join(', ')}.`});

/** @type {Explained} */
const elects = {code: 'no_leader', level: 'info', members: [], text: 'No leader is known.',
                advice: 'An election usually ends within 2.0 s.'};

/** No member leads, and only these have ever answered the page. @param {number[]} ids */
function leaderless(...ids) {
  const all = new Example;
  for (const [id, x] of all.contacts) {
    Object.assign(x.status, {role: 'pre_candidate', leader: null, peers: undefined});
    x.explained = [elects];
    if (!ids.includes(id))
      all.contacts.delete(id);
  }
  return all;
}

test('the consoles of others are as far apart as their ports for members', () => {
  const at = (/** @type {string} */ page, /** @type {string} */ home,
              /** @type {string} */ other) => consoleAddress(
    new URL(page), {id: 1, address: home, voter: true},
    {id: 2, address: other, voter: true});
  // The Procfile, the README, and one member on each machine.
  assert.equal(at('http://localhost:12380/#log', '127.0.0.1:12379',
                  '127.0.0.1:22379'), 'http://localhost:22380/');
  assert.equal(at('http://[::1]:8083/', '[::1]:9023', '[::1]:9021'),
               'http://[::1]:8081/');
  assert.equal(at('https://one.example:9121/', '10.0.0.1:9021', '10.0.0.2:9021'),
               'https://10.0.0.2:9121/');
  assert.equal(at('http://h/', 'a:9021', 'b:9022'), 'http://b:81/');
  assert.equal(at('http://h:1/', 'h:9021', 'h:9020'), '');
});

test('nothing is found where all is well', () => {
  const all = new Example;
  assert.deepEqual(all.findings(), []);
  assert.equal(allIsWell(all.cluster()),
               '3 members are up and up to date. Member 1 leads.');
});

test('a member that catches up is not called up to date', () => {
  for (const change of [(/** @type {Example} */ x) => { x.seen(3).state = 'snapshot'; },
                        (/** @type {Example} */ x) => { x.of(3).status.waiting_for = 'a'; }]) {
    const all = new Example;
    change(all);
    assert.equal(allIsWell(all.cluster()), 'Member 3 has yet to catch up. Member 1 leads.');
  }
});

test('voters without their directories are not told to start', () => {
  const all = leaderless(1);
  all.of(1).explained.push(misses('no_majority', [2, 3], 'it has lost its directory'));
  assert.match(all.said()[0], /lacks the data of members 2 and 3.*recover/);
  assert.doesNotMatch(all.said().join(), /Start it again/);
});

test('voters that are down do not count as spare ones after a change', () => {
  const result = {index: 1, losses_survived: 1,
                  members: [1, 3, 4].map(id => ({id, address: '', voter: true, leave: id === 3}))};
  assert.match(outcome(result, true, [2]), /1 voter may fail/);
  assert.match(outcome(result, true, [3]), /member 3\. If a further voter fails, the cluster stops/);
});

test('a slow disk is told from a slow network and a busy machine', () => {
  const disk = new Example;
  disk.of(3).status.stages_us.log.store = {...stage, p50: 210_000};
  disk.seen(3).usual_ack_us = 211_000;
  assert.match(disk.said()[0], /^Member 3 is slow because of its disk: .* 210 ms; the others need 0.9 ms\./);
  assert.equal(disk.findings().length, 1);
  const slowest = new Example;
  slowest.of(3).status.stages_us.log.store = {...stage, count: 4, p50: 3_000_000};
  assert.match(slowest.said()[0], /^Member 3 is slow because of its disk: .* 3 s;/);
  const network = new Example;
  Object.assign(network.seen(2), {round_trip_us: 250_000, usual_ack_us: 251_000});
  assert.match(network.said()[0], /^Member 2 is slow because of its network: .* 250 ms/);
});

test('a member that is down is not mistaken for one that this page cannot ask', () => {
  const down = new Example;
  down.loses(3, 12_000);
  assert.match(down.said()[0], /^Member 3 does not answer\. It was last heard 12 s ago\. .* if one more fails, the cluster stops/);
  const hidden = new Example;
  hidden.contacts.delete(3);
  assert.deepEqual(hidden.findings(), []);
  const cut = new Example;
  cut.seen(3).last_ack_ms = 9000;
  assert.match(cut.said()[0], /^Member 3 runs, but the leader has not heard from it/);
});

test('it is said why a member does not answer, as far as the others know', () => {
  const all = new Example;
  all.loses(3, 9000);
  /** @type {Explained} */
  const refused = {code: 'unreachable', level: 'warning', advice: '', members: [2, 3],
                   text: 'This member cannot reach member 2 at h2:9021 (No route to host), '
                         + 'member 3 at h3:9021 (Connection refused).'};
  all.of(1).explained = [refused];
  assert.match(all.said()[0], /^Member 3 does not answer\. .* cannot be reached: Connection refused\./);
  all.of(1).explained = [{...refused, code: 'member_silent', members: [3],
                          text: 'Member 3 has not answered for 9 s.'}];
  assert.match(all.said()[0], /^Member 3 hangs: .* for 9 s\. Its process or its machine is paused/);
  assert.equal(all.said().length, 1);
});

test('a member that has diverged is named, also while it is down', () => {
  const all = new Example;
  all.loses(3, 9000);
  for (const id of [1, 2])
    all.of(id).explained = [{code: 'member_diverged', level: 'warning', advice: '',
                             members: [3], text: 'The state of member 3 has diverged.'}];
  assert.equal(all.said().filter(x => x.includes('member 3 has diverged')).length, 1);
});

test('for a minute it is said that a member hung, or was started again', () => {
  const paused = new Example;
  const history = new History;
  paused.show(history, 30_000);
  paused.loses(3, 9000);
  paused.show(history, 20_000);
  // It answers this page again, but what the leader says is older.
  Object.assign(paused.of(3), {isUp: true, at: now - 100, since: now - 100});
  assert.match(paused.said(history)[0], /^Member 3 does not answer/);
  paused.seen(3).last_ack_ms = 50;
  // A write has waited all that time, but not for the disk.
  paused.of(3).status.stages_us.log.store = {...stage, count: 110, sum: 9_000_000};
  paused.show(history, -1000);
  const later = () => findings(paused.cluster(), history, now).map(x => x.text);
  assert.deepEqual(later(), ['Member 3 did not answer the leader for 9 s, until 1 s ago.']);
  paused.show(history, -20_000);
  assert.deepEqual(later(), ['Member 3 did not answer the leader for 9 s, until 20 s ago.']);
  paused.of(3).status.http = {connections: 1, requests: 0};
  paused.show(history, -21_000);
  assert.deepEqual(later(), ['Member 3 started again 21 s ago, after 9 s without an answer.']);
  // By now it has had more requests than before.
  paused.of(3).status.http = {connections: 1, requests: 900};
  paused.show(history, -40_000);
  assert.deepEqual(later(), ['Member 3 started again 40 s ago, after 9 s without an answer.']);
  paused.show(history, -70_000);
  assert.deepEqual(later(), []);
});

test('a machine that pauses again and again is named all the time', () => {
  const all = new Example;
  const history = new History;
  for (let i = 0; i < 30; ++i) {
    // More than half of its answers come at once.
    all.of(3).took = [5, 300, 5, 5, 200][i % 5];
    all.show(history, (i - 30) * 1000);
    if (i > 5)
      assert.match(all.said(history)[0] ?? '', /^Member 3 is slow because of its machine/);
  }
});

test('a machine that pauses again and again is not mistaken for a slow disk', () => {
  const all = new Example;
  const history = new History;
  all.of(3).status.stages_us.log.store = {...stage, p50: 50_000};
  all.of(3).took = 300;
  all.show(history, 2000);
  all.show(history, 1000);
  assert.match(all.said(history)[0], /^Member 3 is slow because of its machine: .* 300 ms; the others need 5 ms\./);
  // All answers take that long from far away.
  all.seen(3).round_trip_us = 150_000;
  assert.match(all.said(history)[0], /^Member 3 is slow because of its disk/);
});

/**
 * Returns what a page has found about a member, second by second.
 * @param {(all: Example, second: number) => void} measure
 */
function foundOverTime(measure) {
  const all = new Example;
  const history = new History;
  return Array.from({length: 40}, (_, second) => {
    measure(all, second);
    all.show(history, (39 - second) * 1000);
    return findings(all.cluster(), history, now).map(x => `${x.member} ${x.short}`).join();
  });
}

/** Where in a pause a request arrives, from 0 to 1. @param {number} second */
const phase = second => (0.5 + second * 0.618) % 1;

/** @type {Record<string, (all: Example, ms: number) => void>} */
const signs = {
  disk: (all, ms) => { all.of(3).status.stages_us.log.store = {...stage, p50: ms * 1000}; },
  network: (all, ms) => { all.seen(3).round_trip_us = ms * 1000; },
};

test('pauses of any length are never named as a slow disk or network', () => {
  for (const show of Object.values(signs))
    for (const pause of [50, 95, 200, 900])
      for (const from of [0, 20]) {
        const found = foundOverTime((all, second) => {
          if (second < from)
            return;
          all.of(3).took = 5 + pause * phase(second - from);
          if (from === 0 || second > from + 1)
            show(all, pause / 2);
        });
        assert.doesNotMatch(found.join(), /disk|network/, `${pause} ms from ${from} s`);
        assert.equal(found.at(-1), '3 slow machine');
      }
});

test('a slow disk or network is never named as pauses', () => {
  const slowDisk = foundOverTime((all, second) => {
    signs.disk(all, 30);
    // This page is busy, which delays all answers.
    all.contacts.forEach(x => { x.took = 5 + 50 * phase(second) + x.status.id; });
  });
  assert.deepEqual([...new Set(slowDisk)], ['3 slow disk']);
  for (const delay of /** @type {Array<(second: number) => number>} */ ([
    () => 150, x => x < 20 ? 0 : 150, x => x < 30 ? 150 : 0, x => 100 + 100 * phase(x)])) {
    const found = foundOverTime((all, second) => {
      signs.network(all, delay(second));
      // Before some requests, the browser asks whether it may send the token.
      all.of(3).took = 5 + delay(second) * (second % 5 ? 1 : 2);
    });
    assert.doesNotMatch(found.join(), /machine/);
    assert.equal(found[29], '3 slow network');
  }
});

test('a leader that others follow is not down, though this page cannot ask it', () => {
  const all = new Example;
  all.loses(1, 9000);
  assert.deepEqual(all.findings(), []);
  assert.match(allIsWell(all.cluster()),
               /^Member 1 leads 3 members\. This page cannot ask member 1/);
});

test('a leader that was late for this page has not failed to answer itself', () => {
  const all = new Example;
  const history = new History;
  all.of(1).at = now - 3000;
  all.show(history, 1000);
  all.of(1).at = now;
  assert.deepEqual(all.said(history), []);
});

test('a member is not behind because a new leader does not know it yet', () => {
  const all = new Example;
  all.seen(3).match_index = 0;
  assert.equal(all.cluster().members[2].behind, 0);
  all.contacts.delete(3);
  assert.equal(all.cluster().members[2].behind, null);
});

test('without a leader it is said whether one can be elected', () => {
  const all = new Example;
  all.loses(1, 2500);
  assert.match(all.said()[0], /^Member 1 led and does not answer\. The others elect/);
  all.loses(2, 9000);
  assert.match(all.said()[0], /^The cluster cannot serve: 1 of 3 voters answer, and it needs 2\. Start members 1 and 2/);
});

test('a page that is opened during an outage promises no election', () => {
  const gone = leaderless(3);
  gone.of(3).explained.push(misses('no_majority', [1, 2]));
  assert.match(gone.said()[0], /^The cluster cannot serve: 1 of 3 .* Start members 1 and 2/);
  assert.match(gone.said()[1], /^Member 1 does not answer\. It cannot be reached: Conn/);
  const hang = leaderless(3);
  hang.of(3).explained.push({...elects, code: 'vote_missing', members: [1, 2]});
  assert.match(hang.said()[0], /^The cluster cannot serve: .* It waits for members 1 and 2/);
  assert.match(hang.said()[1], /^Member 1 hangs/);
  const apart = leaderless(1, 2, 3);
  for (const [id, x] of apart.contacts)
    x.explained.push(misses('no_majority', [1, 2, 3].filter(y => y !== id)));
  assert.match(apart.said()[0], /the voters cannot reach each other/);
  const stuck = leaderless(1, 2, 3);
  for (const id of [1, 2])
    stuck.of(id).explained.push({...elects, code: 'disk_stuck', advice: null});
  assert.match(stuck.said()[0], /cannot store a vote/);
  assert.match(leaderless(3).said()[0], /this page cannot ask members 1 and 2/);
  for (const all of [gone, hang, apart, stuck])
    assert.doesNotMatch(all.said().join(), /elect one|usually ends|last heard/);
  assert.match(leaderless(2, 3).said()[0], /The members elect one/);
});

test('only voters are missed, and during a change also the previous ones', () => {
  const all = leaderless(3);
  all.of(3).explained = [misses('unreachable', [1, 2])];
  all.of(3).status.members[0].voter = false;
  assert.match(all.said()[0], /1 of 2 voters .* Start member 2 again/);
  all.of(3).status.members.forEach(
    x => Object.assign(x, {voter: x.id === 3, outgoing_voter: true}));
  assert.match(all.said()[0], /1 of 3 voters .* Start members 1 and 2/);
});

test('a page without a connection does not say that the members are down', () => {
  const all = new Example;
  [1, 2, 3].forEach(id => all.loses(id, 9000));
  assert.match(all.said()[0], /^No member answers this page\. .* no connection/);
});

test('certificates that are not trusted are not blamed on addresses or networks', () => {
  const reason = 'cannot be reached with TLS: the certificate is not valid (unknown ca)';
  const all = new Example;
  all.seen(3).last_ack_ms = 9000;
  all.of(1).explained = [misses('unreachable', [3], reason)];
  all.of(3).explained = [misses('no_majority', [1, 2], reason), elects];
  for (const isAsked of [true, false]) {
    all.of(3).isUp = isAsked;
    assert.deepEqual(all.findings().map(x => x.text),
                     [`Member 3 runs, but is not connected: ${reason}.`]);
    assert.match(all.said()[0], /an authority that the others trust/);
  }
  const alone = leaderless(3);
  alone.of(3).explained = all.of(3).explained;
  assert.match(alone.said()[0], /^Member 3 cannot serve: .* It waits for members 1 and 2/);
  assert.match(alone.said()[1], /an authority that the others trust/);
  assert.match(whyNotAsked(true), /^Probably this browser does not trust the authority/);
  assert.doesNotMatch(whyNotAsked(false), /authority/);
});

test('a member that nobody has heard was not heard last', () => {
  const all = new Example;
  const history = new History;
  all.contacts.delete(3);
  Object.assign(all.seen(3), {match_index: 0, round_trip_us: null, last_ack_ms: 9000});
  assert.match(all.said()[0], /^Member 3 does not answer\. The present leader has never/);
  all.of(1).status.members[2].voter = false;
  for (const since of [100, 9000]) {
    all.seen(3).last_ack_ms = since;
    assert.match(all.said(history).join(), /^Member 3 was added, but has not joined yet/);
    assert.match(allIsWell(all.cluster()), /^2 members are up/);
  }
  // Before its start it was not paused.
  Object.assign(all.seen(3), all.peer(3));
  assert.deepEqual(all.said(history), []);
});

test('a member that was down when the page was opened was not paused', () => {
  const all = new Example;
  const history = new History;
  all.contacts.delete(3);
  all.seen(3).last_ack_ms = 9000;
  all.of(1).explained = [misses('unreachable', [3])];
  all.show(history, 2000);
  all.of(1).explained = [];
  all.show(history, 1000);
  all.seen(3).last_ack_ms = 50;
  assert.match(all.said(history)[0], /ago\. It could not be reached: Connection refused/);
});

test('what members explain is said once, unless it is known already', () => {
  const all = new Example;
  /** @type {Explained} */
  const lacks = {code: 'unreachable', level: 'warning', advice: null, members: [3],
                 text: 'This member cannot reach member 3.'};
  all.of(1).explained = [lacks];
  all.of(2).explained = [lacks, {
    code: 'requests_wait', level: 'error', text: '7 requests wait at this member.',
    advice: 'Ask the leader.', members: [1]}];
  assert.deepEqual(all.said(), ['7 requests wait at member 2. Ask the leader.',
                                'Member 1 cannot reach member 3. ']);
  assert.deepEqual(all.findings().map(x => x.member), [2, 3]);
  all.loses(3, 5000);
  assert.equal(all.said().filter(x => x.includes('cannot reach')).length, 0);
});

test('it is not said that requests wait where the reason is said', () => {
  const all = new Example;
  /** @type {Explained} */
  const wait = {code: 'requests_wait', level: 'warning', advice: null, members: [1],
                text: 'Requests wait at this member.'};
  all.of(3).explained = [wait];
  assert.equal(all.said().length, 1);
  all.of(3).explained = [wait, {...wait, code: 'disk_stuck', level: 'error', members: [],
                                text: 'The disk has stored nothing for 3 s.'}];
  assert.match(all.said().join(), /^Member 3: The disk has stored nothing for 3 s\. [^,]*$/);
});

test('it is clear about whom a member speaks', () => {
  const all = new Example;
  /** @type {Explained} */
  const changes = {code: 'change_in_progress', level: 'info', advice: null,
                   members: [], text: 'The voters are being changed.'};
  for (const id of [1, 2, 3])
    all.of(id).explained = [changes];
  all.of(3).explained = [changes, {
    code: 'disk_stuck', level: 'error', text: 'The disk has stored nothing for 3 s.',
    advice: 'If it does not recover, stop this member.', members: []}];
  assert.deepEqual(all.said(), [
    'Member 3: The disk has stored nothing for 3 s. If it does not recover, stop '
    + 'member 3.',
    'The voters are being changed. ']);
});

test('a member that waits for its first cluster is shown', () => {
  const all = new Example;
  all.contacts.delete(2);
  all.contacts.delete(3);
  Object.assign(all.of(1).status, {members: [], role: 'follower', leader: null});
  all.of(1).explained = [{code: 'no_cluster', level: 'error', advice: '',
                          text: 'This member waits for member 2.', members: []}];
  assert.deepEqual(all.cluster().members.map(x => x.id), [1]);
  assert.deepEqual(all.said(), ['Member 1 waits for member 2. ']);
});

test('a member tells its version; otherwise those that are connected to it do', () => {
  const x = new Example;
  const versions = () => x.cluster().members.map(y => y.version);
  x.of(1).status.version = '0.2.0';
  x.loses(3, 10_000);
  assert.deepEqual(versions(), ['0.2.0', '0.1.0', null]);
  x.of(1).status.members[2].version = '0.2.1';
  assert.deepEqual(versions(), ['0.2.0', '0.1.0', '0.2.1']);
});
