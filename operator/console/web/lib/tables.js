// Tables. The server sorts and pages them, so that none has more than a page of rows.

import { breakable, h } from "./dom.js";
import { counted } from "./format.js";

/** @import { Content } from "./dom.js" */
/** @import { View } from "./view.js" */
/**
 * @template Row
 * @typedef {{rows: Row[], count: number, page: number, pages: number}} Page
 */
/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => Content} cell
 * @property {string} [style] `number`, `name` or `wide`; with `minor`, a narrow window leaves it out.
 * @property {string} [sort] The value of the parameter `sort` that orders by it.
 */

/**
 * @template Row
 * @param {Column<Row>[]} columns
 * @param {Row} row
 * @returns {HTMLElement}
 */
export function tableRow(columns, row) {
  const cells = columns.map((column) => h("td", { class: column.style }, column.cell(row)));
  return h("tr", {}, cells.map((cell) => (cell.matches(".name") ? breakable(cell) : cell)));
}

/**
 * @template Row
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 * @param {View} [view] Needed if a column can be sorted.
 * @returns {HTMLElement}
 */
export function table(columns, rows, view) {
  /** @type {(column: Column<Row>) => HTMLElement} */
  const header = ({ title, style, sort }) => {
    if (sort === undefined || !view) return h("th", { scope: "col", class: style }, title);
    const order = (view.query.sort ?? "") === sort && (sort === "" || sort === "state" ? "ascending" : "descending");
    const button = h("button", { class: "link", click: () => view.change({ sort, page: "" }) }, title);
    return h("th", { scope: "col", class: style, "aria-sort": order }, button);
  };
  const head = h("thead", {}, h("tr", {}, columns.map(header)));
  return h("div", { class: "scroll" }, h("table", {}, head, h("tbody", {}, rows.map((row) => tableRow(columns, row)))));
}

/**
 * @param {View} view
 * @param {Page<unknown>} page
 * @param {string} noun
 * @returns {Content}
 */
export function pager(view, { page, pages, count }, noun) {
  /** @type {(label: string, to: number) => HTMLElement} */
  const button = (label, to) => {
    const isOff = to < 1 || to > pages;
    // A disabled button would drop the keyboard focus.
    return h("button", { "aria-disabled": String(isOff), click: () => isOff || view.change({ page: String(to) }) }, label);
  };
  const buttons = pages > 1 && [button("Previous", page - 1), h("span", {}, `Page ${page} of ${pages}`), button("Next", page + 1)];
  return h("div", { class: "pager" }, h("span", { class: "muted" }, counted(count, noun)), buttons);
}

/**
 * @template Row
 * @param {View} view
 * @param {Column<Row>[]} columns
 * @param {Page<Row>} page
 * @param {string} noun
 * @returns {Content}
 */
export function pagedTable(view, columns, page, noun) {
  return h("div", {}, table(columns, page.rows, view), pager(view, page, noun));
}
