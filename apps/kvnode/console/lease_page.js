// A page that searches for leases, and shows a table of them or of what they hold.

import {h} from './dom.js';
import {readKey} from './key_api.js';
import {timeOfLease} from './lease_api.js';
import {findLeases} from './lease_search.js';
import {PrefixField} from './prefix_field.js';
import {Reading} from './reading.js';
import {pageButtons, table} from './table.js';
import {duration, escaped, number, shortened} from './text.js';

/** @import {Found} from './lease_search.js' */
/** @import {Pair} from './store_types.d.ts' */
/** @import {Column} from './table.js' */
/** @import {Child} from './types.d.ts' */

/**
 * Makes the cells that all such tables have.
 * @typedef {object} Cells
 * @property {(keys: Uint8Array[], count?: number) => Child} keys The first of `count` keys.
 * @property {(lease: string) => Promise<string>} timeLeft
 */

/**
 * @template T
 * @typedef {object} Topic
 * @property {string} title
 * @property {Column[]} columns
 * @property {(found: Found) => T[]} select What gets a row, in order.
 * @property {(item: T, cells: Cells, found: Found) => Promise<Child[] | null>} row Reads
 *   one that is shown; null if it has gone meanwhile.
 */

/**
 * @typedef {object} Shown
 * @property {Child[][]} rows
 * @property {number} page From 1 on.
 * @property {number} count Of the rows on all pages.
 * @property {boolean} isComplete
 */

const pageSize = 25;

/** How many keys a cell names. */
export const shownKeys = 5;

/** @param {number} seconds */
const inUnits = seconds => seconds ? duration(1000 * seconds) : '0 s';

/** @template T */
export class LeasePage {
  #page = 1;

  /**
   * @param {() => void} changed
   * @param {(pair: Pair) => void} edit Opens the dialog of a key.
   * @param {Topic<T>} topic
   */
  constructor(changed, edit, topic) {
    this.edit = edit;
    this.topic = topic;
    this.field = new PrefixField(() => this.#turn(1));
    /** @type {Reading<Shown>} */
    this.reading = new Reading(changed, signal => this.#read(signal));
  }

  /** @param {number} page */
  #turn(page) {
    this.#page = page;
    this.reading.load();
  }

  /** @param {AbortSignal} signal */
  async #read(signal) {
    const found = await findLeases(this.field.prefix, this.field.scope.length === 0, signal);
    const all = this.topic.select(found);
    const page = Math.min(this.#page, Math.ceil(all.length / pageSize) || 1);
    const cells = this.#cells(found);
    const rows = [];
    for (const item of all.slice((page - 1) * pageSize, page * pageSize)) {
      signal.throwIfAborted();
      const row = await this.topic.row(item, cells, found);
      if (row)
        rows.push(row);
    }
    return {rows, page, count: all.length, isComplete: found.isComplete};
  }

  /**
   * @param {Found} found
   * @returns {Cells}
   */
  #cells({times}) {
    const link = (/** @type {Uint8Array} */ key) =>
      h('button.text', {onclick: () => this.#open(key), 'aria-haspopup': 'dialog'},
        h('code', {}, shortened(escaped(key), 100)));
    return {
      keys: (keys, count = keys.length) => h('ul', {},
        keys.slice(0, shownKeys).map(x => h('li', {}, link(x))),
        count > shownKeys && h('li.quiet', {}, `and ${number(count - shownKeys)} more`)),
      timeLeft: async lease => {
        const time = times?.get(lease) ?? await timeOfLease(lease);
        return time ? `${inUnits(time.remaining)} of ${inUnits(time.ttl)}` : '–';
      },
    };
  }

  /** @param {Uint8Array} key */
  async #open(key) {
    const pair = await readKey(key).catch(() => null);
    // Without it, the page shows that the key has gone, or why nothing can be read.
    return pair ? this.edit(pair) : this.reading.load();
  }

  view() {
    const {title, columns} = this.topic;
    const name = title.toLowerCase();
    return h('section', {key: name, 'aria-labelledby': name},
      h('div.heading', {}, h('h2', {id: name}, title)),
      this.field.view(this.reading),
      this.reading.view(({rows, page, count, isComplete}) => [
        !isComplete && h('p.row.problem', {}, 'This list may be incomplete: there are too '
          + 'many keys to search them all. Type a longer prefix.'),
        rows.length ? table(title, columns, rows) : h('p.quiet', {}, `No ${name} were found.`),
        pageButtons(page, () => this.#turn(page - 1),
                    page * pageSize < count ? () => this.#turn(page + 1) : null)]));
  }
}
