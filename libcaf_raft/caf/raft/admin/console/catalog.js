// The nodes of a catalog, the groups that need attention, and the plan of moves.

import {readCatalog} from './api.js';
import {h} from './dom.js';
import {nameView} from './groups.js';
import {sign} from './overview.js';
import {Reading} from './reading.js';
import {table} from './table.js';
import {counted, number} from './text.js';

/** @import {CatalogNode, CatalogPlan, Child, GroupMove, GroupProblem} from './types.d.ts' */

const nodeColumns = [
  {title: 'Node', look: 'whole'},
  {title: 'State', look: 'whole'},
  {title: 'Zone', look: 'whole'},
  {title: 'Members', look: 'number'},
  {title: 'Versions', look: 'number', hint: 'Of the state machine'},
];

/** @param {string[]} titles */
const columns = (...titles) => titles.map(title => ({title, look: 'whole'}));

/** @param {string} code */
const inWords = code => code.replaceAll('_', ' ');

/** @param {CatalogNode} x */
const nodeRow = x => [
  [`Node ${x.id} `, h('span.quiet', {}, x.address)],
  [sign(x.health === 'up' ? 'good' : 'bad'), ` ${inWords(x.health)}`,
   x.retiring && ', retiring'],
  nameView(x.zone) ?? '–',
  number(x.members),
  x.newest_version ? [...new Set([x.oldest_version, x.newest_version])].join(' to ') : '–',
];

/** @param {GroupMove} x */
const moveRow = x => [nameView(x.name), x.from.join(', '), x.to.join(', '), inWords(x.reason)];

/** @param {GroupProblem} x */
const problemRow = x => [
  nameView(x.name),
  [sign('bad'), ' ', h('b.bad', {}, inWords(x.kind)), x.entry && ` at ${x.entry}`],
  x.text,
];

/**
 * Shows the first rows of a list, unless it is empty.
 * @param {string} title
 * @param {Parameters<typeof table>[1]} heads
 * @param {Child[][]} rows
 * @param {number} total
 */
const listView = (title, heads, rows, total) => total > 0 && [
  h('h3', {}, `${title}: ${number(total)}`),
  table(title, heads, rows),
  total > rows.length && h('p.quiet', {}, `And ${number(total - rows.length)} more.`),
];

/** @param {CatalogPlan} x */
function planView(x) {
  const moveColumns = columns('Group', 'From', 'To', 'Reason');
  return [
    h('p', {}, `${counted(x.groups, 'group')} on ${counted(x.nodes.length, 'node')}. `,
      x.moves_total + x.planned_total === 0 && 'No move is planned.'),
    x.paused && h('div.summary.bad.problems', {}, h('p.first', {}, sign('bad'),
      'No move begins, since at least half of the nodes are not up.')),
    table('Nodes', nodeColumns, x.nodes.map(nodeRow)),
    listView('Problems', [...columns('Group', 'Problem'), {title: 'Details'}],
             x.problems.map(problemRow), x.problems_total),
    listView('Moves under way', moveColumns, x.moves.map(moveRow), x.moves_total),
    listView('Planned moves', moveColumns, x.planned.map(moveRow), x.planned_total),
  ];
}

export class Catalog {
  /** @param {() => void} changed */
  constructor(changed) {
    this.reading = new Reading(changed, readCatalog);
  }

  view() {
    return h('section', {'aria-labelledby': 'catalog'},
      h('div.heading', {}, h('h2', {id: 'catalog'}, 'Catalog')),
      this.reading.view(planView));
  }
}
