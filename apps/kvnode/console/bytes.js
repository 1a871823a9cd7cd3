// Keys and values as bytes. Pure functions.

export const noBytes = new Uint8Array;

/** Separates the folders of a key. */
export const slash = 0x2f;

/** @param {Uint8Array} x @param {Uint8Array} prefix */
export const startsWith = (x, prefix) => prefix.every((byte, i) => byte === x[i]);

/** @param {Uint8Array} x @param {Uint8Array} y */
export const isSame = (x, y) => x.length === y.length && startsWith(x, y);

/** @param {Uint8Array} bytes */
export const base64 = bytes => btoa(Array.from(bytes, x => String.fromCharCode(x)).join(''));

/** Returns a key up to and with its last slash. @param {Uint8Array} key */
export const folderOf = key => key.subarray(0, key.lastIndexOf(slash) + 1);
