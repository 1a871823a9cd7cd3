import assert from 'node:assert/strict';
import {after, before, test} from 'node:test';

import {commandView} from '../../apps/kvnode/console/command_view.js';
import {Log} from '../../libcaf_raft/caf/raft/admin/console/log.js';
import {MockCluster} from './mock_cluster.js';

/** @import {Status, Tree} from '../../libcaf_raft/caf/raft/admin/console/types.d.ts' */

const cluster = new MockCluster;
const {fetch} = globalThis;

before(async () => {
  await cluster.start();
  // In a browser, paths are relative to the page.
  globalThis.fetch = (path, how) => fetch(`http://127.0.0.1:${cluster.port(1)}/${path}`, how);
});

after(() => {
  globalThis.fetch = fetch;
  cluster.stop();
});

/** The text of a part of the page. @param {Tree | string} x @returns {string} */
const textOf = x => typeof x === 'string' ? x : x.children.map(textOf).join(' ');

/** @param {Tree | string} x @returns {Array<Tree>} */
const buttonsOf = x => typeof x === 'string' ? []
  : x.tag === 'button' ? [x] : x.children.flatMap(buttonsOf);

/** The log as people use it. */
class Reader {
  /** @type {() => void} */
  #changed = () => {};
  #log = new Log(() => this.#changed(), commandView);

  /** Tells the page how far the log is. @param {number} last */
  async follow(last) {
    await this.#log.follow(/** @type {Status} */ ({last_index: last, commit_index: last}));
    return this.keys;
  }

  /** The numbers of the keys that are shown. */
  get keys() {
    return [...textOf(this.#log.view()).matchAll(/key-(\d+)/g)].map(x => Number(x[1]));
  }

  /** @param {string} name */
  async choose(name) {
    const button = buttonsOf(this.#log.view()).find(x => textOf(x) === name);
    const changed = new Promise(resolve => { this.#changed = () => resolve(null); });
    assert(button);
    /** @type {() => void} */ (button.props.onclick)();
    await changed;
    return this.keys;
  }
}

test('the newest entries are shown and pages have no gaps, however large values are',
     async () => {
  for (let i = cluster.last + 1; i <= 200; ++i)
    cluster.write(`key-${i}`, Buffer.alloc(i < 100 ? 10 : 100_000, 'v'));
  const reader = new Reader;
  // Others were written since the page has asked.
  await reader.follow(120);
  const newest = await reader.follow(200);
  assert.equal(newest[0], 200);
  assert(newest.length >= 20);
  let last = newest.at(-1) ?? 0;
  while (last > 60) {
    const older = await reader.choose('Older entries');
    assert.equal(older[0], last - 1);
    last = older.at(-1) ?? 0;
  }
  const [first] = reader.keys;
  const newer = await reader.choose('Newer entries');
  assert.equal(newer.at(-1), first + 1);
});
