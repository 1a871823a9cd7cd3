// The whole page in Chromium, with simulated members and without a mouse.

import assert from 'node:assert/strict';
import {after, before, beforeEach, afterEach, test} from 'node:test';

import {Browser} from './browser.js';
import {MockCluster} from './mock_cluster.js';

/** @type {Browser} */
let browser;
/** @type {MockCluster} */
let cluster;

before(async () => { browser = await Browser.start(); });
after(() => browser.stop());

beforeEach(async () => {
  cluster = new MockCluster;
  await cluster.start();
});

afterEach(() => {
  cluster.stop();
  assert.deepEqual(browser.errors.splice(0), []);
  assert.deepEqual(browser.questions.splice(0), []);
});

const visit = (place = '') =>
  browser.visit(`http://127.0.0.1:${cluster.port(1)}/${place}`);

test('the page says which member is slow, and why', async () => {
  cluster.rate = 100;
  cluster.members[2].disk = 210;
  await visit();
  await browser.sees(/Member 3 is slow because of its disk: .* takes 2\d\d ms/);
});

test('the first page has the keys, the fill level and the newest backup', async () => {
  cluster.write('a', Buffer.from('1'));
  cluster.members[0].backup = {problem: 'no space', newest: {age_ms: 9e6, bytes: 10}};
  cluster.members[2].backup = {problem: null, newest: {age_ms: 300_000, bytes: 20}};
  await visit();
  await browser.sees(/Keys\s+1\s.*25 %\s+256 MiB of 1 GiB; keys in memory: 1 MiB of 128 MiB/s);
  await browser.sees(/5 min ago\s+by member 3.*member 1 has failed/s);
});

test('advice names the options of kvnode, and a full store is reported once', async () => {
  for (const member of cluster.members)
    member.explained = [{code: 'store_full', level: 'error', text: 'The store is full.',
                         advice: null, members: []}];
  await visit();
  await browser.sees(/Member 3\s+follower\s+✓ up to date\s+0\s+\S+\s+\S+ ms\s+0.3.0/);
  assert.equal((await browser.text()).match(/The store is full/g)?.length, 2, 'and spoken');
  await browser.choose('Add a member');
  await browser.type('there:1');
  await browser.choose('Try…');
  await browser.choose('Add there:1');
  await browser.sees('kvnode --id 4 --join --cluster 127.0.0.1:');
});

test('keys that look like HTML are written, found, changed and deleted as text',
     async () => {
  const key = '<img src=x onerror="document.title=1">';
  cluster.write('other', Buffer.from('1'));
  await visit('#keys');
  await browser.choose('New key');
  await browser.type(key);
  await browser.reach('Value');
  await browser.type('=1+1');
  await browser.choose('Write');
  await browser.sees(key);
  await browser.reach('Begins with');
  await browser.type('<img');
  await browser.sees(/^(?!.*other)/s);
  await browser.choose(key);
  await browser.reach('Value');
  await browser.type('+2');
  await browser.choose('Write');
  await browser.sees('=1+1+2');
  await browser.choose(key);
  await browser.choose('Delete');
  await browser.choose('Really delete it');
  await browser.sees('No key begins like that');
  assert.deepEqual([...cluster.keys.keys()], ['other']);
  assert.match(await browser.run('document.title'), /kvnode$/);
});

/** @param {string} key */
const stored = key => cluster.keys.get(key)?.value;

/** The dialog of a key has gone. */
const closed = () => browser.sees(/^(?!.*Close)/s);

test('an edit changes nothing else, in large text with any line ends and marks', async () => {
  const value = `\ufeff{"a":"שלום\u200f",\r\n${'"b":"€€€€€€€€€€€€€€€€€€€€€€€€€€€€€",\r\n'.repeat(1000)}\n}`;
  cluster.write('a', Buffer.from(value));
  await visit('#keys');
  await browser.sees('€€€');
  await browser.choose('a');
  await browser.sees('invisible characters, which are kept: U+FEFF and U+200F');
  await browser.reach('Value');
  await browser.type('\n!');
  await browser.choose('Write');
  await closed();
  assert.equal(stored('a')?.toString(), `${value}\r\n!`);
});

test('JSON is shown formatted, but written so only on request', async () => {
  const [plain, formatted] = ['{"id":9007199254740993}', '{\n  "id": 9007199254740993\n}'];
  cluster.write('a', Buffer.from(plain));
  await visit('#keys');
  await browser.choose('a');
  await browser.sees(formatted);
  assert.equal(await browser.typed('value'), plain);
  await browser.choose('Edit it in this form');
  await browser.choose('Write');
  await closed();
  assert.equal(stored('a')?.toString(), formatted);
});

test('a binary value is downloaded, and replaced only by a file', async () => {
  const value = Buffer.from([0, 0xff, 13, 10]);
  cluster.write('a', value);
  await visit('#keys');
  await browser.choose('a');
  assert.deepEqual(await browser.download('Download'), value);
  assert(await browser.run('document.querySelector("dialog .main").disabled'));
  await browser.upload(Buffer.from([0xfe, 13]));
  await browser.choose('Write');
  await closed();
  assert.deepEqual(stored('a'), Buffer.from([0xfe, 13]));
});

test('a key that has changed is overwritten only after it was shown', async () => {
  cluster.write('a', Buffer.from('old'));
  await visit('#keys');
  await browser.choose('a');
  await browser.reach('Value');
  await browser.type(' mine');
  for (const theirs of ['new', 'newer']) {
    cluster.write('a', Buffer.from(theirs));
    await browser.choose(theirs === 'new' ? 'Write' : 'Overwrite it');
    await browser.sees(RegExp(`Not done: the key has changed.*\\n${theirs}\\n`, 's'));
    assert.equal(stored('a')?.toString(), theirs);
  }
  cluster.write('a', null);
  cluster.write('a/b', Buffer.from('another key'));
  await browser.choose('Overwrite it');
  await browser.sees('the key has been deleted');
  await browser.choose('Create it again');
  await closed();
  assert.equal(stored('a')?.toString(), 'old mine');
});

test('typed text is kept until it is written or discarded', async () => {
  cluster.write('a', Buffer.from('old'));
  await visit('#keys');
  await browser.choose('New key');
  await browser.type('a');
  await browser.reach('Value');
  await browser.type('first');
  await browser.choose('Write');
  await browser.sees('the key exists already');
  await browser.press('Escape');
  await browser.choose('a');
  await browser.reach('Value');
  await browser.type('er');
  await browser.choose('Close');
  await browser.choose('New key');
  assert.deepEqual([await browser.typed('key'), await browser.typed('value')],
                   ['a', 'first']);
  await browser.choose('Discard my changes');
  await browser.choose('Go on with a');
  assert.equal(await browser.typed('value'), 'older');
  await browser.press('Escape');
  await browser.choose('New key');
  assert.equal(await browser.typed('value'), '');
  await browser.visit('about:blank');
  assert.deepEqual(browser.questions.splice(0), ['beforeunload']);
});

test('a field keeps its text and the focus while the page changes', async () => {
  await visit();
  await browser.choose('Member 3');
  await browser.reach('Or move it:');
  await browser.type('there');
  cluster.kill(3);
  await browser.sees(/Close.*Member 3 does not answer/s);
  await browser.type(':1');
  await browser.press('Escape');
  await browser.choose('Member 3');
  assert.equal(await browser.typed('address'), 'there:1');
});

test('a change of the members is tried before it is made', async () => {
  await visit();
  await browser.sees('3 members are up');
  await browser.choose('Member 3');
  await browser.choose('Remove it…');
  await browser.sees('Then the voters are members 1 and 2.');
  assert.equal(cluster.configuration.length, 3);
  await browser.choose('Remove member 3');
  await browser.sees('Remove member 3: done');
  assert.equal(cluster.configuration.length, 2);
  await browser.press('Escape');
  await browser.sees('2 members are up');
});

test('the page goes on when the member that serves it and leads dies', async () => {
  cluster.leader = 1;
  await visit('#log');
  await browser.sees('a new leader begins its term');
  cluster.kill(1);
  await browser.sees('Member 1, which serves this page, does not answer');
  cluster.elect(2);
  await browser.choose('Members');
  await browser.sees(/Member 2\s*leader/);
  await browser.choose('member 2');
  await browser.sees('Member 1 does not answer');
  assert.match(await browser.run('location.href'), RegExp(`:${cluster.port(2)}/`));
});

test('the page asks for the token that members want', async () => {
  cluster.token = 'secret';
  await visit();
  await browser.sees('This member wants a token');
  await browser.reach('This member wants a token');
  await browser.type('wrong');
  await browser.choose('Use it');
  await browser.sees('This member does not accept the token');
  await browser.reach('This member does not accept the token');
  await browser.type('secret');
  await browser.choose('Use it');
  await browser.sees('3 members are up');
});

test('nothing is wider than a phone', async () => {
  cluster.write('k'.repeat(200), Buffer.from('v'.repeat(500)));
  await browser.resize(360, 700, 'dark');
  for (const [place, text] of [['', 'up to date'], ['#keys', 'vvv'],
                               ['#log', 'put']]) {
    await visit(place);
    await browser.sees(text);
    assert.equal(await browser.run('document.documentElement.scrollWidth'), 360);
  }
});
