// Shows the log of the member that serves this page, the newest entries first.

import {readLog, Refused} from './api.js';
import {h} from './dom.js';
import {table} from './table.js';
import {byteSize, bytesOf, escaped, number, shortened, utf8} from './text.js';

/** @import {Command, Entry, LogPage, Status} from './types.d.ts' */

/** How many entries are shown, unless they are large. */
const pageSize = 50;

const columns = [{title: 'Index', look: 'number'}, {title: 'Term', look: 'number'},
                 {title: 'Entry', look: 'whole'}];

/**
 * @param {string | undefined} text
 * @param {string | undefined} base64
 */
const shown = (text, base64) => shortened(escaped(
  text === undefined ? bytesOf(base64 ?? '') : utf8(text.slice(0, 400))), 100);

/** @param {Command} x */
function commandView(x) {
  if (x.op === 'unknown')
    return `a command of another version, ${byteSize(x.size ?? 0)}`;
  if (x.op === 'compare' || x.op === 'report' || x.op === 'verdict')
    return [h('b', {}, x.op), x.result ? ` of the comparison: ${x.result}`
      : x.member ? ` the hash of member ${x.member}` : ' the states of the members'];
  const detail = x.lease ? `lease ${x.lease}`
    : x.ttl !== undefined ? `a lease of ${number(x.ttl)} s`
      : x.revision !== undefined ? `the history before ${number(x.revision)}`
        : x.member && `where member ${x.member} serves clients`;
  if (detail)
    return [h('b', {}, x.op), ` ${detail}`];
  const condition = x.if_match ? ` if it has version ${x.if_match}`
    : x.if_none_match ? ' if it does not exist' : '';
  return [
    h('b', {}, x.op), ' ', h('code', {}, shown(x.key, x.key_base64)),
    x.op === 'put' && [' = ', h('code.value', {}, shown(x.value, x.value_base64))],
    h('span.quiet', {}, condition.replace('version *', 'any version'))];
}

/** @param {Entry} x */
export function entryView({kind, command, members: all}) {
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

  /** @param {() => void} changed */
  constructor(changed) {
    this.changed = changed;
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
        [entryView(x), x.index > page.commit_index
                       && h('span.tag', {}, 'not committed yet')]])),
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
