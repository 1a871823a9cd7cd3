// The console of kvnode: asks the members once a second and draws what they say.

import {clusterOf} from './cluster.js';
import {Contacts} from './contacts.js';
import {button, h, render} from './dom.js';
import {findings} from './findings.js';
import {Log} from './log.js';
import {History} from './measures.js';
import {MemberDialog} from './member_dialog.js';
import {Overview} from './overview.js';
import {StorePages} from './store_pages.js';
import {capitalized} from './text.js';
import {forgetToken, tokenForm} from './token.js';

/** @import {Cluster} from './cluster.js' */
/** @import {Finding} from './member_findings.js' */

/** @param {string} id */
function element(id) {
  const found = document.getElementById(id);
  if (!found)
    throw new Error(`the page has no element ${id}`);
  return found;
}

const nav = element('nav');
const main = element('main');
const notice = element('notice');
const spoken = element('spoken');
const dialog = /** @type {HTMLDialogElement} */ (element('dialog'));

const contacts = new Contacts(new URL(location.href), applyRights);
const past = new History();
const memberDialog = new MemberDialog(draw, {
  of: id => contacts.addressOf(id),
  set: (id, address) => contacts.correct(id, address),
});
const overview = new Overview(draw, id => memberDialog.open(id));
const store = new StorePages(draw);
const log = new Log(draw);

// Members that refuse the token are not silent: nothing is known about them.
const current = () => clusterOf(
  contacts.needsToken || contacts.forbidden ? new Map : contacts.all, performance.now());
const homeStatus = () =>
  contacts.all.get(contacts.home ?? 0)?.status ?? null;

// -- drawing ------------------------------------------------------------------

const places = () => contacts.forbidden ? store.places : ['members', ...store.places, 'log'];

/** The part of the page that is shown, as its link names it. */
const place = () => places().find(x => location.hash === `#${x}`) ?? places()[0];

/**
 * @param {Cluster} cluster
 * @param {Finding[]} found
 */
function clusterView(cluster, found) {
  if (place() === 'log')
    return log.view();
  if (cluster.members.length)
    return overview.view(cluster, past, found,
                         store.summary(cluster.members.flatMap(x => x.status ?? [])));
  return !contacts.needsToken && h('p.quiet', {}, 'Waiting for an answer of this member…');
}

function draw() {
  const cluster = current();
  const found = findings(cluster, past, performance.now());
  render(nav, places().map(
    x => h('a', {href: `#${x}`, 'aria-current': x === place() && 'page'}, capitalized(x))));
  render(main, store.view(place()) ?? clusterView(cluster, found));
  render(notice, noticeView());
  render(dialog, memberDialog.view(cluster, found) ?? store.dialogView());
  if (dialog.childNodes.length && !dialog.open)
    dialog.showModal();
  else if (!dialog.childNodes.length && dialog.open)
    dialog.close();
}

function noticeView() {
  if (contacts.needsToken)
    return tokenForm(useToken);
  if (contacts.forbidden)
    return h('p.notice.rights.row', {}, `${capitalized(contacts.forbidden.message)}.`,
      button('Use another token', () => {
        forgetToken();
        useToken();
      }));
  return !contacts.homeIsUp && lostHome();
}

/** Asks again, with the new token. */
function useToken() {
  contacts.useToken();
  applyRights();
}

/** Shows the pages and the keys that the token is for. */
function applyRights() {
  store.restrict(contacts.forbidden);
  showStore();
  draw();
}

/** Says where to go on when the member that serves this page is gone. */
function lostHome() {
  const others = current().members.filter(x => x.status && x.id !== contacts.home);
  const next = others.find(x => x.leads) ?? others[0];
  const name = contacts.home === null ? 'The member that serves this page'
                                      : `Member ${contacts.home}, which serves this page,`;
  return h('p.notice', {},
    `${name} does not answer. `,
    next ? ['Keys, the log and changes go on at ',
            h('a', {href: contacts.addressOf(next.id) + location.hash},
              `member ${next.id}`), '.']
         : 'No other member answers here either. This page goes on asking.',
    location.protocol === 'https:'
    && ' If the member runs, load the page again: the browser may refuse its certificate.');
}

// -- speaking -----------------------------------------------------------------

let lastSaid = '';

/**
 * Tells screen readers what has changed, but not every new number.
 * @param {Finding[]} found
 */
function speak(found) {
  const serious = found.filter(x => x.level !== 'note');
  const said = serious.map(x => `${x.level} ${x.member}`).join();
  if (said !== lastSaid)
    spoken.textContent = serious.map(x => x.text).join(' ')
                         || 'Nothing is wrong any more.';
  lastSaid = said;
  document.title = serious.length ? `(${serious.length}) kvnode` : 'kvnode';
}

// -- time ---------------------------------------------------------------------

/** Ticks are closer than this while the page runs, in milliseconds. */
const longestTick = 1500;

function tick() {
  // About once a second, but not in step with the pauses of a machine: this page would
  // always ask at the same moment of them.
  setTimeout(tick, 800 + 400 * Math.random());
  if (document.hidden)
    return;
  const now = performance.now();
  // It was this page that paused, not the members.
  if (now - (past.points.at(-1)?.at ?? now) > longestTick)
    contacts.resume();
  const cluster = current();
  past.add(contacts.all, cluster, now);
  speak(findings(cluster, past, now));
  if (place() === 'log')
    log.follow(homeStatus());
  draw();
  contacts.ask();
}

const showStore = () => store.show(document.hidden ? null : place());

function enter() {
  showStore();
  draw();
  main.focus();
}

window.addEventListener('hashchange', enter);
// Escape closes a dialog without our help.
dialog.addEventListener('close', () => {
  // The event comes later: by then the next one may be open.
  if (dialog.open)
    return;
  memberDialog.close();
  store.closeDialog();
});

// The browser asks before it leaves a page with text that was not written.
window.addEventListener('beforeunload', event => {
  if (store.hasChanges)
    event.preventDefault();
});

document.addEventListener('visibilitychange', () => {
  contacts.resume();
  showStore();
});

contacts.ask();
setTimeout(tick, 1000);
showStore();
draw();
