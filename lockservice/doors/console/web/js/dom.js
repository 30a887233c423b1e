// Builds elements, and brings what is on the page up to date without disturbing its reader. Strings
// only ever become text nodes or attribute values: nothing in the console parses HTML.

export const byId = (id) => document.getElementById(id);

// h('a.name', {href: '#/'}, 'text', child, [more]). Children and attributes that are null, undefined
// or false are left out. The attribute `data-key` tells `update` which elements are the same.
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = document.createElement(tag);
  if (classes.length > 0) element.className = classes.join(' ');
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (isThere(value)) element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...flatten(children));
  return element;
}

const isThere = (value) => value !== null && value !== undefined && value !== false;
const flatten = (children) => children.flat(Infinity).filter((one) => isThere(one) && one !== '');

// Gives `parent` these children, and keeps every node that can be kept. What has the focus or a part
// of the selection is not moved, and selected text is not changed. A keyed element that is in use
// stays, marked `data-gone`, until an update finds that the reader has left it.
export function update(parent, ...children) {
  const fresh = flatten(children).map((one) => (one instanceof Node ? one : new Text(one)));
  const selection = getSelection();
  const range = selection.rangeCount > 0 && !selection.isCollapsed ? selection.getRangeAt(0) : null;
  updateChildren(parent, fresh, range);
}

// Gives `parent` these children, whatever the reader has selected there. It is for what speaks of another
// thing than before, and for what the reader is about to act on.
export function replace(parent, ...children) {
  parent.replaceChildren(...flatten(children));
}

// Whether the reader has the focus in `node`, or has selected some of it.
export function isInUse(node) {
  const selection = getSelection();
  return node.contains(document.activeElement) ||
    (!selection.isCollapsed && selection.containsNode(node, true));
}

const keyOf = (node) => node.dataset?.key;
const kindOf = (node) => (keyOf(node) === undefined ? node.nodeName : `${node.nodeName} ${keyOf(node)}`);

function updateChildren(parent, fresh, range) {
  const isHeld = (node) => node.contains(document.activeElement) || range?.intersectsNode(node);
  const unused = new Map();
  for (const node of parent.childNodes) {
    if (!unused.has(kindOf(node))) unused.set(kindOf(node), []);
    unused.get(kindOf(node)).push(node);
  }
  const wanted = fresh.map((node) => {
    const old = unused.get(kindOf(node))?.shift();
    return old ? updateNode(old, node, range) : node;
  });
  for (const node of [...unused.values()].flat()) {
    if (keyOf(node) !== undefined && isHeld(node)) node.dataset.gone = '';
    else node.remove();
  }
  arrange(parent, wanted, isHeld);
}

// Moving a node takes its focus and selection away, so the others move around it.
function arrange(parent, wanted, isHeld) {
  let next = parent.firstChild;
  for (const node of wanted) {
    while (next?.dataset?.gone !== undefined) next = next.nextSibling;
    if (node === next || (node.parentNode === parent && isHeld(node) && follows(node, next))) {
      next = node.nextSibling;
    } else if (node.parentNode !== parent || !isHeld(node)) {
      parent.insertBefore(node, next);
    }
  }
}

const follows = (node, other) =>
  other !== null && (other.compareDocumentPosition(node) & Node.DOCUMENT_POSITION_FOLLOWING) !== 0;

function updateNode(old, fresh, range) {
  if (old instanceof Text) {
    if (old.data !== fresh.data && !range?.intersectsNode(old)) old.data = fresh.data;
    return old;
  }
  for (const name of old.getAttributeNames()) {
    const isReaders = name === 'open' && old.nodeName === 'DETAILS';
    if (!fresh.hasAttribute(name) && !isReaders) old.removeAttribute(name);
  }
  for (const {name, value} of fresh.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  updateChildren(old, [...fresh.childNodes], range);
  return old;
}

// Calls `act(element)` for clicks on elements in `root` with this `data-action`. Elements that
// `update` makes carry no listeners, since it may keep an older element in their place.
export function onAction(root, action, act) {
  root.addEventListener('click', (event) => {
    const element = event.target.closest(`[data-action="${action}"]`);
    if (element) act(element);
  });
}

// Has a screen reader say `text`.
export function announce(text) {
  byId('announcer').textContent = text;
}
