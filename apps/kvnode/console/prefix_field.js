// The field that says which keys a page is about, and the path of folders to them.

import {folderOf, noBytes, slash} from './bytes.js';
import {field, h} from './dom.js';
import {escaped, shortened, unescaped} from './text.js';

/** @import {Child} from './types.d.ts' */

export class PrefixField {
  /** The prefix of the token; empty if it is for all keys. @type {Uint8Array} */
  scope = noBytes;
  #text = '';

  /** @param {() => void} moved Called when there is another prefix. */
  constructor(moved) {
    this.moved = moved;
  }

  /** What was typed, or the token's prefix if only a beginning of that was. */
  get prefix() {
    return escaped(this.scope).startsWith(this.#text) ? this.scope : unescaped(this.#text);
  }

  /** Begins again, with the keys of a token. @param {Uint8Array} scope */
  reset(scope) {
    this.scope = scope;
    this.#set(escaped(scope));
  }

  /** @param {string} text */
  #set(text) {
    this.#text = text;
    this.moved();
  }

  /**
   * A button that goes to a prefix.
   * @param {Uint8Array} prefix
   * @param {Child} label
   */
  link(prefix, label) {
    return h('button.text', {onclick: () => this.#set(escaped(prefix))}, label);
  }

  /** @param {{load: () => void, isFollowing: boolean}} reading */
  view(reading) {
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      reading.load();
    };
    return h('form.row', {role: 'search', onsubmit},
      h('label', {for: 'prefix'}, 'Begins with'),
      h('input', {id: 'prefix', type: 'search', ...field(this.#text, x => this.#set(x))}),
      h('button', {}, 'Read again'),
      reading.isFollowing && h('span.quiet', {}, 'follows changes'));
  }

  /** The folders that lead to the prefix, as far as the token may read them. */
  pathView() {
    const {prefix, scope} = this;
    const ends = [...prefix.keys()]
      .filter(i => i >= scope.length && prefix[i] === slash).map(i => i + 1);
    const step = (/** @type {number} */ end, /** @type {number} */ i) => {
      const name = escaped(prefix.subarray(ends[i - 1] ?? folderOf(scope).length, end));
      return ['›', this.link(prefix.subarray(0, end), h('code', {}, shortened(name, 40)))];
    };
    return prefix.length > scope.length
           && h('p.row', {}, this.link(scope, 'All keys'), ends.map(step));
  }
}
