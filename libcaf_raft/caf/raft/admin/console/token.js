// The token that members want from this page, if they want one. The browser forgets it
// when the tab is closed.

import {advice} from './advice.js';
import {h} from './dom.js';

const name = 'token of the console';

/** @returns {string} */
function remembered() {
  try {
    return sessionStorage.getItem(name) ?? '';
  } catch {
    // The browser allows no storage.
    return '';
  }
}

let token = remembered();

/** The header fields that show the token. @returns {Record<string, string>} */
export const authorization = () =>
  token ? {Authorization: `Bearer ${token}`} : {};

/** @param {string} text */
function remember(text) {
  token = text.trim();
  try {
    sessionStorage.setItem(name, token);
  } catch {
    // Then it is forgotten when the page is loaded again.
  }
}

export const forgetToken = () => remember('');

/**
 * Asks for the token.
 * @param {() => void} entered Called when there is another one.
 */
export function tokenForm(entered) {
  return h('form.notice.row', {onsubmit: (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const form = /** @type {HTMLFormElement} */ (event.target);
    remember(String(new FormData(form).get('token') ?? ''));
    form.reset();
    entered();
  }},
  h('label', {for: 'token'}, token ? 'This member does not accept the token'
                                   : 'This member wants a token'),
  h('input', {id: 'token', name: 'token', type: 'password', required: true,
              autocomplete: 'current-password'}),
  h('button', {}, 'Use it'),
  h('span.quiet', {}, advice.tokens));
}
