// The console of kvnode: asks the members once a second and draws what they say.

import {clusterOf} from './cluster.js';
import {Contacts} from './contacts.js';
import {h, render} from './dom.js';
import {findings} from './findings.js';
import {KeyDialog} from './key_dialog.js';
import {Keys} from './keys.js';
import {Log} from './log.js';
import {History} from './measures.js';
import {MemberDialog} from './member_dialog.js';
import {Overview} from './overview.js';
import {tokenForm} from './token.js';

/** @import {Finding} from './member_findings.js' */

/** @param {string} id */
function element(id) {
  const found = document.getElementById(id);
  if (!found)
    throw new Error(`the page has no element ${id}`);
  return found;
}

const main = element('main');
const notice = element('notice');
const spoken = element('spoken');
const dialog = /** @type {HTMLDialogElement} */ (element('dialog'));

const contacts = new Contacts(new URL(location.href));
const past = new History();
const memberDialog = new MemberDialog(draw, {
  of: id => contacts.addressOf(id),
  set: (id, address) => contacts.correct(id, address),
});
const overview = new Overview(draw, id => memberDialog.open(id));
const keys = new Keys(draw, pair => keyDialog.open(pair));
const keyDialog = new KeyDialog(draw, () => keys.load());
const log = new Log(draw);

// Members that refuse the token are not silent: nothing is known about them.
const current = () =>
  clusterOf(contacts.needsToken ? new Map : contacts.all, performance.now());
const homeStatus = () =>
  contacts.all.get(contacts.home ?? 0)?.status ?? null;

// -- drawing ------------------------------------------------------------------

/** The part of the page that is shown, as its link names it. */
const place = () => location.hash.slice(1) || 'members';

function draw() {
  const cluster = current();
  const found = findings(cluster, past, performance.now());
  for (const link of document.querySelectorAll('nav a'))
    link.setAttribute('aria-current',
                      link.getAttribute('href') === `#${place()}` ? 'page' : 'false');
  render(main, place() === 'keys' ? [keyDialog.unwritten(), keys.view()]
    : place() === 'log' ? log.view()
      : cluster.members.length ? overview.view(cluster, past, found)
        : !contacts.needsToken
          && h('p.quiet', {}, 'Waiting for an answer of this member…'));
  render(notice, contacts.needsToken ? tokenForm(useToken)
    : contacts.homeIsUp ? null : lostHome());
  render(dialog, memberDialog.view(cluster, found) ?? keyDialog.view());
  if (dialog.childNodes.length && !dialog.open)
    dialog.showModal();
  else if (!dialog.childNodes.length && dialog.open)
    dialog.close();
}

/** Asks again, with the new token. */
function useToken() {
  contacts.needsToken = false;
  contacts.ask();
  if (place() === 'keys')
    keys.load();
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

const showKeys = () => keys.show(place() === 'keys' && !document.hidden);

function enter() {
  showKeys();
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
  keyDialog.close();
});

// The browser asks before it leaves a page with text that was not written.
window.addEventListener('beforeunload', event => {
  if (keyDialog.hasChanges)
    event.preventDefault();
});

document.addEventListener('visibilitychange', () => {
  contacts.resume();
  showKeys();
});

contacts.ask();
setTimeout(tick, 1000);
showKeys();
