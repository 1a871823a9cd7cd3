// Tables that phones show as a list of cards.

import {h} from './dom.js';

/** @import {Child, Tree} from './types.d.ts' */

/**
 * @typedef {object} Column
 * @property {string} title
 * @property {string} [hint] What the title means.
 * @property {string} [look] Its class: `number`; `whole` for a line of its own on
 *   phones, or `titled` for one that has the title, too.
 */

/**
 * The roles say what the elements are by themselves, but no longer are for some
 * browsers once a style sheet changes how they are laid out.
 * @param {string} label
 * @param {Column[]} columns
 * @param {Child[][]} rows The first cell of each row is its heading.
 * @returns {Tree}
 */
export function table(label, columns, rows) {
  const cell = (/** @type {Child} */ content, /** @type {number} */ i) =>
    h(i ? 'td' : 'th', {
      role: i ? 'cell' : 'rowheader', scope: i ? null : 'row',
      class: columns[i].look, 'data-title': columns[i].title}, content);
  return h('table', {role: 'table', 'aria-label': label},
    h('thead', {role: 'rowgroup'}, h('tr', {role: 'row'},
      columns.map(({title, hint, look}) => h('th', {
        role: 'columnheader', scope: 'col', class: look, title: hint}, title)))),
    h('tbody', {role: 'rowgroup'}, rows.map(
      cells => h('tr', {role: 'row'}, cells.map(cell)))));
}

/**
 * Turns the pages of a table, if it has more than one.
 * @param {number} page From 1 on.
 * @param {() => void} previous
 * @param {(() => void) | null} next Null on the last page.
 */
export function pageButtons(page, previous, next) {
  return (next || page > 1) && h('p.buttons', {},
    h('button', {disabled: page === 1, onclick: previous}, 'Previous page'),
    h('button', {disabled: !next, onclick: next}, 'Next page'),
    h('span.quiet', {}, `page ${page}`));
}
