// The part of the console's address after the #, which says what is shown:
// `#log`, or `#log?group=7`. Pure functions.

import {percentEncoded, utf8} from './text.js';

/**
 * Adds a group to a path.
 * @param {string} path With or without a query string.
 * @param {string | null} group Its id or its name; null: none.
 */
export function withGroup(path, group) {
  return group === null ? path
    : `${path}${path.includes('?') ? '&' : '?'}group=${percentEncoded(utf8(group))}`;
}

/**
 * @param {string} place The name of a page.
 * @param {string | null} group
 */
export const linkTo = (place, group) =>
  withGroup(`#${percentEncoded(utf8(place.toLowerCase()))}`, group);

/** @param {string} link @param {string} place */
export const leadsTo = (link, place) => link.split('?')[0] === linkTo(place, null);

/** Returns the group of a link; null if it names none. @param {string} link */
export const groupIn = link =>
  new URLSearchParams(link.replace(/^[^?]*/, '')).get('group') || null;
