// Builds elements. Strings only ever become text nodes and attribute values; nothing is parsed as HTML.

/** @typedef {{length: number, [index: number]: Content}} List */
/** @typedef {Node | string | number | false | null | undefined | List} Content */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: Event) => unknown)>} Attributes */

/**
 * @param {Content[]} content
 * @returns {(Node | string)[]}
 */
function flatten(content) {
  return content.flatMap((item) => {
    if (item === false || item === null || item === undefined || item === "") return [];
    if (Array.isArray(item)) return flatten(item);
    return [item instanceof Node ? item : String(item)];
  });
}

/**
 * @template {Element} T
 * @param {T} element
 * @param {Attributes} attributes A function listens to the event of its name.
 * @param {Content[]} content
 * @returns {T}
 */
function build(element, attributes, content) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value !== null && value !== undefined) element.setAttribute(name, String(value));
  }
  element.append(...flatten(content));
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Content[]} content
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function h(tag, attributes = {}, ...content) {
  return build(document.createElement(tag), attributes, content);
}

/**
 * @param {string} tag
 * @param {Attributes} attributes
 * @param {Content[]} content
 * @returns {SVGElement}
 */
export function svg(tag, attributes, ...content) {
  return build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, content);
}

const FOCUSABLE = "a[href], button, summary, [tabindex]";

/**
 * @param {Element} element
 * @returns {string}
 */
function identity(element) {
  return element.getAttribute("data-key") ?? element.getAttribute("href") ?? element.textContent ?? "";
}

/**
 * Replaces the content of an element. The keyboard focus moves to the counterpart of what had it, wide tables stay
 * scrolled, and folds stay as the reader left them.
 * @param {Element} element
 * @param {Content[]} content
 * @returns {void}
 */
export function fill(element, ...content) {
  const focused = document.activeElement;
  /** @type {(like: Element) => Element[]} */
  const peers = (like) => [...element.querySelectorAll(FOCUSABLE)].filter((it) => identity(it) === identity(like));
  const rank = focused && element.contains(focused) ? peers(focused).indexOf(focused) : -1;
  const scrolled = [...element.querySelectorAll(".scroll")].map((it) => it.scrollLeft);
  const wereOpen = new Map([...element.querySelectorAll("details")].map((fold) => [identity(fold), fold.open]));
  element.replaceChildren(...flatten(content));
  element.querySelectorAll("details").forEach((fold) => (fold.open = wereOpen.get(identity(fold)) ?? fold.open));
  element.querySelectorAll(".scroll").forEach((it, index) => (it.scrollLeft = scrolled[index] ?? 0));
  const next = focused && rank >= 0 ? peers(focused)[rank] : undefined;
  if (next instanceof HTMLElement) next.focus({ preventScroll: true });
}

/**
 * @param {Content[]} items
 * @returns {Content[]} The items with commas between them.
 */
export function listed(items) {
  return items.flatMap((item, index) => (index > 0 ? [", ", item] : [item]));
}

/** The places between the words of a name such as `shop.order_events`. Numbers and addresses stay whole. */
const WORD_BREAKS = /(?<=[._:/,=@])(?=\p{L})/u;

/**
 * Lets the names in an element wrap after their separators, where a browser would not. The text stays as it is.
 * @template {Element} T
 * @param {T} element
 * @returns {T}
 */
export function breakable(element) {
  for (const node of [...element.childNodes]) {
    if (node instanceof Element && !node.matches(".badge, .whole, button")) breakable(node);
    if (node instanceof Text) node.replaceWith(...node.data.split(WORD_BREAKS).flatMap((word, index) => (index > 0 ? [h("wbr"), word] : [word])));
  }
  return element;
}
