// The pages for the store in Chromium, with real members.

import assert from 'node:assert/strict';
import {after, afterEach, before, test} from 'node:test';

import {Browser} from './browser.js';
import {RealCluster} from './real_cluster.js';

const cluster = new RealCluster;
const tenant = cluster.addToken('tenant', '--role', 'write', '--prefix', "zoë's/");
/** @type {Browser} */
let browser;

before(async () => {
  browser = await Browser.start();
  await cluster.start(1);
  await visit('keys');
  await enter(cluster.token);
});

after(async () => {
  await cluster.stop();
  await browser?.stop();
});

afterEach(() => assert.deepEqual(browser.errors.splice(0), []));

/**
 * Posts a request as another client, and repeats it while the store is not ready.
 * @param {string} path
 * @param {object} body
 */
async function ask(path, body) {
  for (const end = Date.now() + 60_000; ;) {
    const response = await fetch(cluster.address(1) + path, {
      method: 'POST', body: JSON.stringify(body),
      headers: {Authorization: `Bearer ${cluster.token}`}});
    const result = await response.json();
    if (response.ok)
      return result;
    assert(response.status === 503 && Date.now() < end, result.message);
  }
}

/** Returns the version. @param {string} key @param {string} [lease] */
const put = async (key, value = '', lease) =>
  (await ask('txn', {then: {put: {key, value, lease}}})).revision;

/** @param {string} prefix @returns {Promise<Record<string, string>[]>} */
const stored = async prefix =>
  (await ask('txn', {then: {get: {prefix}}})).results[0].get.items;

let visits = 0;

/** Loads the page anew. @param {string} place */
const visit = place => browser.visit(`${cluster.address(1)}?${++visits}#${place}`);

/** @param {string} token */
async function enter(token) {
  await browser.reach('This member wants a token');
  await browser.type(token);
  await browser.press('Enter');
}

test('the history goes back as far as the store has it, and restores any bytes', async () => {
  await put('colour', 'lost');
  const revision = await put('colour', '<i>\0');
  await put('colour', 'green');
  await put('colour', 'blue');
  await ask('v3/kv/compaction', {revision});
  await visit('keys');
  await browser.choose('colour');
  await browser.choose('Show earlier values');
  await browser.sees(/written 4 times.*green.*<i>.*no longer has the earlier/s);
  await browser.choose(`Version ${revision}: <i>\\x00`);
  await browser.choose('Use this value');
  await browser.choose('Write');
  await browser.sees(/colour\s+<i>/);
  assert.equal((await stored('colour'))[0].value, '<i>\0');
});

test('a prefix is deleted only with the keys that the question has counted', async () => {
  for (const key of ['old', 'old/a', 'old/b/c', 'old0'])
    await put(key);
  await visit('keys');
  await browser.choose('old/');
  await browser.choose('Delete all with this prefix…');
  await browser.reach('Delete 2 keys');
  await put('old/new');
  await browser.press('Enter');
  await browser.sees(/written meanwhile.*old\/new/s);
  assert.equal((await stored('old')).length, 5);
  await browser.choose('Delete 3 keys');
  await browser.sees('Deleted 3 keys.');
  assert.deepEqual((await stored('old')).map(x => x.key), ['old', 'old0']);
});

/** Lines up for a lock. @param {string} name @param {bigint} id */
async function contend(name, id, value = '') {
  await ask('leases', {ttl: 3600, id: String(id)});
  await put(`${name}/${id.toString(16)}`, value, String(id));
}

test('the oldest key holds a lock, and the next one when its lease ends', async () => {
  await contend('job', 0x7fffffffffffff01n, '<b>ann</b>');
  await contend('job', 0xbn);
  await contend('job', 0xan);
  await put('service/a', '', '11');
  await put('stuck/ordinary');
  await contend('stuck', 0xcn);
  await visit('leases');
  await browser.sees(/11\s+b\s+job\/b\s+service\/a\s+\d+ min of 60 min/);
  await browser.choose('Locks');
  await browser.sees(/job\s+job\/7fffffffffffff01\s+<b>ann<\/b>\s+job\/b\s+job\/a\s+\d+ min/);
  await browser.sees(/stuck\s+stuck\/ordinary\s+stuck\/c\s+until it is deleted/);
  assert.doesNotMatch(await browser.text(), /service/);
  await ask('v3/lease/revoke', {ID: String(0x7fffffffffffff01n)});
  await browser.sees(/job\s+job\/b\s+job\/a/);
  await browser.choose('job/b');
  await browser.sees('lease 11');
});

test('a token with a prefix gets its keys, leases and locks, and no others', async () => {
  await contend("zoë's/job", 0xdn);
  await put('secret', '', '13');
  await browser.run('sessionStorage.clear()');
  await visit('members');
  await enter(tenant);
  await browser.sees(/job\/\s+1 key/);
  assert.doesNotMatch(await browser.text(), /Members|Log|secret|Not read/);
  await browser.choose('New key');
  await browser.type('new');
  await browser.press('Enter');
  await browser.sees(/^(?!.*Close).*new\s+0 bytes/s);
  await browser.choose('Leases');
  await browser.sees(/13\s+d\s+zoë's\/job\/d\s+\d+ min of 60 min/);
  await browser.choose('Locks');
  await browser.sees(/zoë's\/job\/d\s+nobody\s+\d+ min/);
  await browser.choose('Use another token');
  await enter(cluster.token);
  await browser.choose('Members');
  await browser.sees(/Keys\s+\d+\s.*Fill level\s+0 %.*Last backup\s+none known/s);
});
