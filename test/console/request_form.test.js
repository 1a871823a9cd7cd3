// The page for commands and queries, in Chromium with a simulated application.

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {after, before, beforeEach, test} from 'node:test';

import {bodyOf, requestTypes} from '../../libcaf_raft/caf/raft/admin/console/request_types.js';
import {Browser} from './browser.js';
import {MockApplication} from './mock_application.js';
import {Refusal} from './mock_cluster.js';

/** test/process/json_requests.cpp checks that a server has this document. */
const api = JSON.parse(readFileSync(new URL('openapi.json', import.meta.url), 'utf8'));

class MockBank extends MockApplication {
  /** @type {{path: string, body: string, key: unknown}[]} */
  received = [];
  /** For the next requests. @type {Refusal[]} */
  refusals = [];
  hidesCluster = false;

  /** @type {MockApplication['route']} */
  route(node, request, url, body) {
    if (url.pathname === '/_api/openapi.json')
      return api;
    if (url.pathname.startsWith('/_api/groups/')) {
      this.received.push({path: url.pathname + url.search, body: String(body),
                          key: request.headers['idempotency-key']});
      if (this.refusals.length)
        throw this.refusals.shift();
      return 40 + this.received.length;
    }
    if (this.hidesCluster)
      throw new Refusal(403, 'forbidden', 'the token has a prefix');
    return super.route(node, request, url, body);
  }
}

const bank = new MockBank;
/** @type {Browser} */
let browser;

before(async () => {
  await bank.start();
  bank.add(1, 'north');
  browser = await Browser.start();
});

after(async () => {
  await browser?.stop();
  bank.stop();
});

beforeEach(() => {
  bank.files = {'json_offer.js': 'export const offersJson = true;'};
  bank.received = [];
  bank.hidesCluster = false;
});

const visit = () => browser.visit(`http://127.0.0.1:${bank.port(1)}/`);

/** @param {Record<string, string>} fields */
async function fillIn(fields) {
  await visit();
  await browser.choose('Send');
  for (const [name, text] of Object.entries(fields)) {
    await browser.reach(name);
    await browser.type(text);
  }
}

test('the fields come from the document', () => {
  const [deposit, balance] = requestTypes(api);
  assert.deepEqual(deposit.fields.map(x => `${x.name}: ${x.hint}`),
                   ['amount: integer', 'note: text']);
  assert(deposit.isCommand && !balance.isCommand);
});

test('a body has only the fields that were typed, each as one value', () => {
  const [{fields}] = requestTypes(api);
  assert.equal(bodyOf(fields, new Map([['amount', '']])), '{}');
  assert.throws(() => bodyOf(fields, new Map([['amount', '1,"note":"x"']])),
                /amount: expected integer/);
  assert.equal(bodyOf([{name: '', isText: true, hint: ''}], new Map([['', 'a']])), '"a"');
});

test('a command is sent as it was typed, and its answer is shown', async () => {
  await fillIn({Group: 'eu/north', amount: '9007199254740993', note: 'a "b"'});
  await browser.choose('Send the command');
  await browser.sees(/The answer:\s+41/);
  assert.equal(bank.received[0].path, '/_api/groups/eu%2Fnorth/deposit');
  assert.equal(bank.received[0].body, '{"amount":9007199254740993,"note":"a \\"b\\""}');
  assert.deepEqual(browser.errors, []);
});

test('a command keeps its key until its outcome is known', async () => {
  bank.refusals = [new Refusal(504, 'outcome_unknown', 'no answer in time'),
                   new Refusal(503, 'no_leader', 'no leader')];
  await fillIn({Group: 'north', amount: '5'});
  for (const text of [/Not known/, /earlier attempt may/, /answer:\s+43/, /answer:\s+44/]) {
    await browser.press('Enter');
    await browser.sees(text);
  }
  const keys = bank.received.map(x => x.key);
  assert.deepEqual(keys.map(x => x === keys[0]), [true, true, true, false]);
});

test('a token that may not see the cluster can send a query', async () => {
  bank.hidesCluster = true;
  await fillIn({Group: 'north'});
  await browser.run(`{const list = document.getElementById('request');
                      list.selectedIndex = 1; list.dispatchEvent(new Event('change'));}`);
  await browser.choose('Ask');
  await browser.sees(/The answer:\s+41/);
  assert.deepEqual(bank.received,
                   [{path: '/_api/groups/north/balance', body: '{}', key: undefined}]);
});

test('a server without JSON has no such page', async () => {
  bank.files = {};
  await visit();
  await browser.sees(/Member \d leads/);
  assert.doesNotMatch(await browser.text(), /Send/);
});
