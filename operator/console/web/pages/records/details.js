// All of one record, below its row or on its own page.

import { copyButton } from "../../lib/clipboard.js";
import { fill, h } from "../../lib/dom.js";
import { bytes, indent, number, zonedTime } from "../../lib/format.js";
import { select } from "../../lib/forms.js";
import { coloured, fieldNames, member } from "../../lib/json.js";
import { asFailure } from "../../lib/view.js";
import { badge, muted, notice } from "../../lib/widgets.js";
import { UNCOMMITTED, ifNumber, inline, labels, reading } from "./parts.js";

/** @import { Content } from "../../lib/dom.js" */
/** @import { Parameters, View } from "../../lib/view.js" */
/** @import { KafkaRecord, Part } from "../record.js" */
/** @typedef {{record: KafkaRecord, problem: string | null}} Found */

/** @type {(title: Content, actions: Content, ...content: Content[]) => HTMLElement} */
const section = (title, actions, ...content) =>
  h("section", {}, h("div", { class: "row" }, h("h2", {}, title), actions), ...content);

/** @type {(part: Part) => string} */
const textOf = (part) => (part.isJson ? indent(part.text) : part.text);

export class Details {
  element = h("div", { class: "details" }, h("p", { class: "loading" }, "Loading…"));
  #isWhole = false;

  /**
   * @param {View} view
   * @param {string} topic
   * @param {Parameters} place The partition and the offset.
   * @param {(field: string) => void} [addColumn]
   */
  constructor(view, topic, place, addColumn) {
    this.view = view;
    this.topic = topic;
    this.place = { ...place, ...reading(view) };
    this.addColumn = addColumn;
    this.loaded = this.#load(false);
  }

  /** @type {(isWhole: boolean) => Promise<Found>} */
  #fetch(isWhole) {
    return this.view.call("record", { ...this.place, topic: this.topic, whole: isWhole ? 1 : "" });
  }

  /** @type {(isWhole: boolean) => Promise<void>} */
  async #load(isWhole) {
    this.#isWhole = isWhole;
    try {
      fill(this.element, this.#render(await this.#fetch(isWhole)));
    } catch (error) {
      const again = h("button", { class: "link", click: () => this.#load(isWhole) }, "Try again");
      fill(this.element, notice("warning", asFailure(error).message, " ", again));
    }
  }

  /** @type {(label: string, what: Parameters) => HTMLElement} */
  #download(label, what) {
    return h("a", { href: this.view.url("record", { ...this.place, topic: this.topic, ...what }), download: true }, label);
  }

  /** @returns {HTMLElement} */
  #cutNotice() {
    const more = h("button", { class: "link", click: () => this.#load(true) }, "Show up to 4 MiB");
    return notice("info", "Only the start is shown. A download has all of it. ", !this.#isWhole && more);
  }

  /** @type {(found: Found) => Content} */
  #render({ record, problem }) {
    const [{ view, topic }, { partition, offset, timestamp }] = [this, record];
    const uncommitted = UNCOMMITTED[record.transaction ?? ""];
    const actions = [
      view.link("Read on from here", ["topics", topic, "records"], { ...reading(view), from: "offset", at: offset, partition }),
      view.writes && view.link("Send a copy…", ["topics", topic, "produce"], { copy: 1, partition, offset, uncommitted: view.query.uncommitted }),
      this.#download("Download the record", { download: "record" }),
      this.#columnChoice(record),
    ];
    return [
      h(
        "div",
        { class: "row" },
        h("strong", {}, `Partition ${partition}, offset ${offset}`),
        h("span", { class: "muted when", title: `${timestamp} ms since 1970` }, zonedTime(timestamp)),
        actions,
      ),
      uncommitted && notice(uncommitted[0], uncommitted[2]),
      problem && notice("warning", problem),
      this.#part("Key", "key", record.key),
      this.#part("Value", "value", record.value),
      record.headerCount > 0 && this.#headers(record),
    ];
  }

  /** @type {(title: string, name: "key" | "value", part: Part | null) => HTMLElement} */
  #part(title, name, part) {
    if (!part) return section([title, badge("plain", name === "key" ? "null" : "null: this record is a tombstone")], null);
    const wholeText = async () => {
      const whole = part.isCut ? (await this.#fetch(true)).record[name] : part;
      if (!whole || whole.isCut) throw new Error("it is too long to copy");
      return textOf(whole);
    };
    const actions = [
      copyButton(`Copy the ${name}`, wholeText),
      this.#download("Download the bytes", { download: name }),
      part.isDecoded && part.isJson && this.#download("Download as JSON", { download: name, decoded: 1 }),
    ];
    return section(
      [title, badge("plain", bytes(part.size)), part.schema && badge("info", `Schema ${part.schema}`), part.message && muted(part.message), labels(part)],
      part.size > 0 && actions,
      part.problem && notice("warning", part.problem),
      part.isCut && this.#cutNotice(),
      part.size > 0 && h("pre", { tabindex: 0 }, part.isJson ? coloured(textOf(part)) : part.text, ifNumber(part)),
      part.asText && !part.reading && [muted("As text"), h("pre", { tabindex: 0 }, part.asText)],
    );
  }

  /** @type {(record: KafkaRecord) => HTMLElement} */
  #headers({ headers, headerCount }) {
    const isPartial = headerCount > headers.length;
    const entries = headers.map(([name, value], header) => [
      h("dt", {}, labels(name), name.text, name.isCut && "…"),
      h("dd", {}, value ? [inline(value), value.asText && !value.reading && muted(`\n${value.asText}`)] : muted("null")),
      h("dd", {}, value && this.#download("Download", { download: "header", header })),
    ]);
    return section(
      isPartial ? `The first ${number(headers.length)} of ${number(headerCount)} headers` : "Headers",
      null,
      (isPartial || headers.flat().some((part) => part?.isCut)) && this.#cutNotice(),
      h("dl", { class: "headers" }, entries),
    );
  }

  /** @type {(record: KafkaRecord) => Content} */
  #columnChoice({ key, value, headers }) {
    /** @type {(root: string, part: Part | null) => string[]} */
    const of = (root, part) => (part?.isJson && !part.isCut ? fieldNames(root, part.text) : []);
    const names = new Set([...of("", value), ...of("key", key), ...headers.map(([name]) => member("header", name.text))]);
    if (!this.addColumn || names.size === 0) return null;
    const choice = select([["", "Add a column…"], ...[...names].map((name) => /** @type {[string, string]} */ ([name, name]))]);
    choice.setAttribute("aria-label", "Add a column");
    choice.addEventListener("change", () => choice.value && this.addColumn?.(choice.value));
    return choice;
  }
}
