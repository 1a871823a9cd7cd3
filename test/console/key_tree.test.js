// The tree of keys, and what it costs. The member is simulated.

import assert from 'node:assert/strict';
import {test} from 'node:test';

import {readTree} from '../../apps/kvnode/console/key_tree.js';
import {listPage} from './mock_cluster.js';

/** @import {Level} from '../../apps/kvnode/console/key_tree.js' */

/** Serves keys, and returns the number of keys in each answer. @param {string[]} names */
function serve(names, value = Buffer.from('')) {
  const keys = new Map(names.map(x => [x, {value, version: 1}]));
  /** @type {number[]} */
  const answers = [];
  globalThis.fetch = async path => {
    if (path === 'txn')
      return new Response('{}', {status: 503});
    const page = listPage(keys, new URL(`http://mock/${path}`));
    answers.push(page.items.length);
    return new Response(JSON.stringify(page));
  };
  return answers;
}

/** @param {string} prefix @param {string[]} [open] @param {Uint8Array | null} [start] */
const read = (prefix, open, start) => readTree(
  Buffer.from(prefix, 'latin1'), start ?? new Uint8Array,
  {open: new Set(open), signal: new AbortController().signal});

/** @param {Level} level @returns {unknown[]} */
const names = level => level.branches.flatMap(({path, inside}) =>
  [Buffer.from(path).toString('latin1'), ...(inside ? [names(inside)] : [])]);

/** @param {number} count @param {string} prefix */
const many = (count, prefix) => Array.from({length: count}, (_, i) => prefix + (1000 + i));

test('slashes make folders, also in empty and binary names', async () => {
  serve(['/x', 'a', 'a/', 'a//b', 'a/c', 'ab/c', '\xff/\xfe']);
  assert.deepEqual(names(await read('', ['a%2F', '%FF%2F'])), [
    '/', 'a', 'a/', ['a/', 'a//', 'a/c'], 'ab/', '\xff/', ['\xff/\xfe']]);
  assert.deepEqual(names(await read('a')), ['a', 'a/', 'ab/']);
});

test('large folders are skipped, but not the keys next to them', async () => {
  const answers = serve(['a.', ...many(2000, 'a/'), 'a/\xff', 'a0', ...many(2000, 'b/'), 'c']);
  assert.deepEqual(names(await read('')), ['a.', 'a/', 'a0', 'b/', 'c']);
  assert.deepEqual(answers, [50, 8, 1]);
});

test('each folder is on one page', async () => {
  const folders = many(70, '').map(x => `${x}/`);
  serve(folders.flatMap((x, i) => many(1 + i % 7, x)));
  const first = await read('');
  const second = await read('', [], first.next);
  assert.deepEqual([names(first), names(second), second.next],
                   [folders.slice(0, 50), folders.slice(50), null]);
});

test('a page with large values ends early', async () => {
  serve([...many(51, 'a/'), 'b'], Buffer.alloc(90_000));
  const page = await read('');
  assert.deepEqual([names(page), names(await read('', [], page.next))], [['a/'], ['b']]);
});
