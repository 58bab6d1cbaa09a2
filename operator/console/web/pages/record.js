// One record.

import { h } from "../lib/dom.js";
import { bytes, indented, time } from "../lib/format.js";
import { table } from "../lib/tables.js";
import { badge, card, muted, notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Topic } from "./topic.js" */
/** @typedef {{text: string, isBinary: boolean, isCut: boolean}} Text */
/** @typedef {Text & {size: number, schema: string | null, problem: string | null}} Part */
/**
 * @typedef {object} KafkaRecord
 * @property {number} partition
 * @property {string} offset
 * @property {number} timestamp
 * @property {Part | null} key
 * @property {Part | null} value
 * @property {[Text, Text | null][]} headers
 * @property {number} headerCount
 */

/** @type {(text: Text | null) => Content} */
const inline = (text) => (text ? [text.isBinary && badge("plain", "Hex"), text.text, text.isCut && "…"] : muted("null"));

/**
 * @param {View} view
 * @param {string} topic
 * @param {"Key" | "Value"} title
 * @param {Part | null} part
 * @returns {HTMLElement}
 */
function partCard(view, topic, title, part) {
  if (!part) return card(title, h("p", {}, muted(title === "Key" ? "null" : "null: this record is a tombstone")));
  /** @type {(label: string, decoded: string) => HTMLElement} */
  const download = (label, decoded) =>
    h("a", { href: view.url("record", { ...view.query, topic, download: title.toLowerCase(), decoded }), download: true }, label);
  return card(
    [title, badge("plain", bytes(part.size)), part.isBinary && badge("plain", "Hex"), part.schema && badge("info", `Schema ${part.schema}`)],
    part.problem && notice("warning", part.problem),
    part.isCut && notice("info", "Only the start is shown. Download it for the rest."),
    h("pre", { tabindex: 0 }, part.isBinary || part.isCut ? part.text : indented(part.text)),
    h("p", { class: "row" }, download("Download the bytes", ""), part.schema && download("Download as JSON", "1")),
  );
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function recordTab(view, { name }) {
  /** @type {(response: {record: KafkaRecord, problem: string | null}) => Content} */
  const render = ({ record, problem }) => {
    const { partition, offset, headers, headerCount } = record;
    const position = { from: "offset", at: offset, partition, uncommitted: view.query.uncommitted };
    const onward = view.link("Read on from here", ["topics", name, "records"], position);
    const headerTable = table(
      [
        { title: "Name", style: "name", cell: ([key]) => inline(key) },
        { title: "Value", style: "name", cell: ([, value]) => inline(value) },
      ],
      headers,
    );
    return [
      h("div", { class: "row" }, h("strong", {}, `Partition ${partition}, offset ${offset}`), muted(time(record.timestamp)), onward),
      problem && notice("warning", problem),
      partCard(view, name, "Key", record.key),
      partCard(view, name, "Value", record.value),
      headerCount > 0 && card(headerCount > headers.length ? `The first ${headers.length} of ${headerCount} headers` : "Headers", headerTable),
    ];
  };
  return view.live(() => view.call("record", { ...view.query, topic: name, download: "" }), render, Infinity);
}
