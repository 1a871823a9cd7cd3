// What kvnode adds to the console of the library. Replaces its file of this name.

import {StorePages} from './store_pages.js';

export {commandView} from './command_view.js';
export {advice} from './store_advice.js';
export {storeSummary as summary} from './store_summary.js';

/** @import {Pages} from './types.d.ts' */

export const name = 'kvnode';

/** @type {(changed: () => void) => Pages} */
export const pages = changed => new StorePages(changed);

/** @param {string} code */
export const isAboutCluster = code => code === 'states_differ' || code.startsWith('store_');
