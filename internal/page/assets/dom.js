// Drawing for both pages. The pages redraw many times a second, and a user may be clicking or
// selecting meanwhile. So an element stays for as long as the thing that it shows, and only text
// that has changed is written. All text enters through textContent, and so stays text.

const dragged = 12; // pixels that the pointer moves until a press is no longer meant as a click

/**
 * @template {string} Id
 * @param {Id} name
 */
export const id = (name) => /** @type {ElementOf<Id>} */ (document.getElementById(name));

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element(tag, text = '', properties = {}) {
  return Object.assign(document.createElement(tag), properties, { textContent: text });
}

/**
 * child returns the child at an index. It appends children until there is one.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Element} parent
 * @param {Tag} tag
 */
export function child(parent, tag, index = 0) {
  while (parent.children.length <= index) parent.append(element(tag));
  return /** @type {HTMLElementTagNameMap[Tag]} */ (parent.children[index]);
}

/**
 * write sets an element's text. Writing the same text again would end a selection in it.
 * @param {Element} target
 * @param {string} text
 */
export function write(target, text) {
  if (target.textContent !== text) target.textContent = text;
}

/**
 * writeWithCode is write for a replica's messages, which put commands between backticks.
 * @param {Element} target
 * @param {string} text
 */
export function writeWithCode(target, text) {
  const parts = text.split(/`([^`]+)`/);
  if (target.textContent !== parts.join('')) target.replaceChildren(...parts.map((part, i) => (i % 2 ? element('code', part) : part)));
}

/**
 * @param {HTMLTableRowElement} row
 * @param {string[]} texts
 */
export function writeCells(row, texts) {
  for (const [i, text] of texts.entries()) write(child(row, 'td', i), text);
}

/** @param {Element} target */
const inUse = (target) => target.matches(':focus-within, :active') || getSelection()?.containsNode(target, true);

/**
 * drawList gives a parent one child for each item. An item with a known key keeps its child.
 * @template Item
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Element} parent
 * @param {Tag} tag
 * @param {Item[]} items
 * @param {(item: Item, index: number) => unknown} keyOf
 * @param {(child: HTMLElementTagNameMap[Tag], item: Item, index: number) => void} fill
 */
export function drawList(parent, tag, items, keyOf, fill) {
  const before = /** @type {HTMLElementTagNameMap[Tag][]} */ ([...parent.children]);
  const known = new Map(before.toReversed().map((old) => [old.dataset.key, old]));
  const wanted = new Set(items.map((item, i) => {
    const key = String(keyOf(item, i));
    const own = known.get(key) ?? element(tag);
    if (!known.delete(key)) own.dataset.key = key;
    fill(own, item, i);
    return own;
  }));
  for (const old of before) if (!wanted.has(old)) old.remove();
  for (const [i, own] of [...wanted].entries()) {
    if (parent.children[i] === own) continue;
    // A child that is moved loses the focus and the selection, so the others make way for it.
    if (own.isConnected && inUse(own)) while (parent.children[i] !== own) parent.children[i].remove();
    else parent.insertBefore(own, parent.children[i] ?? null);
  }
}

/** @param {Event} event */
const controlOf = ({ target }) => (target instanceof Element ? target.closest('button, a, summary') : null);

// A new row or alarm can move a pressed button away from the pointer. The button captures the
// pointer, so it still gets the click. A user who drags the pointer away withdraws the click.
addEventListener('pointerdown', (press) => {
  const control = controlOf(press);
  if (!(control instanceof HTMLElement) || !press.isTrusted) return;
  control.setPointerCapture(press.pointerId);
  control.onpointermove = (move) => {
    if (Math.hypot(move.x - press.x, move.y - press.y) > dragged) control.releasePointerCapture(move.pointerId);
  };
});

// The second click of a double click, and an Enter key that is held down, are no new intention.
// They must not repeat an action, or answer a question that the first one has raised.
addEventListener('click', (click) => {
  if (click.detail < 2 || !(controlOf(click) instanceof HTMLButtonElement)) return;
  click.preventDefault();
  click.stopPropagation();
}, { capture: true });

addEventListener('keydown', (key) => {
  if (key.repeat && key.key === 'Enter') key.preventDefault();
}, { capture: true });
