// A topic's records: the form that starts a search.

import { fill, h } from "../lib/dom.js";
import { ZONE } from "../lib/format.js";
import { checkField, field, form, positionField, select, submit } from "../lib/forms.js";
import { decoderChoice } from "./records/parts.js";
import { NO_PLACE } from "./records/rows.js";
import { Search } from "./records/search.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Topic } from "./topic.js" */

const USUAL_COLUMNS = new Map([
  ["__consumer_offsets", "key.topic, key.partition"],
  ["__transaction_state", "transactionStatus"],
]);

/** @type {(value: string | undefined, placeholder: string) => HTMLInputElement} */
const textBox = (value, placeholder) => h("input", { type: "search", spellcheck: "false", autocapitalize: "off", placeholder, value });

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function recordsTab(view, topic) {
  const { query } = view;
  query.columns ??= USUAL_COLUMNS.get(topic.name);
  const inputs = {
    from: select([["", "Newest first"], ["oldest", "Oldest first"], ["offset", "From an offset"], ["time", "From a time"], ["live", "Live tail"]], query.from),
    partition: h("input", { type: "number", min: 0, max: topic.partitionCount - 1, placeholder: "all", value: query.partition }),
    filter: textBox(query.filter, "Text to find  ( / )"),
    in: select([["", "Anywhere"], ["key", "Key"], ["value", "Value"], ["headers", "Headers"]], query.in),
    where: textBox(query.where, 'e.g. amount > 100 and header.source == "web"'),
    columns: textBox(query.columns, "e.g. amount, customer.id"),
    keyAs: decoderChoice(query.keyAs),
    valueAs: decoderChoice(query.valueAs),
  };
  const at = positionField(inputs.from, { offset: "Offset", time: `Time (${ZONE})` }, query.at ?? "");
  const regex = h("input", { type: "checkbox", checked: Boolean(query.regex) });
  const uncommitted = h("input", { type: "checkbox", checked: Boolean(query.uncommitted) });
  /** @type {(changes: Record<string, string>) => void} */
  const searchWith = (changes) => {
    search.close();
    view.remember(changes, "pushState");
    search = new Search(view, topic.name, actions);
    fill(results, search.element);
  };
  const restart = async () => {
    const values = Object.fromEntries(Object.entries(inputs).map(([name, input]) => [name, input.value]));
    searchWith({ ...values, at: at.value(), regex: regex.checked ? "1" : "", uncommitted: uncommitted.checked ? "1" : "", ...NO_PLACE });
  };
  /** @type {(name: string) => void} */
  const addColumn = (name) => {
    inputs.columns.value = [query.columns?.replace(/[\s,]*$/, ""), name].filter(Boolean).join(", ");
    searchWith({ columns: inputs.columns.value });
  };
  const actions = { addColumn, restart };
  let search = new Search(view, topic.name, actions);
  const results = h("div", {}, search.element);
  const what = [field("Filter", inputs.filter, "grow"), field("In", inputs.in), field("Condition", inputs.where, "grow condition")];
  const where = [field("Start", inputs.from), at.element, field("Partition", inputs.partition, "narrow")];
  const how = [field("Key decoder", inputs.keyAs), field("Value decoder", inputs.valueAs), field("Columns", inputs.columns, "grow")];
  const flags = h("div", {}, checkField("Regular expression", regex), checkField("Include uncommitted", uncommitted));
  const controls = form("stack finder", restart, h("div", { class: "row controls" }, what, submit("Search")), h("div", { class: "row controls" }, where, how, flags));
  inputs.from.addEventListener("change", () => at.element.hidden && controls.requestSubmit());
  uncommitted.addEventListener("change", () => controls.requestSubmit());
  // Another decoder shows the same records, unless they are filtered.
  const decode = () => searchWith({ keyAs: inputs.keyAs.value, valueAs: inputs.valueAs.value, ...((query.filter || query.where) && NO_PLACE) });
  [inputs.keyAs, inputs.valueAs].forEach((choice) => choice.addEventListener("change", decode));
  return [controls, results];
}
