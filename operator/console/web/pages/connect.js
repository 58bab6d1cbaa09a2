// Kafka Connect: the workers, and their connectors with the state of each task.

import { h } from "../lib/dom.js";
import { UNKNOWN, number } from "../lib/format.js";
import { searchBox } from "../lib/forms.js";
import { pager, table } from "../lib/tables.js";
import { badge, card, code, empty, heading, muted, notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Tone } from "../lib/widgets.js" */
/** @typedef {{namespace: string, name: string, health: string, reason: string | null, message: string | null}} Resource */
/** @typedef {{plugins: string[], logging: {level?: string, loggers?: Record<string, string>} | null}} Setup */
/** @typedef {Resource & Setup & {replicas: Figure, readyReplicas: Figure, image: string | null, groupId: string | null}} Workers */
/** @typedef {{id: number, state: string, worker?: string, error?: string}} Task */
/** @typedef {{taskCount: Figure, runningTasks: Figure, tasks: Task[] | null, warnings: string[] | null}} Tasks */
/** @typedef {Resource & Tasks & {connect: string, class: string, type: string | null, restarts: number | null}} Connector */

/** @type {Record<string, Tone | undefined>} */
const TONES = { Ready: "good", RUNNING: "good", Stalled: "bad", FAILED: "bad", Paused: "plain", PAUSED: "plain" };
const NOT_OBSERVED = "The operator has not processed the current spec yet.";

/** @type {(state: string) => Tone} */
const tone = (state) => TONES[state] ?? "warning";

/** @type {(resource: Resource) => string} */
const fullName = ({ namespace, name }) => (namespace ? `${namespace}/${name}` : name);

/** @type {(resource: Resource) => HTMLElement} */
const healthBadge = ({ health, reason }) => badge(tone(health), reason ?? health);

/** @type {(resource: Resource, prefix?: string) => Content} */
const problem = ({ health, message }, prefix) => health !== "Ready" && notice(tone(health), prefix, message ?? NOT_OBSERVED);

/** @type {(workers: Workers) => string} */
function logLevels({ logging }) {
  const loggers = Object.entries(logging?.loggers ?? {}).map(([name, level]) => `${name}: ${level}`);
  return [logging?.level ?? "INFO", ...loggers].join(", ");
}

/** @type {Column<Workers>[]} */
const WORKER_COLUMNS = [
  { title: "KafkaConnect", style: "name", cell: fullName },
  { title: "State", cell: healthBadge },
  { title: "Ready workers", style: "number", cell: (it) => `${number(it.readyReplicas)} of ${number(it.replicas)}` },
  { title: "Group", style: "name", cell: (it) => it.groupId ?? UNKNOWN },
  { title: "Image", style: "name minor", cell: (it) => it.image ?? UNKNOWN },
  { title: "Plugins", style: "name minor", cell: (it) => it.plugins.join(", ") },
  { title: "Log levels", style: "name minor", cell: logLevels },
];

/** @type {Column<Task>[]} */
const TASK_COLUMNS = [
  { title: "Task", cell: (task) => task.id },
  { title: "State", cell: (task) => badge(tone(task.state), task.state) },
  { title: "Worker", cell: (task) => task.worker ?? UNKNOWN },
  { title: "Error", style: "name", cell: (task) => task.error },
];

/** @type {(view: View, connector: Connector) => HTMLElement} */
function connectorCard(view, connector) {
  const { name, type, tasks, taskCount, runningTasks } = connector;
  const count = typeof taskCount === "number" ? `Running tasks: ${number(runningTasks)} of ${taskCount}` : "No tasks are reported";
  const lag = type === "sink" && view.link("Consumer lag", ["groups", `connect-${name}`]);
  const restarts = connector.restarts !== null && muted(`Automatic restarts: ${connector.restarts}`);
  return card(
    [fullName(connector), healthBadge(connector), type && badge("plain", type)],
    h("div", { class: "row" }, code(connector.class), muted(`on ${connector.connect}`), h("span", {}, count), restarts, lag),
    problem(connector),
    connector.warnings?.map((warning) => notice("warning", warning)),
    tasks && tasks.length > 0 && table(TASK_COLUMNS, tasks),
  );
}

/** @type {(view: View) => Content} */
export function connectPage(view) {
  /** @type {(all: {hasResources: boolean, connects: Workers[], connectors: Page<Connector>}) => Content} */
  const render = ({ hasResources, connects, connectors }) => {
    if (!hasResources) return empty("Connectors are unknown here", "This console sees no resources. Open it with ", code("ottla console NAME"), ".");
    if (connects.length === 0) return empty("This cluster has no KafkaConnect", code("ottla example connect"), " prints one with a connector.");
    return [
      table(WORKER_COLUMNS, connects),
      connects.map((workers) => problem(workers, `${fullName(workers)}: `)),
      connectors.rows.map((connector) => connectorCard(view, connector)),
      pager(view, connectors, "KafkaConnector"),
      h("p", { class: "muted remark" }, code("ottla connectors"), " restarts connectors, changes their offsets, and also lists those without a resource."),
    ];
  };
  return [heading("Connect"), searchBox(view, "Filter connectors"), view.live(() => view.call("connect", view.query), render)];
}
