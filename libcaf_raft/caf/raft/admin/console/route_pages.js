// Pages that show the answer of one of the application's routes, and keep it current.

import {ask} from './api.js';
import {h} from './dom.js';
import {Reading} from './reading.js';
import {capitalized} from './text.js';

/** @import {Child, Pages} from './types.d.ts' */

/**
 * @typedef {object} RoutePage
 * @property {string} name What its link and its heading say.
 * @property {string} route The path, with or without a query string.
 * @property {(answer: any) => Child} view Gets the JSON, or else the text.
 */

/**
 * @param {string} route
 * @returns {Promise<{answer: unknown}>} An object, since an answer may be `null`.
 */
async function readRoute(route) {
  // Relative to the console, which may be behind a proxy.
  const text = await (await ask(route.replace(/^\/+/, ''))).text();
  try {
    return {answer: JSON.parse(text)};
  } catch {
    return {answer: text};
  }
}

/**
 * Returns what application.js exports as `pages`.
 * @param {RoutePage[]} all
 * @returns {(changed: () => void) => Pages}
 */
export const routePages = (...all) => changed => {
  const pages = all.map(
    x => ({...x, reading: new Reading(changed, () => readRoute(x.route))}));
  return {
    places: pages.map(x => x.name),
    show: place => pages.forEach(x => x.reading.show(x.name === place)),
    reset: () => pages.forEach(x => x.reading.clear()),
    view(place) {
      const page = pages.find(x => x.name === place);
      return page ? h('section', {'aria-labelledby': 'page'},
        h('div.heading', {}, h('h2', {id: 'page'}, capitalized(page.name))),
        page.reading.view(x => page.view(x.answer))) : null;
    },
  };
};
