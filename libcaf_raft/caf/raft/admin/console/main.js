// The console: asks the members once a second and draws what they say.

import {groupIn, leadsTo, linkTo} from './address.js';
import {advice} from './advice.js';
import {usedGroup} from './api.js';
import * as exported from './application.js';
import {Catalog} from './catalog.js';
import {clusterOf} from './cluster.js';
import {Contacts} from './contacts.js';
import {button, h, render} from './dom.js';
import {findings} from './findings.js';
import {chosenGroup, Groups, missingGroup} from './groups.js';
import {offersJson} from './json_offer.js';
import {Log} from './log.js';
import {History} from './measures.js';
import {MemberDialog} from './member_dialog.js';
import {Overview} from './overview.js';
import {RequestForm} from './request_form.js';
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
const chosen = element('group');
const main = element('main');
const notice = element('notice');
const spoken = element('spoken');
const dialog = /** @type {HTMLDialogElement} */ (element('dialog'));

/** The group that the address names. */
let linked = groupIn(location.hash);
let name = application.name ?? 'Console';
let past = new History();
let log = new Log(draw, application.commandView);

const contacts = new Contacts(new URL(location.href), restart, meet);
contacts.replaced = () => {
  forgetPast();
  memberDialog.reset();
  pages.distrust?.();
};
const memberDialog = new MemberDialog(draw, {
  of: id => contacts.addressOf(id),
  place: () => hasList() ? link('members') : '',
  set: (id, address) => contacts.correct(id, address),
});
const overview = new Overview(draw, id => memberDialog.open(id));
const pages = (application.pages ?? routePages())(draw);
const groups = new Groups(draw);
const catalog = new Catalog(draw);
const requests = new RequestForm(draw);

// Members that refuse the token are not silent: nothing is known about them.
const current = () => clusterOf(
  contacts.needsToken || contacts.forbidden ? new Map : contacts.all, performance.now());
const homeStatus = () =>
  contacts.all.get(contacts.home ?? 0)?.status ?? null;
const hasGroups = () => homeStatus()?.group !== undefined;

/** @param {Cluster} cluster */
const findingsIn = cluster =>
  findings(cluster, past, performance.now(), application.isAboutCluster);

/** @param {Finding} x */
const isSerious = x => x.level !== 'note';

// -- drawing ------------------------------------------------------------------

/** A single group needs no list, unless a link leads there. */
const hasList = () => contacts.lacksGroup || groups.total > 1
                      || (hasGroups() && leadsTo(location.hash, 'groups'));

/** The pages that need no right to see the cluster. */
const ownPlaces = () => [...pages.places, ...(offersJson ? ['send'] : [])];

const places = () => contacts.forbidden ? ownPlaces()
  : ['members', ...ownPlaces(), 'log', ...(hasList() ? ['groups'] : []),
     ...(homeStatus()?.has_catalog ? ['catalog'] : [])];

/** The name of the page that is shown; empty if the token is for none. */
const place = () => places().find(x => leadsTo(location.hash, x)) ?? places()[0] ?? '';

/**
 * Returns a link to a page for the same group.
 * @param {string} to
 */
const link = to => linkTo(to, linked ?? (groups.total > 1 ? usedGroup() : null));

/**
 * @param {Cluster} cluster
 * @param {Finding[]} found
 */
function pageView(cluster, found) {
  if (place() === 'groups')
    return groups.view();
  if (place() === 'catalog')
    return catalog.view();
  if (offersJson && place() === 'send')
    return requests.view();
  if (contacts.lacksGroup)
    return missingGroup(usedGroup());
  return pages.view(place()) ?? clusterView(cluster, found);
}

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
    render(main, pageView(cluster, found));
  } catch (error) {
    render(main, h('p.problem', {role: 'alert'}, `This page cannot be drawn: ${error}`));
    reportError(error);
  }
}

function draw() {
  const cluster = current();
  const found = findingsIn(cluster);
  const status = homeStatus();
  const serious = found.filter(isSerious).length;
  document.title = serious ? `(${serious}) ${name}` : name;
  render(heading, name);
  render(chosen, status && groups.total > 1 && chosenGroup(status));
  render(nav, places().map(
    x => h('a', {href: link(x), 'aria-current': x === place() && 'page'}, capitalized(x))));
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
  restart();
}

/** Lets the pages of the application begin again, with another token or group. */
function restart() {
  pages.reset(contacts.forbidden);
  showPage();
  draw();
}

/** Takes over what the node says about a group: its first status, or that it lacks it. */
function meet() {
  name = homeStatus()?.application ?? name;
  if (!hasGroups() && !contacts.lacksGroup)
    return;
  groups.count();
  // The address may name the list, or a page that had no group to read.
  showPage();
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
            h('a', {href: contacts.addressOf(next.id)
                          + (hasList() ? link(place()) : location.hash)},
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
  const serious = found.filter(isSerious);
  const said = serious.map(x => `${x.level} ${x.member}`).join();
  if (said !== lastSaid)
    spoken.textContent = serious.map(x => x.text).join(' ')
                         || 'Nothing is wrong any more.';
  lastSaid = said;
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
  if (hasGroups() || contacts.lacksGroup)
    groups.count();
  draw();
  contacts.ask();
}

function showPage() {
  const shown = document.hidden ? null : place();
  pages.show(contacts.lacksGroup ? null : shown);
  groups.reading.show(shown === 'groups');
  catalog.reading.show(shown === 'catalog');
  requests.reading.show(offersJson && shown === 'send');
}

function forgetPast() {
  past = new History();
  log = new Log(draw, application.commandView);
}

/** Forgets all that is known about a group, if the address names another one. */
function followGroup() {
  const before = linked;
  linked = groupIn(location.hash);
  if (linked === before || linked === usedGroup())
    return;
  forgetPast();
  contacts.useGroup(linked);
  pages.reset(contacts.forbidden);
  memberDialog.reset();
}

function enter() {
  followGroup();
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

contacts.useGroup(linked);
setTimeout(tick, 1000);
showPage();
draw();
