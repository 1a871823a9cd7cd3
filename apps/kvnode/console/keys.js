// The page that shows the keys as a tree, and reads them again when they change.

import {folderOf, noBytes} from './bytes.js';
import {button, h} from './dom.js';
import {awaitChange} from './key_api.js';
import {readTree} from './key_tree.js';
import {PrefixField} from './prefix_field.js';
import {Reading} from './reading.js';
import {pageButtons, table} from './table.js';
import {byteSize, counted, escaped, number, percentEncoded, shortened} from './text.js';
import {preview} from './value_view.js';

/** @import {Branch, Level} from './key_tree.js' */
/** @import {Pair} from './store_types.d.ts' */
/** @import {Child} from './types.d.ts' */

/**
 * @typedef {object} Dialogs
 * @property {(pair: Pair) => void} edit
 * @property {(folder: Uint8Array) => void} create
 * @property {(prefix: Uint8Array) => void} deleteAll
 */

const columns = [{title: 'Key', look: 'whole'}, {title: 'Value', look: 'whole'},
                 {title: 'Size', look: 'number'}, {title: 'Version', look: 'number'}];

/** Deeper folders are not indented further. */
const deepest = 8;

/**
 * @param {Level} level
 * @param {AbortSignal} signal
 */
async function awaitNews({prefix, revision}, signal) {
  if (revision === undefined)
    return false;
  const refused = await awaitChange(prefix, revision, signal).catch(error => error);
  // 410: the page is older than the history.
  return !refused || refused.status === 0 || refused.status === 410;
}

/**
 * @param {number} depth
 * @param {Child[]} content
 */
const indented = (depth, ...content) => h('div.branch', {},
  Array.from({length: Math.min(depth, deepest)}, () => h('span.indent')), content);

export class Keys {
  /** Where the pages begin, up to the one that is shown. @type {Uint8Array[]} */
  #starts = [noBytes];
  /** The folders that are open, percent-encoded. @type {Set<string>} */
  #open = new Set;
  #isLocal = false;

  /**
   * @param {() => void} changed
   * @param {Dialogs} dialogs
   */
  constructor(changed, dialogs) {
    this.dialogs = dialogs;
    this.field = new PrefixField(() => this.#turn([noBytes]));
    /** @type {Reading<Level>} */
    this.reading = new Reading(changed, signal => this.#read(signal), awaitNews);
  }

  /** @param {AbortSignal} signal */
  #read(signal) {
    return readTree(this.field.prefix, this.#starts.at(-1) ?? noBytes,
                    {open: this.#open, isLocal: this.#isLocal, signal});
  }

  /** @param {Uint8Array[]} starts */
  #turn(starts) {
    this.#starts = starts;
    this.reading.load();
  }

  /** @param {Branch} folder */
  #toggle({path, inside}) {
    if (inside)
      this.#open.delete(percentEncoded(path));
    else
      this.#open.add(percentEncoded(path));
    this.reading.load();
  }

  /** @param {boolean} isLocal */
  #setLocal(isLocal) {
    this.#isLocal = isLocal;
    this.reading.load();
  }

  view() {
    const {field, reading} = this;
    const folder = folderOf(field.prefix);
    const create = () =>
      this.dialogs.create(folder.length < field.scope.length ? field.scope : folder);
    const help = reading.problem?.status === 503 && !this.#isLocal
                 && button('Read the copy of this member', () => this.#setLocal(true));
    return h('section', {'aria-labelledby': 'keys'},
      h('div.heading', {}, h('h2', {id: 'keys'}, 'Keys'), this.#deleteButton(),
        h('button', {onclick: create, 'aria-haspopup': 'dialog'}, 'New key')),
      field.view(reading), field.pathView(),
      this.#isLocal && h('p.note', {}, 'This is the copy of this member, which '
        + 'may be outdated. ', button('Read the newest', () => this.#setLocal(false))),
      reading.view(level => this.#treeView(level), help));
  }

  /** It is for the keys that are shown, but never for the whole store. */
  #deleteButton() {
    const level = this.reading.value;
    if (!level?.prefix.length || !level.branches.length || this.reading.problem)
      return null;
    const onclick = () => this.dialogs.deleteAll(level.prefix);
    return h('button', {onclick, 'aria-haspopup': 'dialog'}, 'Delete all with this prefix…');
  }

  /** @param {Level} level */
  #treeView(level) {
    const {prefix, branches, next} = level;
    const starts = this.#starts;
    const nothing = starts.length > 1 ? 'There are no more keys.'
      : prefix.length ? 'No key begins like that.' : 'There are no keys yet.';
    return [
      branches.length ? table('Keys', columns, this.#rows(level, 0))
                      : h('p.quiet', {}, nothing),
      pageButtons(starts.length, () => this.#turn(starts.slice(0, -1)),
                  next && (() => this.#turn([...starts, next]))),
    ];
  }

  /**
   * @param {Level} level
   * @param {number} depth
   * @returns {Child[][]}
   */
  #rows({prefix, branches}, depth) {
    const shared = folderOf(prefix).length;
    return branches.flatMap(branch => {
      // A key may have the name of its folder.
      const own = escaped(branch.path.subarray(shared)) || escaped(branch.path);
      const name = h('code', {}, shortened(own, 100));
      return branch.pair ? [this.#keyRow(branch.pair, name, depth)]
                         : this.#folderRows(branch, name, depth);
    });
  }

  /**
   * @param {Pair} pair
   * @param {Child} name
   * @param {number} depth
   */
  #keyRow(pair, name, depth) {
    const onclick = () => this.dialogs.edit(pair);
    return [
      indented(depth + 1, h('button.text', {onclick, 'aria-haspopup': 'dialog'}, name),
               pair.lease && h('span.tag', {}, 'lease')),
      preview(pair.value), byteSize(pair.value.length), number(pair.version)];
  }

  /**
   * @param {Branch} folder
   * @param {Child} name
   * @param {number} depth
   */
  #folderRows(folder, name, depth) {
    const {path, count, inside} = folder;
    const toggle = h('button.text.indent', {
      onclick: () => this.#toggle(folder), 'aria-expanded': String(Boolean(inside)),
      'aria-label': `Content of ${escaped(path)}`}, inside ? '▾' : '▸');
    const more = indented(depth + 2, this.field.link(path, 'Go to this folder for more'));
    return [
      [indented(depth, toggle, this.field.link(path, name)), null,
       count !== undefined && counted(count, 'key'), null],
      ...(inside ? this.#rows(inside, depth + 1) : []),
      ...(inside?.next ? [[more, null, null, null]] : [])];
  }
}
