// A search is a series of requests, each of which returns a cursor. It stops at a page of matches, at its budget, or
// when the view closes, and always says how far it has read.

import { fill, h } from "../../lib/dom.js";
import { bytes, counted, number } from "../../lib/format.js";
import { asFailure, pause } from "../../lib/view.js";
import { failure, notice } from "../../lib/widgets.js";
import { openExport } from "./export.js";
import { Remarks } from "./remarks.js";
import { NO_PLACE, ROWS_MAX, Rows } from "./rows.js";

/** @import { Parameters, View } from "../../lib/view.js" */
/** @import { KafkaRecord } from "../record.js" */
/**
 * @typedef {object} Step
 * @property {KafkaRecord[]} records
 * @property {string[]} columns
 * @property {Record<string, string>} fields
 * @property {string} start The cursor before it.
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
/** The budget of one run. "Continue" starts another. */
const BUDGET = { bytes: 1024 ** 3, ms: 30000 };
const [TAIL_MS_MAX, TAIL_INTERVAL_MS] = [600000, 500];

export class Search {
  #run = new AbortController();
  #closing = new AbortController();
  /** @type {Step | undefined} */
  #last;
  #totals = { scanned: 0, matches: 0, bytes: 0, skipped: 0 };
  #status = h("span", { role: "status" });
  #buttons = [0, 1].map(() => h("button", { click: () => (this.#isRunning ? this.#stop("Stopped.") : this.#goOn()) }));
  #export = h("button", { click: () => this.#openExport() }, "Export…");
  #remarks = new Remarks();
  #notes = h("div", { class: "stack" });
  #isRunning = false;

  /**
   * Starts the search that the address names.
   * @param {View} view
   * @param {string} topic
   * @param {{addColumn: (field: string) => void, restart: () => void}} actions
   */
  constructor(view, topic, { addColumn, restart }) {
    this.view = view;
    /** @type {Parameters} */
    this.parameters = { ...view.query, ...NO_PLACE, export: "", places: "", topic };
    this.isTail = view.query.from === "live";
    const onExpand = () => this.isTail && this.#isRunning && this.#stop("Paused while you read.");
    this.rows = new Rows(view, topic, { addColumn, onExpand }, this.#closing.signal);
    this.origin = this.rows.pinned;
    const again = h("button", { class: "link", click: restart }, "Search again");
    const kept = this.origin.cursor && h("span", { class: "kept" }, "From the position in this address. ", again);
    const bar = h("div", { class: "row progress" }, h("div", { class: "said" }, this.#status, " ", kept), this.#export, this.#buttons[0]);
    this.foot = h("div", { class: "pager" }, this.#buttons[1]);
    this.element = h("div", { class: "stack results" }, bar, this.#notes, this.rows.element, this.foot);
    if (this.isTail) this.#status.setAttribute("aria-live", "off");
    view.signal.addEventListener("abort", () => this.close(), { signal: this.#closing.signal });
    const count = this.origin.cursor ? Math.min(ROWS_MAX, Math.max(0, parseInt(view.query.rows ?? ""))) : 0;
    this.#start(count || undefined).then(() => this.rows.returnToPlace());
  }

  /** @returns {void} */
  close() {
    this.#run.abort();
    this.#closing.abort();
  }

  /** @type {(why: string) => void} */
  #stop(why) {
    this.#run.abort();
    this.#show(false, why);
  }

  /** @returns {Promise<void>} */
  async #goOn() {
    if (this.isTail) this.view.remember(NO_PLACE);
    await this.#start();
    if (!this.isTail) this.rows.keepPlace();
  }

  /** @returns {void} */
  #openExport() {
    if (!this.#last) return;
    const listed = { ids: this.rows.all.map((row) => row.id), topicId: this.#last.topicId };
    openExport(this.view, this.parameters, listed, this.isTail ? undefined : BUDGET);
  }

  /**
   * Runs until it has `count` more matches, or has used its budget.
   * @param {number} count
   * @returns {Promise<void>}
   */
  async #start(count = this.isTail ? Infinity : PAGE_RECORDS) {
    const { signal } = (this.#run = new AbortController());
    const isLive = count === Infinity;
    // A tail that returns to its place must skip nothing.
    const parameters = this.isTail && !isLive ? { ...this.parameters, from: "oldest" } : this.parameters;
    const deadline = Date.now() + (isLive ? TAIL_MS_MAX : BUDGET.ms);
    const [bytesMax, wanted] = [this.#totals.bytes + BUDGET.bytes, this.#totals.matches + count];
    this.#show(true);
    while (!signal.aborted) {
      if (Date.now() > deadline || this.#totals.bytes > bytesMax) return this.#show(false, "Paused at its budget of time or bytes.");
      try {
        const limit = isLive ? 2 * PAGE_RECORDS : Math.min(PAGE_RECORDS, wanted - this.#totals.matches);
        const { cursor, topicId } = this.#last ?? this.origin;
        const step = /** @type {Step} */ (await this.view.call("records", parameters, { cursor, topicId, limit }, signal));
        if (signal.aborted) return;
        this.#add(step);
        if (!isLive && (step.remaining === 0 || this.#totals.matches >= wanted)) return this.#show(false, this.isTail ? "Paused." : "");
        this.#show(true);
        if (isLive && (step.remaining === 0 || step.records.length > 0)) await pause(TAIL_INTERVAL_MS, signal);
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

  /** @type {(step: Step) => void} */
  #add(step) {
    this.#last = step;
    if (step.isRecreated) Object.assign(this.#totals, { scanned: 0, matches: 0, skipped: 0 });
    this.#totals.skipped += step.skipped;
    this.#totals.scanned += step.scanned;
    this.#totals.matches += step.records.length;
    this.#totals.bytes += step.bytes;
    this.#remarks.add(step);
    this.rows.add(step);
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
      matches > ROWS_MAX && `The last ${this.rows.all.length} are shown.`,
      skipped > 0 && `Skipped ${number(skipped)} to keep up.`,
    ];
    this.#isRunning = isRunning;
    this.#status.textContent = parts.filter(Boolean).join(" ");
    for (const button of this.#buttons) {
      button.textContent = isRunning ? "Stop" : !last ? "Try again" : why ? "Continue" : "More";
      button.hidden = isDone;
    }
    this.rows.element.hidden = this.#export.hidden = matches === 0;
    this.foot.hidden = this.isTail || matches < PAGE_RECORDS / 2;
    fill(this.#notes, last && this.#remarks.render(last, this.parameters, isDone && matches === 0));
  }
}
