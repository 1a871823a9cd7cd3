import assert from 'node:assert/strict';
import {test} from 'node:test';

import {formattedJson} from '../../apps/kvnode/console/json_text.js';

test('each element gets a line', () => {
  const value = {a: [1, {b: null}, [], {}], 'c": {': '\\', d: 'x, [ ] \u2028 "y"'};
  for (const text of [JSON.stringify(value), JSON.stringify(value, null, '\t')])
    assert.equal(formattedJson(text), JSON.stringify(value, null, 2));
  assert.equal(formattedJson(' [\r\n ] '), '[]');
});

test('numbers, escapes, and the order and number of fields stay', () => {
  const text = '{"b":9007199254740993,"1":1.0,"b":-0,"c":1E999,"d":"\\u00e4\\/"}';
  assert.equal(formattedJson(text)?.replace(/\s/g, ''), text);
});

test('only valid objects and arrays are formatted', () => {
  for (const text of ['', '7', 'null', '"a"', '{a:1}', '[1,]', '{}{}', '\ufeff{}'])
    assert.equal(formattedJson(text), null, text);
});

test('deep and long texts have a bounded cost', () => {
  const deep = '['.repeat(2000) + ']'.repeat(2000);
  assert(Number(formattedJson(deep)?.length) < 50 * deep.length);
  assert(formattedJson(JSON.stringify(['"'.repeat(100_000)])));
  assert.equal(formattedJson(JSON.stringify(['x'.repeat(2 ** 18)])), null);
});
