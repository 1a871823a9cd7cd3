// The list of keys follows changes. The member and the clock are simulated.

import assert from 'node:assert/strict';
import {afterEach, beforeEach, test} from 'node:test';

import {Keys} from '../../apps/kvnode/console/keys.js';

/** @import {Tree} from '../../libcaf_raft/caf/raft/admin/console/types.d.ts' */

const real = {fetch, setTimeout, clearTimeout, performance};

/** The text of a part of the page. @param {Tree | string} x @returns {string} */
const textOf = x => typeof x === 'string' ? x : x.children.map(textOf).join(' ');

/** Lets everything happen that needs no time. */
async function settle() {
  for (let i = 0; i < 20; ++i)
    await new Promise(resolve => { setImmediate(resolve); });
}

class Stage {
  keys = new Keys(() => {}, {edit() {}, create() {}, deleteAll() {}});
  /** Of the store; undefined: it has no history. @type {number | undefined} */
  revision = 7;
  listStatus = 200;
  watchStatus = 200;
  lists = 0;
  /** @type {{path: string, signal?: AbortSignal | null, to?: ReadableStreamDefaultController}[]} */
  watches = [];
  now = 0;
  /** @type {Set<{at: number, run: () => void}>} */
  timers = new Set;

  /** @param {string} path @param {RequestInit} how */
  async fetch(path, {signal}) {
    if (!path.startsWith('kv?watch')) {
      ++this.lists;
      return new Response(JSON.stringify({
        items: [{key: `key-${this.revision}`, value: '', version: 1}],
        next: null, revision: this.revision}), {status: this.listStatus});
    }
    if (this.watchStatus !== 200) {
      this.watches.push({path});
      return new Response('{}', {status: this.watchStatus});
    }
    return new Response(new ReadableStream({start: to => {
      this.watches.push({path, signal, to});
      signal?.addEventListener('abort', () => to.error(signal.reason));
    }}));
  }

  /** The paths of the streams that are open. */
  get open() {
    return this.watches.filter(x => x.signal?.aborted === false).map(x => x.path);
  }

  get text() {
    return textOf(this.keys.view());
  }

  /** @param {string[]} parts */
  async send(...parts) {
    for (const x of parts)
      this.watches.at(-1)?.to?.enqueue(new TextEncoder().encode(x));
    await settle();
  }

  /** @param {number} ms */
  async pass(ms) {
    await settle();
    this.now += ms;
    for (const x of [...this.timers])
      if (x.at <= this.now && this.timers.delete(x))
        x.run();
    await settle();
  }
}

/** @type {Stage} */
let stage;

beforeEach(() => {
  stage = new Stage;
  Object.assign(globalThis, {
    performance: {now: () => stage.now},
    fetch: stage.fetch.bind(stage),
    setTimeout: (/** @type {() => void} */ run, /** @type {number} */ ms) => {
      const timer = {at: stage.now + ms, run};
      stage.timers.add(timer);
      return timer;
    },
    clearTimeout: (/** @type {{at: number, run: () => void}} */ x) => stage.timers.delete(x),
  });
});

afterEach(() => { Object.assign(globalThis, real); });

test('a change after the revision of the page is shown, and other events cost nothing',
     async () => {
  stage.keys.reading.show(true);
  await stage.pass(1000);
  assert.deepEqual(stage.open, ['kv?watch&values=false&prefix=&from=8']);
  await stage.send('event: ready\ndata: {}\n\n', 'id: 7\nevent: progress\ndata: {}\n\n');
  assert.equal(stage.lists, 1);
  stage.revision = 9;
  await stage.send('id: 9\nevent: ch', 'ange\ndata: {');
  assert.match(stage.text, /follows changes.*key-9/);
  assert.deepEqual(stage.open, ['kv?watch&values=false&prefix=&from=10']);
});

test('a busy store is read once a second, with no stream in between', async () => {
  stage.keys.reading.show(true);
  await stage.pass(0);
  await stage.send('id: 8\nevent: change\ndata: {}\n\n'.repeat(1000));
  await stage.pass(999);
  assert.deepEqual([stage.lists, stage.open], [1, []]);
  await stage.pass(1);
  assert.equal(stage.lists, 2);
});

test('a slow reading is followed by a longer pause', async () => {
  stage.keys.reading.show(true);
  stage.now += 1000;
  await stage.pass(0);
  await stage.send('id: 8\nevent: change\ndata: {}\n\n');
  await stage.pass(3999);
  assert.equal(stage.lists, 1);
  await stage.pass(1);
  assert.equal(stage.lists, 2);
});

test('a list that nobody sees has no stream, and is read when it is back', async () => {
  stage.keys.reading.show(true);
  await stage.pass(0);
  stage.keys.reading.show(false);
  await stage.pass(60_000);
  assert.deepEqual([stage.lists, stage.open], [1, []]);
  // It is hidden again before the answer has come.
  stage.keys.reading.show(true);
  stage.keys.reading.show(false);
  await stage.pass(0);
  assert.deepEqual([stage.lists, stage.open], [2, []]);
});

test('the list follows again after a silent stream and a time without a leader', async () => {
  stage.keys.reading.show(true);
  stage.listStatus = 503;
  await stage.pass(15_000);
  assert.match(stage.text, /Not read/);
  stage.listStatus = 200;
  await stage.pass(1000);
  assert.doesNotMatch(stage.text, /Not read/);
  assert.equal(stage.open.length, 1);
});

test('without a history or a watch, the list is read only on request', async () => {
  for (const revision of [undefined, 7]) {
    Object.assign(stage, {revision, watchStatus: 503, lists: 0});
    stage.keys.reading.show(true);
    await stage.pass(60_000);
    await stage.pass(60_000);
    assert.deepEqual([stage.lists, stage.watches.length], [1, revision ? 1 : 0]);
    assert.match(stage.text, /key-/);
    assert.doesNotMatch(stage.text, /follows|Not read/);
  }
});
