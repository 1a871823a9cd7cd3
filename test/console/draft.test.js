import assert from 'node:assert/strict';
import {test} from 'node:test';

import {changeMembers, failure, Refused} from '../../libcaf_raft/caf/raft/admin/console/api.js';
import {Draft, editableBytes} from '../../apps/kvnode/console/draft.js';
import {deletePrefix} from '../../apps/kvnode/console/key_api.js';
import {KeyDialog} from '../../apps/kvnode/console/key_dialog.js';
import {StorePages} from '../../apps/kvnode/console/store_pages.js';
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

test('a change whose answer breaks off may have been done', async () => {
  globalThis.fetch = async () => new Response('{"succ');
  for (const change of [() => deletePrefix(utf8('a'), 1),
                        () => changeMembers({method: 'DELETE', path: 'members/2'}, 1)])
    assert.match(String(await change().catch(failure)), /^Not known/);
});

/** Opens the key `k`, and returns what the dialog says after each attempt to write it.
 *  @param {(dialog: KeyDialog) => void} before
 *  @param {Response[]} answers One for each attempt. */
async function saidAfter(before, ...answers) {
  Object.assign(globalThis, {FormData: Map});
  let written = () => {};
  const dialog = new KeyDialog(() => {}, () => written());
  dialog.open({key: utf8('k'), value: utf8('old'), version: 1});
  before(dialog);
  const said = [];
  for (const answer of answers) {
    globalThis.fetch = async () => answer;
    const target = Object.assign([], {querySelector: () => ({value: 'new'})});
    await new Promise(resolve => {
      written = () => resolve(null);
      /** @type {any} */ (dialog.view()).props.onsubmit({preventDefault() {}, target});
    });
    said.push(JSON.stringify(dialog.view()));
  }
  return said;
}

test('a refused repetition does not end the doubt about a write', async () => {
  const said = await saidAfter(
    () => {}, Response.json({error: 'outcome_unknown'}, {status: 504}),
    Response.json({error: 'no_leader'}, {status: 503}));
  assert.match(said[1], /Not known: an earlier attempt/);
});

test('a key that was read from another cluster is shown before it is written', async () => {
  const said = await saidAfter(
    x => x.distrust(), Response.json({items: []}),
    Response.json({items: [{key: 'k', value: 'eA==', version: 1}]}));
  assert.match(said[0], /the key has been deleted/);
  assert.match(said[1], /the key has changed/);
});

test('a new key stays in its folder, even if no field can hold that name', () => {
  for (const folder of [utf8('a\\n/'), utf8('a\nb/'), Uint8Array.of(0xe9, 0x2f)]) {
    const draft = new Draft(null, folder);
    // As a field does.
    draft.name = draft.name.replaceAll('\n', '') + 'x';
    assert.deepEqual([...draft.key], [...folder, ...utf8('x')]);
  }
});

test('the keys of a replaced cluster are not offered while the new one refuses reads', async () => {
  let drawn = () => {};
  const pages = new StorePages(() => drawn());
  const shown = async () => {
    await new Promise(resolve => { drawn = () => resolve(null); });
    return JSON.stringify(pages.view('keys'));
  };
  globalThis.fetch = async () => Response.json({items: [{key: 'former', value: '', version: 1}]});
  pages.show('keys');
  assert.match(await shown(), /former/);
  globalThis.fetch = async () => Response.json({error: 'no_leader'}, {status: 503});
  pages.distrust();
  const after = await shown();
  pages.show(null);
  assert.doesNotMatch(after, /former/);
});
