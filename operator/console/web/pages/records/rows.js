// The rows of a search, which expand in place, and the reader's place among them.
//
// Once the reader has scrolled, expanded a row or asked for more, the address has the cursor of the first row (`pin`),
// the number of rows, the expanded ones (`open`), and the one at the top of the window with its distance (`top`).

import { fill, h } from "../../lib/dom.js";
import { UNKNOWN, ZONE, bytes, time, zonedTime } from "../../lib/format.js";
import { badge, muted } from "../../lib/widgets.js";
import { Details } from "./details.js";
import { inline, reading, transactionBadge } from "./parts.js";

/** @import { Content } from "../../lib/dom.js" */
/** @import { View } from "../../lib/view.js" */
/** @import { KafkaRecord } from "../record.js" */
/** @import { Step } from "./search.js" */
/** @typedef {{id: string, element: HTMLElement, details?: Details}} Row */
/** @typedef {{addColumn: (field: string) => void, onExpand: () => void}} Listeners */

export const ROWS_MAX = 500;
export const NO_PLACE = { pin: "", rows: "", open: "", top: "" };
const SCROLL_MS = 200;

/** @type {(...content: Content[]) => HTMLElement} */
const preview = (...content) => h("div", { class: "preview" }, ...content);

export class Rows {
  #head = h("tr");
  #table = h("table", {}, h("thead", {}, this.#head));
  element = h("div", { class: "scroll records" }, this.#table);
  /** @type {{pin: string, rows: Row[]}[]} By step, in the order of the search. */
  #steps = [];

  /**
   * @param {View} view
   * @param {string} topic
   * @param {Listeners} listeners
   * @param {AbortSignal} signal Ends the following of the scroll position.
   */
  constructor(view, topic, listeners, signal) {
    this.view = view;
    this.topic = topic;
    this.listeners = listeners;
    this.isTail = view.query.from === "live";
    this.isRestoring = Boolean(view.query.pin);
    this.wereOpen = new Set(view.query.open?.split("_"));
    let timer = 0;
    const scrolled = () => {
      clearTimeout(timer);
      timer = setTimeout(() => signal.aborted || this.isTail || (scrollY === 0 && !view.query.pin) || this.keepPlace(), SCROLL_MS);
    };
    addEventListener("scroll", scrolled, { signal });
    // After a row has expanded, and before a link is followed.
    this.element.addEventListener("click", () => this.keepPlace());
  }

  /** @returns {Row[]} */
  get all() {
    return this.#steps.flatMap((step) => step.rows);
  }

  /** @type {(step: Step) => void} */
  add({ records, columns, topicId, start, isRecreated }) {
    // Their offsets now belong to other records.
    if (isRecreated) {
      this.all.forEach((row) => row.element.remove());
      this.#steps = [];
      this.wereOpen.clear();
    }
    if (records.length === 0) return;
    /** @type {(style: string, ...title: Content[]) => HTMLElement} */
    const th = (style, ...title) => h("th", { scope: "col", class: style }, title);
    const fields = columns.map((name) => th("cell", name));
    const place = [th("time", `Time (${ZONE})`), th("number partition", "Partition"), th("number", "Offset")];
    fill(this.#head, place, th("key", "Key"), fields, th("wide", "Value"), th("number size", "Size"));
    const rows = records.map((record) => this.#row(record, columns));
    const elements = rows.map((row) => row.element);
    if (this.isTail) this.#table.tHead?.after(...elements.reverse());
    else this.#table.append(...elements);
    this.#steps.push({ pin: `${topicId}*${start.replaceAll(":", ".").replaceAll(",", "_")}`, rows });
    while (this.all.length > ROWS_MAX) this.#steps.shift()?.rows.forEach((row) => row.element.remove());
  }

  /** @returns {{topicId?: string, cursor?: string}} Where the address says that the first row is. */
  get pinned() {
    const [topicId, cursor] = this.view.query.pin?.split("*") ?? [];
    return cursor ? { topicId, cursor: cursor.replaceAll(".", ":").replaceAll("_", ",") } : {};
  }

  /** @type {(record: KafkaRecord, columns: string[]) => Row} */
  #row(record, columns) {
    const [{ view, topic }, { partition, offset, key, value, timestamp }] = [this, record];
    const button = h("button", { class: "link expand", "aria-expanded": "false", title: zonedTime(timestamp) }, time(timestamp));
    /** @type {(style: string, label: string | undefined, ...content: Content[]) => HTMLElement} */
    const td = (style, label, ...content) => h("td", { class: style, "data-label": label }, content);
    const summary = h(
      "tr",
      { class: "summary" },
      td("time", undefined, button),
      td("number partition", "Partition", partition),
      td("number", "Offset", view.link(offset, ["topics", topic, "record"], { partition, offset, ...reading(view) })),
      td("key", "Key", key ? preview(inline(key)) : muted("null")),
      record.cells?.map((text, index) => td("cell", columns[index], text === null ? muted(UNKNOWN) : preview(text))),
      td("wide", undefined, preview(transactionBadge(record), value ? inline(value) : badge("plain", "Tombstone"))),
      td("number size", undefined, bytes((key?.size ?? 0) + (value?.size ?? 0))),
    );
    /** @type {Row} */
    const row = { id: `${partition}.${offset}`, element: h("tbody", {}, summary) };
    const toggle = () => {
      summary.nextElementSibling?.remove();
      row.details = row.details ? undefined : new Details(view, topic, { partition, offset }, this.listeners.addColumn);
      button.setAttribute("aria-expanded", String(Boolean(row.details)));
      if (row.details) summary.after(h("tr", { class: "expanded" }, h("td", { colspan: summary.childElementCount }, row.details.element)));
    };
    summary.addEventListener("click", ({ target }) => {
      const isSelecting = target !== button && getSelection()?.type === "Range" && summary.contains(getSelection()?.anchorNode ?? null);
      if (isSelecting || target instanceof HTMLAnchorElement) return;
      toggle();
      if (row.details) this.listeners.onExpand();
    });
    if (this.wereOpen.has(row.id)) toggle();
    return row;
  }

  /** @returns {void} Writes the reader's place into the address. */
  keepPlace() {
    const [first, all] = [this.#steps[0], this.all];
    if (!first || this.isRestoring || !this.element.isConnected) return;
    const top = all[this.isTail ? "findLast" : "find"]((row) => row.element.getBoundingClientRect().bottom > 0);
    this.view.remember({
      pin: first.pin,
      rows: String(all.length),
      open: all.filter((row) => row.details).map((row) => row.id).join("_"),
      top: top && scrollY > 0 ? `${top.id}_${Math.round(top.element.getBoundingClientRect().top)}` : "",
    });
  }

  /** @returns {Promise<void>} Scrolls to the place in the address, once. */
  async returnToPlace() {
    if (!this.isRestoring) return;
    await Promise.all(this.all.map((row) => row.details?.loaded));
    const [id, distance] = this.view.query.top?.split("_") ?? [];
    const element = this.all.find((row) => row.id === id)?.element;
    if (element?.isConnected) scrollBy(0, element.getBoundingClientRect().top - Number(distance));
    this.isRestoring = false;
  }
}
