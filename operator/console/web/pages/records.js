// A topic's records: the form that starts a search. It is one row; the other options unfold below it.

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
/** The parameters of the folded options that hide records or show more of them. */
const SELECTING_OPTIONS = ["in", "where", "partition", "regex", "uncommitted"];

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
    from: select([["", "Newest first"], ["oldest", "Oldest first"], ["offset", "From an offset"], ["time", "From a time"], ["live", "From now on"]], query.from),
    partition: h("input", { type: "number", min: 0, max: topic.partitionCount - 1, placeholder: "all", value: query.partition }),
    filter: textBox(query.filter, "Find text in keys, values and headers  ( / )"),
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
    showState();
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

  const what = [field("Condition", inputs.where, "grow"), field("Find text in", inputs.in), field("Partition", inputs.partition, "narrow")];
  const how = [field("Columns", inputs.columns, "grow"), field("Key decoder", inputs.keyAs), field("Value decoder", inputs.valueAs)];
  const flags = h("div", {}, checkField("Regular expression", regex), checkField("Include uncommitted", uncommitted));
  const countSelecting = () => SELECTING_OPTIONS.filter((name) => query[name]).length;
  const options = h("div", { class: "card", hidden: countSelecting() === 0 }, h("div", { class: "row controls" }, what), h("div", { class: "row controls" }, how, flags));

  /** @type {(isShown: boolean) => void} */
  const showOptions = (isShown) => {
    options.hidden = !isShown;
    showState();
  };
  const toggleTail = () => {
    inputs.from.value = query.from === "live" ? "" : "live";
    inputs.from.dispatchEvent(new Event("change"));
  };
  const optionsButton = h("button", { type: "button", class: "expand", click: () => showOptions(Boolean(options.hidden)) });
  const tailButton = h("button", { type: "button", class: "tail", click: toggleTail }, "Live tail");
  const showState = () => {
    tailButton.setAttribute("aria-pressed", String(query.from === "live"));
    optionsButton.setAttribute("aria-expanded", String(!options.hidden));
    optionsButton.textContent = countSelecting() > 0 ? `Options (${countSelecting()})` : "Options";
  };
  showState();

  inputs.from.setAttribute("aria-label", "Start");
  inputs.filter.setAttribute("aria-label", "Filter");
  const bar = h("div", { class: "row bar" }, inputs.from, at.element, inputs.filter, submit("Search"), tailButton, optionsButton);
  const controls = form("stack finder", restart, bar, options);
  // The browser cannot point at an invalid field that is hidden.
  options.addEventListener("invalid", () => showOptions(true), { capture: true });
  inputs.from.addEventListener("change", () => at.element.hidden && controls.requestSubmit());
  uncommitted.addEventListener("change", () => controls.requestSubmit());
  // Another decoder shows the same records, unless they are filtered.
  const decode = () => searchWith({ keyAs: inputs.keyAs.value, valueAs: inputs.valueAs.value, ...((query.filter || query.where) && NO_PLACE) });
  [inputs.keyAs, inputs.valueAs].forEach((choice) => choice.addEventListener("change", decode));
  return [controls, results];
}
