// The details of a member, and the changes of the members. Every change is tried
// first: the dialog shows what would come out of it.

import {advice} from './advice.js';
import {changeMembers, moveLeadership, Refused} from './api.js';
import {field, h} from './dom.js';
import {whyNotAsked} from './findings.js';
import {explanation, roleOf} from './overview.js';
import {counted, listed, members, number} from './text.js';

/** @import {Change} from './api.js' */
/** @import {Cluster, MemberView} from './cluster.js' */
/** @import {Finding} from './member_findings.js' */
/** @import {ChangeResult, Child} from './types.d.ts' */

/**
 * Says who the members are after a change.
 * @param {ChangeResult} result
 * @param {boolean} isDone
 * @param {number[]} missing The members that are down.
 */
export function outcome({members: all, losses_survived: survived}, isDone, missing) {
  const of = (/** @type {(x: ChangeResult['members'][0]) => unknown} */ fits) =>
    all.filter(fits).map(x => x.id);
  const voters = of(x => x.voter && !x.leave);
  const coming = of(x => !x.voter && x.promote);
  const learners = of(x => !x.voter && !x.promote);
  const down = of(x => x.voter && missing.includes(x.id));
  const spare = Math.max(survived - down.length, 0);
  const further = down.length ? 'further voter' : 'voter';
  return [
    `${isDone ? 'Now' : 'Then'} the voters are ${members(voters)}.`,
    coming.length && `As soon as ${coming.length > 1 ? 'they have' : 'it has'} `
                     + `started and caught up, also ${members(coming)}.`,
    learners.length && `Learners: ${listed(learners)}.`,
    down.length && `Down at the moment: ${members(down)}.`,
    spare ? `${counted(spare, further)} may fail, and the cluster still serves.`
          : `If a ${further} fails, the cluster stops until it is back.`,
  ].filter(Boolean).join(' ');
}

/** @param {unknown} error */
const sentenceOf = error =>
  error instanceof Refused ? `${error.message}.` : String(error);

/**
 * A change that was chosen.
 * @typedef {object} Plan
 * @property {string} title
 * @property {Change | null} change Null: a transfer of leadership.
 * @property {boolean} adds
 * @property {ChangeResult | null} result Of trying it.
 * @property {string} problem
 * @property {'tried' | 'busy' | 'done'} step
 */

export class MemberDialog {
  /** The member that is shown; null: a new one; undefined: the dialog is closed.
   *  @type {number | null | undefined} */
  #id = undefined;
  /** @type {Plan | null} */
  #plan = null;
  /** What was typed, by member and field. It outlasts the dialog.
   *  @type {Map<string, string>} */
  #typed = new Map;

  /**
   * @param {() => void} changed
   * @param {{of: (id: number) => string, place: () => string,
   *          set: (id: number, address: string) => void}} addresses Those of the
   *   other consoles. `place` is what a link adds, so that they show the same group.
   */
  constructor(changed, addresses) {
    this.changed = changed;
    this.addresses = addresses;
  }

  /** @param {number | null} id */
  open(id) {
    this.#id = id;
    this.#plan = null;
    this.changed();
  }

  close() {
    this.#id = undefined;
    this.changed();
  }

  /** Closes it and forgets what was typed, since that was meant for another group. */
  reset() {
    this.#typed.clear();
    this.close();
  }

  /**
   * @param {string} title
   * @param {Change} change
   * @param {boolean} [adds]
   */
  async #try(title, change, adds = false) {
    const plan = this.#plan = /** @type {Plan} */ ({
      title, change, adds, result: null, problem: '', step: 'busy'});
    this.changed();
    try {
      plan.result = await changeMembers(change, null);
    } catch (error) {
      plan.problem = sentenceOf(error);
    }
    plan.step = 'tried';
    this.changed();
  }

  /** @param {Plan} plan */
  async #carryOut(plan) {
    const typed = `${this.#id} address`;
    plan.step = 'busy';
    this.changed();
    try {
      if (plan.change && plan.result)
        plan.result = await changeMembers(plan.change, plan.result.index);
      else
        await moveLeadership(this.#id ?? 0);
      plan.step = 'done';
      this.#typed.delete(typed);
    } catch (error) {
      plan.problem = sentenceOf(error);
      plan.step = 'tried';
    }
    this.changed();
  }

  /**
   * @param {Cluster} cluster
   * @param {Finding[]} found
   * @returns {Child}
   */
  view(cluster, found) {
    if (this.#id === undefined)
      return null;
    const shown = cluster.members.find(x => x.id === this.#id);
    const finding = found.find(x => x.member === this.#id);
    const title = this.#id === null ? 'Add a member' : `Member ${this.#id}`;
    return [
      h('div.heading', {}, h('h2', {id: 'dialog-title'}, title),
        h('button', {onclick: () => this.close()}, 'Close')),
      this.#id === null ? this.#newMember(cluster)
        : shown ? [finding && h(`div.summary.${finding.level}`, {}, explanation(finding)),
                   this.#details(shown), this.#changes(shown)]
          : h('p', {}, 'It is not a member any more.'),
      this.#plan && this.#planView(this.#plan, cluster),
    ];
  }

  /** @param {MemberView} x */
  #details(x) {
    const {status, member} = x;
    const address = this.addresses.of(x.id);
    const row = (/** @type {string} */ name, /** @type {Child} */ value) =>
      h('div', {}, h('dt', {}, name), h('dd', {}, value));
    return h('dl.details', {},
      row('Role', `${roleOf(x)}${member.leave ? ', will be removed' : ''}`),
      row('Version', x.version ?? 'not known'),
      row('Address for members', h('code', {}, member.address)),
      row('Console', address ? h('a', {href: address + this.addresses.place()}, address)
                             : 'this page'),
      status && [
        row('Term', number(status.term)),
        row('Log', `${number(status.first_index)} to ${number(status.last_index)}`),
        row('Committed, applied', `${number(status.commit_index)}, `
                                  + number(status.applied_index)),
        row('Snapshot', status.snapshot_index
          ? `up to ${number(status.snapshot_index)}` : 'none'),
        row('Clients', `${counted(status.http.connections, 'connection')}, `
          + `${counted(status.http.requests, 'request')} since its start`),
      ],
      !status && address && h('div', {}, h('dt', {}, 'Status'),
        h('dd', {}, 'It does not answer this page at the address above. ',
          x.state !== 'down' && whyNotAsked(address.startsWith('https:')),
          this.#addressForm(x.id))));
  }

  /** @param {number} id */
  #addressForm(id) {
    return h('form.row', {onsubmit: (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
      this.addresses.set(id, String(form.get('address')));
      this.changed();
    }},
    h('label', {for: 'console'}, 'If its console is elsewhere:'),
    this.#addressField('console'), h('button', {}, 'Use'));
  }

  /** @param {string} id */
  #addressField(id) {
    const name = `${this.#id} ${id}`;
    return h('input', {
      id, name: 'address', placeholder: 'HOST:PORT', required: true,
      autofocus: this.#id === null,
      ...field(this.#typed.get(name) ?? '', text => this.#typed.set(name, text))});
  }

  /** @param {MemberView} x */
  #changes({id, leads, member}) {
    const path = `members/${id}`;
    const change = (/** @type {string} */ text, /** @type {string} */ title,
                    /** @type {Change} */ wanted) =>
      h('button', {onclick: () => this.#try(title, wanted)}, text);
    return h('section', {'aria-labelledby': 'changes'},
      h('h3', {id: 'changes'}, 'Change it'),
      h('p.buttons', {},
        member.voter && !leads && h('button', {onclick: () => {
          this.#plan = {title: `Let member ${id} lead`, change: null, adds: false,
                        result: null, problem: '', step: 'tried'};
          this.changed();
        }}, 'Let it lead…'),
        member.voter
          ? change('Make it a learner…', `Make member ${id} a learner`,
                   {method: 'POST', path, body: {voter: false}})
          : change('Make it a voter…', `Make member ${id} a voter`,
                   {method: 'POST', path, body: {voter: true}}),
        change('Remove it…', `Remove member ${id}`, {method: 'DELETE', path})),
      this.#form('Or move it:', 'Try…', address => this.#try(
        `Move member ${id} to ${address}`,
        {method: 'POST', path, body: {address}})));
  }

  /**
   * A form for the address of a member.
   * @param {string} label
   * @param {string} button
   * @param {(address: string, form: FormData) => void} submit
   * @param {Child} [more]
   */
  #form(label, button, submit, more) {
    return h('form.row', {onsubmit: (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
      submit(String(form.get('address')).trim(), form);
    }},
    h('label', {for: 'address'}, label),
    this.#addressField('address'), more, h('button', {}, button));
  }

  /** @param {Cluster} cluster */
  #newMember(cluster) {
    // In a group, a member has the id of its node. Otherwise it gets the next free one.
    const needsId = cluster.members.some(x => x.status?.group !== undefined);
    const add = (/** @type {string} */ address, /** @type {FormData} */ form) => this.#try(
      `Add ${address}`,
      {method: 'POST', path: 'members',
       body: {...(needsId && {id: Number(form.get('node'))}), address,
              voter: !form.has('learner')}},
      true);
    return [
      h('p', {}, advice.newAddress),
      this.#form('Address', 'Try…', add, [
        needsId && h('label', {}, 'Id of its node ',
          h('input.id', {name: 'node', type: 'number', min: '1', required: true})),
        h('label', {}, h('input', {type: 'checkbox', name: 'learner'}),
          ' learner: gets the data, but does not vote')]),
    ];
  }

  /**
   * @param {Plan} plan
   * @param {Cluster} cluster
   */
  #planView(plan, cluster) {
    const down = cluster.members.filter(x => x.state === 'down').map(x => x.id);
    const {title, change, result, problem, step} = plan;
    const isReady = step === 'tried' && !problem && (result || !change);
    return h('section.plan', {role: 'status'},
      h('h3', {}, step === 'done' ? `${title}: done` : title),
      step === 'busy' && h('p', {}, 'The leader is asked…'),
      problem && h('p.problem', {}, problem),
      result && !problem && h('p', {}, outcome(result, step === 'done', down)),
      !change && step === 'tried' && !problem && h('p', {},
        'Requests wait for a moment meanwhile.'),
      step === 'done' && plan.adds && result && h('p', {}, advice.start(result.members)),
      isReady && h('p', {}, h('button.main', {
        onclick: () => this.#carryOut(plan)}, title)));
  }
}
