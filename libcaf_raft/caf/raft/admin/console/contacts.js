// Asks all members for their status, each on its own, so that one that hangs does
// not delay the others.

import {readMember, Refused} from './api.js';
import {consoleAddress, newest} from './cluster.js';

/** @import {Contact} from './cluster.js' */

/** Where addresses are kept that people have entered. */
function memory() {
  try {
    return localStorage;
  } catch {
    // The browser allows no storage.
    return {getItem: () => null, setItem: () => {}};
  }
}

export class Contacts {
  /** @type {Map<number, Contact>} */
  all = new Map();

  /** The member that serves this page; null until it has answered. Behind a proxy
   *  it may be another one each time. @type {number | null} */
  home = null;

  /** Whether it wants a token, or another one. */
  needsToken = false;

  /** Why a valid token may not see the cluster. Nobody is asked then, since each refusal
   *  goes to the audit log. @type {Refused | null} */
  forbidden = null;

  /** When it answered last, in milliseconds. */
  #homeAt = performance.now();

  /** When the token was entered. */
  #tokenAt = 0;

  /** The addresses that are being asked. @type {Set<string>} */
  #open = new Set();

  /**
   * @param {URL} page The address of this page.
   * @param {() => void} refused Called when the token turns out to be `forbidden`.
   */
  constructor(page, refused) {
    this.refused = refused;
    this.page = page;
  }

  /** Whether the member that serves this page has answered of late. */
  get homeIsUp() {
    return performance.now() - this.#homeAt < 3000;
  }

  /** Forgets that nobody has answered: nobody was asked. */
  resume() {
    if (this.all.get(this.home ?? 0)?.isUp ?? true)
      this.#homeAt = performance.now();
    for (const contact of this.all.values())
      if (contact.isUp)
        contact.at = performance.now();
  }

  /** Forgets what was said about the former token. */
  useToken() {
    this.needsToken = false;
    this.forbidden = null;
    this.#homeAt = this.#tokenAt = performance.now();
    this.ask();
  }

  /** Asks all members that are not being asked already. */
  ask() {
    if (this.forbidden)
      return;
    this.#ask('', this.home);
    for (const {id} of newest(this.all.values())?.members ?? []) {
      const address = this.addressOf(id);
      if (address)
        this.#ask(address, id);
    }
  }

  /**
   * @param {string} address Empty: that of this page.
   * @param {number | null} id Null: whoever answers.
   */
  async #ask(address, id) {
    if (this.#open.has(address))
      return;
    this.#open.add(address);
    const asked = performance.now();
    try {
      const {status, explained} = await readMember(address, this.#cluster);
      // Another cluster, or another program, may have taken the port.
      if (address && status.id !== id)
        throw new Error('another member');
      const last = this.all.get(status.id);
      const at = performance.now();
      this.all.set(status.id, {status, explained, at, isUp: true, took: at - asked,
                               since: last?.isUp ? last.since : at});
      if (!address) {
        this.home = status.id;
        this.needsToken = false;
        this.#homeAt = performance.now();
        // Its first answer names the others.
        if (!last)
          this.ask();
      }
    } catch (error) {
      if (!address && error instanceof Refused && asked >= this.#tokenAt)
        this.#noteRefusal(error);
      const known = id === null ? undefined : this.all.get(id);
      // Unless it has answered elsewhere in the meantime.
      if (known && known.at < asked)
        known.isUp = false;
    }
    this.#open.delete(address);
  }

  /** @param {Refused} refusal Of the member that serves this page. */
  #noteRefusal(refusal) {
    if (refusal.status !== 401 && refusal.status !== 403)
      return;
    this.#homeAt = performance.now();
    // A 403 without this code is that of a proxy.
    this.forbidden = refusal.code === 'forbidden' ? refusal : null;
    this.needsToken = !this.forbidden;
    if (this.forbidden)
      this.refused();
  }

  get #cluster() {
    return newest(this.all.values())?.cluster_id ?? null;
  }

  /**
   * Returns the address of a member's console; empty for that of this page, or if
   * none is known.
   * @param {number} id
   */
  addressOf(id) {
    const members = newest(this.all.values())?.members ?? [];
    const home = members.find(x => x.id === this.home);
    const member = members.find(x => x.id === id);
    if (!home || !member || home === member)
      return '';
    return memory().getItem(this.#name(id))
           ?? consoleAddress(this.page, home, member);
  }

  /**
   * Corrects the address of a member's console, in this browser only.
   * @param {number} id
   * @param {string} text `HOST:PORT`
   */
  correct(id, text) {
    const host = text.trim().replace(/^https?:\/\//, '').replace(/\/.*$/, '');
    memory().setItem(this.#name(id), `${this.page.protocol}//${host}/`);
  }

  /** @param {number} id */
  #name(id) {
    return `console of ${this.#cluster}/${id}`;
  }
}
