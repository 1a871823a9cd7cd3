// The files of the console, as a member serves them.

import {readdirSync, readFileSync} from 'node:fs';

/** @import {ServerResponse} from 'node:http' */

/** @param {string} path From the root of the repository. */
function filesIn(path) {
  const folder = new URL(`../../${path}/`, import.meta.url);
  return Object.fromEntries(readdirSync(folder).map(
    name => [name, readFileSync(new URL(name, folder), 'utf8')]));
}

const ofLibrary = filesIn('libcaf_raft/caf/raft/admin/console');

export const filesOfKvnode = filesIn('apps/kvnode/console');

/** @type {Record<string, string>} */
const types = {html: 'text/html; charset=utf-8', css: 'text/css',
               js: 'text/javascript', svg: 'image/svg+xml'};

/**
 * @param {string} name
 * @param {Record<string, string>} own What the application adds or replaces.
 * @param {ServerResponse} to
 */
export function serveFile(name, own, to) {
  const text = own[name] ?? ofLibrary[name];
  const type = types[name.split('.')[1]];
  to.setHeader('Content-Type', type);
  to.setHeader('Content-Security-Policy', ofLibrary['content_security_policy.txt'].trim());
  to.end(type === types.js ? text.replaceAll("from './", "from './?") : text);
}
