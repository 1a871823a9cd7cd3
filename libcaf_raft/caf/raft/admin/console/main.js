// The console: asks the members once a second and draws what they say.

import {advice} from './advice.js';
import * as exported from './application.js';
import {clusterOf} from './cluster.js';
import {Contacts} from './contacts.js';
import {button, h, render} from './dom.js';
import {findings} from './findings.js';
import {Log} from './log.js';
import {History} from './measures.js';
import {MemberDialog} from './member_dialog.js';
import {Overview} from './overview.js';
import {routePages} from './route_pages.js';
import {capitalized} from './text.js';
import {forgetToken, tokenForm} from './token.js';

/** @import {Cluster} from './cluster.js' */
/** @import {Finding} from './member_findings.js' */
/** @import {Application} from './types.d.ts' */

/** @type {Application} */
const application = exported;
Object.assign(advice, application.advice);

/** @param {string} id */
function element(id) {
  const found = document.getElementById(id);
  if (!found)
    throw new Error(`the page has no element ${id}`);
  return found;
}

const heading = element('name');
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
const pages = (application.pages ?? routePages())(draw);
const log = new Log(draw, application.commandView);

// Members that refuse the token are not silent: nothing is known about them.
const current = () => clusterOf(
  contacts.needsToken || contacts.forbidden ? new Map : contacts.all, performance.now());
const homeStatus = () =>
  contacts.all.get(contacts.home ?? 0)?.status ?? null;
const name = () => homeStatus()?.application ?? application.name ?? 'Console';

/** @param {Cluster} cluster */
const findingsIn = cluster =>
  findings(cluster, past, performance.now(), application.isAboutCluster);

// -- drawing ------------------------------------------------------------------

const places = () => contacts.forbidden ? pages.places : ['members', ...pages.places, 'log'];

/** @param {string} place */
const linkTo = place => `#${encodeURIComponent(place.toLowerCase())}`;

/** The name of the page that is shown; empty if the token is for none. */
const place = () => places().find(x => location.hash === linkTo(x)) ?? places()[0] ?? '';

/**
 * @param {Cluster} cluster
 * @param {Finding[]} found
 */
function clusterView(cluster, found) {
  if (place() === 'log')
    return log.view();
  if (cluster.members.length)
    return overview.view(cluster, past, found,
      application.summary?.(cluster.members.flatMap(x => x.status ?? [])));
  return !contacts.needsToken && !contacts.forbidden
         && h('p.quiet', {}, 'Waiting for an answer of this member…');
}

/**
 * A mistake in the script of an application does not stop the other pages.
 * @param {Cluster} cluster
 * @param {Finding[]} found
 */
function drawPage(cluster, found) {
  try {
    render(main, pages.view(place()) ?? clusterView(cluster, found));
  } catch (error) {
    render(main, h('p.problem', {role: 'alert'}, `This page cannot be drawn: ${error}`));
    reportError(error);
  }
}

function draw() {
  const cluster = current();
  const found = findingsIn(cluster);
  render(heading, name());
  render(nav, places().map(
    x => h('a', {href: linkTo(x), 'aria-current': x === place() && 'page'}, capitalized(x))));
  drawPage(cluster, found);
  render(notice, noticeView());
  render(dialog, memberDialog.view(cluster, found) ?? pages.dialogView?.());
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

/** Shows the pages that the token is for. */
function applyRights() {
  pages.reset(contacts.forbidden);
  showPage();
  draw();
}

/** Says where to go on when the member that serves this page is gone. */
function lostHome() {
  const others = current().members.filter(x => x.status && x.id !== contacts.home);
  const next = others.find(x => x.leads) ?? others[0];
  const home = contacts.home === null ? 'The member that serves this page'
                                      : `Member ${contacts.home}, which serves this page,`;
  return h('p.notice', {},
    `${home} does not answer. `,
    next ? [`${advice.needsHome} go on at `,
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
  document.title = serious.length ? `(${serious.length}) ${name()}` : name();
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
  speak(findingsIn(cluster));
  if (place() === 'log')
    log.follow(homeStatus());
  draw();
  contacts.ask();
}

const showPage = () => pages.show(document.hidden ? null : place());

function enter() {
  showPage();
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
  pages.closeDialog?.();
});

// The browser asks before it leaves a page with text that was not written.
window.addEventListener('beforeunload', event => {
  if (pages.hasChanges)
    event.preventDefault();
});

document.addEventListener('visibilitychange', () => {
  contacts.resume();
  showPage();
});

document.title = name();
contacts.ask();
setTimeout(tick, 1000);
showPage();
draw();
