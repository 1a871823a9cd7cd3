// The commands of the store, as the log shows them.

import {h} from './dom.js';
import {byteSize, bytesOf, escaped, number, shortened, utf8} from './text.js';

/** @import {StoreCommand} from './store_types.d.ts' */

/**
 * @param {string | undefined} text
 * @param {string | undefined} base64
 */
const shown = (text, base64) => shortened(escaped(
  text === undefined ? bytesOf(base64 ?? '') : utf8(text.slice(0, 400))), 100);

/** @param {StoreCommand} x */
export function commandView(x) {
  if (x.op === 'unknown')
    return `a command of another version, ${byteSize(x.size ?? 0)}`;
  if (x.op === 'hidden')
    return `a command that only users may see, ${byteSize(x.size ?? 0)}`;
  if (x.op === 'repair')
    return [h('b', {}, x.op), ` a damaged value of revision ${number(x.revision ?? 0)}`];
  if (x.op === 'compare' || x.op === 'report' || x.op === 'verdict')
    return [h('b', {}, x.op), x.result ? ` of the comparison: ${x.result}`
      : x.member ? ` the hash of member ${x.member}` : ' the states of the members'];
  const detail = x.lease ? `lease ${x.lease}`
    : x.ttl !== undefined ? `a lease of ${number(x.ttl)} s`
      : x.revision !== undefined ? `the history before ${number(x.revision)}`
        : x.member && `where member ${x.member} serves clients`;
  if (detail)
    return [h('b', {}, x.op), ` ${detail}`];
  const condition = x.if_match ? ` if it has version ${x.if_match}`
    : x.if_none_match ? ' if it does not exist' : '';
  return [
    h('b', {}, x.op), ' ', h('code', {}, shown(x.key, x.key_base64)),
    x.op === 'put' && [' = ', h('code.value', {}, shown(x.value, x.value_base64))],
    h('span.quiet', {}, condition.replace('version *', 'any version'))];
}
