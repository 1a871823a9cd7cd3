// The earlier values of a key, back to its creation or to the end of the store's history.

import {Refused} from './api.js';
import {base64} from './bytes.js';
import {button, h} from './dom.js';
import {readRanges} from './key_api.js';
import {number} from './text.js';
import {excerpt, preview, sizeView} from './value_view.js';

/** @import {Pair} from './store_types.d.ts' */

/** So many values are read at a time, with one request for each. */
const pageSize = 10;

export class KeyHistory {
  /** The newest first. @type {Pair[]} */
  #earlier = [];
  #isCompacted = false;
  #isBusy = false;
  #problem = '';

  /**
   * @param {() => void} changed
   * @param {Pair} pair The present value.
   */
  constructor(changed, pair) {
    this.changed = changed;
    this.pair = pair;
  }

  get #oldest() {
    return this.#earlier.at(-1) ?? this.pair;
  }

  get #hasMore() {
    return this.#oldest.writes !== 1 && !this.#isCompacted;
  }

  async #readMore() {
    if (this.#isBusy)
      return;
    this.#isBusy = true;
    this.#problem = '';
    try {
      for (let i = 0; i < pageSize && this.#hasMore; ++i) {
        const {key, version} = this.#oldest;
        const [{pairs}] = await readRanges([{key_base64: base64(key), revision: version - 1}]);
        this.#earlier.push(...pairs);
      }
    } catch (error) {
      if (error instanceof Refused && error.code === 'compacted')
        this.#isCompacted = true;
      else
        this.#problem = error instanceof Refused ? error.message : String(error);
    }
    this.#isBusy = false;
    this.changed();
  }

  /** @param {(pair: Pair) => void} use Proposes an earlier value as the next one. */
  view(use) {
    const {created = 0, writes = 1} = this.pair;
    const times = writes === 1 ? 'once' : `${number(writes)} times`;
    return h('section', {},
      h('div.heading', {}, h('h3', {}, 'History'),
        h('span.quiet', {}, `created at revision ${number(created)}, written ${times}`)),
      this.#earlier.map(x => h('details', {},
        h('summary', {}, `Version ${number(x.version)}: `, preview(x.value)),
        excerpt(x.value), sizeView(x, button('Use this value', () => use(x))))),
      this.#problem && h('p.problem', {role: 'alert'}, `Not read: ${this.#problem}.`),
      this.#isCompacted && h('p.quiet', {}, 'The store no longer has the earlier values.'),
      this.#hasMore && button('Show earlier values', () => this.#readMore()));
  }
}
