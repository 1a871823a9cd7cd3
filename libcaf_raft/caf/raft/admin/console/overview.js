// The members, what is wrong with them, and their rates and times.

import {chartView, shownTime} from './chart.js';
import {h} from './dom.js';
import {allIsWell, whyNotAsked} from './findings.js';
import {catchesUp} from './member_findings.js';
import {table} from './table.js';
import {duration, number} from './text.js';

/** @import {Chart} from './chart.js' */
/** @import {Cluster, MemberView} from './cluster.js' */
/** @import {Child, Tree} from './types.d.ts' */
/** @import {Finding} from './member_findings.js' */
/** @import {History} from './measures.js' */

const icons = {bad: '✕', slow: '!', note: 'i', good: '✓'};
const levels = {bad: 'Problem', slow: 'Slow', note: 'Note', good: 'Good'};

/**
 * A sign that differs by its form, not only by its colour.
 * @param {keyof icons} level
 */
export function sign(level) {
  return h(`span.sign.${level}`, {role: 'img', 'aria-label': levels[level]},
           icons[level]);
}

/** @param {Finding} finding */
export function explanation({level, text, help}) {
  return [h('p.first', {}, sign(level), h('span', {}, text)), help && h('p', {}, help)];
}

/**
 * @param {Finding[]} found
 * @param {Cluster} cluster
 * @returns {Tree}
 */
export function summary(found, cluster) {
  const [first, ...others] = found;
  const level = cluster.members.some(catchesUp) ? 'note' : 'good';
  if (!first || first.level === 'note')
    return h(`section.summary.${level}`, {'aria-label': 'Summary'},
             h('p.first', {}, sign(level), h('span', {}, allIsWell(cluster))),
             cluster.members.some(x => x.state === 'unknown')
             && h('p', {}, whyNotAsked(location.protocol === 'https:'),
                  ' Choose a member below to see or correct that address.'),
             found.map(x => h('p', {}, x.text, ' ', x.help)));
  return h(`section.summary.${first.level}`, {'aria-label': 'Summary'},
    explanation(first),
    others.length > 0 && h('ul', {}, others.map(x =>
      h('li', {}, sign(x.level), h('span', {}, h('b', {}, x.text), ' ', x.help)))));
}

/**
 * @param {MemberView} x
 * @param {Finding | undefined} finding
 */
function stateOf(x, finding) {
  if (finding)
    return [sign(finding.level), ' ', finding.short];
  if (x.state === 'unknown')
    return [sign('note'), ' cannot be asked from here'];
  if (catchesUp(x))
    return [sign('note'), ' catches up'];
  return [sign('good'), x.leads || x.behind === null ? ' up' : ' up to date'];
}

/** @param {MemberView} x */
export function roleOf({leads, state, member}) {
  return leads ? state === 'down' ? 'former leader' : 'leader'
    : member.voter ? 'follower' : 'learner';
}

/**
 * @param {MemberView} x
 * @param {Finding | undefined} finding
 * @param {History} history
 * @param {(id: number) => void} open
 */
function memberRow(x, finding, history, open) {
  const disk = history.disk(x.id)?.mean;
  const measured = (/** @type {Finding['cause']} */ cause,
                    /** @type {string | null | undefined} */ text) =>
    finding && finding.cause === cause ? h(`b.${finding.level}`, {}, text)
                                       : text ?? '–';
  return [
    [h('button.member', {onclick: () => open(x.id), 'aria-haspopup': 'dialog'},
       h(`span.key.m${x.id % 8}`), `Member ${x.id}`),
     ' ',
     h('span', {class: x.leads && x.state !== 'down' ? 'role leads' : 'role'},
       roleOf(x))],
    stateOf(x, finding),
    measured('log', x.leads || x.behind === null ? null : number(x.behind)),
    measured('disk', x.isStuck ? 'stuck' : disk === undefined ? null : duration(disk)),
    measured('network', x.roundTrip === null ? null : duration(x.roundTrip)),
    x.version ?? '–',
  ];
}

const columns = [
  {title: 'Member', look: 'whole'},
  {title: 'State', look: 'whole'},
  {title: 'Behind', look: 'number', hint: 'Entries of the leader that it lacks'},
  {title: 'Disk', look: 'number', hint: 'How long its disk takes to store a write'},
  {title: 'Network', look: 'number', hint: 'From the leader to it and back'},
  {title: 'Version', look: 'number'},
];

/** @param {Cluster} cluster */
function progress({term, leading}) {
  return leading && `term ${number(term)}, committed up to entry ${
    number(leading.commit_index)}`;
}

/**
 * @param {Cluster} cluster
 * @returns {Chart[]}
 */
function charts(cluster) {
  const ofMembers = (/** @type {string} */ name) => cluster.members.map(
    ({id}) => ({name: `${name} ${id}`, label: `member ${id}`, look: `m${id % 8}`}));
  const times = (/** @type {string} */ request) => [
    {name: `${request} mean`, label: 'mean', look: 'a'},
    {name: `${request} p99`, label: '99 %', look: 'b'}];
  return [
    {title: 'Requests per second', text: number, least: 10, lines: [
      {name: 'write rate', label: 'writes', look: 'a'},
      {name: 'read rate', label: 'reads', look: 'b'}]},
    {title: 'Time of a write', text: duration, least: 1, lines: times('write')},
    {title: 'Time of a read', text: duration, least: 1, lines: times('read')},
    {title: 'Disk: time to store a write', text: duration, least: 1,
     lines: ofMembers('disk')},
    {title: 'Network: from the leader and back', text: duration, least: 1,
     lines: ofMembers('round trip').filter(
       (_, i) => !cluster.members[i].leads)},
    {title: 'Entries behind the leader', text: number, least: 100,
     lines: ofMembers('behind').filter((_, i) => !cluster.members[i].leads)},
  ];
}

export class Overview {
  /** @type {number | null} */
  #chosen = null;

  /**
   * @param {() => void} changed
   * @param {(id: number | null) => void} open Opens the dialog of a member, or
   *   that for a new one.
   */
  constructor(changed, open) {
    this.changed = changed;
    this.open = open;
  }

  /**
   * @param {Cluster} cluster
   * @param {History} history
   * @param {Finding[]} found
   * @param {Child} application What the application says about itself.
   */
  view(cluster, history, found, application) {
    const choose = (/** @type {number | null} */ at) => {
      this.#chosen = at;
      this.changed();
    };
    return [
      summary(found, cluster),
      application,
      h('section', {'aria-labelledby': 'members'},
        h('div.heading', {}, h('h2', {id: 'members'}, 'Members'),
          h('span.quiet', {}, progress(cluster)),
          h('button', {onclick: () => this.open(null), 'aria-haspopup': 'dialog'},
            'Add a member')),
        table('Members', columns, cluster.members.map(x => memberRow(
          x, found.find(y => y.member === x.id), history, this.open)))),
      h('section', {'aria-labelledby': 'times'},
        h('div.heading', {}, h('h2', {id: 'times'}, 'Rates and times'),
          h('span.quiet', {}, `the last ${
            duration(shownTime(history.points))}, as long as this page is open`)),
        h('div.charts', {}, charts(cluster).map(
          x => chartView(x, history.points, this.#chosen, choose)))),
    ];
  }
}
