// The table of leases.

import {h} from './dom.js';

/** @import {Topic} from './lease_page.js' */

/** Returns an id as etcdctl and the keys of locks have it. @param {string} id */
export const hexId = id => BigInt(id).toString(16);

/** @type {Topic<[string, Uint8Array[]]>} */
export const leases = {
  title: 'Leases',
  columns: [
    {title: 'Lease', look: 'whole'},
    {title: 'Hexadecimal', look: 'titled', hint: 'The same id, as etcdctl shows it'},
    {title: 'Keys', look: 'titled'},
    {title: 'Time left', look: 'number', hint: 'Until it ends, unless it is renewed'},
  ],
  select: found => [...found.keys],
  row: async ([id, keys], cells, {isComplete}) => [
    h('code', {}, id),
    h('code.value', {}, hexId(id)),
    keys.length ? cells.keys(keys) : h('span.quiet', {}, isComplete ? 'none' : 'not known'),
    await cells.timeLeft(id),
  ],
};
