// The table of configs, and a topic's. A topic that a resource owns is changed only through that resource.

import { h } from "../lib/dom.js";
import { bytes, duration } from "../lib/format.js";
import { searchBox } from "../lib/forms.js";
import { table } from "../lib/tables.js";
import { badge, code, empty, muted, notice, ownerName } from "../lib/widgets.js";
import { deletionButtons, mayChange, openEditor } from "./topic-actions.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Column } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Topic } from "./topic.js" */
/**
 * @typedef {object} Config
 * @property {string} name
 * @property {string | null} value
 * @property {string} source
 * @property {boolean} isOwn
 * @property {boolean} isSensitive
 * @property {boolean} isReadOnly
 * @property {string | null} documentation
 */

/**
 * @param {Config} config
 * @returns {Content}
 */
function shownValue({ name, value, isSensitive }) {
  if (isSensitive || !value) return muted(isSensitive ? "hidden" : value === null ? "not set" : "empty");
  const amount = Number(value);
  const isLarge = amount >= 10000 && Number.isSafeInteger(amount);
  const readable = name.endsWith(".ms") ? duration(amount / 1000) : name.endsWith(".bytes") && bytes(amount);
  return [h("code", { class: Number.isFinite(amount) && "whole" }, value), " ", isLarge && readable && h("span", { class: "muted whole" }, readable)];
}

/**
 * @param {Config[]} configs
 * @param {Column<Config>[]} more The columns after the name and the value.
 * @returns {Content}
 */
export function configTable(configs, more) {
  if (configs.length === 0) return empty("No config matches", "Change the filter.");
  /** @type {(config: Config) => Content} */
  const name = (config) => h("span", { title: config.documentation }, config.name);
  return table([{ title: "Config", style: "name", cell: name }, { title: "Value", style: "name", cell: shownValue }, ...more], configs);
}

/**
 * @param {Topic} topic
 * @returns {Content}
 */
function ownership({ owner, isKubernetes }) {
  if (!owner) return null;
  const owns = h("strong", {}, `${owner.kind} ${ownerName(owner)} owns this topic. `);
  if (owner.kind === "KafkaMirrorLink") return notice("info", owns, "It is a copy: change the source topic, or the link.");
  if (!isKubernetes) return notice("info", owns, "Change its ", code("spec.config"), " in the manifest, and start ", code("ottla up"), " again.");
  return notice("info", owns, "Change its ", code("spec.config"), " in Git, or with ", code(`kubectl edit kafkatopics.ottla.dev ${owner.name} -n ${owner.namespace}`), ".");
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function configsTab(view, topic) {
  /** @type {(config: Config) => Content} */
  const edit = (config) => {
    const click = () => openEditor(view, topic.name, config);
    return !config.isReadOnly && h("button", { class: "link", "data-key": config.name, "aria-label": `Edit ${config.name}`, click }, "Edit");
  };
  /** @type {(config: Config) => Content} */
  const source = ({ isOwn, source }) => (isOwn ? badge("info", "Set on the topic") : muted(source.includes("BROKER") ? "Broker" : "Default"));
  /** @type {Column<Config>[]} */
  const columns = [{ title: "Source", cell: source }];
  if (mayChange(view, topic)) columns.push({ title: "Change", cell: edit });
  /** @type {() => Promise<Config[]>} */
  const load = () => view.call("topic-configs", { topic: topic.name, q: view.query.q });
  return [
    ownership(topic),
    h("div", { class: "row actions" }, searchBox(view, "Filter configs"), deletionButtons(view, topic)),
    view.live(load, (configs) => configTable(configs, columns)),
  ];
}
