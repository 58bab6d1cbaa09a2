// One connector: its tasks with their stack traces, its config and its offsets.

import { copyableLines } from "../lib/clipboard.js";
import { fill, h } from "../lib/dom.js";
import { UNKNOWN, number, sentence } from "../lib/format.js";
import { pagedTable, pager, table } from "../lib/tables.js";
import { code, empty, facts, failure, fold, heading, muted, notice, ownerName, tabs } from "../lib/widgets.js";
import { actionButtons } from "./connect/actions.js";
import { NOT_OBSERVED, connectorBadge, connectorType, runningTasks, simpleClass, stateBadge, tone } from "./connect/state.js";
import { groupOffsets } from "./group.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Refusal } from "../lib/widgets.js" */
/** @import { Connector, Instance } from "./connect/state.js" */
/** @import { Group } from "./group.js" */
/** @typedef {{config: Record<string, string>, instances: Page<Instance>, hidesMessages: boolean}} Details */
/** @typedef {Connector & {details?: Details, failure?: Refusal}} Described */
/** @typedef {{partition: string, offset: string}} SourceOffset */

const TABS = { tasks: "Tasks", config: "Config", offsets: "Offsets" };
/** Each refresh reads the whole topic of the offsets. */
const SOURCE_OFFSETS_REFRESH_MS = 30_000;

/** @type {(...content: Content[]) => HTMLElement} */
const remark = (...content) => h("p", { class: "muted remark" }, ...content);

/** @type {(instance: Instance) => string} */
const instanceName = ({ id }) => (id === null ? "Connector" : `Task ${id}`);

/** @type {(connector: Described) => Content} */
function summary(connector) {
  const { resource } = connector;
  /** @type {[string, Content][]} */
  const figures = [
    ["State", connectorBadge(connector)],
    ["Running tasks", runningTasks(connector)],
    ["Type", connectorType(connector)],
    ["Class", simpleClass(connector)],
    ["Workers", connector.connect],
  ];
  if (resource) figures.push(["Owner", `KafkaConnector ${ownerName({ kind: "KafkaConnector", ...resource })}`]);
  if (resource?.restarts) figures.push(["Automatic restarts", number(resource.restarts)]);

  const element = facts(figures);
  element.classList.add("inline");
  return [
    element,
    resource && resource.health !== "Ready" && notice(tone(resource.health), sentence(resource.message ?? NOT_OBSERVED)),
    resource?.warnings?.map((warning) => notice("warning", warning)),
  ];
}

/** @type {(view: View, connector: Described) => Content} */
function tasks(view, { details, resource, hasWorkers, failure }) {
  const instances = details?.instances.rows ?? resource?.tasks ?? [];
  /** @type {(instance: Instance) => Content} The operator knows the Secrets, so it can keep the rest of a message. */
  const error = ({ id, error }) => error && (resource?.tasks?.find((task) => task.id === id)?.error ?? error);
  /** @type {Column<Instance>[]} */
  const columns = [
    { title: "Instance", cell: instanceName },
    { title: "State", cell: ({ state }) => stateBadge(hasWorkers ? state : "UNKNOWN") },
    { title: "Worker", cell: ({ worker }) => worker ?? UNKNOWN },
    { title: "Error", style: "name minor", cell: error },
  ];

  const traces = instances.flatMap((instance) => {
    const title = `${instanceName(instance)}: stack trace`;
    return instance.trace ? [fold(title, title, copyableLines(instance.trace))] : [];
  });
  if (traces[0]) traces[0].open = true;
  const hidden = ["The messages are hidden, because they may quote a Secret of this connector. ", code("ottla connectors describe --trace"), " shows them."];

  return [
    failure && notice("plain", failure.message),
    instances.length > 0 ? table(columns, instances) : muted("No tasks are reported."),
    details && details.instances.pages > 1 && pager(view, details.instances, "instance"),
    traces.length > 0 && h("div", { class: "card" }, details?.hidesMessages && remark(hidden), traces),
  ];
}

/** @type {(connector: Connector, details: Details) => Content} */
function config({ name, stored }, details) {
  /** @type {Column<[string, string]>[]} */
  const columns = [
    { title: "Key", style: "name literal", cell: ([key]) => key },
    { title: "Value", style: "name literal", cell: ([, value]) => value },
  ];
  const where = stored?.isManaged ? `in KafkaConnector ${name}` : "through Connect's REST API, or adopt the connector with a KafkaConnector";
  return [table(columns, Object.entries(details.config)), remark(`Passwords are hidden. Change the config ${where}.`)];
}

/** @type {(view: View, connector: Connector, details: Details) => HTMLElement} */
function offsets(view, connector, details) {
  if (connectorType(connector) === "sink") {
    const id = details.config["consumer.override.group.id"] ?? `connect-${connector.name}`;
    /** @type {(group: Group) => Content} */
    const render = (group) => [groupOffsets(view, group), remark("These are the offsets of group ", view.link(id, ["groups", id]), ".")];
    return view.live(() => view.call("group", { group: id, page: view.query.page }), render);
  }

  /** @type {Column<SourceOffset>[]} */
  const columns = [
    { title: "Source partition", style: "name literal", cell: ({ partition }) => partition },
    { title: "Offset", style: "name literal", cell: ({ offset }) => offset },
  ];
  /** @type {(page: Page<SourceOffset>) => Content} */
  const render = (page) => (page.count > 0 ? pagedTable(view, columns, page, "source partition") : empty("No offsets", "The connector has committed none yet."));
  const load = () => view.call("connector-offsets", { connect: connector.connect, connector: connector.name, page: view.query.page });
  return view.live(load, render, SOURCE_OFFSETS_REFRESH_MS);
}

/** @type {(view: View, connect: string, name: string) => Content} */
export function connectorPage(view, connect, name) {
  const tab = view.path[3] || "tasks";
  const buttons = h("div", { class: "row" });
  const body = h("div", { class: "stack" });

  /** @type {(connector: Described) => Content} */
  const render = (connector) => {
    const { details } = connector;
    fill(buttons, actionButtons(view, connector));
    // The offsets refresh themselves, so they are built once.
    if (tab === "offsets" && details && !body.hasChildNodes()) body.append(offsets(view, connector, details));

    return [
      summary(connector),
      tabs("Connector", Object.entries(TABS).map(([id, title]) => [view.link(title, ["connect", connect, name, id]), id === tab])),
      tab === "tasks" ? tasks(view, connector) : connector.failure && failure(connector.failure),
      tab === "config" && details && config(connector, details),
    ];
  };
  const load = () => view.call("connector", { connect, connector: name, page: view.query.page });
  return [heading([view.link("Connect", ["connect"]), " / ", name], buttons), view.live(load, render), body];
}
