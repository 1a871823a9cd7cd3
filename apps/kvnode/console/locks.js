// The table of locks and elections. Each contender has the key NAME/LEASE, and the oldest
// key below NAME/ holds the lock, even if it is an ordinary one.

import {base64, folderOf} from './bytes.js';
import {h} from './dom.js';
import {countKeys, readRanges} from './key_api.js';
import {shownKeys} from './lease_page.js';
import {hexId} from './leases.js';
import {escaped, shortened} from './text.js';
import {preview} from './value_view.js';

/** @import {Cells, Topic} from './lease_page.js' */
/** @import {Found} from './lease_search.js' */

/** The store visits all keys that it sorts, so it is not asked to sort more. */
const mostContenders = 10_000;

/** Returns NAME/ of each lock. @param {Found} found */
function lockFolders({keys}) {
  const folders = [...keys].flatMap(
    ([id, all]) => all.filter(x => escaped(x).endsWith(`/${hexId(id)}`)).map(folderOf));
  const byName = new Map(folders.map(x => [escaped(x), x]));
  return [...byName].sort(([x], [y]) => x < y ? -1 : 1).map(([, folder]) => folder);
}

/**
 * @param {Uint8Array} folder
 * @param {Cells} cells
 */
async function lockRow(folder, cells) {
  const name = h('code', {}, shortened(escaped(folder.subarray(0, -1)), 100));
  const [size] = await countKeys([folder]);
  if (size > mostContenders)
    return [name, 'not known: too many keys begin with this name', null, null];
  const oldest = {prefix_base64: base64(folder), sort: 'created'};
  const [{pairs: [holder]}, queue] = await readRanges(
    [{...oldest, limit: 1}, {...oldest, limit: 1 + shownKeys, values: false}]);
  if (!holder)
    return null;
  const waiting = queue.pairs.slice(1).map(x => x.key);
  return [
    name,
    [cells.keys([holder.key]), preview(holder.value)],
    waiting.length ? cells.keys(waiting, queue.count - 1) : h('span.quiet', {}, 'nobody'),
    holder.lease ? await cells.timeLeft(holder.lease) : h('b.slow', {}, 'until it is deleted'),
  ];
}

/** @type {Topic<Uint8Array>} */
export const locks = {
  title: 'Locks',
  columns: [
    {title: 'Lock', look: 'whole'},
    {title: 'Held by', look: 'titled', hint: 'The key of the holder, and its value'},
    {title: 'Waiting', look: 'titled', hint: 'In the order in which they get the lock'},
    {title: 'Time left', look: 'number', hint: 'Unless the holder renews its lease'},
  ],
  select: lockFolders,
  row: lockRow,
};
