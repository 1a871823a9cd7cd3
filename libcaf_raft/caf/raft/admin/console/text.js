// Bytes, numbers and durations as people read them. Pure functions.

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});

/**
 * Decodes base64.
 * @param {string} text
 */
export function bytesOf(text) {
  const decoded = atob(text);
  return new Uint8Array(decoded.length).map((_, i) => decoded.charCodeAt(i));
}

/** @param {string} text */
export const utf8 = text => encoder.encode(text);

/**
 * Decodes UTF-8; null if the bytes are anything else.
 * @param {Uint8Array} bytes
 */
export function textOf(bytes) {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

/** @param {number} byte */
const hex = byte => byte.toString(16).padStart(2, '0');

/**
 * Percent-encodes bytes for one segment of a path or a value of a query string.
 * @param {Uint8Array} bytes
 */
export function percentEncoded(bytes) {
  return Array.from(bytes, x => {
    const c = String.fromCharCode(x);
    return /[A-Za-z0-9_.~-]/.test(c) ? c : `%${hex(x).toUpperCase()}`;
  }).join('');
}

// Control characters, and those that change the direction of the text around
// them: they would let one value look like another one.
const hidden = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\\]/gu;
const names = new Map([['\n', '\\n'], ['\t', '\\t'], ['\\', '\\\\']]);

/** @param {Uint8Array} bytes */
const escapedBytes = bytes =>
  Array.from(bytes, x => `\\x${hex(x)}`).join('');

/**
 * Shows bytes on one line as kvctl does: what is not visible text is escaped.
 * @param {Uint8Array} bytes
 */
export function escaped(bytes) {
  const text = textOf(bytes);
  if (text !== null)
    return text.replace(hidden, x => names.get(x) ?? escapedBytes(utf8(x)));
  return Array.from(bytes, x => {
    const isVisible = x >= 0x20 && x < 0x7f && x !== 0x5c;
    return isVisible ? String.fromCharCode(x) : escapedBytes(Uint8Array.of(x));
  }).join('');
}

/**
 * The reverse of `escaped`. A backslash that begins no escape stands for itself.
 * @param {string} text
 */
export function unescaped(text) {
  const bytesFor = (/** @type {string} */ escape) => {
    const named = [...names].find(([, name]) => name === escape);
    return named ? utf8(named[0]) : [parseInt(escape.slice(2), 16)];
  };
  // Every second part is an escape.
  const parts = text.split(/(\\x[0-9a-fA-F]{2}|\\[nt\\])/);
  return Uint8Array.from(parts.flatMap((x, i) => [...(i % 2 ? bytesFor(x) : utf8(x))]));
}

/**
 * Returns the first bytes, at most `limit`, without half a character at their end.
 * @param {Uint8Array} bytes
 * @param {number} limit
 */
export function beginning(bytes, limit) {
  const continues = (/** @type {number} */ at) => (bytes[at] & 0xc0) === 0x80;
  const end = [0, 1, 2, 3].map(x => limit - x).find(x => !continues(x));
  return bytes.subarray(0, end ?? limit);
}

/**
 * Decodes text; null if the bytes are binary: not UTF-8, or with control characters that
 * text files do not have.
 * @param {Uint8Array} bytes
 */
export function plainText(bytes) {
  const usual = utf8('\t\n\v\f\r\x1b');
  return bytes.some(x => x < 0x20 && !usual.includes(x)) ? null : textOf(bytes);
}

/**
 * Names the characters of a text that a field does not show, such as "U+200F".
 * @param {string} text
 */
export function invisibles(text) {
  const found = new Set(text.match(/(?![\t\n\r])[\p{Cc}\p{Cf}\u2028\u2029]/gu));
  return [...found].map(
    x => `U+${x.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}`);
}

/**
 * Shows bytes as a hexadecimal dump, 16 on a line.
 * @param {Uint8Array} bytes
 */
export function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const line = Array.from(bytes.subarray(at, at + 16));
    const text = line.map(x =>
      x >= 0x20 && x < 0x7f ? String.fromCharCode(x) : '.');
    lines.push(`${at.toString(16).padStart(6, '0')}  `
               + `${line.map(hex).join(' ').padEnd(47)}  ${text.join('')}`);
  }
  return lines.join('\n');
}

/**
 * Shortens a text for a table.
 * @param {string} text
 * @param {number} limit
 */
export function shortened(text, limit) {
  // By characters, not by halves of one.
  const all = Array.from(text.slice(0, 2 * limit + 2));
  return all.length > limit ? `${all.slice(0, limit).join('')}…` : text;
}

const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
const precise = new Intl.NumberFormat('en', {maximumSignificantDigits: 2});

/**
 * Formats a number: all digits before the point, but at least two that count.
 * @param {number} x
 */
export function number(x) {
  return Math.abs(x) < 10 ? precise.format(x) : whole.format(x);
}

/**
 * "1 entry", "2 entries"
 * @param {number} count
 * @param {string} one
 * @param {string} [many]
 */
export function counted(count, one, many = `${one}s`) {
  return `${number(count)} ${count === 1 ? one : many}`;
}

/** @param {number} size */
export function byteSize(size) {
  for (const [unit, factor] of /** @type {const} */ (
    [['GiB', 2 ** 30], ['MiB', 2 ** 20], ['KiB', 2 ** 10]]))
    if (size >= factor)
      return `${number(size / factor)} ${unit}`;
  return counted(size, 'byte');
}

/** @param {number} ms */
export function duration(ms) {
  if (ms < 950)
    return `${number(ms < 0.01 ? 0 : ms)} ms`;
  if (ms < 100_000)
    return `${number(ms / 1000)} s`;
  if (ms < 100 * 60_000)
    return `${whole.format(ms / 60_000)} min`;
  return `${whole.format(ms / 3_600_000)} h`;
}

/**
 * "1, 2 and 3"
 * @param {Array<string | number>} xs
 * @param {string} [last]
 */
export function listed(xs, last = 'and') {
  return xs.length < 2 ? xs.join('')
                       : `${xs.slice(0, -1).join(', ')} ${last} ${xs.at(-1)}`;
}

/**
 * "member 1", "members 1 and 2"
 * @param {number[]} ids
 */
export function members(ids) {
  return `member${ids.length === 1 ? '' : 's'} ${listed(ids)}`;
}

/** @param {string} text */
export function capitalized(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
