// examples/broker with three nodes: its client, and its catalog in Chromium.

import assert from 'node:assert/strict';
import {execFile, spawn} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {after, before, test} from 'node:test';
import {promisify} from 'node:util';

import {Browser} from './browser.js';
import {carryOut, freePort} from './real_cluster.js';

/** @import {ChildProcess} from 'node:child_process' */

const programs = process.env.BROKER ?? 'build/broker';
const folder = mkdtempSync(join(tmpdir(), 'console-'));

let port = 0;
/** @type {ChildProcess[]} */
const nodes = [];
/** @type {Browser | undefined} */
let browser;

before(async () => {
  port = await freePort([0, 100, 200].flatMap(x => [x, x + 1, x + 2]));
  const addresses = [0, 1, 2].map(i => `127.0.0.1:${port + i}`);
  for (const id of ['1', '2', '3']) {
    const node = spawn(`${programs}-node`, ['start', id, join(folder, id), ...addresses]);
    nodes.push(node);
    let said = '';
    await new Promise((resolve, reject) => {
      node.on('close', () => reject(new Error(`node ${id} has ended:\n${said}`)));
      node.stderr.on('data', chunk => /^console: /m.test(said += chunk) && resolve(null));
    });
  }
  browser = await Browser.start();
});

after(async () => {
  await browser?.stop();
  for (const x of nodes)
    if (x.kill('SIGKILL'))
      await once(x, 'exit');
  rmSync(folder, {recursive: true, force: true});
});

/** @param {string[]} words */
const client = async (...words) =>
  (await promisify(execFile)(`${programs}-client`, [`127.0.0.1:${port + 200}`, ...words])).stdout;

test('a client uses a queue, and the page shows its nodes and its problem', async () => {
  assert(browser);
  await browser.visit(`http://127.0.0.1:${port + 100}/`);
  await browser.sees(/Member \d leads/);
  await browser.choose('Catalog');
  await browser.sees('0 groups on 3 nodes');
  assert.equal(await client('<b>', 'first', 'second'), 'length: 1\nlength: 2\n');
  assert.equal(await client('<b>'), 'first\n');
  await browser.sees('1 group on 3 nodes. No move is planned.');
  await carryOut(`http://127.0.0.1:${port + 100}/catalog/retire?node=3`, {method: 'POST'});
  await browser.sees('up, retiring');
  await browser.sees(/<b>\s+\S+ no place/);
  nodes[2].kill();
  assert.deepEqual(await once(nodes[2], 'exit'), [0, null]);
  await browser.sees('down, retiring');
});
