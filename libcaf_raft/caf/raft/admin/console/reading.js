// Something that a page reads from its member, and reads again while it is shown.

import {Refused} from './api.js';
import {h} from './dom.js';

/** @import {Child} from './types.d.ts' */

/** The least time between two readings that nobody has asked for, in milliseconds. */
const shortestPause = 1000;

/** The pause is so many times as long as the reading, to spare a busy member. */
const pauseFactor = 4;
const longestPause = 10_000;

/**
 * Waits for a time, or until the signal comes.
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
const pause = (ms, signal) => new Promise(resolve => {
  const timer = setTimeout(resolve, ms);
  signal.addEventListener('abort', () => { clearTimeout(timer); resolve(); });
});

/**
 * A member that has no leader or restarts will be back; a refusal stays.
 * @param {Refused} problem
 */
const mayPass = ({status}) => status === 0 || status === 429 || status >= 500;

/** @template T */
export class Reading {
  /** The last result, which stays when a later reading fails. @type {T | null} */
  value = null;
  /** @type {Refused | null} */
  problem = null;
  isFollowing = false;
  #isShown = false;
  /** Ends the reading that is under way, and the wait after it. */
  #current = new AbortController;

  /**
   * @param {() => void} changed
   * @param {(signal: AbortSignal) => Promise<T>} read
   * @param {(value: T, signal: AbortSignal) => Promise<boolean>} [awaitNews] Returns true
   *   when the value may be outdated, and false if it is not to be read again.
   */
  constructor(changed, read, awaitNews = async () => true) {
    this.changed = changed;
    this.read = read;
    this.awaitNews = awaitNews;
  }

  /** Only what people see is read. @param {boolean} isShown */
  show(isShown) {
    this.#isShown = isShown;
    this.load();
  }

  /** Forgets the result, since the next one is about something else. */
  clear() {
    this.#current.abort();
    this.value = this.problem = null;
  }

  /** Reads now, and goes on following. */
  async load() {
    this.#current.abort();
    this.#current = new AbortController;
    const {signal} = this.#current;
    while (this.#isShown && !signal.aborted) {
      const goesOn = await this.#readAndWait(signal);
      if (!goesOn && !signal.aborted) {
        this.isFollowing = false;
        return this.changed();
      }
    }
  }

  /** Returns whether to read again. @param {AbortSignal} signal */
  async #readAndWait(signal) {
    const began = performance.now();
    const result = await this.read(signal).catch(
      error => error instanceof Refused ? error : new Refused(0, '', String(error)));
    if (signal.aborted)
      return false;
    const hasFailed = result instanceof Refused;
    this.value = hasFailed ? this.value : result;
    this.problem = hasFailed ? result : null;
    this.isFollowing = !hasFailed;
    this.changed();
    const ms = Math.max(shortestPause, pauseFactor * (performance.now() - began));
    const paused = pause(Math.min(ms, longestPause), signal);
    const goesOn = hasFailed ? mayPass(result) : await this.awaitNews(result, signal);
    if (goesOn)
      await paused;
    return goesOn;
  }

  /**
   * @param {(value: T) => Child} valueView
   * @param {Child} [help] What can be done about the problem.
   * @returns {Child}
   */
  view(valueView, help) {
    const {value, problem} = this;
    return [
      problem && h('p.problem', {role: 'alert'}, `Not read: ${problem.message}. `, help),
      value === null ? !problem && h('p.quiet', {}, 'Reading…') : valueView(value)];
  }
}
