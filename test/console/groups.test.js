// The console of an application in Chromium, with simulated nodes and without a mouse.

import assert from 'node:assert/strict';
import {after, afterEach, before, beforeEach, test} from 'node:test';

import {Browser} from './browser.js';
import {MockApplication} from './mock_application.js';

/** @type {Browser} */
let browser;
/** @type {MockApplication} */
let nodes;

before(async () => { browser = await Browser.start(); });
after(() => browser.stop());

beforeEach(async () => {
  nodes = new MockApplication;
  await nodes.start();
});

afterEach(() => {
  nodes.stop();
  assert.deepEqual(browser.errors.splice(0), []);
});

const visit = (place = '') => browser.visit(`http://127.0.0.1:${nodes.port(1)}/${place}`);

const counterPage = `
import {h} from './dom.js';
import {routePages} from './route_pages.js';

export const pages = routePages({
  name: 'Current value',
  route: '/counter',
  view: answer => h('p', {}, \`The counter is at \${answer.value}.\`),
});`;

test('a single group has no list, and the title is the name of the application', async () => {
  nodes.add(1).log.push(
    {index: 2, term: 4, kind: 'command', command: {size: 8}},
    {index: 3, term: 4, kind: 'command', command: {size: 9, text: '<b>add</b>\n5'}});
  await visit();
  await browser.sees(/^counter\s+Members\s+Log\s+✓\s+3 members are up/);
  assert.equal(await browser.run('document.title'), 'counter');
  await browser.choose('Log');
  await browser.sees(/<b>add<\/b>\\n5 9 bytes.*a command of 8 bytes/s);
  assert.equal(await browser.run('location.hash'), '#log');
  nodes.add(2);
  await browser.sees(/Log\s+Groups\s+Group 1/);
});

test('the list of groups shows the backlogs of messages', async () => {
  nodes.add(1, 'north').outbox = {backlog: 37, backlog_stalled: false};
  nodes.add(2, 'south').outbox = {backlog: 512, backlog_stalled: true};
  await visit('#groups');
  await browser.sees(/Backlog.*north.*37\s.*south.*512, stalled/is);
});

test('the list of groups has pages and a filter, and shows problems', async () => {
  for (let id = 1; id <= 60; ++id)
    nodes.add(id, `shard/${id}`);
  nodes.groups[1].problem = 'There is no leader.';
  nodes.groups[2].isListed = false;
  nodes.add(10 ** 12, '<i>a&b +%\n');
  await visit('#groups');
  await browser.sees(/61 at this node.*2 groups on this page have problems/s);
  await browser.sees(/shard\/2\s+✕ There is no leader.*shard\/3\s+✕ The member does not/s);
  await browser.choose('Next page');
  await browser.sees(/^(?!.*shard\/50).*shard\/51.*1000000000000 <i>a&b \+%\\n.*page 2/s);
  await browser.reach('Name begins with');
  await browser.type('<i>a&b +%\\n');
  await browser.sees(/^(?!.*shard\/[25]).*Group 1000000000000/s);
  await browser.type('x');
  await browser.sees('No name begins like that');
});

test('the chosen group is in the address, and only it is shown and changed', async () => {
  const [first, second] = [nodes.add(1), nodes.add(7, 'orders')];
  second.elect(3);
  second.log.push({index: 3, term: 5, kind: 'command', command: {size: 1, text: 'order'}});
  await visit('#log');
  await browser.sees('entries 1 to 1');
  await browser.choose('Groups');
  await browser.choose('Group 7 orders');
  await browser.sees(/Group 7 orders.*Member 3 leads/s);
  assert.equal(await browser.run('location.hash'), '#members?group=7');
  await browser.choose('Log');
  await browser.sees('order 1 byte');
  await browser.choose('Members');
  await browser.choose('Add a member');
  await browser.type('there:1');
  await browser.reach('Id of its node');
  await browser.type('9');
  await browser.choose('Try…');
  await browser.choose('Add there:1');
  await browser.sees('Add there:1: done');
  assert.deepEqual([first, second].map(x => x.configuration.at(-1)?.id), [3, 9]);
});

test('other nodes are asked about this group, though their first is another', async () => {
  Object.assign(nodes.add(1), {nodes: [2, 3], leader: 3, term: 9});
  nodes.add(2);
  await visit();
  // Only the leader knows the round trips.
  await browser.sees(/Member 2 leads.*Member 3\s+follower.*?0.2 ms/s);
});

test('a group that does not run at this node, or has gone, is said so', async () => {
  nodes.add(1).nodes = [2, 3];
  nodes.add(2, 'a b&c');
  await visit('#members?group=1');
  await browser.sees('Group 1 does not run at this node');
  await browser.choose('Choose another group');
  await browser.sees('Group 2 a b&c');
  await visit('#members?group=a%20b%26c');
  await browser.sees('3 members are up');
  nodes.groups = [];
  await browser.sees('Group 2 does not run at this node');
  await visit('?');
  await browser.sees('No group runs at this node');
  nodes.add(3);
  await browser.sees('3 members are up');
});

test('a page of the application reads its route with the token and the group', async () => {
  nodes.files = {'application.js': counterPage};
  nodes.token = 'secret';
  nodes.add(1).value = 11;
  const second = nodes.add(2);
  await visit('#current%20value?group=2');
  await browser.reach('This member wants a token');
  await browser.type('secret');
  await browser.choose('Use it');
  await browser.sees('The counter is at 0.');
  second.value = 22;
  await browser.sees('The counter is at 22.');
  await browser.choose('Groups');
  await browser.choose('Group 1');
  await browser.choose('Current value');
  await browser.sees('The counter is at 11.');
});

test('a mistake in a page of the application is shown, and the others work', async () => {
  nodes.files = {'application.js': counterPage.replace('answer.value', 'answer.no.value')};
  nodes.add(1);
  await visit('#current%20value');
  await browser.sees('This page cannot be drawn: TypeError');
  await browser.choose('Members');
  await browser.sees('3 members are up');
  assert(browser.errors.splice(0).length > 0);
});

test('long names are not wider than a phone', async () => {
  nodes.add(1, 'n'.repeat(200)).problem = 'There is no leader.';
  nodes.add(2);
  await browser.resize(360, 700, 'dark');
  await visit('#groups');
  await browser.sees(/Group 1 nnn.*Group 1 nnn/s);
  assert.equal(await browser.run('document.documentElement.scrollWidth'), 360);
});
