// The store on the first page: its keys, how full it is, and its last backup.

import {h} from './dom.js';
import {byteSize, duration, number} from './text.js';

/** @import {StoreStatus} from './store_types.d.ts' */
/** @import {Child} from './types.d.ts' */

/** From this share of the limit on, members warn. */
const nearlyFull = 0.8;

/**
 * @param {string} title
 * @param {string} figure
 * @param {Child[]} details
 */
const card = (title, figure, ...details) =>
  h('div', {}, h('dt', {}, title), h('dd.figure', {}, figure), h('dd.quiet', {}, details));

/** @param {StoreStatus} status */
function keysCard({keys, revision}) {
  return keys !== undefined
         && card('Keys', number(keys), revision ? `at revision ${number(revision)}` : null);
}

/** @param {StoreStatus} status */
function fillCard({capacity}) {
  if (!capacity?.limit)
    return null;
  const {data_bytes, limit, key_memory = 0, key_memory_limit, full} = capacity;
  // The limit that is nearer decides. Members of 0.3.0 have none for the memory.
  const share = Math.max(data_bytes / limit, key_memory_limit ? key_memory / key_memory_limit : 0);
  return card('Fill level', `${Math.floor(100 * share)} %${full ? ', full' : ''}`,
    `${byteSize(data_bytes)} of ${byteSize(limit)}`,
    key_memory_limit
      ? `; keys in memory: ${byteSize(key_memory)} of ${byteSize(key_memory_limit)}` : null,
    h('meter', {value: share, high: nearlyFull, 'aria-label': 'Fill level'}));
}

/** Each member makes its own backups, or none. @param {StoreStatus[]} all */
function backupCard(all) {
  const [newest] = all.flatMap(({id, backup}) => backup?.newest ? {id, ...backup.newest} : [])
    .sort((x, y) => x.age_ms - y.age_ms);
  const problems = all.map(({id, backup}) => backup?.problem
    && h('p.problem', {}, `The last attempt of member ${id} has failed.`));
  if (newest)
    return card('Last backup', `${duration(Math.max(newest.age_ms, 1000))} ago`,
                `by member ${newest.id}, ${byteSize(newest.bytes)}`, problems);
  return all.some(x => x.backup) ? card('Last backup', 'none yet', problems)
    : card('Last backup', 'none known', 'No member that answers has --backup-dir.');
}

/**
 * @param {StoreStatus[]} all Of the members that answer.
 * @returns {Child}
 */
export function storeSummary(all) {
  const [newest] = [...all].sort((x, y) => y.applied_index - x.applied_index);
  return newest && h('section', {'aria-label': 'The store'},
    h('dl.cards', {}, keysCard(newest), fillCard(newest), backupCard(all)));
}
