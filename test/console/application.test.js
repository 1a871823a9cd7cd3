// The console of a real application in Chromium: examples/counter, with three nodes.

import assert from 'node:assert/strict';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {createInterface} from 'node:readline';
import {after, before, test} from 'node:test';

import {Browser} from './browser.js';
import {freePort, rowOf} from './real_cluster.js';

/** @import {ChildProcess} from 'node:child_process' */

const program = process.env.COUNTER ?? 'build/counter';
const folder = mkdtempSync(join(tmpdir(), 'console-'));

/** The addresses of the consoles, by member. @type {Map<number, string>} */
const consoles = new Map;
/** @type {ChildProcess | undefined} */
let counter;
/** @type {Browser | undefined} */
let browser;

before(async () => {
  // The console of each node is 100 above its port for peers.
  const port = await freePort([0, 1, 2, 100, 101, 102]);
  const started = spawn(
    program, ['--serve', folder, ...[0, 1, 2].map(i => `127.0.0.1:${port + i}`)],
    {stdio: ['pipe', 'pipe', 'inherit']});
  await once(started, 'spawn');
  counter = started;
  for await (const line of createInterface(started.stdout)) {
    const [, id, address] = line.match(/^console of member (\d+): (\S+)$/) ?? [];
    if (id && consoles.set(Number(id), address).size === 3)
      break;
  }
  started.stdout.resume();
  assert.equal(consoles.size, 3, `${program} has ended`);
  browser = await Browser.start();
});

after(async () => {
  await browser?.stop();
  if (counter && counter.exitCode === null && counter.signalCode === null) {
    counter.stdin?.end();
    await once(counter, 'exit');
  }
  rmSync(folder, {recursive: true, force: true});
});

test('the page shows three members and the log, and moves the leader', async () => {
  assert(browser);
  await browser.visit(consoles.get(1) ?? '');
  for (const id of [1, 2, 3])
    await browser.sees(rowOf(id));
  await browser.sees(/Member \d leads/);
  const next = Number((await browser.text()).match(/Member (\d) leads/)?.[1]) % 3 + 1;
  await browser.choose(`Member ${next}`);
  await browser.choose('Let it lead…');
  await browser.choose(`Let member ${next} lead`);
  await browser.sees(`Let member ${next} lead: done`);
  await browser.press('Escape');
  await browser.sees(`Member ${next} leads`);
  await browser.choose('Log');
  await browser.sees(/Index\s+Term\s+Entry\s+\d/);
  assert.deepEqual(browser.errors, []);
});
