// What people make of a key and its value until it is written. Bytes that they have not
// changed stay as they are.

import {noBytes} from './bytes.js';
import {formattedJson} from './json_text.js';
import {plainText, textOf, utf8} from './text.js';

/** @import {Pair} from './store_types.d.ts' */

/** With more in a field, browsers take seconds for each key that is pressed. In bytes. */
export const editableBytes = 2 ** 20;

const lineEnd = /\r\n?|\n/g;

/** @param {string} text */
const countEnds = text => text.split('\n').length - 1;

/**
 * Returns how many characters two texts share at their beginning, and then at their end.
 * @param {string} x
 * @param {string} y
 */
function shared(x, y) {
  const most = Math.min(x.length, y.length);
  let [head, tail] = [0, 0];
  while (head < most && x[head] === y[head])
    ++head;
  while (head + tail < most && x.at(-1 - tail) === y.at(-1 - tail))
    ++tail;
  return {head, tail};
}

export class Draft {
  /** The name of a new key. */
  name;
  /** What comes before that name, since a field cannot hold it. */
  folder;
  /** Takes the place of the text. @type {File | null} */
  file = null;
  /** What the key had when a change was refused; null: it did not exist.
   *  @type {Pair | null | undefined} */
  conflict = undefined;
  /** Why the last change has failed. */
  problem = '';
  /** Whether a change may still take effect. */
  isInDoubt = false;
  /** Whether `pair` was read from another cluster, whose versions mean nothing here. */
  isForeign = false;
  isBusy = false;
  /** The text as formatted JSON; null if it is something else. @type {string | null} */
  formatted;

  /** As a field has it, in which every line ends with LF; null if it cannot be edited.
   *  @type {string | null} */
  #text;
  /** @type {string | null} */
  #firstText;
  #firstName;
  /** How each line really ends. @type {string[]} */
  #ends;
  /** How new lines end. */
  #newEnd;

  /**
   * @param {Pair | null} pair As it was read; null: a new key.
   * @param {Uint8Array} [folder] How the name of a new key begins.
   */
  constructor(pair, folder = noBytes) {
    const name = textOf(folder);
    const fitsField = name !== null && !/[\0\r\n]/.test(name);
    this.name = this.#firstName = fitsField ? name : '';
    this.folder = fitsField ? noBytes : folder;
    this.pair = pair;
    const text = !pair ? ''
      : pair.value.length > editableBytes ? null : plainText(pair.value);
    this.#text = this.#firstText = text?.replace(lineEnd, '\n') ?? null;
    this.#ends = text?.match(lineEnd) ?? [];
    this.#newEnd = this.#ends[0] ?? '\n';
    this.formatted = formattedJson(this.#text ?? '');
  }

  get key() {
    return this.pair?.key ?? Uint8Array.from([...this.folder, ...utf8(this.name)]);
  }

  get text() {
    return this.#text;
  }

  /** Whether there is anything to lose. */
  get isChanged() {
    return this.name !== this.#firstName || this.file !== null
           || this.#text !== this.#firstText;
  }

  /**
   * Takes the text of the field after each change.
   * @param {string} text
   */
  edit(text) {
    const {head, tail} = shared(this.#text ?? '', text);
    const added = countEnds(text.slice(head, text.length - tail));
    const after = countEnds(text.slice(text.length - tail));
    this.#ends = this.#ends.slice(0, countEnds(text.slice(0, head))).concat(
      Array(added).fill(this.#newEnd), this.#ends.slice(this.#ends.length - after));
    this.#text = text;
    this.formatted = formattedJson(text);
  }

  /** Returns what is to be written. */
  async value() {
    if (this.file)
      return new Uint8Array(await this.file.arrayBuffer());
    if (this.pair && this.#text === this.#firstText)
      return this.pair.value;
    let line = 0;
    return utf8((this.#text ?? '').replaceAll('\n', () => this.#ends[line++]));
  }
}
