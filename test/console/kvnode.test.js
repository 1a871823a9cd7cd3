// The whole page in Chromium, with real members.

import assert from 'node:assert/strict';
import {after, before, test} from 'node:test';

import {Browser} from './browser.js';
import {RealCluster, carryOut, rowOf} from './real_cluster.js';

const cluster = new RealCluster;
/** @type {Browser | undefined} */
let browser;

before(async () => {
  await cluster.start();
  browser = await Browser.start();
});

after(async () => {
  await cluster.stop();
  await browser?.stop();
});

test('with a token, the page shows all members, writes a key and reads it', async () => {
  assert(browser);
  await browser.visit(cluster.address(1));
  await browser.reach('This member wants a token');
  await browser.type(cluster.token);
  await browser.choose('Use it');
  for (const id of [1, 2, 3])
    await browser.sees(rowOf(id));
  await browser.visit(`${cluster.address(1)}#keys`);
  await browser.choose('New key');
  await browser.type('grüße/1');
  await browser.reach('Value');
  await browser.type('<b>hello</b>');
  await browser.choose('Write');
  await browser.choose('grüße/');
  await browser.sees('<b>hello</b>');
  await browser.visit(`${cluster.address(1)}?#keys`);
  await browser.choose('Content of grüße/');
  await browser.sees(/grüße\/\s+1 key\s+1\s+<b>hello<\/b>\s+12 bytes/);
  // The list follows a write of another client at another member.
  await browser.sees('follows changes');
  await carryOut(`${cluster.address(2)}kv/news`, {
    method: 'PUT', body: 'from outside', headers: {Authorization: `Bearer ${cluster.token}`}});
  await browser.sees(/news\s+from outside/);
  assert.deepEqual(browser.errors, []);
});
