// Changes in progress: the operator's plan, a rolling restart, and partition reassignments.

import { h, listed } from "../lib/dom.js";
import { bytes, counted, duration, UNKNOWN } from "../lib/format.js";
import { pagedTable, table } from "../lib/tables.js";
import { badge, card, code, heading, muted, notice, progress } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Refusal, Tone } from "../lib/widgets.js" */
/** @typedef {{replicas: number, leaders: number, bytes: number, volumePercent?: number, bytesPerSecond?: number}} Load */
/** @typedef {{id: number, before: Load, after: Load}} BrokerLoads */
/** @typedef {{message: string, partitions: number, names: string[]}} MoveReason */
/**
 * @typedef {object} Plan
 * @property {string[]} [withoutRestart]
 * @property {{partitions: number, names?: string[], bytes?: number, seconds?: number, reasons?: MoveReason[], brokers?: BrokerLoads[]}} [moves]
 * @property {string[]} [unavailable]
 * @property {string[]} [clients]
 */
/**
 * @typedef {object} Operator
 * @property {string} health
 * @property {string} reason
 * @property {string} message
 * @property {{type: string, message: string}[]} conditions
 * @property {Plan | null} plan
 * @property {{warnings?: string[]} | null} balancing
 * @property {string[]} notShown
 * @property {{mode: string}} [external]
 */
/** @typedef {{id: number, state: string, pod: string | null, podState: string | null, reasons: string[], replicas: number, outOfSync: number}} Node */
/** @typedef {[number, number] | null} Copied */
/** @typedef {{topic: string, partition: number, from: number[], to: number[], progress: Copied}} Move */
/**
 * @typedef {object} Changes
 * @property {Node[]} nodes
 * @property {Operator | null} operator
 * @property {Refusal | null} operatorFailure
 * @property {(Page<Move> & {progress: Copied}) | null} reassignments
 * @property {Refusal | null} reassignmentsFailure
 */

/** @type {Record<string, [Tone, string]>} */
const STATES = {
  ready: ["good", "Ready"],
  waiting: ["plain", "Waiting to restart"],
  down: ["warning", "Restarting or down"],
  catchingUp: ["info", "Catching up"],
};

/**
 * @param {BrokerLoads[]} brokers
 * @returns {Content}
 */
function loads(brokers) {
  /** @type {(key: keyof Load, format: (value: number) => string) => (broker: BrokerLoads) => Content} */
  const change = (key, format) => (broker) => {
    const [before, after] = [broker.before[key], broker.after[key]];
    return before === undefined || after === undefined ? UNKNOWN : `${format(before)} → ${format(after)}`;
  };
  return table(
    [
      { title: "Broker", style: "name", cell: (broker) => broker.id },
      { title: "Replicas", cell: change("replicas", String) },
      { title: "Leaders", cell: change("leaders", String) },
      { title: "Size", cell: change("bytes", bytes) },
      { title: "Volumes used", cell: change("volumePercent", (percent) => `${percent}%`) },
      { title: "Traffic", cell: change("bytesPerSecond", (rate) => `${bytes(rate)}/s`) },
    ],
    brokers,
  );
}

/**
 * @param {Operator} operator
 * @returns {Content}
 */
function plan({ health, reason, message, plan, balancing, conditions, notShown, external }) {
  const moves = plan?.moves;
  const eta = moves?.seconds ? `, for at least ${duration(moves.seconds)}` : "";
  const steps = [
    ...(plan?.withoutRestart ?? []),
    ...(moves ? [`Reassign ${counted(moves.partitions, "partition")}: ${bytes(moves.bytes)} to copy${eta}.`] : []),
    ...(moves?.reasons ?? []).map((it) => `Because ${it.message}: ${it.names.join("; ")}`),
    ...(balancing?.warnings ?? []).map((warning) => `Stays uneven: ${warning}`),
    ...(plan?.unavailable ?? []).map((partitions) => `Unavailable during a restart: ${partitions}`),
    ...(plan?.clients ?? []).map((effect) => `Clients: ${effect}`),
    ...conditions.filter((condition) => condition.message !== message).map((condition) => `${condition.type}: ${condition.message}`),
    ...notShown.map((what) => `Not shown: ${what}`),
  ];
  const tone = health === "Ready" ? "good" : ["Stalled", "Unavailable"].includes(health) ? "bad" : "info";
  return card(
    ["The operator's plan", badge(tone, health), reason !== health && badge("plain", reason)],
    h("p", {}, message),
    steps.length > 0 && h("ul", {}, steps.map((step) => h("li", {}, step))),
    moves?.brokers && loads(moves.brokers),
    !plan && h("p", {}, muted(external ? "This is an external cluster: the operator neither restarts nor scales its brokers." : "No change is planned.")),
  );
}

/**
 * @param {Changes} changes
 * @returns {Content}
 */
function restart({ nodes, operator }) {
  const ready = nodes.filter((node) => node.state === "ready").length;
  /** @type {(node: Node) => Content} */
  const state = ({ state, podState }) => [badge(...(STATES[state] ?? ["plain", state])), state === "down" && podState !== "Ready" && muted(podState)];
  /** @type {(node: Node) => Content} */
  const inSync = ({ state, replicas, outOfSync }) =>
    replicas > 0 && (state !== "down" || outOfSync > 0) ? [progress("Replicas in sync", replicas - outOfSync, replicas), ` ${replicas - outOfSync} of ${replicas}`] : UNKNOWN;
  const text = `${ready} of ${counted(nodes.length, "node")} ${ready === 1 ? "is" : "are"} ready${operator && !operator.external ? " and up to date" : ""}.`;
  return card(
    "Rolling restart",
    h("p", { class: "row" }, ready < nodes.length ? progress("Nodes that are ready", ready, nodes.length) : "No restart is in progress.", h("span", {}, text)),
    table(
      [
        { title: "Node", style: "name", cell: (node) => [node.id, node.pod && muted(` ${node.pod}`)] },
        { title: "State", cell: state },
        { title: "Replicas in sync", cell: inSync },
        { title: "Reasons to restart", style: "name", cell: (node) => node.reasons.join("; ") || UNKNOWN },
      ],
      nodes,
    ),
  );
}

/** @type {(copied: Copied) => Content} */
const copiedBytes = (copied) => (copied ? [progress("Bytes copied", ...copied), ` ${bytes(copied[0])} of ${bytes(copied[1])}`] : UNKNOWN);

/**
 * @param {View} view
 * @param {Changes} changes
 * @returns {Content}
 */
function moves(view, { reassignments, reassignmentsFailure }) {
  if (!reassignments) return notice("warning", reassignmentsFailure?.message);
  if (reassignments.count === 0) return h("p", {}, "No partition is being reassigned.");
  return [
    h("p", {}, copiedBytes(reassignments.progress)),
    pagedTable(
      view,
      [
        { title: "Partition", style: "name", cell: ({ topic, partition }) => view.link(`${topic}-${partition}`, ["topics", topic, "partitions"]) },
        { title: "From brokers", cell: (move) => listed(move.from) },
        { title: "To brokers", cell: (move) => listed(move.to) },
        { title: "Copied", cell: (move) => copiedBytes(move.progress) },
      ],
      reassignments,
      "partition",
    ),
  ];
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function changesPage(view) {
  const without = h("p", { class: "muted remark" }, "The operator's plan appears here for a cluster on Kubernetes: see ", code("ottla console --help"), ".");
  /** @type {(changes: Changes) => Content} */
  const render = (changes) => [
    changes.operator && plan(changes.operator),
    changes.operatorFailure && card("The operator's plan", notice("warning", changes.operatorFailure.message)),
    restart(changes),
    card("Partition reassignment", moves(view, changes)),
    !changes.operator && !changes.operatorFailure && without,
  ];
  return [heading("Changes"), view.live(() => view.call("changes", view.query), render)];
}
