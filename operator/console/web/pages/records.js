// A topic's records: newest first, from a position, filtered, or as they arrive.
//
// A search is a series of requests, each of which returns a cursor. It stops at a page of matches, at its budget, or
// when the view closes, and always says how far it has read.

import { fill, h } from "../lib/dom.js";
import { bytes, counted, number, time } from "../lib/format.js";
import { checkField, field, form, positionField, select, submit } from "../lib/forms.js";
import { table, tableRow } from "../lib/tables.js";
import { asFailure, pause } from "../lib/view.js";
import { badge, empty, failure, muted, notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Column } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { KafkaRecord, Part } from "./record.js" */
/** @import { Topic } from "./topic.js" */
/**
 * @typedef {object} Step
 * @property {KafkaRecord[]} records
 * @property {string} cursor
 * @property {string} topicId
 * @property {boolean} isRecreated
 * @property {number} skipped
 * @property {number} scanned
 * @property {number} remaining
 * @property {number} bytes
 * @property {boolean} hasOpenTransaction
 * @property {boolean} isIncomplete
 * @property {string[]} problems
 */

const PAGE_RECORDS = 50;
const ROWS_MAX = 500;
/** The budget of one run. "Continue" starts another. */
const BYTES_MAX = 1024 ** 3;
const [SEARCH_MS_MAX, TAIL_MS_MAX] = [30000, 600000];
const TAIL_INTERVAL_MS = 500;

/**
 * @param {Part | null} part
 * @param {Content} whenNull
 * @returns {Content}
 */
function preview(part, whenNull) {
  if (!part) return whenNull;
  const labels = [part.isBinary && badge("plain", "Hex"), part.problem && badge("warning", "Not decoded", part.problem)];
  return h("div", { class: "preview" }, labels, part.size === 0 ? muted("empty") : part.text, part.isCut && "…");
}

/** @type {(view: View, topic: string) => Column<KafkaRecord>[]} */
const columns = (view, topic) => [
  { title: "Time", style: "time", cell: (record) => time(record.timestamp) },
  { title: "Partition", style: "number", cell: (record) => record.partition },
  {
    title: "Offset",
    style: "number",
    cell: ({ partition, offset }) =>
      view.link(offset, ["topics", topic, "record"], { partition, offset, uncommitted: view.query.uncommitted }),
  },
  { title: "Key", style: "key", cell: (record) => preview(record.key, muted("null")) },
  { title: "Value", style: "wide", cell: (record) => preview(record.value, badge("plain", "Tombstone")) },
  { title: "Size", style: "number", cell: (record) => bytes((record.key?.size ?? 0) + (record.value?.size ?? 0)) },
];

class Search {
  #run = new AbortController();
  #wasRecreated = false;
  /** @type {Step | undefined} */
  #last;
  #totals = { scanned: 0, matches: 0, bytes: 0, skipped: 0 };
  #status = h("span", { role: "status" });
  #buttons = [0, 1].map(() => h("button", { click: () => (this.#isRunning ? this.stop() : this.start()) }));
  #notes = h("div", { class: "stack" });
  #isRunning = false;

  /**
   * @param {View} view
   * @param {string} topic
   */
  constructor(view, topic) {
    this.view = view;
    this.parameters = { ...view.query, topic };
    this.isTail = view.query.from === "live";
    this.hasFilter = Boolean(view.query.filter);
    this.columns = columns(view, topic);
    this.table = table(this.columns, []);
    this.table.classList.add("records");
    const bar = h("div", { class: "row progress" }, this.#status, this.#buttons[0]);
    this.foot = h("div", { class: "pager" }, this.#buttons[1]);
    this.element = h("div", { class: "stack" }, bar, this.#notes, this.table, this.foot);
    if (this.isTail) this.#status.setAttribute("aria-live", "off");
    view.signal.addEventListener("abort", () => this.#run.abort());
  }

  /** @returns {void} */
  stop() {
    this.#run.abort();
    this.#show(false, "Stopped.");
  }

  /** @returns {Promise<void>} Runs until it has a page of matches, or has used its budget. */
  async start() {
    const { signal } = (this.#run = new AbortController());
    const deadline = Date.now() + (this.isTail ? TAIL_MS_MAX : SEARCH_MS_MAX);
    const [bytesMax, wanted] = [this.#totals.bytes + BYTES_MAX, this.#totals.matches + PAGE_RECORDS];
    this.#show(true);
    while (!signal.aborted) {
      if (Date.now() > deadline || this.#totals.bytes > bytesMax) return this.#show(false, "Paused at its budget of time or bytes.");
      try {
        const limit = this.isTail ? 2 * PAGE_RECORDS : wanted - this.#totals.matches;
        const body = { cursor: this.#last?.cursor, topicId: this.#last?.topicId, limit };
        const step = /** @type {Step} */ (await this.view.call("records", this.parameters, body, signal));
        if (signal.aborted) return;
        this.#add(step);
        if (!this.isTail && (step.remaining === 0 || this.#totals.matches >= wanted)) return this.#show(false);
        this.#show(true);
        if (this.isTail && (step.remaining === 0 || step.records.length > 0)) await pause(TAIL_INTERVAL_MS, signal);
      } catch (thrown) {
        if (signal.aborted) return;
        const error = asFailure(thrown);
        this.#show(error.isTransient, error.isTransient ? "" : "Stopped.");
        fill(this.#notes, this.#totals.matches > 0 ? notice("warning", error.message) : failure(error));
        if (!error.isTransient) return;
        await pause(4 * TAIL_INTERVAL_MS, signal);
      }
    }
  }

  /**
   * @param {Step} step
   * @returns {void}
   */
  #add(step) {
    this.#last = step;
    this.#wasRecreated ||= step.isRecreated;
    this.#totals.skipped += step.skipped;
    this.#totals.scanned += step.scanned;
    this.#totals.matches += step.records.length;
    this.#totals.bytes += step.bytes;
    const [body, rows] = [this.table.querySelector("tbody"), step.records.map((record) => tableRow(this.columns, record))];
    if (this.isTail) body?.prepend(...rows.reverse());
    else body?.append(...rows);
    while (body && body.childElementCount > ROWS_MAX) body[this.isTail ? "lastElementChild" : "firstElementChild"]?.remove();
  }

  /**
   * @param {boolean} isRunning
   * @param {string} why Why it has stopped before the end.
   * @returns {void}
   */
  #show(isRunning, why = "") {
    const [{ scanned, matches, skipped, bytes: read }, last] = [this.#totals, this.#last];
    const isDone = !this.isTail && last?.remaining === 0;
    const of = this.isTail ? "new" : `of ${number(scanned + (last?.remaining ?? 0))}`;
    const parts = [
      isRunning && (this.isTail ? "Waiting for records." : "Searching…"),
      why,
      last && `Read ${number(scanned)} ${of} offsets (${bytes(read)}), and found ${counted(matches, "record")}.`,
      matches > ROWS_MAX && `The last ${ROWS_MAX} are shown.`,
      skipped > 0 && `Skipped ${number(skipped)} to keep up.`,
    ];
    this.#isRunning = isRunning;
    this.#status.textContent = parts.filter(Boolean).join(" ");
    for (const button of this.#buttons) {
      button.textContent = isRunning ? "Stop" : !last ? "Try again" : why ? "Continue" : "More";
      button.hidden = isDone;
    }
    this.table.hidden = matches === 0;
    this.foot.hidden = this.isTail || matches < PAGE_RECORDS / 2;
    fill(this.#notes, last && this.#remarks(last, isDone && matches === 0));
  }

  /**
   * @param {Step} step
   * @param {boolean} isEmpty
   * @returns {Content}
   */
  #remarks({ problems, isIncomplete, hasOpenTransaction }, isEmpty) {
    const hidden = "An open transaction hides the records after its first one. “Include uncommitted” shows them.";
    const nothing = this.hasFilter
      ? empty("No record matches", "Every record in the range was read. Change the filter or the start.")
      : empty("No records here", "Start elsewhere, wait for them with “Live tail”, or write one on the tab “Produce”.");
    return [
      problems.length > 0 && notice("warning", h("strong", {}, "The result may be incomplete. "), problems.join(" ")),
      this.#wasRecreated && notice("info", "The topic was deleted and created again. The search went on in the new topic."),
      hasOpenTransaction && notice("info", hidden),
      isEmpty && !isIncomplete && problems.length === 0 && nothing,
    ];
  }
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function recordsTab(view, topic) {
  const { query } = view;
  const from = select([["", "Newest first"], ["oldest", "Oldest first"], ["offset", "From an offset"], ["time", "From a time"], ["live", "Live tail"]], query.from);
  const at = positionField(from, { offset: "Offset", time: "Local time" }, query.at ?? "");
  const partition = h("input", { type: "number", min: 0, max: topic.partitionCount - 1, placeholder: "all", value: query.partition });
  const filter = h("input", { type: "search", maxlength: 1024, placeholder: "Text to find  ( / )", value: query.filter });
  const part = select([["", "Anywhere"], ["key", "Key"], ["value", "Value"], ["headers", "Headers"]], query.in);
  const regex = h("input", { type: "checkbox", checked: Boolean(query.regex) });
  const uncommitted = h("input", { type: "checkbox", checked: Boolean(query.uncommitted) });
  let search = new Search(view, topic.name);
  const results = h("div", {}, search.element);
  const restart = async () => {
    search.stop();
    const flags = { regex: regex.checked ? "1" : "", uncommitted: uncommitted.checked ? "1" : "" };
    view.change({ from: from.value, at: at.value(), partition: partition.value, filter: filter.value, in: part.value, ...flags });
    search = new Search(view, topic.name);
    fill(results, search.element);
    search.start();
  };
  const controls = form(
    "row controls",
    restart,
    [field("Start", from), at.element, field("Partition", partition, "narrow"), field("Filter", filter, "grow"), field("In", part)],
    h("div", {}, checkField("Regular expression", regex), checkField("Include uncommitted", uncommitted)),
    submit("Search"),
  );
  from.addEventListener("change", () => at.element.hidden && controls.requestSubmit());
  search.start();
  return [controls, results];
}
