// The commands and queries in the server's OpenAPI document, and their bodies.

/**
 * @typedef {object} Field
 * @property {string} name Empty if the request is no object: this is its whole body.
 * @property {boolean} isText Whether it is typed without quotes. Otherwise it is JSON.
 * @property {string} hint
 */

/**
 * @typedef {object} RequestType
 * @property {string} name
 * @property {string} path With `{group}` for the groups of a catalog.
 * @property {boolean} isCommand
 * @property {Field[]} fields
 */

/** @param {any} api @param {any} schema */
const resolved = (api, schema) =>
  schema.$ref ? api.components.schemas[schema.$ref.split('/').pop()] : schema;

/**
 * Sketches the JSON of a type, such as `[{"count": integer}, …]`.
 * @param {any} api
 * @param {any} schema
 * @returns {string}
 */
function sketch(api, schema, depth = 0) {
  const x = resolved(api, schema);
  const inner = (/** @type {any} */ y) => depth < 3 ? sketch(api, y, depth + 1) : '…';
  if (x.anyOf)
    return x.anyOf.map(inner).join(' or ');
  if (x.type === 'array')
    return `[${x.items ? `${inner(x.items)}, …` : (x.prefixItems ?? []).map(inner).join(', ')}]`;
  if (x.properties)
    return `{${Object.entries(x.properties).map(([name, y]) => `"${name}": ${inner(y)}`)
      .join(x.maxProperties ? '} or {' : ', ')}}`;
  if (x.type === 'object')
    return `{"name": ${inner(x.additionalProperties)}, …}`;
  if (x.type === 'string')
    return depth ? `"${x.contentEncoding ?? 'text'}"` : x.contentEncoding ?? 'text';
  return x.type === 'boolean' ? 'true or false' : x.type;
}

/**
 * @param {any} api The OpenAPI document.
 * @returns {RequestType[]}
 */
export const requestTypes = api => Object.entries(api.paths).map(([path, {post}]) => {
  const body = resolved(api, post.requestBody.content['application/json'].schema);
  return {
    name: post.operationId, path, isCommand: post.tags.includes('commands'),
    fields: Object.entries(body.properties ?? {'': body}).map(
      ([name, x]) => ({name, isText: x.type === 'string', hint: sketch(api, x)})),
  };
});

/**
 * Joins what was typed, as text: JavaScript would round integers of 64 bits.
 * @param {Field[]} fields Those that are empty are left out.
 * @param {Map<string, string>} typed
 * @throws {SyntaxError} with the name of a field that is no JSON.
 */
export function bodyOf(fields, typed) {
  const valueOf = (/** @type {Field} */ {name, isText, hint}) => {
    const text = typed.get(name) ?? '';
    if (isText)
      return JSON.stringify(text);
    try {
      JSON.parse(text);
    } catch {
      throw new SyntaxError(`${name || 'value'}: expected ${hint}`);
    }
    return text;
  };
  if (fields[0]?.name === '')
    return valueOf(fields[0]);
  return `{${fields.filter(x => typed.get(x.name))
    .map(x => `${JSON.stringify(x.name)}:${valueOf(x)}`).join()}}`;
}
