// JSON in colours, and the names of its fields.

import { h } from "./dom.js";

/** @import { Content } from "./dom.js" */

/** More is left without colours, which cost an element for each token. */
const COLOURED_CHARACTERS_MAX = 200000;
const [FIELDS_MAX, DEPTH_MAX] = [200, 8];
/** At the start of a field, these mean something else. */
const RESERVED = /^(key|value|headers?|not|\$)$/i;

/**
 * @param {string} text JSON, or its start.
 * @returns {Content}
 */
export function coloured(text) {
  if (text.length > COLOURED_CHARACTERS_MAX) return text;
  const pieces = text.split(/("[^"\\]*(?:\\.[^"\\]*)*"?|[\w.+-]+)/);
  return pieces.map((piece, index) => {
    if (index % 2 === 0) return piece;
    const isName = /^\s*:/.test(pieces[index + 1] ?? "");
    return h("span", { class: isName ? "json-name" : piece.startsWith('"') ? "json-text" : "json-scalar" }, piece);
  });
}

/**
 * @param {string} path Empty for the value.
 * @param {string} name
 * @returns {string} The member as a condition or a column names it.
 */
export function member(path, name) {
  if (!/^[\p{L}\w@$-]+$/u.test(name)) return `${path}[${JSON.stringify(name)}]`;
  return path || RESERVED.test(name) ? `${path}.${name}` : name;
}

/**
 * @param {string} root
 * @param {string} text Whole JSON.
 * @returns {string[]} The paths to its scalars.
 */
export function fieldNames(root, text) {
  /** @type {Set<string>} */
  const names = new Set();
  /** @type {(path: string, value: unknown, depth: number) => void} */
  const visit = (path, value, depth) => {
    if (names.size >= FIELDS_MAX) return;
    if (typeof value !== "object" || value === null || depth === DEPTH_MAX) names.add(path);
    else if (Array.isArray(value)) value.forEach((item) => visit(`${path}[*]`, item, depth + 1));
    else Object.entries(value).forEach(([name, inner]) => visit(member(path, name), inner, depth + 1));
  };
  try {
    visit(root, JSON.parse(text), 0);
  } catch {
    // An escaped control character can make the shown text differ from JSON.
  }
  return [...names].filter((name) => name !== root);
}
