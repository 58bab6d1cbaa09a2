// The overview: health with all problems, the bootstrap address, totals, and the last minutes of throughput and lag.

import { chart } from "../lib/chart.js";
import { fill, h } from "../lib/dom.js";
import { bytes, counted, duration, number, short, UNKNOWN, zonedTime } from "../lib/format.js";
import { table } from "../lib/tables.js";
import { asFailure } from "../lib/view.js";
import { card, code, empty, facts, heading, missingGroups, muted, notice, progress } from "../lib/widgets.js";
import { healthAndProblems } from "./overview/problems.js";
import { bootstrapAddress } from "./overview/snippets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Tone } from "../lib/widgets.js" */
/** @import { Operator } from "./changes.js" */
/** @import { Problem } from "./overview/problems.js" */
/** @import { Listener } from "./overview/snippets.js" */
/** @typedef {{timeMs: number, records: Figure, bytes: Figure, lag: Figure, isEstimate: boolean}} Point */
/**
 * @typedef {object} Restore
 * @property {string} phase
 * @property {Figure} pointTimeMs
 * @property {Figure} partitions
 * @property {Figure} restoredPartitions
 * @property {Figure} downloadBytes
 * @property {Figure} downloadedBytes
 * @property {string | null} warning
 */
/**
 * @typedef {object} Backup
 * @property {string} state
 * @property {string} message
 * @property {string | null} reason
 * @property {Figure} ageSeconds
 * @property {number} intervalSeconds
 * @property {boolean} immutable
 * @property {{state: string, remaining: string[]} | null} erasure
 * @property {Figure} verifiedAgeSeconds
 * @property {string | null} warning
 * @property {Restore | null} restore
 */
/**
 * @typedef {object} Overview
 * @property {{level: Tone, message: string}} health
 * @property {Problem[]} problems
 * @property {number} problemCount
 * @property {Listener[]} listeners
 * @property {{known: Figure, isPartial: boolean}} lag
 * @property {string} clusterId
 * @property {number} brokers
 * @property {number} activeBrokers
 * @property {number} topics
 * @property {number} partitions
 * @property {Figure} groups
 * @property {Figure} bytes
 * @property {Figure} reassigning
 * @property {Backup | null} backup
 * @property {Point[]} history
 * @property {[string, number][]} busiest
 * @property {[string, Figure][]} slowest
 * @property {string | null} groupsFailure
 * @property {Operator | null} operator
 */

/** @typedef {{policy: string, action: string, topic: string | null, detail: string}} Violation */
/** @typedef {{violations: Violation[] | null, error: string | null}} Policies */

const VIOLATIONS_SHOWN_MAX = 50;
/** Checking the policies reads the configs of every topic that they cover. */
const POLICIES_REFRESH_MS = 30_000;

/**
 * @param {View} view
 * @param {Overview} overview
 * @returns {Content}
 */
function inProgress(view, { operator, reassigning }) {
  const link = view.link("See the changes", ["changes"]);
  if (operator?.plan) return notice("info", "The operator has planned changes. ", link);
  return Boolean(reassigning) && notice("info", `Reassigning ${counted(reassigning ?? 0, "partition")}. `, link);
}

/**
 * @param {Backup} backup
 * @returns {Content}
 */
function recovery({ state, message, reason, restore }) {
  const from = typeof restore?.pointTimeMs === "number" ? ` from the recovery point of ${zonedTime(restore.pointTimeMs)}` : "";
  if (state === "Drill") return notice("info", `This cluster is a drill, restored${from}. It only reads the bucket, and has no backup.`);
  if (state !== "Restoring" || !restore) return Boolean(reason) && state !== "Failing" && notice("info", `Backup: ${message}.`);
  const { phase, partitions, restoredPartitions, downloadBytes, downloadedBytes } = restore;
  const figures = `${number(restoredPartitions)} of ${number(partitions)} partitions, ${bytes(downloadedBytes)} of ${bytes(downloadBytes)} downloaded. `;
  const isKnown = typeof partitions === "number" && typeof restoredPartitions === "number";
  return notice("info", `Restoring${from}: phase ${phase}. `, isKnown && [figures, progress("Restored partitions", restoredPartitions, partitions)]);
}

/**
 * @param {Backup | null} backup
 * @returns {[string, Content][]}
 */
function newestPoint(backup) {
  if (!backup || !["Pending", "Ready", "Failing"].includes(backup.state)) return [];

  /** @type {(seconds: Figure) => string} */
  const age = (seconds) => (typeof seconds === "number" ? `${duration(seconds)} ago` : "None yet");
  return [
    ["Newest recovery point", age(backup.ageSeconds)],
    ["Newest verified point", backup.immutable ? age(backup.verifiedAgeSeconds) : "Not verified"],
  ];
}

/**
 * @param {Overview} overview
 * @returns {Content}
 */
function charts({ history: points, lag }) {
  // The time before the first record says nothing.
  const history = points.slice(Math.max(0, points.findIndex((point) => !point.isEstimate || point.records) - 1));
  /** @type {(key: "bytes" | "lag") => {timeMs: number, value: Figure}[]} */
  const series = (key) => history.map((point) => ({ timeMs: point.timeMs, value: point[key] }));
  /** @type {(format: (value: Figure) => string) => (value: Figure) => string} */
  const perSecond = (format) => (value) => (typeof value === "number" ? `${format(value)}/s` : UNKNOWN);
  const isMeasured = history.some((point) => typeof point.records === "number" && !point.isEstimate);
  const lagFigure = lag.isPartial && lag.known ? `at least ${number(lag.known)}` : number(lag.known);
  const all = [
    chart("Records in", history.map((point) => ({ ...point, value: point.records })), perSecond(short)),
    chart("Bytes in", series("bytes"), perSecond(bytes), { unitBase: 1024, whenEmpty: isMeasured ? "This needs Describe on the cluster." : undefined }),
    chart("Consumer lag", series("lag"), short, { figure: lagFigure, whenEmpty: "Some offsets are unknown." }),
  ];
  const hasEstimate = history.some((point) => point.isEstimate);
  const remark = "The console measures while it is open. The dashed line is the time before, from the records' timestamps.";
  return [h("div", { class: "columns" }, all), hasEstimate && h("p", { class: "muted remark" }, remark)];
}

/**
 * @param {View} view
 * @param {string} page
 * @param {[string, string]} titles
 * @param {[string, Figure][]} rows
 * @param {string} whenEmpty
 * @returns {Content}
 */
function ranking(view, page, [name, figure], rows, whenEmpty) {
  if (rows.length === 0) return h("p", {}, muted(whenEmpty));
  return table(
    [
      { title: name, style: "name", cell: ([id]) => view.link(id, [page, id]) },
      { title: figure, style: "number", cell: ([, value]) => (page === "groups" ? number(value) : short(value)) },
    ],
    rows,
  );
}

/**
 * @param {View} view
 * @param {Policies} policies
 * @returns {Content}
 */
function policyViolations(view, { violations, error }) {
  if (!violations) return notice("warning", `The violations are unknown: ${error}.`);
  if (violations.length === 0) return h("p", {}, muted("No topic that your user may see violates a policy."));

  const omitted = violations.length - VIOLATIONS_SHOWN_MAX;
  return [
    table(
      [
        { title: "Topic", style: "name", cell: ({ topic }) => (topic ? view.link(topic, ["topics", topic]) : muted("All together")) },
        { title: "Policy", cell: ({ policy, action }) => `${policy} (${action})` },
        { title: "Violation", cell: ({ detail }) => detail },
      ],
      violations.slice(0, VIOLATIONS_SHOWN_MAX),
    ),
    omitted > 0 && h("p", {}, `${number(omitted)} more are listed by `, code("ottla status -b HOST:PORT -o wide"), "."),
  ];
}

/**
 * @param {View} view
 * @param {Overview} overview
 * @param {Policies | null} policies
 * @returns {Content[]}
 */
function render(view, overview, policies) {
  const last = overview.history.at(-1);
  const idle = typeof last?.records === "number" && !last.isEstimate ? "No records are arriving." : "The rates are not known yet.";
  const noGroups = overview.groupsFailure ? "The lag is not known." : "No group reads a topic.";
  const details = [
    h("div", { class: "stack" }, charts(overview)),
    h(
      "div",
      { class: "columns" },
      card("Busiest topics", ranking(view, "topics", ["Topic", "Records/s"], overview.busiest, idle)),
      card("Groups with the most lag", ranking(view, "groups", ["Group", "Lag"], overview.slowest, noGroups), missingGroups(overview.groupsFailure)),
    ),
  ];
  const start = ["Create one on the page ", view.link("Topics", ["topics"]), ", with a KafkaTopic, or with ", code("ottla topics create NAME")];
  return [
    healthAndProblems(view, overview),
    overview.backup && recovery(overview.backup),
    inProgress(view, overview),
    facts([
      ["Brokers", view.link(`${overview.activeBrokers} of ${overview.brokers}`, ["brokers"])],
      ["Topics", view.link(number(overview.topics), ["topics"])],
      ["Partitions", number(overview.partitions)],
      ["Groups", view.link(number(overview.groups), ["groups"])],
      ["Data, without replicas", bytes(overview.bytes)],
      ...newestPoint(overview.backup),
    ]),
    overview.topics > 0 ? details : empty("No topics yet, or none that your user may see", start, "."),
    policies && card("Topic policies", policyViolations(view, policies)),
    h("p", { class: "muted remark" }, `Cluster id ${overview.clusterId}`),
  ];
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function overviewPage(view) {
  /** @type {Policies | null} */
  let policies = null;
  let policiesDueAt = 0;

  const loadPolicies = async () => {
    policiesDueAt = Infinity;
    try {
      policies = await view.call("topic-policies");
    } catch (thrown) {
      policies &&= { violations: null, error: asFailure(thrown).message };
    }
    policiesDueAt = Date.now() + POLICIES_REFRESH_MS;
  };

  const load = async () => {
    // The health does not wait for the policies, which appear with a later refresh if they are slow.
    if (Date.now() >= policiesDueAt) loadPolicies();
    /** @type {Overview} */
    const overview = await view.call("overview");
    return { overview, policies };
  };

  const bootstrap = h("div", { class: "row bootstrap" });
  /** @type {(data: {overview: Overview, policies: Policies | null}) => Content} */
  const show = (data) => {
    fill(bootstrap, bootstrapAddress(data.overview.listeners));
    return render(view, data.overview, data.policies);
  };
  return [heading("Overview", bootstrap), view.live(load, show)];
}
