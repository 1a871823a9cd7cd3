import assert from 'node:assert/strict';
import {test} from 'node:test';

import {failure, Refused} from '../../libcaf_raft/caf/raft/admin/console/api.js';
import {Draft, editableBytes} from '../../apps/kvnode/console/draft.js';
import {textOf, utf8} from '../../libcaf_raft/caf/raft/admin/console/text.js';

/** @param {string | Uint8Array} value */
const draftOf = value => new Draft(
  {key: utf8('k'), value: typeof value === 'string' ? utf8(value) : value, version: 1});

test('a value that was not changed is written as it is, and is nothing to lose', async () => {
  for (const value of [utf8(''), utf8('\ufeffa\r\nb\nc\r\u200f'), Uint8Array.of(0xff, 0),
                       new Uint8Array(editableBytes + 1).fill(0x61)]) {
    const draft = draftOf(value);
    assert.equal(await draft.value(), value);
    assert(!draft.isChanged);
  }
});

test('text can be edited unless it is too large for a field', () => {
  assert.equal(draftOf('a\r\nb\rc').text, 'a\nb\nc');
  assert.equal(draftOf('x'.repeat(2 ** 20)).text?.length, 2 ** 20);
  assert.equal(draftOf('x'.repeat(editableBytes + 1)).text, null);
});

test('lines keep their ends, and new ones end like the first', async () => {
  for (const [value, edits, written] of /** @type {const} */ ([
    ['a\r\nb\r\n', ['a\nx\nb\n'], 'a\r\nx\r\nb\r\n'],
    ['a\rb', ['a\nb\n'], 'a\rb\r'],
    ['a', ['a\nb'], 'a\nb'],
    ['a\r\nb', ['', 'x\ny'], 'x\r\ny'],
    ['a\nb\r\nc\rd', ['1a\nb\nc\nd', '1a\nb\nc\nd2'], '1a\nb\r\nc\rd2'],
    ['a\nb\r\nc\rd', ['a\nc\nd'], 'a\nc\rd'],
    ['a\nb\r\nc', ['', 'a\nb\nc'], 'a\nb\r\nc'],
    ['\ufeff\u200fa', ['\ufeff\u200fab'], '\ufeff\u200fab'],
  ])) {
    const draft = draftOf(value);
    edits.forEach(x => draft.edit(x));
    assert.equal(textOf(await draft.value()), written);
  }
});

test('a file takes the place of the text, also an empty one', async () => {
  const draft = draftOf('text');
  draft.file = /** @type {File} */ (new Blob([]));
  assert(draft.isChanged);
  assert.equal((await draft.value()).length, 0);
});

test('a change that a proxy has given up may have been done', () => {
  assert.match(failure(new Refused(502, '', 'Bad Gateway')), /^Not known/);
  assert.match(failure(new Refused(503, 'no_leader', 'no leader')), /^Not done/);
});

test('a new key stays in its folder, even if no field can hold that name', () => {
  for (const folder of [utf8('a\\n/'), utf8('a\nb/'), Uint8Array.of(0xe9, 0x2f)]) {
    const draft = new Draft(null, folder);
    // As a field does.
    draft.name = draft.name.replaceAll('\n', '') + 'x';
    assert.deepEqual([...draft.key], [...folder, ...utf8('x')]);
  }
});
