// Simulated members that serve the console and answer it as kvnode does, on ports of
// this machine that the system chooses. To look at the console without a cluster:
//
//     node test/console/mock_cluster.js [slow]

import {createServer} from 'node:http';
import {fileURLToPath} from 'node:url';

import {filesOfKvnode, serveFile} from './console_files.js';

/** @import {IncomingMessage, Server, ServerResponse} from 'node:http' */
/** @import {Entry, Explained, Member, Stage} from '../../libcaf_raft/caf/raft/admin/console/types.d.ts' */
/** @import {StoreCommand, StoreStatus} from '../../apps/kvnode/console/store_types.d.ts' */

const clusterId = '0123456789abcdef';

/** Durations as kvnode counts them. */
class Durations {
  /** @type {Required<Stage>} */
  stage = {count: 0, p50: 0, p99: 0, max: 0, sum: 0, below: Array(21).fill(0)};

  /** @param {number} ms @param {number} count */
  add(ms, count) {
    const us = ms * 1000;
    const {stage} = this;
    stage.count += count;
    stage.sum += us * count;
    stage.max = Math.max(stage.max, us);
    stage.p50 = stage.p99 = stage.sum / stage.count;
    stage.below = stage.below.map((x, i) => us < 16 * 2 ** i ? x + count : x);
  }
}

/** One simulated member. Tests set its fields to make it fail. */
class MockMember {
  isUp = true;
  /** How long its disk takes for a write, in milliseconds. */
  disk = 0.9;
  /** From the leader and back, in milliseconds. */
  roundTrip = 0.2;
  stored = 0;
  /** What it says that it waits for. @type {Explained[]} */
  explained = [];
  /** @type {StoreStatus['backup']} */
  backup = null;
  writes = new Durations;
  reads = new Durations;
  log = new Durations;
  silentSince = 0;
  /** @type {Server | undefined} */
  server;

  /** @param {number} id */
  constructor(id) {
    this.id = id;
  }
}

/** An answer that is not 2xx. */
export class Refusal extends Error {
  /** @param {number} status @param {string} code @param {string} message */
  constructor(status, code, message) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export class MockCluster {
  members = [1, 2, 3].map(id => new MockMember(id));
  /** @type {Member[]} */
  configuration = [];
  leader = 2;
  term = 4;
  /** How many writes and reads there are in a second. */
  rate = 0;
  /** What clients need; empty: nothing. */
  token = '';
  /** @type {Entry[]} */
  log = [{index: 1, term: 4, kind: 'noop'}];
  /** By the latin1 text of their bytes, which has the order of the bytes.
   *  @type {Map<string, {value: Buffer, version: number}>} */
  keys = new Map;
  /** What the application adds to the console. */
  files = filesOfKvnode;

  /** Opens the ports. */
  async start() {
    for (const member of this.members) {
      const server = createServer((request, response) =>
        this.#answer(member, request, response));
      member.server = server;
      await new Promise(resolve =>
        server.listen(0, '127.0.0.1', () => resolve(null)));
      this.configuration.push({id: member.id, voter: true,
                               address: `127.0.0.1:${this.port(member.id) - 1}`});
    }
    this.timer = setInterval(() => this.#pass(200), 200);
  }

  stop() {
    clearInterval(this.timer);
    this.members.forEach(({server}) => {
      server?.close();
      server?.closeAllConnections();
    });
  }

  /** @param {number} id */
  port(id) {
    const address = this.members[id - 1].server?.address();
    return typeof address === 'object' && address ? address.port : 0;
  }

  /** @param {number} id */
  kill(id) {
    Object.assign(this.members[id - 1], {isUp: false, silentSince: Date.now()});
  }

  /** @param {number} id */
  elect(id) {
    this.leader = id;
    this.term += 1;
    this.#append({kind: 'noop'});
  }

  get last() {
    return this.log[this.log.length - 1].index;
  }

  /** @param {Omit<Entry, 'index' | 'term'> & {command?: StoreCommand}} entry */
  #append(entry) {
    this.log.push({index: this.last + 1, term: this.term, ...entry});
    this.log.splice(0, this.log.length - 2000);
    return this.last;
  }

  /** @param {string} key @param {Buffer | null} value */
  write(key, value) {
    const bytes = Buffer.from(key, 'latin1');
    const isText = (/** @type {Buffer} */ x) =>
      Buffer.from(x.toString()).equals(x);
    const field = (/** @type {string} */ name, /** @type {Buffer} */ x) =>
      isText(x) ? {[name]: x.toString()} : {[`${name}_base64`]: x.toString('base64')};
    const version = this.#append({kind: 'command', command: {
      op: value ? 'put' : 'delete', ...field('key', bytes),
      ...(value ? field('value', value) : {})}});
    if (value)
      this.keys.set(key, {value, version});
    else
      this.keys.delete(key);
    return version;
  }

  /** Lets some time pass. @param {number} ms */
  #pass(ms) {
    const count = Math.round(this.rate * ms / 1000);
    for (let i = 0; i < count; ++i)
      this.write(`sensor/${i}`, Buffer.from(String(Math.random())));
    const acknowledged = this.members.map(x => x.disk + x.roundTrip)
      .sort((a, b) => a - b)[1];
    for (const x of this.members.filter(x => x.isUp)) {
      const noise = 0.8 + 0.4 * Math.random();
      if (count > 0) {
        x.log.add(x.disk * noise, Math.ceil(count / 10));
        x.writes.add(acknowledged * noise, Math.ceil(count / 3));
        x.writes.add(acknowledged * 4 * noise, 1);
        x.reads.add((x.roundTrip + 0.3) * noise, count);
      }
      const late = Math.round(this.rate * (x.disk + x.roundTrip) / 1000);
      x.stored = Math.max(x.stored, this.last - late);
    }
  }

  /** @param {MockMember} member @returns {StoreStatus} */
  #status(member) {
    const leads = member.id === this.leader;
    return {
      id: member.id, role: leads ? 'leader' : 'follower', term: this.term,
      leader: this.leader, commit_index: this.last, applied_index: this.last,
      first_index: this.log[0].index, last_index: this.last, snapshot_index: 0,
      members: this.configuration,
      ...(leads ? {leader_uptime_ms: 1000, peers: this.members
        .filter(x => x !== member).map(x => ({
          id: x.id, match_index: x.stored, next_index: x.stored + 1,
          state: /** @type {const} */ ('replicate'),
          last_ack_ms: x.isUp ? 40 : Date.now() - x.silentSince,
          round_trip_us: x.isUp ? x.roundTrip * 1000 : null,
          usual_ack_us: (x.roundTrip + x.disk) * 1000}))} : {}),
      cluster_id: clusterId, version: '0.3.0', waiting_for: null, trouble: null,
      keys: this.keys.size, revision: this.last, backup: member.backup,
      capacity: {data_bytes: 2 ** 28, limit: 2 ** 30, full: false,
                 key_memory: 2 ** 20, key_memory_limit: 2 ** 27},
      stages_us: {write: {total: member.writes.stage},
                  read: {total: member.reads.stage},
                  log: {store: member.log.stage}},
      http: {connections: 4, requests: member.writes.stage.count}};
  }

  // -- HTTP -------------------------------------------------------------------

  /**
   * @param {MockMember} member
   * @param {IncomingMessage} request
   * @param {ServerResponse} response
   */
  async #answer(member, request, response) {
    if (!member.isUp) {
      request.destroy();
      return;
    }
    const url = new URL(request.url ?? '/', 'http://mock');
    const chunks = [];
    for await (const chunk of request)
      chunks.push(chunk);
    if (url.pathname === '/') {
      serveFile(url.search.slice(1) || 'page.html', this.files, response);
      return;
    }
    if (request.method === 'OPTIONS') {
      // The question of a browser before a page of another member sends a token.
      response.setHeader('Access-Control-Allow-Origin', '*');
      response.setHeader('Access-Control-Allow-Headers', 'Authorization');
      response.end();
      return;
    }
    try {
      if (this.token && request.headers.authorization !== `Bearer ${this.token}`)
        throw new Refusal(401, 'unauthorized', 'the token is not valid');
      if (url.searchParams.get('cluster') === clusterId)
        response.setHeader('Access-Control-Allow-Origin', '*');
      const result = this.route(member.id, request, url, Buffer.concat(chunks));
      response.end(JSON.stringify(result));
    } catch (error) {
      const {status, code, message} = /** @type {Refusal} */ (error);
      response.statusCode = status ?? 500;
      response.end(JSON.stringify({error: code, message}));
    }
  }

  /**
   * Returns the JSON with which a member answers.
   * @param {number} id
   * @param {IncomingMessage} request
   * @param {URL} url
   * @param {Buffer} body
   * @returns {any}
   */
  route(id, request, url, body) {
    const member = this.members[id - 1];
    const [, part, rest] = url.pathname.split('/');
    if (part === 'status')
      return this.#status(member);
    if (part === 'explain')
      return {id: member.id, term: this.term, leader: this.leader,
              findings: member.explained};
    if (part === 'log')
      return this.#page(Number(url.searchParams.get('from')),
                        Number(url.searchParams.get('limit')));
    if (part === 'kv' && request.method === 'GET')
      return listPage(this.keys, url);
    if (part === 'kv')
      return this.#change(bytesOf(rest), request, body);
    if (part === 'members')
      return this.#changeMembers(request, Number(rest), url, body);
    if (part === 'leadership') {
      this.elect(JSON.parse(body.toString()).to);
      return {leader: this.leader};
    }
    throw new Refusal(404, 'not_found', 'no such path');
  }

  /** A page ends at 4 MiB. @param {number} from @param {number} limit */
  #page(from, limit) {
    const all = this.log.filter(x => x.index >= from).slice(0, limit);
    let size = 0;
    const end = all.findIndex((x, i) => {
      size += JSON.stringify(x.command ?? '').length;
      return size > 2 ** 22 && i > 0;
    });
    const entries = end < 0 ? all : all.slice(0, end);
    const next = (entries.at(-1)?.index ?? this.last) + 1;
    return {first_index: this.log[0].index, last_index: this.last,
            commit_index: this.last, entries,
            next: next > this.last ? null : next};
  }

  /** @param {string} key @param {IncomingMessage} request @param {Buffer} body */
  #change(key, request, body) {
    const version = this.keys.get(key)?.version;
    const wanted = request.headers['if-match'];
    if (wanted ? wanted !== `"${version}"` : version)
      throw new Refusal(412, 'precondition_failed', 'the version does not match');
    return this.write(key, request.method === 'DELETE' ? null : body);
  }

  /**
   * @param {IncomingMessage} request
   * @param {number} id
   * @param {URL} url
   * @param {Buffer} body
   */
  #changeMembers(request, id, url, body) {
    const members = this.configuration.filter(
      x => request.method !== 'DELETE' || x.id !== id);
    const wanted = body.length ? JSON.parse(body.toString()) : {};
    if (request.method === 'POST' && !id)
      members.push({id: wanted.id ?? members.length + 1, address: wanted.address,
                    voter: false, promote: wanted.voter});
    if (members.length < 2)
      throw new Refusal(409, 'rejected', 'the change would lose the majority');
    const index = this.last;
    if (!url.searchParams.has('dry_run')) {
      this.configuration = members;
      this.#append({kind: 'configuration', members});
    }
    return {index, members,
            losses_survived: Math.floor((members.filter(x => x.voter).length - 1) / 2)};
  }
}

/** Answers `GET /kv`. @param {MockCluster['keys']} keys @param {URL} url */
export function listPage(keys, url) {
  // URLSearchParams would decode UTF-8 and lose other bytes.
  const parameter = (/** @type {string} */ name) =>
    bytesOf(url.search.match(`[?&]${name}=([^&]*)`)?.[1] ?? '');
  const found = [...keys.keys()].sort()
    .filter(x => x.startsWith(parameter('prefix')) && x >= parameter('start'));
  const limit = Number(parameter('limit'));
  const next = found[limit];
  return {
    items: found.slice(0, limit).map(key => ({
      key_base64: Buffer.from(key, 'latin1').toString('base64'),
      value: keys.get(key)?.value.toString('base64'),
      version: keys.get(key)?.version})),
    ...(next ? {next_base64: Buffer.from(next, 'latin1').toString('base64')}
             : {next: null})};
}

/** @param {string} encoded */
const bytesOf = encoded => encoded.replace(
  /%(..)/g, (_, digits) => String.fromCharCode(parseInt(digits, 16)));

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const cluster = new MockCluster;
  await cluster.start();
  cluster.rate = 200;
  if (process.argv[2] === 'slow')
    cluster.members[2].disk = 210;
  console.log(`http://127.0.0.1:${cluster.port(1)}/`);
}
