// Sends requests to a member by HTTP/1.1 and gRPC, and throws the answers away.

import {setMaxListeners} from 'node:events';
import {Agent, request} from 'node:http';
import {connect} from 'node:http2';

/** @import {ClientHttp2Session} from 'node:http2' */

/**
 * The fields of a protobuf message by their numbers.
 * @typedef {{[field: number]: number | string | Buffer}} Fields
 */

/** @param {number} x @returns {number[]} */
const varint = x => x < 128 ? [x] : [x % 128 + 128, ...varint(Math.floor(x / 128))];

/** @param {Fields} fields */
export function protobuf(fields) {
  return Buffer.concat(Object.entries(fields).flatMap(([field, x]) => {
    const tag = 8 * Number(field);
    if (typeof x === 'number')
      return [Buffer.from([...varint(tag), ...varint(x)])];
    const bytes = typeof x === 'string' ? Buffer.from(x) : x;
    return [Buffer.from([...varint(tag + 2), ...varint(bytes.length)]), bytes];
  }));
}

/** Has one connection of each protocol. */
export class Client {
  #agent = new Agent({keepAlive: true});
  /** @type {ClientHttp2Session | undefined} */
  #session;
  #address;
  #token;
  #signal;
  #reads;

  /**
   * @param {string} address @param {string} token
   * @param {AbortSignal} signal Ends all its requests.
   * @param {boolean} reads False: it leaves its answers unread.
   */
  constructor(address, token, signal, reads = true) {
    this.#address = address;
    this.#token = token;
    this.#signal = signal;
    this.#reads = reads;
    setMaxListeners(0, signal);
    signal.addEventListener('abort', () => {
      this.#agent.destroy();
      this.#session?.destroy();
    });
  }

  /**
   * @param {string} method @param {string} path @param {string | Buffer} [body]
   * @returns {Promise<boolean>} Whether it has succeeded.
   */
  http(method, path, body) {
    const headers = {authorization: `Bearer ${this.#token}`};
    return new Promise(resolve => {
      request(this.#address + path, {method, headers, agent: this.#agent}, answer => {
        answer.on('error', () => {});
        answer.on('close', () => resolve((answer.statusCode ?? 500) < 300));
        if (this.#reads)
          answer.resume();
      }).on('error', () => resolve(false)).end(body);
      this.#signal.addEventListener('abort', () => resolve(false));
    });
  }

  /**
   * @param {string} method Of the package etcdserverpb.
   * @param {Buffer} message
   * @param {boolean} isStream The client's side stays open.
   * @returns {Promise<boolean>} Whether it has got an answer.
   */
  grpc(method, message, isStream = false) {
    if (!this.#session || this.#session.destroyed || this.#session.closed)
      this.#session = connect(this.#address).on('error', () => {});
    const call = this.#session.request({
      ':method': 'POST', ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc', token: this.#token});
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    call.write(prefix);
    call.write(message);
    if (!isStream)
      call.end();
    let isAnswered = false;
    call.on('response', headers => { isAnswered = !('grpc-status' in headers); });
    if (this.#reads)
      call.resume();
    return new Promise(resolve => {
      call.on('error', () => {}).on('close', () => resolve(isAnswered));
    });
  }
}
