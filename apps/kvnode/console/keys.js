// Lists keys, a page at a time, and reads the page again when they change.

import {Refused} from './api.js';
import {noBytes} from './bytes.js';
import {field, h} from './dom.js';
import {awaitChange, listKeys} from './key_api.js';
import {table} from './table.js';
import {beginning, byteSize, escaped, number, shortened, utf8} from './text.js';

/** @import {Pair} from './store_types.d.ts' */

/** The least time from one reading of a page to the next that a change causes, in ms. */
const readingPause = 1000;

/**
 * Waits for a time, or until the signal comes.
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
const pause = (ms, signal) => new Promise(resolve => {
  const timer = setTimeout(resolve, ms);
  signal.addEventListener('abort', () => { clearTimeout(timer); resolve(); });
});

const columns = [{title: 'Key', look: 'whole'}, {title: 'Value', look: 'whole'},
                 {title: 'Size', look: 'number'}, {title: 'Version', look: 'number'}];

export class Keys {
  #prefix = '';
  /** Where the pages begin, up to the one that is shown. @type {Uint8Array[]} */
  #starts = [noBytes];
  /** @type {{pairs: Pair[], next: Uint8Array | null} | null} */
  #page = null;
  /** @type {Refused | null} */
  #problem = null;
  #isLocal = false;
  /** Counts requests: only the answer to the newest one is shown. */
  #asked = 0;
  #isShown = false;
  /**
   * Ends the wait for a change; null while the list does not follow.
   * @type {AbortController | null}
   */
  #waiting = null;

  /**
   * @param {() => void} changed
   * @param {(pair: Pair | null) => void} open Opens the dialog of a key, or that
   *   for a new one.
   */
  constructor(changed, open) {
    this.changed = changed;
    this.open = open;
  }

  /**
   * Only a list that people see is read and keeps a stream open.
   * @param {boolean} isShown
   */
  show(isShown) {
    this.#isShown = isShown;
    if (isShown)
      this.load();
    else
      this.#waiting?.abort();
  }

  /** Reads the page that is shown again. */
  async load() {
    const number = ++this.#asked;
    const wasFollowing = this.#waiting !== null;
    this.#waiting?.abort();
    /** @type {number | undefined} */
    let revision;
    try {
      const page = await listKeys(utf8(this.#prefix), {
        limit: 50, start: this.#starts.at(-1), isLocal: this.#isLocal});
      if (number !== this.#asked)
        return;
      this.#page = page;
      this.#problem = null;
      ({revision} = page);
    } catch (error) {
      if (number !== this.#asked)
        return;
      this.#problem = error instanceof Refused
        ? error : new Refused(0, '', String(error));
    }
    // A member that has no leader or restarts will be back; a refusal stays.
    const status = this.#problem?.status;
    const mayPass = status !== undefined && (status === 0 || status === 429 || status >= 500);
    this.#waiting = null;
    if (this.#isShown && (revision !== undefined || (wasFollowing && mayPass)))
      this.#follow(revision);
    this.changed();
  }

  /**
   * Reads the page again after the next change.
   * @param {number | undefined} revision That of the page; without one, after a pause.
   */
  async #follow(revision) {
    this.#waiting = new AbortController;
    const {signal} = this.#waiting;
    const paused = pause(readingPause, signal);
    const refused = revision === undefined ? undefined
      : await awaitChange(utf8(this.#prefix), revision, signal).catch(error => error);
    await paused;
    if (signal.aborted)
      return;
    // 410: the page is older than the history.
    if (!refused || refused.status === 0 || refused.status === 410)
      return this.load();
    this.#waiting = null;
    this.changed();
  }

  /** @param {string} prefix */
  #search(prefix) {
    this.#prefix = prefix;
    this.#starts = [noBytes];
    this.load();
  }

  /** @param {Uint8Array | null} start Null: back to the page before. */
  #turn(start) {
    if (start)
      this.#starts.push(start);
    else
      this.#starts.pop();
    this.load();
  }

  view() {
    return h('section', {'aria-labelledby': 'keys'},
      h('div.heading', {}, h('h2', {id: 'keys'}, 'Keys'),
        h('button', {onclick: () => this.open(null), 'aria-haspopup': 'dialog'},
          'New key')),
      h('form.row', {role: 'search', onsubmit: (/** @type {Event} */ event) => {
        event.preventDefault();
        this.load();
      }},
      h('label', {for: 'prefix'}, 'Begins with'),
      h('input', {id: 'prefix', type: 'search',
                  ...field(this.#prefix, text => this.#search(text))}),
      h('button', {}, 'Read again'),
      this.#waiting && !this.#problem && h('span.quiet', {}, 'follows changes')),
      this.#problem && this.#problemView(this.#problem),
      this.#isLocal && h('p.note', {}, 'This is the copy of this member, which '
        + 'may be outdated. ', h('button', {onclick: () => this.#read(false)},
                                 'Read the newest')),
      this.#page ? this.#table(this.#page)
        : !this.#problem && h('p.quiet', {}, 'Reading…'));
  }

  /** @param {boolean} isLocal */
  #read(isLocal) {
    this.#isLocal = isLocal;
    this.load();
  }

  /** @param {Refused} problem */
  #problemView(problem) {
    return h('p.problem', {role: 'alert'}, `Not read: ${problem.message}. `,
      problem.status === 503 && !this.#isLocal
      && h('button', {onclick: () => this.#read(true)},
           'Read the copy of this member'));
  }

  /** @param {{pairs: Pair[], next: Uint8Array | null}} page */
  #table({pairs, next}) {
    if (pairs.length === 0)
      return h('p.quiet', {}, this.#prefix ? 'No key begins like that.'
                                           : 'There are no keys yet.');
    return [
      table('Keys', columns, pairs.map(x => this.#row(x))),
      (next || this.#starts.length > 1) && h('p.buttons', {},
        h('button', {disabled: this.#starts.length === 1,
                     onclick: () => this.#turn(null)}, 'Previous page'),
        h('button', {disabled: !next, onclick: () => this.#turn(next)},
          'Next page'),
        h('span.quiet', {}, `page ${this.#starts.length}`)),
    ];
  }

  /** @param {Pair} pair */
  #row(pair) {
    const {key, value, version} = pair;
    return [
      h('button.text', {onclick: () => this.open(pair), 'aria-haspopup': 'dialog'},
        h('code', {}, shortened(escaped(key), 100))),
      h('code.value', {}, shortened(escaped(beginning(value, 404)), 100)),
      byteSize(value.length),
      number(version),
    ];
  }
}
