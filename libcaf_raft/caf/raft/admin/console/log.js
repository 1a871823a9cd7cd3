// Shows the log of the member that serves this page, the newest entries first.

import {readLog, Refused} from './api.js';
import {h} from './dom.js';
import {table} from './table.js';
import {byteSize, escaped, number, shortened, utf8} from './text.js';

/** @import {Child, Command, Entry, LogPage, Status} from './types.d.ts' */

/** How many entries are shown, unless they are large. */
const pageSize = 50;

const columns = [{title: 'Index', look: 'number'}, {title: 'Term', look: 'number'},
                 {title: 'Entry', look: 'whole'}];

/** Shows a command as the application describes it. @param {Command} x */
function describedCommand({size = 0, text}) {
  if (text === undefined)
    return `a command of ${byteSize(size)}`;
  return [h('code', {}, shortened(escaped(utf8(text)), 200)), ' ',
          h('span.quiet', {}, byteSize(size))];
}

/**
 * @param {Entry} x
 * @param {(x: Command) => Child} commandView
 */
function entryView({kind, command, members: all}, commandView) {
  if (kind === 'command' && command)
    return commandView(command);
  if (kind === 'configuration')
    return [h('b', {}, 'members'), ` ${(all ?? []).map(
      x => `${x.id} at ${x.address}${x.voter ? '' : ' (learner)'}`).join(', ')}`];
  return h('span.quiet', {}, 'a new leader begins its term');
}

export class Log {
  /** @type {LogPage | null} */
  #page = null;
  #isFollowing = true;
  /** How many entries are asked for: a page of large ones ends early. */
  #fits = pageSize;
  #problem = '';
  /** Counts requests: only the answer to the newest one is shown. */
  #asked = 0;
  #isBusy = false;

  /**
   * @param {() => void} changed
   * @param {(x: Command) => Child} [commandView]
   */
  constructor(changed, commandView = describedCommand) {
    this.changed = changed;
    this.commandView = commandView;
  }

  /**
   * Reads what is new.
   * @param {Status | null} status Of this member.
   */
  async follow(status) {
    // A page may end before the newest entry that it tells of.
    const isNew = status && (status.last_index !== this.#page?.entries.at(-1)?.index
                             || status.commit_index !== this.#page?.commit_index);
    if (this.#isFollowing && !this.#isBusy && (isNew || this.#problem))
      await this.#load(this.#upTo(status?.last_index ?? 1));
  }

  /**
   * Shows a page when it has arrived.
   * @param {Promise<LogPage>} asked
   */
  async #load(asked) {
    const number = ++this.#asked;
    this.#isBusy = true;
    const page = await asked
      .catch(error => error instanceof Refused ? error.message : String(error));
    if (number !== this.#asked)
      return;
    this.#isBusy = false;
    this.#problem = typeof page === 'string' ? page : '';
    if (typeof page !== 'string')
      this.#page = {...page, entries: page.entries.slice(-pageSize)};
    this.changed();
  }

  /**
   * Reads a page that ends with an entry, or later.
   * @param {number} last
   * @returns {Promise<LogPage>}
   */
  async #upTo(last) {
    const from = Math.max(last - this.#fits + 1, 1);
    // While we ask for the newest entries, others are appended.
    const page = await readLog(from, this.#fits * (this.#isFollowing ? 4 : 1));
    const {entries, next} = page;
    if (next === null || next > last) {
      this.#fits = Math.min(this.#fits + 1, pageSize);
      return page;
    }
    this.#fits = Math.max(entries.length >> 1, 1);
    return this.#upTo(last);
  }

  /** Follows the newest entries, or stops that. */
  #toggle() {
    this.#isFollowing = !this.#isFollowing;
    if (this.#isFollowing)
      this.#load(this.#upTo(this.#page?.last_index ?? 1));
    this.changed();
  }

  view() {
    const page = this.#page;
    const entries = page ? [...page.entries].reverse() : [];
    return h('section', {'aria-labelledby': 'log'},
      h('div.heading', {}, h('h2', {id: 'log'}, 'Log'),
        h('button', {onclick: () => this.#toggle()},
          this.#isFollowing ? 'Pause' : 'Follow')),
      page && h('p.quiet', {}, `This member has the entries ${
        number(page.first_index)} to ${number(page.last_index)}; those up to ${
        number(page.commit_index)} are committed.`),
      this.#problem && h('p.problem', {role: 'alert'},
                         `Not read: ${this.#problem}.`),
      page && table('Entries of the log', columns, entries.map(x => [
        number(x.index), number(x.term),
        [entryView(x, this.commandView),
         x.index > page.commit_index && h('span.tag', {}, 'not committed yet')]])),
      page && this.#pages(page, entries));
  }

  /**
   * @param {LogPage} page
   * @param {Entry[]} entries
   */
  #pages(page, entries) {
    const turn = (/** @type {() => Promise<LogPage>} */ read) => () => {
      this.#isFollowing = false;
      this.#load(read());
    };
    const newest = entries.at(0)?.index ?? page.last_index;
    const oldest = entries.at(-1)?.index ?? page.first_index;
    return h('p.buttons', {},
      h('button', {disabled: newest >= page.last_index,
                   onclick: turn(() => readLog(newest + 1, pageSize))},
        'Newer entries'),
      h('button', {disabled: oldest <= page.first_index,
                   onclick: turn(() => this.#upTo(oldest - 1))},
        'Older entries'));
  }
}
