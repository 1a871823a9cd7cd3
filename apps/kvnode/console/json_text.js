// Formats JSON. Only the white space between tokens changes: parsing and printing would
// round large numbers, reorder fields and drop repeated ones.

/** Longer texts are not formatted, since that is done for each key that is pressed. */
const mostCharacters = 2 ** 18;

/** Deeper levels are not indented further, so the result grows only with the text. */
const deepest = 20;

const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Whether a text is an object or an array of JSON. @param {string} text */
function isStructure(text) {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}

/**
 * Returns an object or an array with one element on each line; null for other texts and
 * for very long ones.
 * @param {string} text
 */
export function formattedJson(text) {
  if (text.length > mostCharacters || !isStructure(text))
    return null;
  let depth = 0;
  const newLine = (/** @type {number} */ step) => {
    depth += step;
    return `\n${'  '.repeat(Math.min(depth, deepest))}`;
  };
  return Array.from(text.matchAll(tokens), ([token]) => {
    switch (token) {
      case '{': case '[': return token + newLine(1);
      case '}': case ']': return newLine(-1) + token;
      case ',': return token + newLine(0);
      case ':': return ': ';
      default: return token.startsWith('"') ? token : token.replace(/\s/g, '');
    }
  }).join('');
}
