// Draws lines over time as SVG.

import {h} from './dom.js';
import {duration} from './text.js';

/** @import {Tree} from './types.d.ts' */
/** @import {Point} from './measures.js' */

/**
 * @typedef {object} Line
 * @property {string} name The name of its values in each point.
 * @property {string} label
 * @property {string} look The class that gives it its colour.
 */

/**
 * @typedef {object} Chart
 * @property {string} title
 * @property {Line[]} lines
 * @property {(value: number) => string} text Formats a value.
 * @property {number} least What the top of the chart shows at least: otherwise
 *   a quiet line would look wild.
 */

const width = 300;
const height = 80;

/**
 * Returns the next number with one digit that counts and is 1, 2 or 5.
 * @param {number} x
 */
export function roundedUp(x) {
  const power = 10 ** Math.floor(Math.log10(x));
  return [1, 2, 5, 10].map(step => step * power)
    .find(y => y >= x * (1 - 1e-9)) ?? x;
}

/**
 * Returns the time that charts show, in milliseconds: all of it, but at least a
 * minute.
 * @param {Point[]} points
 */
export function shownTime(points) {
  return Math.max((points.at(-1)?.at ?? 0) - (points[0]?.at ?? 0), 60_000);
}

/**
 * Returns the `d` of a path, with a gap wherever a value is missing.
 * @param {Point[]} points
 * @param {string} name
 * @param {number} top
 */
export function pathOf(points, name, top) {
  const end = points.at(-1)?.at ?? 0;
  const time = shownTime(points);
  let result = '';
  let isOpen = false;
  for (const {at, values} of points) {
    const value = values.get(name);
    if (value !== undefined) {
      const x = width * (1 - (end - at) / time);
      const y = height * (1 - Math.min(value / top, 1));
      result += `${isOpen ? 'L' : 'M'}${x.toFixed(1)} ${y.toFixed(1)}`;
      // A point without neighbours is a dot.
      result += isOpen ? '' : 'h.1';
    }
    isOpen = value !== undefined;
  }
  return result;
}

/**
 * @param {Chart} chart
 * @param {Point[]} points
 * @param {number | null} chosen The moment whose values are shown; null: the
 *   newest.
 * @param {(at: number | null) => void} choose
 * @returns {Tree}
 */
export function chartView(chart, points, chosen, choose) {
  const highest = Math.max(chart.least, ...points.flatMap(
    ({values}) => chart.lines.map(x => values.get(x.name) ?? 0)));
  const top = roundedUp(highest);
  const shown = points.find(x => chosen !== null && x.at >= chosen)
                ?? points.at(-1);
  const end = points.at(-1)?.at ?? 0;
  const time = shownTime(points);
  const chooseAt = (/** @type {PointerEvent} */ event) => {
    const area = /** @type {Element} */ (event.currentTarget)
      .getBoundingClientRect();
    choose(end - time * (1 - (event.clientX - area.x) / area.width));
  };
  const step = (/** @type {KeyboardEvent} */ event) => {
    const by = event.key === 'ArrowLeft' ? -1 : event.key === 'ArrowRight' ? 1 : 0;
    if (!by || !shown)
      return;
    event.preventDefault();
    choose(points[Math.max(points.indexOf(shown) + by, 0)]?.at ?? null);
  };
  const legend = chart.lines.map(({name, label, look}) => {
    const value = shown?.values.get(name);
    return h('li', {}, h(`span.key.${look}`), `${label} `,
             h('b', {}, value === undefined ? '–' : chart.text(value)));
  });
  const ago = shown ? end - shown.at : 0;
  const x = shown && chosen !== null ? width * (1 - ago / time) : null;
  return h('figure.chart', {},
    h('figcaption', {}, h('h3', {}, chart.title), h('ul', {}, legend)),
    h('div.plot', {
      onpointermove: chooseAt, onpointerleave: () => choose(null),
      onkeydown: step, onblur: () => choose(null), tabindex: '0', role: 'slider',
      'aria-label': `${chart.title}: moment`,
      'aria-valuemin': -Math.round(time / 1000), 'aria-valuemax': 0,
      'aria-valuenow': -Math.round(ago / 1000),
      'aria-valuetext': ago ? `${duration(ago)} ago` : 'now'},
      h('span.top', {}, chart.text(top)),
      h('svg', {viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none',
                'aria-hidden': 'true'},
        x === null ? null : h('path.cursor', {d: `M${x} 0V${height}`}),
        chart.lines.map(({name, look}) =>
          h(`path.line.${look}`, {d: pathOf(points, name, top)})))));
}
