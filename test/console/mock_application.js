// Three simulated nodes of an application without a store, with any number of groups. To
// look at its console:
//
//     node test/console/mock_application.js

import {fileURLToPath} from 'node:url';

import {MockCluster, Refusal} from './mock_cluster.js';

/** A group. It has no ports of its own. */
class MockGroup extends MockCluster {
  /** @type {string | null} */
  problem = null;
  /** Whether its members answer in time for the list of groups. */
  isListed = true;
  /** The nodes at which it runs. */
  nodes = [1, 2, 3];
  /** What the application's own route answers. */
  value = 0;
  /** Its fields about messages in the list of groups. */
  outbox = {};

  /** @param {number} id @param {string | null} name */
  constructor(id, name) {
    super();
    this.id = id;
    this.name = name;
  }

  /** @param {number} node */
  listed(node) {
    const {id, name, problem, term, leader, last} = this;
    return !this.isListed ? {id, name, problem: 'The member does not answer.'} : {
      id, name, role: node === leader ? 'leader' : 'follower', term, leader,
      commit_index: last, applied_index: last, voters: this.nodes, problem, ...this.outbox};
  }
}

export class MockApplication extends MockCluster {
  /** @type {Record<string, string>} */
  files = {};
  /** In the order of their ids. @type {MockGroup[]} */
  groups = [];

  /** Call it after `start`. @param {number} id @param {string | null} [name] */
  add(id, name = null) {
    const group = new MockGroup(id, name);
    group.configuration = this.configuration;
    this.groups = [...this.groups, group].sort((x, y) => x.id - y.id);
    return group;
  }

  /** @type {MockCluster['route']} */
  route(node, request, url, body) {
    const here = this.groups.filter(x => x.nodes.includes(node));
    const wanted = url.searchParams.get('group');
    const group = here.find(x => wanted === null || wanted === String(x.id)
                                 || wanted === x.name);
    if (url.pathname === '/_api/groups' && wanted === null)
      return listOf(here, node, url.searchParams);
    if (!group || url.pathname.startsWith('/kv'))
      throw new Refusal(404, 'not_found', 'there is no such group or route');
    if (url.pathname === '/counter')
      return {value: group.value};
    const result = group.route(node, request, url, body);
    if (url.pathname !== '/status')
      return result;
    for (const field of ['revision', 'keys', 'backup', 'capacity'])
      delete result[field];
    return {...result, application: 'counter', group: group.id, group_name: group.name};
  }
}

/** @param {MockGroup[]} all @param {number} node @param {URLSearchParams} query */
function listOf(all, node, query) {
  const fitting = all.filter(x => (x.name ?? '').startsWith(query.get('prefix') ?? ''));
  const rest = fitting.filter(x => x.id >= Number(query.get('from')));
  const limit = Number(query.get('limit') ?? 100);
  return {groups: rest.slice(0, limit).map(x => x.listed(node)), total: fitting.length,
          next: rest[limit]?.id ?? null};
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const nodes = new MockApplication;
  await nodes.start();
  for (let id = 1; id <= 120; ++id)
    nodes.add(id, `shard/${id}`).problem = id % 40 === 3 ? 'There is no leader.' : null;
  console.log(`http://127.0.0.1:${nodes.port(1)}/`);
}
