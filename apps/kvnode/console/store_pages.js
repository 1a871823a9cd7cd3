// The pages for keys, leases and locks, and their dialogs.

import {prefixOfToken} from './key_api.js';
import {KeyDialog} from './key_dialog.js';
import {Keys} from './keys.js';
import {LeasePage} from './lease_page.js';
import {leases} from './leases.js';
import {locks} from './locks.js';
import {PrefixDialog} from './prefix_dialog.js';

/** @import {Refused} from './api.js' */
/** @import {Pair} from './store_types.d.ts' */
/** @import {Child} from './types.d.ts' */

export class StorePages {
  #keyDialog;
  /** @type {PrefixDialog | null} */
  #prefixDialog = null;
  #pages;

  /** @param {() => void} changed */
  constructor(changed) {
    const written = () => this.#pages.forEach(x => x.reading.load());
    this.#keyDialog = new KeyDialog(changed, written);
    const edit = (/** @type {Pair} */ pair) => this.#keyDialog.open(pair);
    const keys = new Keys(changed, {
      edit,
      create: folder => this.#keyDialog.open(null, folder),
      deleteAll: prefix => {
        this.#prefixDialog = new PrefixDialog(changed, written, prefix);
        changed();
      },
    });
    this.#pages = new Map(Object.entries({
      keys,
      leases: new LeasePage(changed, edit, leases),
      locks: new LeasePage(changed, edit, locks),
    }));
  }

  /** The names of the pages. */
  get places() {
    return [...this.#pages.keys()];
  }

  /**
   * Begins again with the keys of the token, from the next `show` on.
   * @param {Refused | null} refusal Why it may not see the cluster; null if it may.
   */
  reset(refusal) {
    this.show(null);
    for (const {reading, field} of this.#pages.values()) {
      reading.clear();
      field.reset(prefixOfToken(refusal));
    }
  }

  distrust() {
    this.#prefixDialog?.close();
    this.#prefixDialog = null;
    this.#keyDialog.distrust();
    for (const {reading} of this.#pages.values()) {
      reading.clear();
      reading.load();
    }
  }

  /** @param {string | null} place The page that people see. */
  show(place) {
    this.#pages.forEach((page, name) => page.reading.show(name === place));
  }

  /**
   * @param {string} place
   * @returns {Child} Null for the pages of others.
   */
  view(place) {
    const page = this.#pages.get(place);
    return page ? [this.#keyDialog.unwritten(), page.view()] : null;
  }

  /** @returns {Child} Null if no dialog is open. */
  dialogView() {
    return this.#prefixDialog?.view(() => this.closeDialog()) ?? this.#keyDialog.view();
  }

  closeDialog() {
    this.#prefixDialog?.close();
    this.#prefixDialog = null;
    this.#keyDialog.close();
  }

  /** Whether something would be lost with the page. */
  get hasChanges() {
    return this.#keyDialog.hasChanges;
  }
}
