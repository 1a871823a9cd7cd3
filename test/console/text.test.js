import assert from 'node:assert/strict';
import {test} from 'node:test';

import * as text from '../../libcaf_raft/caf/raft/admin/console/text.js';

const bytes = (/** @type {number[]} */ ...xs) => Uint8Array.from(xs);

test('bytes are shown on one line, and what is not visible is escaped', () => {
  for (const [value, shown] of /** @type {const} */ ([
    ['<b>hi</b> =1+2', '<b>hi</b> =1+2'],
    ['a\nb\tc\\d', 'a\\nb\\tc\\\\d'],
    ['\x1b[31m\r', '\\x1b[31m\\x0d'],
    ['grün €', 'grün €'],
    // Would show the rest of the line from right to left.
    ['a\u202eb', 'a\\xe2\\x80\\xaeb'],
    ['\u200f\u061c', '\\xe2\\x80\\x8f\\xd8\\x9c'],
  ]))
    assert.equal(text.escaped(text.utf8(value)), shown);
  assert.equal(text.escaped(bytes(0xff, 0x41, 0x5c, 0)), '\\xffA\\x5c\\x00');
});

test('text is told from binary values, whatever its script and its line ends', () => {
  for (const x of ['', 'a\n\tb\\ <i>', 'a\r\nb\r', '\ufeffa', 'שלום\u200f', '\x1b[31m\f',
                   'x'.repeat(100_000)])
    assert.equal(text.plainText(text.utf8(x)), x);
  assert.equal(text.plainText(bytes(0x61, 0)), null);
  assert.equal(text.plainText(bytes(0xff)), null);
  assert.deepEqual(text.invisibles('a\r\n\t\u200f\u202e\u200f\x1b'),
                   ['U+200F', 'U+202E', 'U+001B']);
});

test('the beginning of a text is text', () => {
  for (let limit = 0; limit < 12; ++limit)
    assert.equal(text.textOf(text.beginning(text.utf8('😀😀'), limit)),
                 '😀'.repeat(Math.floor(limit / 4)));
  assert.equal(text.beginning(new Uint8Array(9).fill(0x80), 5).length, 5);
});

test('keys of any bytes can be part of a path', () => {
  assert.equal(text.percentEncoded(text.utf8('a/b c?ä.~')), 'a%2Fb%20c%3F%C3%A4.~');
  assert.equal(text.percentEncoded(bytes(0, 0xff)), '%00%FF');
});

test('binary values are shown in hexadecimal and as text', () => {
  const dump = text.hexDump(text.utf8('0123456789abcdef\0!')).split('\n');
  assert.equal(dump[0], '000000  30 31 32 33 34 35 36 37 38 39 61 62 63 64 65 66  '
                        + '0123456789abcdef');
  assert.match(dump[1], /^000010 {2}00 21 +\.!$/);
});

test('numbers and durations have the digits that people need', () => {
  for (const [ms, shown] of /** @type {const} */ ([
    [0, '0 ms'], [0.0831, '0.083 ms'], [0.216, '0.22 ms'], [3.14, '3.1 ms'],
    [216.4, '216 ms'], [1500, '1.5 s'], [60_000, '60 s'], [600_000, '10 min'],
    [7_200_000, '2 h']]))
    assert.equal(text.duration(ms), shown);
  assert.equal(text.byteSize(1), '1 byte');
  assert.equal(text.byteSize(1536), '1.5 KiB');
  assert.equal(text.counted(1234, 'entry', 'entries'), '1,234 entries');
  assert.equal(text.members([1, 2, 5]), 'members 1, 2 and 5');
  assert.equal(text.shortened('😀😀😀', 2), '😀😀…');
  assert.equal(text.shortened('😀😀', 2), '😀😀');
});

test('a key can be typed as it is shown', () => {
  for (const x of [bytes(), bytes(0xff, 0x5c, 10, 0), text.utf8('ü\\n\n\t\\x41\u200f')])
    assert.deepEqual(text.unescaped(text.escaped(x)), x);
  assert.deepEqual(text.unescaped('a\\b\\x4'), text.utf8('a\\b\\x4'));
});
