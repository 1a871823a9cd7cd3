// What the search for leases costs in large stores. The member is simulated.

import assert from 'node:assert/strict';
import {test} from 'node:test';

import {findLeases} from '../../apps/kvnode/console/lease_search.js';
import {textOf, utf8} from '../../libcaf_raft/caf/raft/admin/console/text.js';

/** Searches a store whose first key has lease 1. The others have the keys "z/ID". */
async function search({keys = 1e6, leases = 2, prefix = '', mayList = true, listBytes = 100}) {
  const answer = (/** @type {string} */ path) => {
    if (path === 'txn')
      return {results: [{get: {count: keys, items: [{key: 'z/1', lease: '1'}]}}]};
    if (path === 'kv?leases')
      return {leases: Array.from({length: leases}, (_, i) => ({id: String(i + 1)}))};
    return {items: [{key: `z/${path.split('=')[1]}`}]};
  };
  /** @type {unknown[]} */
  const asked = [];
  globalThis.fetch = async path => {
    asked.push(path);
    const body = path === 'metrics' ? `kvnode_store_leases ${leases}\n`
                                    : JSON.stringify(answer(String(path)));
    return new Response(body, {headers: {'Content-Length': String(listBytes)}});
  };
  const found = await findLeases(utf8(prefix), mayList, new AbortController().signal);
  return {keys: [...found.keys.values()].map(x => x.map(textOf)),
          isComplete: found.isComplete, asked};
}

test('with few keys, no lease is asked for its keys', async () => {
  assert.deepEqual(await search({keys: 1}), {
    keys: [['z/1'], []], isComplete: true, asked: ['txn', 'metrics', 'kv?leases']});
});

test('few leases are found among a million keys', async () => {
  const {keys, isComplete} = await search({});
  assert.deepEqual([keys, isComplete], [[['z/1'], ['z/2']], true]);
  assert.deepEqual((await search({prefix: 'z/1'})).keys, [['z/1']]);
});

test('with many leases, or without the right to list them, the search stops', async () => {
  assert.equal((await search({leases: 101})).asked.length, 3);
  assert.deepEqual(await search({leases: 1e6}),
                   {keys: [['z/1']], isComplete: false, asked: ['txn', 'metrics']});
  assert.deepEqual(await search({mayList: false}),
                   {keys: [['z/1']], isComplete: false, asked: ['txn']});
});

test('a lease with very many keys is asked for them only once', async () => {
  for (const requests of [5, 3]) {
    const {isComplete, asked} = await search({listBytes: 1e7});
    assert.deepEqual([isComplete, asked.length], [false, requests]);
  }
});
