// Deletes all keys with a prefix, after a question that says which they are. If one of
// them is written before the answer, nothing is deleted and the question is asked again.

import {failure, leavesDoubt, notDone} from './api.js';
import {button, h} from './dom.js';
import {deletePrefix, firstKeys} from './key_api.js';
import {Reading} from './reading.js';
import {counted, escaped, number, shortened} from './text.js';

/** @import {KeyInfo} from './store_types.d.ts' */

const shownKeys = 8;

/** Deleting more keys at once may take as long as an election timeout. */
const manyKeys = 100_000;

export class PrefixDialog {
  #keys;
  #isBusy = false;
  #wasWritten = false;
  #isInDoubt = false;
  #problem = '';
  /** How many keys were deleted; null until then. @type {number | null} */
  #deleted = null;

  /**
   * @param {() => void} changed
   * @param {() => void} written
   * @param {Uint8Array} prefix
   */
  constructor(changed, written, prefix) {
    this.changed = changed;
    this.written = written;
    this.prefix = prefix;
    // The question must not change while it is being read.
    this.#keys = new Reading(changed, () => firstKeys(prefix, shownKeys), async () => false);
    this.#keys.show(true);
  }

  close() {
    this.#keys.show(false);
  }

  /** @param {number | null} revision As for `deletePrefix`. */
  async #delete(revision) {
    this.#isBusy = true;
    this.#wasWritten = false;
    this.#problem = '';
    this.changed();
    try {
      this.#deleted = await deletePrefix(this.prefix, revision);
      if (this.#deleted === null)
        this.#askAgain();
    } catch (error) {
      this.#problem = failure(error, this.#isInDoubt);
      this.#isInDoubt ||= leavesDoubt(error);
    }
    this.#isBusy = false;
    this.changed();
    this.written();
  }

  #askAgain() {
    this.#wasWritten = true;
    this.#problem = notDone('some of these keys were written meanwhile.', this.#isInDoubt);
    this.#keys.clear();
    this.#keys.load();
  }

  /** @param {() => void} close */
  view(close) {
    return h('div', {},
      h('div.heading', {}, h('h2', {id: 'dialog-title'}, 'Delete keys'),
        button('Close', close)),
      this.#problem && h('p.problem', {role: 'alert'}, this.#problem),
      this.#deleted === null ? this.#keys.view(x => this.#question(x))
        : h('p', {role: 'status'}, this.#isInDoubt ? 'The keys are deleted.'
          : `Deleted ${counted(this.#deleted, 'key')}.`));
  }

  /** @param {{keys: KeyInfo[], count: number, revision: number}} found */
  #question({keys, count, revision}) {
    if (count === 0)
      return h('p', {}, 'No key begins like that.');
    const danger = (/** @type {string} */ text, /** @type {number | null} */ upTo) =>
      h('button.danger', {disabled: this.#isBusy, onclick: () => this.#delete(upTo)}, text);
    return [
      h('p', {}, 'Delete every key that begins with ', h('code', {}, escaped(this.prefix)),
        '? This cannot be undone.'),
      h('section.plan', {}, h('ul', {},
        keys.map(x => h('li', {}, h('code', {}, shortened(escaped(x.key), 100)))),
        count > keys.length && h('li', {}, `and ${number(count - keys.length)} more`))),
      count > manyKeys && h('p.problem', {}, 'Deleting so many keys at once holds up '
        + 'other requests, and can cause an election.'),
      h('p.buttons', {}, danger(`Delete ${counted(count, 'key')}`, revision),
        this.#wasWritten && danger('Delete them even if they change', null))];
  }
}
