import assert from 'node:assert/strict';
import {test} from 'node:test';

import {Contacts} from '../../libcaf_raft/caf/raft/admin/console/contacts.js';

test('the members of a former cluster are forgotten', async () => {
  let status = {};
  let credentials;
  globalThis.fetch = async (_, options) => {
    credentials = options?.credentials;
    const body = {members: [{id: 1}], ...status, findings: []};
    return /** @type {Response} */ ({ok: true, json: async () => body});
  };
  const contacts = new Contacts(new URL('http://127.0.0.1/'), () => {}, () => {});
  let replacements = 0;
  contacts.replaced = () => ++replacements;
  const knownAfter = async (/** @type {object} */ answer) => {
    status = answer;
    contacts.ask();
    await new Promise(resolve => setImmediate(resolve));
    return [...contacts.all.keys()];
  };
  assert.deepEqual(await knownAfter({id: 1, term: 9, cluster_id: 'a'}), [1]);
  assert.deepEqual(await knownAfter({id: 2, term: 9, cluster_id: 'a'}), [1, 2]);
  assert.deepEqual(await knownAfter({id: 1, term: 1, cluster_id: 'b'}), [1]);
  assert.equal(replacements, 1);
  await knownAfter({id: 1, term: 0, cluster_id: null, members: []});
  await knownAfter({id: 1, term: 1, cluster_id: 'c'});
  assert.equal(replacements, 2);
  // A proxy in front of the member may need its cookie.
  assert.equal(credentials, 'same-origin');
});

test('a token that may not see the cluster still notices its replacement', async () => {
  let health = {};
  let refusals = 0;
  globalThis.fetch = async path => {
    refusals += Number(path !== 'health');
    const answer = path === 'health' ? {ok: true, json: async () => health}
      : {ok: false, status: 403, json: async () => ({error: 'forbidden'})};
    return /** @type {Response} */ (answer);
  };
  const contacts = new Contacts(new URL('http://127.0.0.1/'), () => {}, () => {});
  let replacements = 0;
  contacts.replaced = () => ++replacements;
  const seen = [];
  for (health of [{cluster_tag: 'a'}, {error: 'no_leader'}, {cluster_tag: 'b'}, {cluster_tag: 'b'}]) {
    contacts.ask();
    await new Promise(resolve => setImmediate(resolve));
    seen.push(replacements);
  }
  assert.deepEqual(seen, [0, 0, 1, 1]);
  // Only the first status and explanation: each refusal goes to the audit log.
  assert.equal(refusals, 2);
});

test('the others are still found after the removal of the member of this page', async () => {
  Object.assign(globalThis, {localStorage: {getItem: () => null}});
  const members = [1, 2].map(id => ({id, address: `h:902${id}`}));
  globalThis.fetch = async () => /** @type {Response} */ ({
    ok: true, json: async () => ({id: 2, members: [...members], findings: []})});
  const contacts = new Contacts(new URL('http://h:82/'), () => {}, () => {});
  while (members.length) {
    contacts.ask();
    await new Promise(resolve => setImmediate(resolve));
    assert.equal(contacts.addressOf(1), 'http://h:81/');
    members.pop();
  }
});
