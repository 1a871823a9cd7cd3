// Rates and times over time, from the counters in the answers. Pure functions,
// but for the list that `History` keeps.

/** @import {Cluster, Contact} from './cluster.js' */
/** @import {Stage} from './types.d.ts' */

/**
 * How long one stage took for the requests of some time, in milliseconds.
 * @typedef {object} Times
 * @property {number} count
 * @property {number} mean
 * @property {number} p99
 */

/**
 * Everything that is drawn, for one moment. What is not known is missing.
 * @typedef {object} Point
 * @property {number} at In milliseconds.
 * @property {Map<string, number>} values By the name of the line.
 */

/**
 * Returns what was counted between two answers. Null if there was nothing, or
 * if the member has started again.
 * @param {Stage | undefined} before
 * @param {Stage | undefined} after
 * @returns {Stage | null}
 */
export function between(before, after) {
  if (!after || after.count <= (before?.count ?? 0))
    return null;
  if (!before)
    return after;
  const below = after.below?.map((x, i) => x - (before.below?.[i] ?? 0));
  const sum = after.sum === undefined
    ? undefined : after.sum - (before.sum ?? 0);
  return {...after, count: after.count - before.count, sum, below};
}

/**
 * Estimates a percentile from the counts below fixed bounds, in microseconds.
 * @param {Stage} stage
 * @param {number} fraction
 */
export function percentile(stage, fraction) {
  const wanted = fraction * stage.count;
  let [least, seen] = [0, 0];
  for (const [i, count] of (stage.below ?? []).entries()) {
    const bound = 16 * 2 ** i;
    if (count >= wanted && count > seen)
      return Math.min(
        least + (bound - least) * (wanted - seen) / (count - seen), stage.max);
    [least, seen] = [bound, count];
  }
  return stage.max;
}

/**
 * Joins the times of several members.
 * @param {Array<Stage | null>} stages
 * @returns {Times | null}
 */
export function joined(stages) {
  const all = stages.filter(x => x !== null);
  const count = all.reduce((sum, x) => sum + x.count, 0);
  if (count === 0)
    return null;
  const sum = all.reduce((sum, x) => sum + (x.sum ?? x.p50 * x.count), 0);
  const below = all[0].below?.map(
    (_, i) => all.reduce((sum, x) => sum + (x.below?.[i] ?? 0), 0));
  const max = Math.max(...all.map(x => x.max));
  // Members that send no `below` only know percentiles since their start.
  const p99 = below ? percentile({...all[0], count, below, max}, 0.99)
                    : Math.max(...all.map(x => x.p99));
  return {count, mean: sum / count / 1000, p99: p99 / 1000};
}

/**
 * Returns the value in the middle; null if there is none.
 * @param {number[]} xs
 */
export function median(xs) {
  const sorted = [...xs].sort((a, b) => a - b);
  return sorted.length ? sorted[Math.floor((sorted.length - 1) / 2)] : null;
}

/** @param {number[]} xs */
export const mean = xs => xs.reduce((sum, x) => sum + x, 0) / (xs.length || 1);

/** @typedef {Pick<Contact, 'at' | 'status' | 'took'>} Sample */

/**
 * A time in which a member did not answer the leader.
 * @typedef {object} Outage
 * @property {number} end When that was seen last, in milliseconds.
 * @property {number} silence How long it lasted, in milliseconds.
 * @property {string | null} refusal Why others could not connect to it.
 */

/**
 * What a member has counted between two of its answers.
 * @param {[Sample, Sample]} samples
 * @param {string} request
 * @param {string} stage
 */
function counted([before, after], request, stage) {
  return between(before.status.stages_us[request]?.[stage],
                 after.status.stages_us[request]?.[stage]);
}

/** The answers and points of the last minutes. */
export class History {
  /** For how long points are kept, in milliseconds. */
  static span = 300_000;
  /** The time over which rates are measured, in milliseconds. */
  static short = 3000;
  /** The time over which a disk is judged, in milliseconds. */
  static long = 15_000;

  /** @type {Map<number, Sample[]>} */
  #samples = new Map();

  /** The last one of each member. @type {Map<number, Outage>} */
  #outages = new Map();

  /** How many requests each member has counted. @type {Map<number, number>} */
  #requests = new Map();

  /** When each member had started again, in milliseconds. @type {Map<number, number>} */
  #restarts = new Map();

  /** @type {Point[]} */
  points = [];

  /** When the newest answers were noted, in milliseconds. */
  #now = 0;

  /**
   * Notes the newest answers, about once a second.
   * @param {Map<number, Contact>} contacts
   * @param {Cluster} cluster
   * @param {number} now
   */
  add(contacts, cluster, now) {
    this.#now = now;
    /** @type {Map<string, number>} */
    const values = new Map();
    const set = (/** @type {string} */ name,
                 /** @type {number | null | undefined} */ value) => {
      if (typeof value === 'number')
        values.set(name, value);
    };
    for (const [id, contact] of contacts)
      this.#keep(id, contact);
    // Without an answer from any member, it is 0. That is no earlier term.
    set('term', cluster.term || null);
    this.#addRequests(set, now);
    for (const member of cluster.members) {
      const {id, behind, roundTrip, isStuck, state, silence, refusal} = member;
      if (cluster.leading && state === 'down' && !member.isNew && !member.leads) {
        // At its end, the connection is there before the first answer.
        const last = this.#outages.get(id);
        const known = last && last.end > now - History.short ? last.refusal : null;
        this.#outages.set(id, {end: now, silence: silence ?? 0, refusal: refusal ?? known});
      }
      // Nothing is measured until it has stored something.
      set(`disk ${id}`, isStuck ? null : this.disk(id)?.mean);
      set(`behind ${id}`, behind);
      set(`round trip ${id}`, roundTrip);
    }
    // Nobody was asked while the page was hidden: that is a gap in the lines.
    if (now - (this.points.at(-1)?.at ?? now) > History.short)
      this.points.push({at: now, values: new Map()});
    this.points.push({at: now, values});
    while (this.points[0].at < now - History.span)
      this.points.shift();
  }

  /**
   * Adds the rates and times of the requests at all members.
   * @param {(name: string, value: number | undefined) => void} set
   * @param {number} now
   */
  #addRequests(set, now) {
    const current = [...this.#samples.keys()]
      .flatMap(id => this.#last(id, History.short) ?? [])
      .filter(([, last]) => now - last.at < History.short);
    // A member that has answered once only would be missing in the sum.
    if (current.length === 0 || current.some(([x, y]) => x === y))
      return;
    for (const request of ['write', 'read']) {
      const all = current.map(x => counted(x, request, 'total'));
      const times = joined(all);
      set(`${request} rate`, all.reduce((sum, x, i) => sum
        + (x?.count ?? 0) * 1000 / (current[i][1].at - current[i][0].at), 0));
      set(`${request} mean`, times?.mean);
      set(`${request} p99`, times?.p99);
    }
  }

  /**
   * @param {number} id
   * @param {Contact} contact
   */
  #keep(id, {status, at, took}) {
    const all = this.#samples.get(id) ?? [];
    this.#samples.set(id, all);
    if (!status || all.at(-1)?.at === at)
      return;
    const {requests} = status.http;
    if (requests < (this.#requests.get(id) ?? 0))
      this.#restarts.set(id, at);
    this.#requests.set(id, requests);
    all.push({at, status, took});
    while (all[0].at < at - History.long)
      all.shift();
  }

  /**
   * Returns the newest answer of a member, after the oldest one in this time
   * before it. They are the same if there is only one.
   * @param {number} id
   * @param {number} time
   * @returns {[[Sample, Sample]] | null}
   */
  #last(id, time) {
    const all = this.#samples.get(id) ?? [];
    const last = all.at(-1);
    return last ? [[all.find(x => x.at >= last.at - time) ?? last, last]] : null;
  }

  /**
   * Returns how long the disk of a member took to store writes: lately, or if
   * there were none, usually since its start. Null if it has stored nothing, or does not
   * answer.
   * @param {number} id
   */
  disk(id) {
    const within = (/** @type {number} */ time) => {
      const [samples] = this.#last(id, time) ?? [];
      return samples ? joined([counted(samples, 'log', 'store')]) : null;
    };
    const last = this.#samples.get(id)?.at(-1);
    if (!last || last.at < this.#now - 5000)
      return null;
    const recent = within(History.short);
    // Short delays are normal, but a disk that became very slow is shown at once.
    if (recent && recent.mean >= 50)
      return recent;
    const store = last.status.stages_us.log?.store;
    // A single long pause since the start would spoil the mean, but not the median.
    return within(History.long) ?? joined([store ? {...store, sum: undefined} : null]);
  }

  /** @param {number} id */
  #answerTimes(id) {
    return (this.#samples.get(id) ?? [])
      .filter(x => x.at > this.#now - History.long)
      .map(x => x.took);
  }

  /**
   * Returns how long a member takes to answer this page, in milliseconds; null if it has
   * hardly answered yet. A quarter of its answers took longer than `slow`: one that is
   * paused again and again gives some at once. `swing` is by how much an answer usually
   * differs from the one before.
   * @param {number} id
   */
  answers(id) {
    const all = this.#answerTimes(id);
    if (all.length < 3)
      return null;
    const swing = median(all.slice(1).map((x, i) => Math.abs(x - all[i]))) ?? 0;
    all.sort((a, b) => a - b);
    // The slowest may have waited for the connection.
    return {quickest: all[0], usual: mean(all.slice(0, -1)),
            slow: all[Math.floor((all.length - 1) * 3 / 4)], swing};
  }

  /**
   * Returns how long the last few answers of a member took, in milliseconds.
   * @param {number} id
   */
  newestAnswers(id) {
    return this.#answerTimes(id).slice(-6);
  }

  /**
   * Returns the longest round trip from the leader to a member in the time of `answers`,
   * in milliseconds.
   * @param {number} id
   */
  distance(id) {
    return Math.max(0, ...this.points.filter(x => x.at > this.#now - History.long)
      .map(x => x.values.get(`round trip ${id}`) ?? 0));
  }

  /**
   * Returns for how long a member did not answer the leader, if that was in the last
   * minute, and how long ago that ended, both in milliseconds; otherwise null.
   * @param {number} id
   */
  outage(id) {
    const found = this.#outages.get(id);
    const ago = this.#now - (found?.end ?? 0);
    if (!found || ago > 60_000)
      return null;
    const {end, silence, refusal} = found;
    return {ago, silence, refusal,
            hasRestarted: (this.#restarts.get(id) ?? 0) > end - silence};
  }

  /**
   * Returns by how many entries per second a member comes closer to the leader;
   * negative if it falls behind.
   * @param {number} id
   */
  approach(id) {
    const seen = this.points.slice(-10).flatMap(({at, values}) => {
      const behind = values.get(`behind ${id}`);
      return behind === undefined ? [] : [{at, behind}];
    });
    const [first, last] = [seen[0], seen.at(-1)];
    return !last || last.at === first.at ? 0
      : (first.behind - last.behind) * 1000 / (last.at - first.at);
  }

  /**
   * Returns how often the term has grown in the last minute.
   * @param {number} now
   */
  elections(now) {
    const terms = this.points.filter(x => x.at > now - 60_000)
      .flatMap(x => x.values.get('term') ?? []);
    return terms.length ? Math.max(...terms) - Math.min(...terms) : 0;
  }
}
