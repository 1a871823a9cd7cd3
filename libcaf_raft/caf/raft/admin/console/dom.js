// Draws trees of plain objects. Only what has changed is touched, so that focus,
// selections and scroll positions survive. Text is always text, never HTML.

/** @import {Child, Tree} from './types.d.ts' */

/**
 * Makes an element. `key` tells it from another one at the same place.
 * @param {string} name The tag, followed by classes: `td.number`.
 * @param {Record<string, unknown>} [props]
 * @param {Child[]} children
 * @returns {Tree}
 */
export function h(name, props = {}, ...children) {
  const [tag, ...classes] = name.split('.');
  const own = classes.length ? {class: classes.join(' '), ...props} : props;
  const all = placed(children);
  return {tag, props: own, children: [...all.values()], places: [...all.keys()]};
}

/**
 * Returns the children that are not empty, by where they stand in the nested lists. That
 * does not change when others come and go, so a field stays the same field.
 * @param {Child} child
 * @param {string} [place]
 * @param {Map<string, Tree | string>} [to]
 */
function placed(child, place = '', to = new Map) {
  if (Array.isArray(child))
    child.forEach((x, i) => placed(x, `${place}.${i}`, to));
  else if (typeof child === 'number')
    to.set(place, String(child));
  else if (child)
    to.set(place, child);
  return to;
}

/** @type {WeakMap<Element, Record<string, unknown>>} */
const drawn = new WeakMap();

/** @type {WeakMap<Node, string>} */
const placeOf = new WeakMap();

/**
 * Replaces the children of an element.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function render(parent, ...children) {
  fill(parent, h('', {}, children));
}

/**
 * @param {Element} parent
 * @param {Tree} wanted
 */
function fill(parent, {children, places}) {
  for (const node of [...parent.childNodes])
    if (!places.includes(placeOf.get(node) ?? ''))
      node.remove();
  children.forEach((child, i) => {
    const here = parent.childNodes[i] ?? null;
    const old = here && placeOf.get(here) === places[i] ? here : undefined;
    const next = update(old, child, parent);
    placeOf.set(next, places[i]);
    if (!old)
      parent.insertBefore(next, here);
    else if (next !== old)
      old.replaceWith(next);
  });
}

/**
 * @param {ChildNode | undefined} old
 * @param {Tree | string} wanted
 * @param {Element} parent
 * @returns {ChildNode}
 */
function update(old, wanted, parent) {
  if (typeof wanted === 'string') {
    if (!(old instanceof Text))
      return document.createTextNode(wanted);
    if (old.data !== wanted)
      old.data = wanted;
    return old;
  }
  const isSame = old instanceof Element && old.localName === wanted.tag
                 && drawn.get(old)?.key === wanted.props.key;
  const element = isSame ? old : create(wanted.tag, parent);
  setProps(element, wanted.props);
  fill(element, wanted);
  return element;
}

/**
 * @param {string} tag
 * @param {Element} parent
 */
function create(tag, parent) {
  const svg = 'http://www.w3.org/2000/svg';
  return tag === 'svg' || parent.namespaceURI === svg
    ? document.createElementNS(svg, tag) : document.createElement(tag);
}

/**
 * Sets what differs from the last time. So what people type into a field stays
 * until its `value` changes here.
 * @param {Element} element
 * @param {Record<string, unknown>} props
 */
function setProps(element, props) {
  const before = drawn.get(element) ?? {};
  drawn.set(element, props);
  for (const name of new Set([...Object.keys(before), ...Object.keys(props)])) {
    const value = props[name];
    if (value === before[name] || name === 'key')
      continue;
    // Setting what was just typed would interrupt an input method.
    if (name === 'value' && 'value' in element && element.value === value)
      continue;
    if (name.startsWith('on') || name === 'value' || name === 'checked')
      Object.assign(element, {[name]: value ?? null});
    else if (value === undefined || value === null || value === false)
      element.removeAttribute(name);
    else
      element.setAttribute(name, value === true ? '' : String(value));
  }
}

/**
 * Returns the attributes of a field whose text the caller keeps, and that the browser
 * does not correct.
 * @param {string} value
 * @param {(text: string) => void} typed
 */
export function field(value, typed) {
  return {value, autocomplete: 'off', autocapitalize: 'off', autocorrect: 'off',
          spellcheck: 'false', oninput: (/** @type {Event} */ event) =>
            typed(/** @type {HTMLInputElement} */ (event.target).value)};
}

/**
 * @param {string} text
 * @param {() => void} onclick
 */
export const button = (text, onclick) => h('button', {type: 'button', onclick}, text);
