// A server that takes commands and queries as JSON replaces this file.

/** @type {boolean} */
export const offersJson = false;
