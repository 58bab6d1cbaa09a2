// Kafka Connect: one line for each connector, and one for each group of workers.

import { h } from "../lib/dom.js";
import { UNKNOWN, number } from "../lib/format.js";
import { searchBox } from "../lib/forms.js";
import { pagedTable, table } from "../lib/tables.js";
import { badge, card, code, empty, heading, muted, notice } from "../lib/widgets.js";
import { actionButtons } from "./connect/actions.js";
import { NOT_OBSERVED, connectorBadge, connectorType, resourceBadge, runningTasks, simpleClass, tone } from "./connect/state.js";
import { connectorPage } from "./connector.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Refusal } from "../lib/widgets.js" */
/** @import { Connector, Resource } from "./connect/state.js" */
/** @typedef {{plugins: string[], logging: {level?: string, loggers?: Record<string, string>} | null}} Setup */
/** @typedef {Resource & Setup & {replicas: Figure, readyReplicas: Figure, image: string | null, groupId: string | null}} KafkaConnect */
/** @typedef {{key: string, isRunning: boolean, resource: KafkaConnect | null, failure: Refusal | null}} Workers */
/** @typedef {{hasResources: boolean, failure: Refusal | null, connects: Workers[], connectors: Page<Connector>}} Listing */

/** @type {(setup: Setup) => string} */
function logLevels({ logging }) {
  const loggers = Object.entries(logging?.loggers ?? {}).map(([name, level]) => `${name}: ${level}`);
  return [logging?.level ?? "INFO", ...loggers].join(", ");
}

/** @type {(workers: Workers) => Content} */
function workersBadge({ resource, isRunning }) {
  if (resource) return resourceBadge(resource);
  return isRunning ? badge("good", "Running") : badge("warning", "No worker");
}

/** @type {Column<Workers>[]} */
const WORKER_COLUMNS = [
  { title: "Name", style: "name", cell: ({ key }) => key },
  { title: "State", cell: workersBadge },
  { title: "Ready", style: "number", cell: ({ resource }) => (resource ? `${number(resource.readyReplicas)} of ${number(resource.replicas)}` : UNKNOWN) },
  { title: "Group", style: "name minor", cell: ({ key, resource }) => (resource ? (resource.groupId ?? UNKNOWN) : key) },
  { title: "Image", style: "name minor", cell: ({ resource }) => resource?.image ?? UNKNOWN },
  { title: "Plugins", style: "name minor", cell: ({ resource }) => (resource ? resource.plugins.join(", ") || muted("none") : UNKNOWN) },
  { title: "Log levels", style: "name minor", cell: ({ resource }) => (resource ? logLevels(resource) : UNKNOWN) },
];

/** @type {(view: View) => Column<Connector>[]} */
function connectorColumns(view) {
  /** @type {Column<Connector>[]} */
  const columns = [
    { title: "Connector", style: "name", cell: ({ connect, name }) => view.link(name, ["connect", connect, name]) },
    { title: "State", cell: connectorBadge },
    { title: "Running tasks", style: "number", cell: runningTasks },
    { title: "Type", style: "minor", cell: connectorType },
    { title: "Class", style: "minor", cell: simpleClass },
    { title: "Workers", style: "minor", cell: ({ connect }) => connect },
    { title: "Owner", style: "minor", cell: ({ resource, stored }) => (resource || stored?.isManaged ? badge("info", "KafkaConnector") : muted("none")) },
  ];
  if (view.writes) columns.push({ title: "Actions", style: "buttons minor", cell: (connector) => actionButtons(view, connector, "link") });
  return columns;
}

/** @type {(workers: Workers) => Content} */
function workersNotice({ key, resource, failure }) {
  if (resource && resource.health !== "Ready") return notice(tone(resource.health), `${key}: `, resource.message ?? NOT_OBSERVED);
  return failure && notice(failure.kind === "unavailable" ? "warning" : "plain", failure.message);
}

/** @type {(view: View, listing: Listing) => Content} */
function render(view, { hasResources, failure, connects, connectors }) {
  if (connects.length === 0) {
    const title = hasResources ? "This cluster has no KafkaConnect" : "No Connect workers that your user may see";
    return empty(title, code("ottla example connect"), " prints a KafkaConnect with a connector.");
  }

  return [
    failure && notice("plain", `Connectors may be missing. ${failure.message}`),
    connects.map(workersNotice),
    connectors.count > 0 ? pagedTable(view, connectorColumns(view), connectors, "connector") : empty("No connectors to show"),
    card("Workers", table(WORKER_COLUMNS, connects)),
    h("p", { class: "muted remark" }, code("ottla connectors"), " also changes offsets, restarts single tasks and lists the plugins."),
  ];
}

/** @type {(view: View) => Content} */
export function connectPage(view) {
  const [, connect, connector] = view.path;
  if (connect && connector) return connectorPage(view, connect, connector);

  const list = view.live(() => view.call("connect", view.query), (/** @type {Listing} */ listing) => render(view, listing));
  return [heading("Connect"), searchBox(view, "Filter connectors"), list];
}
