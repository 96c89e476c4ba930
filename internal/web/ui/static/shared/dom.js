// A minimal virtual DOM. It updates only what differs from the previous render, so focus, scroll positions and clicks
// survive a new frame. Strings are always inserted as text; nothing here parses HTML.

/**
 * @typedef {object} Part
 * @property {string} tag
 * @property {Props} props
 * @property {Child[] | (() => Child[])} kids
 *
 * Props are attributes. A name that starts with "on" is an event handler, and `style` is an object. `key` identifies a
 * part among its siblings. The children of a part whose `same` has not changed are not rendered again.
 * @typedef {Record<string, any>} Props
 *
 * @typedef {Part | string | null | undefined | false} Child
 */

const svgNamespace = 'http://www.w3.org/2000/svg'

/** @type {WeakMap<Node, Part>} */
const drawn = new WeakMap()

/**
 * h describes an element.
 * @param {string} tag
 * @param {Props} [props]
 * @param {(Child | Child[])[]} kids
 * @returns {Part}
 */
export function h(tag, props = {}, ...kids) {
  return { tag, props, kids: kids.flat() }
}

/**
 * lazy describes an element whose content is computed only if `same` has changed.
 * @param {string} tag
 * @param {Props & {same: string}} props
 * @param {() => Child[]} kids
 * @returns {Part}
 */
export function lazy(tag, props, kids) {
  return { tag, props, kids }
}

/**
 * draw makes the parts the only content of parent.
 * @param {Element} parent
 * @param {(Child | Child[])[]} parts
 */
export function draw(parent, ...parts) {
  /** @type {Map<string, Node>} */
  const keyed = new Map()
  for (const node of parent.childNodes) {
    const key = drawn.get(node)?.props.key
    if (key !== undefined) keyed.set(key, node)
  }
  let next = parent.firstChild
  for (const part of parts.flat()) {
    if (part === null || part === undefined || part === false) continue
    const node = typeof part === 'string' ? textNode(next, part) : element(parent, next, keyed, part)
    if (node === next) next = next.nextSibling
    else parent.insertBefore(node, next)
  }
  while (next) {
    const rest = next
    next = next.nextSibling
    rest.remove()
  }
}

/**
 * textNode returns a text node with the given text, reusing old if possible.
 * @param {Node | null} old
 * @param {string} text
 */
function textNode(old, text) {
  if (!(old instanceof Text)) return document.createTextNode(text)
  if (old.data !== text) old.data = text
  return old
}

/**
 * element returns the element that part describes, reusing an existing one if possible.
 * @param {Element} parent
 * @param {Node | null} next
 * @param {Map<string, Node>} keyed
 * @param {Part} part
 */
function element(parent, next, keyed, part) {
  const { key } = part.props
  const old = key === undefined ? next : keyed.get(key)
  const before = old ? drawn.get(old) : undefined
  if (old instanceof Element && before && before.tag === part.tag && before.props.key === key) {
    change(old, before, part)
    return old
  }
  const inSVG = part.tag === 'svg' || parent.namespaceURI === svgNamespace
  const made = inSVG ? document.createElementNS(svgNamespace, part.tag) : document.createElement(part.tag)
  change(made, { tag: part.tag, props: {}, kids: [] }, part)
  return made
}

/**
 * change updates an element from one description to the next.
 * @param {Element} node
 * @param {Part} before
 * @param {Part} part
 */
function change(node, before, part) {
  drawn.set(node, part)
  for (const name in before.props) if (!(name in part.props)) set(node, name, null)
  for (const name in part.props) if (name === 'value' || before.props[name] !== part.props[name]) set(node, name, part.props[name])
  if (part.props.same !== undefined && part.props.same === before.props.same) return
  draw(node, ...(typeof part.kids === 'function' ? part.kids() : part.kids))
}

/**
 * @param {any} node
 * @param {string} name
 * @param {any} value
 */
function set(node, name, value) {
  if (name === 'key' || name === 'same') return
  if (name.startsWith('on')) node[name] = value
  else if (name === 'style') Object.assign(node.style, value)
  else if (name === 'value') {
    if (node.value !== value) node.value = value
  } else if (value === null || value === undefined || value === false) node.removeAttribute(name)
  else node.setAttribute(name, value === true ? '' : String(value))
}

/**
 * $ returns the element of index.html with the given id.
 * @param {string} id
 * @returns {HTMLElement}
 */
export function $(id) {
  const found = document.getElementById(id)
  if (!found) throw new Error(`index.html has no element #${id}`)
  return found
}
