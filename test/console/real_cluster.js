// Three members that run the finished program, for tests of what a simulation cannot
// know. They need a token. Each has a loopback address of its own, so that all use the
// same two ports, as members on different machines do: the console finds them by that.

import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, rmSync} from 'node:fs';
import {createServer} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';

/** @import {ChildProcess} from 'node:child_process' */

export const program = process.env.KVNODE ?? 'build/kvnode';
const hosts = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];

/** @param {string} host @param {number} port */
async function isFree(host, port) {
  const server = createServer();
  try {
    await once(server.listen(port, host), 'listening');
    await once(server.close(), 'close');
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns a port that is free at all addresses, and that the system does not give to
 * outgoing connections.
 * @param {number[]} [offsets] The ports that must be free, counted from the result.
 */
export async function freePort(offsets = [0]) {
  for (let attempt = 0; attempt < 1000; ++attempt) {
    const port = 15000 + Math.floor(17000 * Math.random());
    const free = await Promise.all(
      hosts.flatMap(x => offsets.map(offset => isFree(x, port + offset))));
    if (free.every(x => x))
      return port;
  }
  throw new Error('no free port');
}

export class RealCluster {
  /** What clients need. */
  token = '';

  #folder = mkdtempSync(join(tmpdir(), 'console-'));
  /** @type {ChildProcess[]} */
  #members = [];
  #port = 0;
  #command;

  /** @param {string[]} command What starts a member, before its arguments. */
  constructor(command = [program]) {
    this.#command = command;
  }

  /** In the order of their ids. */
  get processes() {
    return this.#members;
  }

  /** Makes a token, before the start. @param {string[]} args Of `kvnode token`. */
  addToken(...args) {
    return execFileSync(program, ['token', ...args, '--add', `${this.#folder}/tokens`],
                        {encoding: 'utf8'}).split('\n')[0];
  }

  /** Returns when all members serve HTTP. They may not have a leader yet. */
  async start(size = hosts.length) {
    this.token = this.addToken('console', '--role', 'admin');
    this.#port = await freePort();
    const peers = await freePort();
    const used = hosts.slice(0, size);
    const cluster = used.map(x => `${x}:${peers}`).join();
    await Promise.all(used.map((host, i) => this.#startMember(i + 1, [
      '--cluster', cluster, '--host', host, '--port', String(this.#port)])));
  }

  /** @param {number} id @param {string[]} args */
  async #startMember(id, args) {
    const member = spawn(this.#command[0], [
      ...this.#command.slice(1), '--id', String(id), ...args, '--data-dir', `${this.#folder}/data-${id}`,
      '--tokens', `${this.#folder}/tokens`], {stdio: ['ignore', 'pipe', 'pipe']});
    this.#members.push(member);
    let log = '';
    member.stderr.on('data', chunk => { log += chunk; });
    // The first line says where it serves.
    const started = await Promise.race([
      once(member.stdout, 'data').then(() => true),
      once(member, 'close').then(() => false)]);
    if (!started)
      throw new Error(`member ${id} did not start:\n${log}`);
  }

  /** The address of a member's console. @param {number} id */
  address(id) {
    return `http://${hosts[id - 1]}:${this.#port}/`;
  }

  /** Ends the members and removes their data. */
  async stop() {
    await Promise.all(this.#members
      .filter(x => x.exitCode === null && x.signalCode === null)
      .map(x => (x.kill('SIGKILL'), once(x, 'exit'))));
    rmSync(this.#folder, {recursive: true, force: true});
  }
}

/**
 * The row of a member that has told the page how long its disk takes. On a busy machine,
 * its state may be that it is slow.
 * @param {number} id
 */
export const rowOf = id =>
  RegExp(`^Member ${id}\\s+\\w+\\s+[✓!i] [^\\t\\n]+\\s+\\S+\\s+\\d\\S* m?s`, 'm');

/**
 * Sends a request that may be repeated, until the cluster has a leader that takes it.
 * @param {string} url
 * @param {RequestInit} request
 */
export async function carryOut(url, request) {
  for (const end = Date.now() + 60_000; ;) {
    const answer = await fetch(url, request);
    const text = await answer.text();
    if (answer.ok)
      return;
    if (![503, 504].includes(answer.status) || Date.now() > end)
      throw new Error(`${url}: ${answer.status} ${text}`);
  }
}
