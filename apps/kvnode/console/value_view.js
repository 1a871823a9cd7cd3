// Shows values that are not being edited.

import {button, h} from './dom.js';
import {formattedJson} from './json_text.js';
import {beginning, byteSize, escaped, hexDump, number, plainText, shortened} from './text.js';

/** @import {Pair} from './store_types.d.ts' */
/** @import {Child} from './types.d.ts' */

/** How much of a value is shown that cannot be edited, in bytes. */
const shownBytes = 4096;

/**
 * Lets the browser save a value as a file.
 * @param {Pair} pair
 */
function download({key, value}) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(
    [/** @type {Uint8Array<ArrayBuffer>} */ (value)], {type: 'application/octet-stream'}));
  link.download = escaped(key).split('/').at(-1) || 'value';
  link.click();
  URL.revokeObjectURL(link.href);
}

/**
 * @param {Pair} pair
 * @param {Child} [more] Further buttons.
 */
export function sizeView(pair, more) {
  return h('p.buttons', {},
    h('span.quiet', {}, `${byteSize(pair.value.length)}, version ${number(pair.version)}`,
      pair.lease && `, lease ${pair.lease}`),
    button('Download', () => download(pair)), more);
}

/**
 * Shows the beginning of a value that is not in a field.
 * @param {Uint8Array} value
 */
export function excerpt(value) {
  const text = plainText(beginning(value, shownBytes));
  return [
    value.length > shownBytes && h('p.quiet', {}, `The first ${byteSize(shownBytes)}:`),
    text === null
      ? h('pre.bytes', {tabindex: '0'}, hexDump(value.subarray(0, shownBytes)))
      : h('pre.bytes.text', {tabindex: '0'}, formattedJson(text) ?? text)];
}

/** Shows the beginning of a value on one line. @param {Uint8Array} value */
export const preview = value =>
  h('code.value', {}, shortened(escaped(beginning(value, 404)), 100));
