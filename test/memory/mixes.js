// The program of scripts/check-memory. Its arguments are the first and the last seed.

import {createHash, randomBytes} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {setTimeout as pause} from 'node:timers/promises';

import {RealCluster, program} from '../console/real_cluster.js';
import {Client, protobuf} from './client.js';

const memory = 400_000_000;
const seconds = 8;

/** @param {string | Buffer} x */
const base64 = x => Buffer.from(x).toString('base64');
const json = JSON.stringify;
const allKeys = {key: base64('k/'), range_end: base64('k0')};
let written = 0;
const newKey = () => `k/${++written}`;
const oldKey = () => `k/${1 + Math.floor(Math.random() * written)}`;

/** Returns a transaction that puts as many new keys as fit. @param {Buffer} value */
function manyPuts(value) {
  const part = base64(value.subarray(0, 700_000));
  const length = Math.min(128, Math.floor(1_000_000 / (part.length + 60)));
  return json({then: Array.from({length}, () => ({put: {key: newKey(), value_base64: part}}))});
}

/** @type {Record<string, (x: Client, value: Buffer) => Promise<boolean>>} */
const writers = {
  'put': (x, value) => x.http('PUT', `kv/${newKey()}`, value),
  'overwrite': (x, value) => x.http('PUT', `kv/${oldKey()}`, value),
  'many puts': (x, value) => x.http('POST', 'txn', manyPuts(value)),
  'put with a lease': (x, value) => x.http('PUT', `kv/${newKey()}?ttl=2`, value),
  'gRPC overwrite': (x, value) => x.grpc('KV/Put', protobuf({1: oldKey(), 2: value, 4: 1})),
};

/** @type {typeof writers} */
const kinds = {
  ...writers,
  'get': x => x.http('GET', `kv/${oldKey()}`),
  'list': x => x.http('GET', 'kv?prefix=k/&limit=1000'),
  'read all': x => x.http('POST', 'txn', json({then: {get: {prefix: 'k/'}}})),
  'read a page': x => x.http('POST', 'txn', json({then: {get: {prefix: 'k/', limit: 1e6}}})),
  'read sorted': x => x.http('POST', 'txn', json({then: {get: {prefix: 'k/1', sort: 'value'}}})),
  'JSON page': x => x.http('POST', 'v3/kv/range', json({...allKeys, limit: 1e6})),
  'gRPC page': x => x.grpc('KV/Range', protobuf({1: 'k/', 2: 'k0', 3: 1e6})),
  'delete': x => x.http('POST', 'txn', json({then: {delete: {prefix: oldKey().slice(0, 3), previous: true}}})),
  'JSON delete': x => x.http('POST', 'v3/kv/deleterange', json({...allKeys, prev_kv: true})),
  'gRPC delete': x => x.grpc('KV/DeleteRange', protobuf({1: 'k/1', 2: 'k/3', 3: 1})),
  'watch': x => x.http('GET', 'kv?watch&previous&prefix=k/'),
  'JSON watch': x => x.http('POST', 'v3/watch', json({create_request: {...allKeys, prev_kv: true}})),
  'gRPC watch': x => x.grpc('Watch/Watch', protobuf({1: protobuf({1: 'k/', 2: 'k0', 6: 1})}), true),
  'lease': x => x.grpc('Lease/LeaseGrant', protobuf({1: 60})),
  'log': x => x.http('GET', 'log?limit=1000'),
  'backup': x => x.http('GET', 'backup'),
  'snapshot': x => x.http('POST', 'snapshot'),
};

/** @param {number} seed */
function drawMix(seed) {
  let draws = 0;
  /** @template T @param {T[]} xs */
  const oneOf = xs => xs[
    createHash('sha256').update(`${seed} ${++draws}`).digest().readUInt32BE() % xs.length];
  const drawValue = () => ({
    size: oneOf([10, 1000, 30_000, 1_000_000]), hasZeros: oneOf([false, true])});
  const clients = [writers, kinds, kinds, kinds, kinds].map(from => ({
    kind: oneOf(Object.keys(from)), count: oneOf([4, 32, 256]),
    reads: from === writers || oneOf([true, true, false]), ...drawValue()}));
  return {stock: drawValue(), clients};
}

/** @param {{size: number, hasZeros: boolean}} x */
const valueOf = x => x.hasZeros ? Buffer.alloc(x.size) : randomBytes(x.size);

/** @param {{size: number, hasZeros: boolean}} x */
const textOf = x => `${x.size} ${x.hasZeros ? 'zeros' : 'bytes'}`;

/** Returns the memory without mapped files; NaN if it has ended. @param {number} [pid] */
function memoryOf(pid) {
  try {
    return 1024 * Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  } catch {
    return NaN;
  }
}

/** @param {Client} x */
async function serves(x) {
  for (const end = Date.now() + 60_000; Date.now() < end; await pause(100))
    if (await x.http('POST', 'txn', json({then: {delete: 'none'}})))
      return true;
  return false;
}

/**
 * Writes until the store is full, or for some seconds. Returns whether it has written.
 * @param {Client} x @param {Buffer} value
 */
async function fill(x, value) {
  const end = Date.now() + 1000 * seconds;
  let hasWritten = false;
  await Promise.all(Array.from({length: 8}, async () => {
    while (Date.now() < end && await writers['many puts'](x, value))
      hasWritten = true;
  }));
  return hasWritten;
}

/**
 * Returns how many requests have succeeded.
 * @param {RealCluster} cluster @param {ReturnType<drawMix>['clients']} clients
 */
async function load(cluster, clients) {
  const signal = AbortSignal.timeout(1000 * seconds);
  let successes = 0;
  await Promise.all(clients.flatMap(({kind, count, reads, ...x}) => {
    const value = valueOf(x);
    return Array.from({length: count}, async () => {
      const client = new Client(cluster.address(1), cluster.token, signal, reads);
      while (!signal.aborted)
        if (await kinds[kind](client, value))
          ++successes;
        else
          await pause(100);
    });
  }));
  return successes;
}

/** Returns whether the members have withstood it. @param {number} seed */
async function run(seed) {
  const {stock, clients} = drawMix(seed);
  // A member takes a third of this limit for its memory.
  const cluster = new RealCluster(
    ['sh', '-c', `ulimit -d ${3 * memory >> 10}; exec "$@"`, 'sh', program]);
  const end = new AbortController();
  let peak = 0;
  const meter = setInterval(() => {
    peak = Math.max(peak, ...cluster.processes.map(x => memoryOf(x.pid)));
  }, 10);
  try {
    await cluster.start();
    const own = new Client(cluster.address(1), cluster.token, end.signal);
    written = 0;
    if (!await serves(own) || !await fill(own, valueOf(stock)))
      throw new Error('the cluster takes no writes');
    const successes = await load(cluster, clients);
    const isGood = await serves(own) && peak <= memory;
    const mix = clients.map(x => `${x.count} x ${x.kind}`
      + (x.kind in writers ? ` of ${textOf(x)}` : '') + (x.reads ? '' : ', unread'));
    console.log(`${isGood ? 'ok  ' : 'FAIL'}  scripts/check-memory ${seed}  # ${
      Number.isNaN(peak) ? 'a member has ended' : `${Math.round(peak / 1e6)} MB`}, ${
      successes} answers; values of ${textOf(stock)}; ${mix.join('; ')}`);
    return isGood;
  } finally {
    clearInterval(meter);
    end.abort();
    await cluster.stop();
  }
}

const [first, last] = process.argv.slice(2).map(Number);
for (let seed = first; seed <= last; ++seed)
  if (!await run(seed))
    process.exitCode = 1;
