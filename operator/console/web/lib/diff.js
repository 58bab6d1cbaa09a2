// The difference between two texts, by lines.

import { h } from "./dom.js";
import { counted } from "./format.js";
import { notice } from "./widgets.js";

/** @import { Content } from "./dom.js" */
/** @typedef {{kind: "same" | "removed" | "added", text: string, before?: number, after?: number}} Line */

/** The search takes memory with the square of this. */
const EDITS_MAX = 2000;
const CONTEXT_LINES = 6;
const SIGNS = { same: "", removed: "−", added: "+" };

/** @type {(row: Int32Array, at: number) => boolean} Whether the best path to `at` of the next row adds a line. */
const adds = (row, at) => (row[at - 1] ?? -1) < (row[at] ?? -1);

/**
 * Myers' algorithm. Row `edits` holds, for each number of removals, how many lines of `before` that many edits cover.
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Int32Array[] | null} The rows, after one that starts the search; null beyond the limit.
 */
function search(before, after) {
  let last = new Int32Array(1);
  const rows = [last];
  for (let edits = 0; edits <= EDITS_MAX; edits += 1) {
    const row = new Int32Array(edits + 1);
    rows.push(row);
    for (let at = 0; at <= edits; at += 1) {
      const shift = edits - 2 * at;
      let x = adds(last, at) ? Number(last[at]) : Number(last[at - 1]) + 1;
      while (x < before.length && before[x] === after[x + shift]) x += 1;
      row[at] = x;
      if (x >= before.length && x + shift >= after.length) return rows;
    }
    last = row;
  }
  return null;
}

/**
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Line[] | null} All lines, with the fewest edits; null if there are too many.
 */
export function diffLines(before, after) {
  const rows = search(before, after);
  if (!rows) return null;
  /** @type {Line[]} */
  const lines = [];
  let [x, y] = [before.length, after.length];
  for (const [edits, last] of [...rows.slice(0, -1).entries()].reverse()) {
    const at = (edits + x - y) / 2;
    const start = adds(last, at) ? Number(last[at]) : Number(last[at - 1]) + 1;
    while (x > start) lines.push({ kind: "same", text: String(after[y - 1]), before: x--, after: y-- });
    if (edits === 0) break;
    lines.push(adds(last, at) ? { kind: "added", text: String(after[y - 1]), after: y-- } : { kind: "removed", text: String(before[x - 1]), before: x-- });
  }
  return lines.reverse();
}

/** @type {(line: Line) => HTMLElement} */
const lineRow = ({ kind, text, before, after }) =>
  h("div", { class: `diff-line diff-${kind}` }, [before, after, SIGNS[kind]].map((mark) => h("span", { class: "diff-mark" }, mark)), h("span", {}, text));

/**
 * @param {Line[]} lines Unchanged ones.
 * @returns {Content} A button that reveals them, if they are more than a few.
 */
function folded(lines) {
  if (lines.length <= CONTEXT_LINES) return lines.map(lineRow);
  const button = h("button", { type: "button", class: "diff-fold" }, `Show ${counted(lines.length, "unchanged line")}`);
  button.addEventListener("click", () => {
    const block = h("div", { tabindex: -1 });
    lines.forEach((line) => block.append(lineRow(line)));
    button.replaceWith(block);
    block.focus({ preventScroll: true });
  });
  return button;
}

/**
 * @param {string} before
 * @param {string} after
 * @returns {Content}
 */
export function diffView(before, after) {
  if (before === after) return notice("plain", "The texts are the same.");
  const lines = diffLines(before.split("\n"), after.split("\n"));
  if (!lines) return notice("warning", `More than ${counted(EDITS_MAX, "line")} differ, which is too many to compare here. Open each version by itself.`);
  /** @type {Content[]} */
  const rows = [];
  let next = 0;
  lines.forEach((line, index) => {
    if (lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).every(({ kind }) => kind === "same")) return;
    rows.push(folded(lines.slice(next, index)), lineRow(line));
    next = index + 1;
  });
  const counts = ["added", "removed"].map((kind) => `${counted(lines.filter((line) => line.kind === kind).length, "line")} ${kind}`);
  return [h("p", { class: "muted" }, counts.join(", ")), h("div", { class: "diff" }, rows, folded(lines.slice(next)))];
}
