// The dialogs that create and configure a topic, and delete it or its records.

import { fill, h } from "../lib/dom.js";
import { counted } from "../lib/format.js";
import { checkField, confirmationBox, field, openDialog, positionField, select, submit } from "../lib/forms.js";
import { table } from "../lib/tables.js";
import { asFailure, Failure } from "../lib/view.js";
import { code, muted, notice, riskNotices } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Parameters, View } from "../lib/view.js" */
/** @import { Config } from "./configs.js" */
/** @import { Topic } from "./topic.js" */
/** @typedef {{topicId: string, changes: {partition: number, from: string, to: string}[]}} Deletion */

const PREVIEW_ROWS = 100;

/**
 * A change that is validated first. If that brings new warnings, it is made only when it is submitted again.
 * @param {View} view
 * @param {string} label
 * @param {string} request
 * @param {Parameters} parameters
 * @returns {{button: HTMLElement, notices: HTMLElement, send: (body: object) => Promise<boolean>}}
 */
function riskyChange(view, label, request, parameters) {
  const [button, notices] = [submit(label), h("div", { class: "stack", role: "alert" })];
  /** @type {string[]} */
  let shown = [];
  /** @type {(body: object) => Promise<boolean>} */
  const send = async (body) => {
    const { warnings } = /** @type {{warnings: string[]}} */ (await view.call(request, { ...parameters, validate: 1 }, body));
    const isAccepted = warnings.every((warning) => shown.includes(warning));
    fill(notices, riskNotices((shown = warnings)));
    fill(button, label, warnings.length > 0 && " anyway");
    if (isAccepted) await view.call(request, parameters, body);
    return isAccepted;
  };
  return { button, notices, send };
}

/**
 * @param {string} text Lines of `key=value`.
 * @returns {Record<string, string>}
 */
function configsOf(text) {
  const configs = new Map();
  for (const [index, line] of text.split("\n").entries()) {
    const [key = "", ...value] = line.split("=");
    if (!line.trim()) continue;
    if (!key.trim() || value.length === 0) throw new Failure("invalid", `Line ${index + 1} of the configs must be key=value.`);
    if (configs.has(key.trim())) throw new Failure("invalid", `The configs have ${key.trim()} twice. Remove one.`);
    configs.set(key.trim(), value.join("=").trim());
  }
  return Object.fromEntries(configs);
}

/**
 * @param {View} view
 * @returns {void}
 */
export function openCreation(view) {
  const name = h("input", { required: true, autocapitalize: "off" });
  const partitions = h("input", { type: "number", min: 1, max: 100000, placeholder: "default" });
  const replicas = h("input", { type: "number", min: 1, max: 1000, placeholder: "default" });
  const configs = h("textarea", { rows: 4, spellcheck: "false", autocapitalize: "off", placeholder: "such as retention.ms=86400000" });
  const { button, notices, send } = riskyChange(view, "Create", "create-topic", {});
  const create = async () => {
    const topic = { name: name.value.trim(), partitions: partitions.valueAsNumber, replicas: replicas.valueAsNumber };
    return (await send({ ...topic, configs: configsOf(configs.value) })) && view.go(["topics", topic.name]);
  };
  const counts = h("div", { class: "row" }, field("Partitions", partitions), field("Replicas", replicas));
  openDialog("Create a topic", button, create, field("Name", name), counts, field("Configs, one key=value on each line", configs), notices);
}

/**
 * @param {View} view
 * @param {string} topic
 * @param {Config} config
 * @returns {void}
 */
export function openEditor(view, topic, config) {
  const value = h("input", { value: config.value });
  const reset = h("input", { type: "checkbox" });
  reset.addEventListener("change", () => (value.disabled = reset.checked));
  const { button, notices, send } = riskyChange(view, "Save", "set-topic-config", { topic });
  const save = async () => (await send({ key: config.name, value: reset.checked ? null : value.value.trim() })) && view.refresh();
  const fields = [field("Value", value), config.isOwn && checkField("Reset to the default", reset)];
  openDialog(`${config.name} of ${topic}`, button, save, h("p", { class: "muted" }, config.documentation), fields, notices);
}

/**
 * @param {View} view
 * @param {string} topic
 * @returns {Promise<void>}
 */
async function openDeletion(view, topic) {
  const confirmation = confirmationBox();
  const clients = h("div", { class: "stack", role: "status" }, muted("Looking for its clients…"));
  const remove = async () => {
    await view.call("delete-topic", { topic }, { confirmation: confirmation.value });
    view.go(["topics"]);
  };
  const warning = h("p", {}, "This deletes ", code(topic), " and all its records from ", code(view.cluster), ". It cannot be undone.");
  openDialog("Delete the topic", submit("Delete", "danger"), remove, warning, clients, field("Type the topic's name", confirmation));
  try {
    const { usage } = /** @type {{usage: string | null}} */ (await view.call("delete-topic-preview", { topic }, {}));
    fill(clients, usage ? notice("warning", `Topic ${topic}: ${usage}.`) : muted("No client that is connected now has used it."));
  } catch (error) {
    fill(clients, notice("warning", `Its clients are unknown. ${asFailure(error).message}`));
  }
}

/**
 * @param {View} view
 * @param {string} topic
 * @param {Deletion} deletion
 * @returns {void}
 */
function confirmRecordDeletion(view, topic, { topicId, changes }) {
  const confirmation = confirmationBox();
  confirmation.autofocus = true;
  const remove = async () => {
    await view.call("delete-records", { topic }, { topicId, changes, confirmation: confirmation.value });
    view.go(["topics", topic, "partitions"]);
    view.refresh();
  };
  const count = changes.reduce((sum, { from, to }) => sum + Number(BigInt(to) - BigInt(from)), 0);
  const extent = `This deletes ${counted(count, "offset")} in ${counted(changes.length, "partition")} of `;
  const rows = table(
    [
      { title: "Partition", cell: (change) => change.partition },
      { title: "Start offset", style: "number", cell: (change) => BigInt(change.from).toLocaleString("en") },
      { title: "New start offset", style: "number", cell: (change) => BigInt(change.to).toLocaleString("en") },
    ],
    changes.slice(0, PREVIEW_ROWS),
  );
  rows.tabIndex = 0;
  openDialog(
    "Delete the records",
    submit("Delete", "danger"),
    remove,
    notice("warning", extent, code(topic), " on ", code(view.cluster), ", also if a group has not read them yet. It cannot be undone."),
    rows,
    changes.length > PREVIEW_ROWS && muted(`The first ${PREVIEW_ROWS} partitions are shown.`),
    field("Type the topic's name", confirmation),
  );
}

/**
 * @param {View} view
 * @param {string} topic
 * @returns {void}
 */
function openRecordDeletion(view, topic) {
  const before = select([["end", "All records"], ["time", "Before a time"], ["offset", "Before an offset"]]);
  const at = positionField(before, { time: `Time in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`, offset: "Offset" }, "");
  const partition = h("input", { type: "number", min: 0, placeholder: "all" });
  const preview = async () => {
    /** @type {Deletion} */
    const deletion = await view.call("delete-records-preview", { topic, before: before.value, at: at.value(), partition: partition.value }, {});
    if (deletion.changes.length === 0) throw new Failure("invalid", "There is no record to delete there.");
    confirmRecordDeletion(view, topic, deletion);
  };
  const choices = h("div", { class: "row" }, field("Delete", before), field("Partition", partition));
  openDialog(`Delete records of ${topic}`, submit("Preview"), preview, choices, at.element);
}

/** @type {(view: View, topic: Topic) => boolean} */
export const mayChange = (view, topic) => view.writes && !topic.owner && !topic.internal;

/** @type {(view: View, topic: Topic) => Content} */
export const deletionButtons = (view, topic) =>
  mayChange(view, topic) && [
    h("button", { class: "danger", click: () => openRecordDeletion(view, topic.name) }, "Delete records…"),
    h("button", { class: "danger", click: () => openDeletion(view, topic.name) }, "Delete the topic…"),
  ];
