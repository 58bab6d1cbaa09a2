// A topic's configs, and its deletion. A topic that a resource owns is changed only through that resource.

import { h } from "../lib/dom.js";
import { bytes, duration } from "../lib/format.js";
import { checkField, field, openDialog, submit } from "../lib/forms.js";
import { table } from "../lib/tables.js";
import { badge, code, muted, notice, ownerName } from "../lib/widgets.js";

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
  if (isSensitive || !value) return muted(isSensitive ? "hidden" : "empty");
  const amount = Number(value);
  const isLarge = amount >= 10000 && Number.isSafeInteger(amount);
  const readable = name.endsWith(".ms") ? duration(amount / 1000) : name.endsWith(".bytes") && bytes(amount);
  return [code(value), isLarge && readable && muted(` ${readable}`)];
}

/**
 * @param {View} view
 * @param {string} topic
 * @param {Config} config
 * @returns {void}
 */
function openEditor(view, topic, config) {
  const value = h("input", { value: config.value });
  const reset = h("input", { type: "checkbox" });
  reset.addEventListener("change", () => (value.disabled = reset.checked));
  const save = async () => {
    await view.call("set-topic-config", { topic }, { key: config.name, value: reset.checked ? null : value.value.trim() });
    view.refresh();
  };
  const help = h("p", { class: "muted" }, config.documentation);
  openDialog(`${config.name} of ${topic}`, submit("Save"), save, help, field("Value", value), config.isOwn && checkField("Reset to the default", reset));
}

/**
 * @param {View} view
 * @param {string} topic
 * @returns {void}
 */
function openDeletion(view, topic) {
  const confirmation = h("input", { required: true, autocomplete: "off", autocapitalize: "off" });
  const remove = async () => {
    await view.call("delete-topic", { topic }, { confirmation: confirmation.value });
    view.go(["topics"]);
  };
  const warning = h("p", {}, "This deletes ", code(topic), " and all its records from ", code(view.cluster), ". It cannot be undone.");
  openDialog("Delete the topic", submit("Delete", "danger"), remove, warning, field("Type the topic's name", confirmation));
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
  return notice("info", owns, "Change its ", code("spec.config"), " in Git, or with ", code(`kubectl edit kafkatopic ${owner.name} -n ${owner.namespace}`), ".");
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function configsTab(view, topic) {
  const mayChange = view.writes && !topic.owner && !topic.internal;
  /** @type {(config: Config) => Content} */
  const edit = (config) => {
    const click = () => openEditor(view, topic.name, config);
    return !config.isReadOnly && h("button", { class: "link", "data-key": config.name, "aria-label": `Edit ${config.name}`, click }, "Edit");
  };
  /** @type {(config: Config) => Content} */
  const source = ({ isOwn, source }) => (isOwn ? badge("info", "Set on the topic") : muted(source.includes("BROKER") ? "Broker" : "Default"));
  /** @type {Column<Config>[]} */
  const columns = [
    { title: "Config", style: "name", cell: (config) => h("span", { title: config.documentation }, config.name) },
    { title: "Value", style: "name", cell: shownValue },
    { title: "Source", cell: source },
  ];
  if (mayChange) columns.push({ title: "Change", cell: edit });
  return [
    ownership(topic),
    view.live(() => view.call("topic-configs", { topic: topic.name }), (/** @type {Config[]} */ configs) => table(columns, configs)),
    mayChange && h("div", {}, h("button", { class: "danger", click: () => openDeletion(view, topic.name) }, "Delete the topic…")),
  ];
}
