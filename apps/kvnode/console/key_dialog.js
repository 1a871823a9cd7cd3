// Shows, writes and deletes one key. Nothing is overwritten that was not shown:
// every change names the version that it replaces. What was typed is kept until it is
// written or discarded.

import {failure, leavesDoubt, notDone, Refused} from './api.js';
import {isSame, noBytes} from './bytes.js';
import {button, field, h} from './dom.js';
import {Draft, editableBytes} from './draft.js';
import {deleteKey, readKey, writeKey} from './key_api.js';
import {KeyHistory} from './key_history.js';
import {byteSize, escaped, invisibles, listed, number, percentEncoded,
        shortened} from './text.js';
import {excerpt, sizeView} from './value_view.js';

/** @import {Child} from './types.d.ts' */
/** @import {Pair} from './store_types.d.ts' */

/** @param {Pair | null} pair */
const nameOf = pair => pair ? percentEncoded(pair.key) : '';

export class KeyDialog {
  /** The one that is shown; null: the dialog is closed. @type {Draft | null} */
  #draft = null;
  /** That one, and those that are not written yet, by `nameOf` their pair.
   *  @type {Map<string, Draft>} */
  #drafts = new Map;
  /** What the field does not show of the value. @type {string[]} */
  #invisibles = [];
  #asksToDelete = false;
  /** Null for a new key, and before version 2 of the store. @type {KeyHistory | null} */
  #history = null;

  /**
   * @param {() => void} changed
   * @param {() => void} written Called after each change.
   */
  constructor(changed, written) {
    this.changed = changed;
    this.written = written;
  }

  /**
   * @param {Pair | null} pair Null: a new key.
   * @param {Uint8Array} [folder] Where the new key is proposed.
   */
  open(pair, folder = noBytes) {
    this.#draft = this.#drafts.get(nameOf(pair)) ?? new Draft(pair, folder);
    this.#drafts.set(nameOf(pair), this.#draft);
    this.#history = pair?.writes ? new KeyHistory(this.changed, pair) : null;
    this.#invisibles = invisibles(this.#draft.text ?? '');
    this.#asksToDelete = false;
    this.changed();
  }

  close() {
    if (this.#draft && !this.#draft.isChanged && !this.#draft.isBusy)
      this.#forget(this.#draft);
    this.#draft = null;
    this.changed();
  }

  /** @param {Draft} draft */
  #forget(draft) {
    this.#drafts.delete(nameOf(draft.pair));
    // Unless another one was opened meanwhile.
    if (this.#draft === draft)
      this.#draft = null;
    this.changed();
  }

  /**
   * Writes or deletes a key that is still as it was shown.
   * @param {Draft} draft
   * @param {'write' | 'delete'} what
   * @param {Pair | null} shown
   */
  async #carryOut(draft, what, shown) {
    Object.assign(draft, {isBusy: true, problem: '', conflict: undefined});
    this.#asksToDelete = false;
    this.changed();
    try {
      await change(draft, what === 'write' ? await draft.value() : null, shown);
    } catch (error) {
      draft.problem = failure(error, draft.isInDoubt);
      draft.isInDoubt ||= leavesDoubt(error);
    }
    draft.isBusy = false;
    if (!draft.problem)
      this.#forget(draft);
    this.changed();
    this.written();
  }

  /**
   * @param {Draft} draft
   * @param {SubmitEvent} event
   */
  #save(draft, event) {
    event.preventDefault();
    // Not everything that fills a field says so.
    const form = /** @type {HTMLFormElement} */ (event.target);
    draft.name = String(new FormData(form).get('key') ?? '');
    const text = form.querySelector('textarea')?.value;
    if (text !== undefined)
      draft.edit(text);
    this.#carryOut(draft, 'write', draft.pair);
  }

  /** Lets each draft look at its key before it writes. */
  distrust() {
    for (const draft of this.#drafts.values()) {
      draft.isForeign = true;
      if (draft.conflict !== undefined)
        Object.assign(draft, {conflict: undefined, problem: ''});
    }
  }

  /** Whether something would be lost with the page. */
  get hasChanges() {
    return [...this.#drafts.values()].some(x => x.isChanged);
  }

  /**
   * Names the keys whose dialogs were closed before their changes were made.
   * @returns {Child}
   */
  unwritten() {
    const all = [...this.#drafts.values()]
      .filter(x => x !== this.#draft && (x.isChanged || x.problem));
    return all.length === 0 ? null : h('p.unwritten.buttons', {}, 'Not written yet:',
      all.map(x => h('button', {onclick: () => this.open(x.pair), 'aria-haspopup': 'dialog'},
                     `Go on with ${shortened(escaped(x.key), 40) || 'the new key'}`)));
  }

  /** @returns {Child} */
  view() {
    const draft = this.#draft;
    if (!draft)
      return null;
    const {pair} = draft;
    return h('form', {onsubmit: (/** @type {SubmitEvent} */ x) => this.#save(draft, x)},
      h('div.heading', {}, h('h2', {id: 'dialog-title'}, pair ? 'Key' : 'New key'),
        button('Close', () => this.close())),
      pair ? [h('p', {}, h('code.whole', {}, escaped(pair.key))), sizeView(pair)]
        : this.#nameView(draft),
      this.#valueView(draft), this.#jsonView(draft), this.#fileView(draft),
      draft.problem && h('p.problem', {role: 'alert'}, draft.problem),
      draft.conflict && [sizeView(draft.conflict), excerpt(draft.conflict.value)],
      this.#buttons(draft), this.#history?.view(x => this.#restore(draft, x)));
  }

  /**
   * Proposes an earlier value. As a file, it keeps all its bytes.
   * @param {Draft} draft
   * @param {Pair} earlier
   */
  #restore(draft, {value, version}) {
    this.#useFile(draft, new File([/** @type {Uint8Array<ArrayBuffer>} */ (value)],
                                  `version ${number(version)}`));
  }

  /**
   * @param {Draft} draft
   * @param {File | null} file
   */
  #useFile(draft, file) {
    draft.file = file;
    this.changed();
    document.getElementById('file')?.focus();
  }

  /** @param {Draft} draft */
  #nameView(draft) {
    return [
      h('label', {for: 'key'},
        draft.folder.length > 0 ? `Key in ${escaped(draft.folder)}` : 'Key'),
      h('input', {id: 'key', name: 'key', required: true, autofocus: true,
                  readonly: draft.isBusy, ...field(draft.name, name => {
                    // What was found out is about another key.
                    Object.assign(draft, {name, conflict: undefined, problem: ''});
                    this.changed();
                  })})];
  }

  /** @param {Draft} draft */
  #valueView(draft) {
    const {pair, text, file, isBusy} = draft;
    if (pair && text === null)
      return [h('p', {}, pair.value.length > editableBytes
        ? `Values above ${byteSize(editableBytes)} cannot be edited here.`
        : 'The value is not text.'), excerpt(pair.value)];
    const rows = Math.max((text ?? '').split('\n', 16).length, 4);
    return [
      h('label', {for: 'value'}, 'Value'),
      h('textarea', {id: 'value', name: 'value', rows, readonly: isBusy,
                     disabled: file !== null, ...field(text ?? '', typed => {
                       draft.edit(typed);
                       this.changed();
                     })}),
      this.#invisibles.length > 0 && h('p.quiet', {}, 'It has invisible characters, '
        + `which are kept: ${shortened(listed(this.#invisibles), 80)}.`)];
  }

  /**
   * The field has what is written, so it is formatted only on request.
   * @param {Draft} draft
   */
  #jsonView(draft) {
    const {formatted, text, file} = draft;
    if (formatted === null || formatted === text?.trim() || file)
      return null;
    const format = () => {
      draft.edit(formatted);
      this.changed();
      document.getElementById('value')?.focus();
    };
    return h('section', {},
      h('div.heading', {}, h('h3', {}, 'As formatted JSON'),
        !draft.isBusy && button('Edit it in this form', format)),
      h('pre.bytes.text', {tabindex: '0'}, formatted));
  }

  /** @param {Draft} draft */
  #fileView(draft) {
    const choose = (/** @type {File | null} */ file) => this.#useFile(draft, file);
    const {file, text, isBusy} = draft;
    return file
      ? h('p.buttons', {},
          h('span', {}, 'The value will be taken from ', h('code', {}, file.name),
            `, ${byteSize(file.size)}.`),
          h('button', {id: 'file', type: 'button', disabled: isBusy,
                       onclick: () => choose(null)}, 'Do not use it'))
      : [h('label', {for: 'file'}, text === null ? 'Replace it by a file'
                                                 : 'Or take the value from a file'),
         h('input', {id: 'file', name: 'file', type: 'file', disabled: isBusy,
                     onchange: (/** @type {Event} */ x) => choose(
                       /** @type {HTMLInputElement} */ (x.target).files?.[0] ?? null)})];
  }

  /** @param {Draft} draft */
  #buttons(draft) {
    const {pair, conflict, isBusy: disabled} = draft;
    const newest = conflict === undefined ? pair : conflict;
    const danger = (/** @type {string} */ text, /** @type {'write' | 'delete'} */ what) =>
      h('button.danger', {type: 'button', disabled,
                          onclick: () => this.#carryOut(draft, what, newest)}, text);
    return h('p.buttons', {},
      h('button.main', {disabled: disabled || (draft.text === null && !draft.file)},
        'Write'),
      conflict !== undefined && draft.isChanged
        && danger(conflict ? 'Overwrite it' : 'Create it again', 'write'),
      pair && newest && button('Delete', () => {
        this.#asksToDelete = true;
        this.changed();
      }),
      this.#asksToDelete && danger('Really delete it', 'delete'),
      draft.isChanged && !disabled
        && button('Discard my changes', () => this.#forget(draft)));
  }
}

/**
 * Makes a change, or notes in the draft what the key has instead of what was shown.
 * @param {Draft} draft
 * @param {Uint8Array | null} value Null deletes the key.
 * @param {Pair | null} shown
 */
async function change(draft, value, shown) {
  const {key} = draft;
  const version = shown?.version ?? 0;
  try {
    if (!shown || shown !== draft.pair || !draft.isForeign)
      return await (value ? writeKey(key, value, version, shown?.lease)
                          : deleteKey(key, version));
  } catch (error) {
    // Only a key that is gone gets 404.
    if (!(error instanceof Refused && (error.status === 412 || error.code === 'not_found')))
      throw error;
  }
  const found = await readKey(key);
  // An earlier attempt, whose answer was lost, may have done it.
  if (value ? found && isSame(found.value, value) : !found)
    return;
  draft.conflict = found;
  draft.problem = notDone(
    !found ? 'the key has been deleted meanwhile.'
      : shown ? 'the key has changed since it was read. This is its value now:'
        : 'the key exists already. This is its value:', draft.isInDoubt);
}
