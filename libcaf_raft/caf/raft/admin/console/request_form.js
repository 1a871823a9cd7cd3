// The page that sends the commands and queries of the application.

import {askNode, failure, leavesDoubt} from './api.js';
import {field, h} from './dom.js';
import {Reading} from './reading.js';
import {bodyOf, requestTypes} from './request_types.js';

/** @import {RequestType} from './request_types.js' */

/** `randomUUID` needs HTTPS. */
const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

export class RequestForm {
  #path = '';
  #group = '';
  /** @type {Map<string, string>} */
  #typed = new Map;
  /** The keys of the commands whose outcome is not known. @type {Map<string, string>} */
  #doubts = new Map;
  #isSending = false;
  /** @type {{text: string, answer?: string, isProblem?: boolean} | null} */
  #result = null;

  /** @param {() => void} changed */
  constructor(changed) {
    this.changed = changed;
    this.reading = new Reading(
      changed, async () => requestTypes(await (await askNode('_api/openapi.json')).json()),
      async () => false);
  }

  view() {
    return h('section', {'aria-labelledby': 'page'},
      h('div.heading', {}, h('h2', {id: 'page'}, 'Commands and queries')),
      this.reading.view(all => all.length ? this.#form(all)
                                          : h('p.quiet', {}, 'None is offered to this token.')),
      h('div', {role: 'status'}, this.#result && [
        h(this.#result.isProblem ? 'p.problem' : 'p', {}, this.#result.text),
        this.#result.answer && h('pre.answer', {}, this.#result.answer)]));
  }

  /** @param {RequestType[]} all */
  #form(all) {
    const type = all.find(x => x.path === this.#path) ?? all[0];
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.#submit(type);
    };
    return h('form.request', {onsubmit},
      h('label', {for: 'request'}, 'Request'),
      h('select', {id: 'request', onchange: (/** @type {Event} */ x) => this.#choose(x)},
        all.map(x => h('option', {value: x.path, selected: x === type}, x.name))),
      type.path.includes('{group}') && [
        h('label', {for: 'receiver'}, 'Group'),
        h('input', {id: 'receiver', required: true,
                    ...field(this.#group, x => { this.#group = x; })})],
      type.fields.map(({name, hint}, i) => [
        h('label', {for: `field-${i}`}, name || 'value'),
        h('input', {id: `field-${i}`, key: type.path, 'aria-describedby': `hint-${i}`,
                    ...field(this.#typed.get(name) ?? '', x => this.#typed.set(name, x))}),
        h('span.quiet', {id: `hint-${i}`}, hint)]),
      h('div.buttons', {},
        h('button', {'aria-disabled': String(this.#isSending)},
          type.isCommand ? 'Send the command' : 'Ask'),
        type.fields.length > 0 && h('span.quiet', {}, 'Empty fields have their defaults.')));
  }

  /** @param {Event} event */
  #choose(event) {
    this.#path = /** @type {HTMLSelectElement} */ (event.target).value;
    this.#typed.clear();
    this.#result = null;
    this.changed();
  }

  /** @param {RequestType} type */
  async #submit(type) {
    if (this.#isSending)
      return;
    this.#isSending = true;
    this.#result = {text: 'Sending…'};
    this.changed();
    this.#result = await this.#send(type).catch(
      error => ({text: `Not sent: ${error.message}.`, isProblem: true}));
    this.#isSending = false;
    this.changed();
  }

  /** @param {RequestType} type */
  async #send({path, fields, isCommand}) {
    const body = bodyOf(fields, this.#typed);
    // The browser would take these for steps to another route.
    if (path.includes('{group}') && ['.', '..'].includes(this.#group))
      throw new Error('browsers cannot name this group');
    const route = `_api${path.replace('{group}', encodeURIComponent(this.#group))}`;
    const request = `${route} ${body}`;
    const key = this.#doubts.get(request) ?? newKey();
    try {
      const response = await askNode(
        route, {method: 'POST', body, headers: isCommand ? {'Idempotency-Key': key} : {}},
        !isCommand);
      this.#doubts.delete(request);
      const answer = response.status === 200 ? await response.text().catch(() => '') : '';
      return {text: answer ? 'Done. The answer:' : 'Done, but the answer is lost.', answer};
    } catch (error) {
      if (isCommand && leavesDoubt(error))
        this.#doubts.set(request, key);
      return {text: failure(error, this.#doubts.has(request)), isProblem: true};
    }
  }
}
