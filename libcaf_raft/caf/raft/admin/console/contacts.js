// Asks all members for their status, each on its own, so that one that hangs does
// not delay the others.

import {readClusterTag, readMember, Refused, useGroup} from './api.js';
import {consoleAddress, newest} from './cluster.js';

/** @import {Contact} from './cluster.js' */
/** @import {Member} from './types.d.ts' */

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

  /** Why a valid token may not see the cluster. Nobody is asked for a status then, since each
   *  refusal goes to the audit log. @type {Refused | null} */
  forbidden = null;

  /** Whether it says that the group does not run at its node. */
  lacksGroup = false;

  /** Called when it belongs to another cluster than before. */
  replaced = () => {};

  /** When it answered last, in milliseconds. */
  #homeAt = performance.now();

  /** The members that have served this page, as they were listed at first. Their
   *  addresses go with that of this page. @type {Map<number, Member>} */
  #homes = new Map;

  /** It outlasts the answers of an empty member. @type {string | null} */
  #lastCluster = null;

  /** Stands for that while the token is `forbidden`. @type {string | null} */
  #lastTag = null;

  /** When the token was entered. */
  #tokenAt = 0;

  /** The addresses that are being asked. @type {Set<string>} */
  #open = new Set();

  /**
   * @param {URL} page The address of this page.
   * @param {() => void} refused Called when the token turns out to be `forbidden`.
   * @param {() => void} met Called when the group turns out to run at the node, or not to.
   */
  constructor(page, refused, met) {
    this.refused = refused;
    this.met = met;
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

  /**
   * Forgets all members, and asks those of another group.
   * @param {string | null} group Its id or its name; null: the first one of the node.
   */
  useGroup(group) {
    useGroup(group);
    this.#forget();
    this.lacksGroup = false;
    this.ask();
  }

  /** Also drops the answers that are on their way. */
  #forget() {
    this.all = new Map;
    this.#open = new Set;
    this.#homes = new Map;
  }

  /** Asks all members that are not being asked already. */
  ask() {
    if (this.forbidden) {
      this.#askForTag();
      return;
    }
    this.#ask('', this.home);
    for (const {id} of newest(this.all.values())?.members ?? []) {
      const address = this.addressOf(id);
      if (address)
        this.#ask(address, id);
    }
  }

  async #askForTag() {
    const open = this.#open;
    if (open.has('health'))
      return;
    open.add('health');
    const tag = await readClusterTag();
    open.delete('health');
    if (!tag || open !== this.#open)
      return;
    const before = this.#lastTag;
    this.#lastTag = tag;
    if (before && tag !== before)
      this.replaced();
  }

  /**
   * @param {string} address Empty: that of this page.
   * @param {number | null} id Null: whoever answers.
   */
  async #ask(address, id) {
    const open = this.#open;
    if (open.has(address))
      return;
    open.add(address);
    const asked = performance.now();
    try {
      const answer = await readMember(address, this.#cluster);
      // Another cluster, or another program, may have taken the port.
      if (address && answer.status.id !== id)
        throw new Error('another member');
      if (open === this.#open)
        this.#noteAnswer(answer, asked, !address);
    } catch (error) {
      if (open !== this.#open)
        return;
      if (!address && error instanceof Refused && asked >= this.#tokenAt)
        this.#noteRefusal(error);
      const known = id === null ? undefined : this.all.get(id);
      // Unless it has answered elsewhere in the meantime.
      if (known && known.at < asked)
        known.isUp = false;
    }
    open.delete(address);
  }

  /**
   * @param {Pick<Contact, 'status' | 'explained'>} answer
   * @param {number} asked When, in milliseconds.
   * @param {boolean} isHome Whether it is from the member that serves this page.
   */
  #noteAnswer({status, explained}, asked, isHome) {
    // After a restore, another cluster answers at the same addresses.
    if (isHome && status.members.length) {
      const before = this.#cluster ?? this.#lastCluster;
      this.#lastCluster = status.cluster_id;
      if (before && status.cluster_id !== before) {
        this.#forget();
        this.replaced();
      }
    }
    const last = this.all.get(status.id);
    const at = performance.now();
    this.all.set(status.id, {status, explained, at, isUp: true, took: at - asked,
                             since: last?.isUp ? last.since : at});
    if (!isHome)
      return;
    this.home = status.id;
    const listed = status.members.find(x => x.id === status.id);
    if (listed && !this.#homes.has(status.id))
      this.#homes.set(status.id, listed);
    this.needsToken = this.lacksGroup = false;
    this.#homeAt = at;
    if (last)
      return;
    // The first group may be another one at other nodes, or here at a later time.
    useGroup(status.group?.toString() ?? null);
    // Its first answer names the others.
    this.ask();
    this.met();
  }

  /** @param {Refused} refusal Of the member that serves this page. */
  #noteRefusal(refusal) {
    if (refusal.code === 'not_found') {
      this.#homeAt = performance.now();
      this.needsToken = false;
      if (!this.lacksGroup) {
        this.lacksGroup = true;
        this.#forget();
        this.met();
      }
    }
    if (refusal.status !== 401 && refusal.status !== 403)
      return;
    this.#homeAt = performance.now();
    // A 403 without this code is that of a proxy.
    this.forbidden = refusal.code === 'forbidden' ? refusal : null;
    this.needsToken = !this.forbidden;
    if (!this.forbidden)
      return;
    this.#askForTag();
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
    const home = this.#homes.get(this.home ?? 0) ?? members.find(x => x.id === this.home);
    const member = members.find(x => x.id === id);
    if (!home || !member || home.id === id)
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
