// A browser finds the scripts of kvnode and of the library side by side. With
// `node --import ./test/console/one_folder.js`, so do tests that import kvnode's.

import {existsSync} from 'node:fs';
import {register} from 'node:module';
import {isMainThread} from 'node:worker_threads';

const library = new URL('../../libcaf_raft/caf/raft/admin/console/', import.meta.url);

/** @type {import('node:module').ResolveHook} */
export function resolve(name, context, next) {
  const isOfLibrary = context.parentURL?.includes('/apps/kvnode/console/')
                      && !existsSync(new URL(name, context.parentURL));
  return next(isOfLibrary ? new URL(name, library).href : name, context);
}

// Node loads this file once more, in the thread that resolves names.
if (isMainThread)
  register(import.meta.url);
