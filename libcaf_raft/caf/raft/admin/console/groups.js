// The list of the groups that run at the node that serves this page.

import {linkTo} from './address.js';
import {readGroups} from './api.js';
import {field, h} from './dom.js';
import {sign} from './overview.js';
import {Reading} from './reading.js';
import {pageButtons, table} from './table.js';
import {counted, escaped, number, shortened, unescaped, utf8} from './text.js';

/** @import {Group, GroupPage, Status} from './types.d.ts' */

const pageSize = 50;

/** How often the groups are counted, in milliseconds. */
const countEvery = 5000;

const columns = [
  {title: 'Group', look: 'whole'},
  {title: 'State', look: 'whole', hint: 'Of its member at this node'},
  {title: 'Voters', look: 'number'},
  {title: 'Leader', look: 'number'},
  {title: 'Term', look: 'number'},
  {title: 'Committed', look: 'number'},
];

const backlogColumn = {title: 'Backlog', look: 'number', hint: 'Messages for other groups'};

/** Names may contain anything. @param {string | null | undefined} name */
export const nameView = name =>
  name ? [' ', h('code', {}, shortened(escaped(utf8(name)), 60))] : null;

/** @param {Group} x */
function groupRow({id, name, problem, role, voters, leader, term, commit_index}) {
  const figure = (/** @type {number | undefined} */ x) => x === undefined ? '–' : number(x);
  return [
    h('a', {href: linkTo('members', String(id))}, `Group ${id}`, nameView(name)),
    problem ? [sign('bad'), ' ', h('b.bad', {}, problem)] : [sign('good'), ` ${role}`],
    voters?.join(', ') ?? '–',
    leader === null ? 'none' : leader ?? '–',
    figure(term),
    figure(commit_index),
  ];
}

/** @param {Group} x */
const backlogCell = ({backlog, backlog_stalled}) => backlog === undefined ? '–'
  : backlog_stalled ? h('b.bad', {}, `${number(backlog)}, stalled`) : number(backlog);

/** @param {Group[]} groups */
const groupsTable = groups => groups.some(x => x.backlog !== undefined)
  ? table('Groups', [...columns, backlogColumn], groups.map(x => [...groupRow(x), backlogCell(x)]))
  : table('Groups', columns, groups.map(groupRow));

/** Says which group the other pages show. @param {Status} status */
export const chosenGroup = status => [`Group ${status.group}`, nameView(status.group_name)];

/**
 * Says that a group does not run at this node.
 * @param {string | null} group Its id or its name; null: any.
 */
export function missingGroup(group) {
  if (group === null)
    return h('p', {}, 'No group runs at this node.');
  return h('p', {}, /^\d+$/.test(group) ? `Group ${group}` : ['The group', nameView(group)],
    ' does not run at this node: it is gone, or its members are on other nodes. ',
    h('a', {href: linkTo('groups', group)}, 'Choose another group'), '.');
}

export class Groups {
  /** How many groups run at this node; zero until they are counted. */
  total = 0;
  #countedAt = -Infinity;
  #prefix = '';
  /** The lowest id of each page, up to the one that is shown. */
  #starts = [0];

  /** @param {() => void} changed */
  constructor(changed) {
    this.changed = changed;
    this.reading = new Reading(
      changed, () => readGroups(this.#starts.at(-1) ?? 0, pageSize, unescaped(this.#prefix)));
  }

  /** Counts the groups, unless that was done of late. */
  async count() {
    if (performance.now() - this.#countedAt < countEvery)
      return;
    this.#countedAt = performance.now();
    this.total = (await readGroups(0, 1).catch(() => this)).total;
    this.changed();
  }

  /** @param {number[]} starts */
  #turnTo(starts) {
    this.#starts = starts;
    this.reading.load();
  }

  view() {
    const filter = (/** @type {string} */ text) => {
      this.#prefix = text;
      this.#turnTo([0]);
    };
    return h('section', {'aria-labelledby': 'groups'},
      h('div.heading', {}, h('h2', {id: 'groups'}, 'Groups'),
        this.total > 0 && h('span.quiet', {}, `${number(this.total)} at this node`)),
      h('div.row', {role: 'search'},
        h('label', {for: 'prefix'}, 'Name begins with'),
        h('input', {id: 'prefix', type: 'search', ...field(this.#prefix, filter)})),
      this.reading.view(page => this.#pageView(page)));
  }

  /** @param {GroupPage} page */
  #pageView({groups, next}) {
    const starts = this.#starts;
    const problems = groups.filter(x => x.problem).length;
    // The next page may have been asked for already.
    const forward = next === null ? null
      : () => this.#turnTo([...starts.filter(x => x < next), next]);
    return [
      problems > 0 && h('div.summary.bad.problems', {}, h('p.first', {}, sign('bad'),
        `${counted(problems, 'group')} on this page ${
          problems === 1 ? 'has a problem' : 'have problems'}.`)),
      groups.length ? groupsTable(groups)
        : h('p.quiet', {}, starts.length > 1 ? 'There are no more groups.'
          : this.#prefix ? 'No name begins like that.' : 'No group runs at this node.'),
      pageButtons(starts.length, () => this.#turnTo(starts.slice(0, -1)), forward),
    ];
  }
}
