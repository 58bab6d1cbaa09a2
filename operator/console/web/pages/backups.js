// The backup: its state, the restores of the cluster and of topics, and the recovery points.

import { h } from "../lib/dom.js";
import { bytes, counted, duration, number, sentence, time, UNKNOWN, ZONE, zonedTime } from "../lib/format.js";
import { pager, table } from "../lib/tables.js";
import { badge, card, code, empty, facts, heading, muted, notice, progress } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Tone } from "../lib/widgets.js" */
/** @import { Backup } from "./overview.js" */
/**
 * @typedef {object} Restore
 * @property {string} phase
 * @property {string | null} point
 * @property {Figure} untilMs
 * @property {Figure} partitions
 * @property {Figure} restoredPartitions
 * @property {Figure} totalBytes
 * @property {Figure} restoredBytes
 * @property {string | null} message
 * @property {boolean} isFault
 * @property {string | null} warning
 */
/** @typedef {Restore & {topic: string, source: string}} TopicRestore */
/** @typedef {{backup: Backup, problems: string[], restore: Restore | null, topicRestores: Page<TopicRestore>}} Status */
/**
 * @typedef {object} Point
 * @property {string} name
 * @property {string | null} damage
 * @property {Figure} timeMs
 * @property {Figure} topics
 * @property {Figure} partitions
 * @property {Figure} groups
 * @property {Figure} lackingPartitions
 * @property {boolean} immutable
 * @property {string | null} inconsistency
 * @property {string[]} pins
 */
/** @typedef {{rows: Point[], older: string | null}} Points */
/** @typedef {{absent: "unsupported" | "noBucket" | "oldBrokers" | "denied"}} Absent */

/** A page of points costs requests to the bucket. */
const POINTS_REFRESH_MS = 30000;

/** @type {Record<string, Tone | undefined>} */
const TONES = { Ready: "good", Failing: "bad", Restoring: "info", Drill: "info", Off: "plain" };

/** @type {Column<Point>[]} */
const POINT_COLUMNS = [
  { title: "Point", cell: (point) => code(point.name) },
  { title: "State", cell: pointState },
  { title: `Time (${ZONE})`, cell: (point) => (typeof point.timeMs === "number" ? time(point.timeMs) : UNKNOWN) },
  { title: "Topics", style: "number", cell: (point) => number(point.topics) },
  { title: "Partitions", style: "number minor", cell: (point) => number(point.partitions) },
  { title: "Groups", style: "number minor", cell: (point) => number(point.groups) },
  { title: "Pins", style: "name", cell: (point) => point.pins.join(", ") },
];

/** @type {(point: Point) => Content} */
function pointState({ damage, lackingPartitions, immutable, inconsistency }) {
  if (damage) return badge("bad", "Corrupt");
  if (lackingPartitions) return badge("warning", "Incomplete", `It lacks records of ${counted(lackingPartitions, "partition")}.`);
  if (!immutable) return badge("warning", "Not immutable", "It loses what its logs delete.");
  return inconsistency ? badge("warning", "Not consistent", sentence(inconsistency)) : badge("good", "Complete");
}

/** @type {(backup: Backup, problems: string[]) => Content} */
function backupCard({ state, message, warning, intervalSeconds, erasure }, problems) {
  const isWriting = ["Pending", "Ready", "Failing"].includes(state);
  const isDoubtful = state === "Ready" && problems.length > 0;
  return card(
    ["Backup", isDoubtful ? badge("warning", "Degraded") : badge(TONES[state] ?? "warning", state)],
    h("p", {}, sentence(message), isWriting && muted(` A point is due every ${duration(intervalSeconds)}.`)),
    problems.map((problem) => notice("warning", sentence(problem))),
    warning && notice("warning", sentence(warning)),
    erasure?.state === "Running" && notice("warning", ["An erasure is still running.", ...erasure.remaining.map(sentence)].join(" ")),
  );
}

/** @type {(restore: Restore) => Content} */
function restoreProgress({ partitions, restoredPartitions, totalBytes, restoredBytes }) {
  const figures = facts([
    ["Partitions", `${number(restoredPartitions)} of ${number(partitions)}`],
    ["Records", `${bytes(restoredBytes)} of ${bytes(totalBytes)}`],
  ]);
  if (!totalBytes || typeof restoredBytes !== "number") return figures;
  return [figures, progress("Restored records", restoredBytes, totalBytes)];
}

/** @type {(title: Content, restore: Restore) => Content} */
function restoreCard(title, restore) {
  const { phase, point, untilMs, message, isFault, warning } = restore;
  const isComplete = phase === "Complete";
  const end = typeof untilMs === "number" && `, until ${zonedTime(untilMs)}`;
  return card(
    [title, isComplete ? badge("good", phase) : badge("info", `Phase ${phase}`), isFault && badge("bad", "Stalled")],
    point && h("p", {}, "From recovery point ", code(point), end),
    !isComplete && restoreProgress(restore),
    message && notice(isFault ? "bad" : "info", sentence(message)),
    warning && notice("warning", sentence(warning)),
  );
}

/** @type {(view: View, restore: TopicRestore) => Content} */
function topicRestoreCard(view, restore) {
  const { topic, source, phase } = restore;
  // Clients see the topic only when it is whole.
  const name = phase === "Complete" ? view.link(topic, ["topics", topic]) : topic;
  return restoreCard(h("span", {}, "Restore of topic ", source !== topic && `${source} as `, name), restore);
}

/** @type {(view: View, status: Status | Absent) => Content} */
function showStatus(view, status) {
  if ("absent" in status) {
    if (status.absent === "noBucket") return empty("This cluster has no bucket", code("ottla example backup"), " prints one with a backup.");
    return empty("These brokers have no backups", "Backups need brokers of Ottla 0.3.0 or later.");
  }

  const { backup, problems, restore, topicRestores } = status;
  return [
    backupCard(backup, problems),
    restore && restoreCard("Restore of the cluster", restore),
    topicRestores.rows.map((restore) => topicRestoreCard(view, restore)),
    topicRestores.pages > 1 && pager(view, topicRestores, "topic restore"),
  ];
}

/** @type {(view: View, points: Points | Absent) => Content} */
function showPoints(view, points) {
  if ("absent" in points) {
    // The status explains the other causes.
    if (points.absent !== "oldBrokers") return null;
    return empty("These brokers do not list their recovery points", "Upgrade them, or run ", code("ottla backups list --url BUCKET"), ".");
  }

  /** @type {(label: string, before: string, isOff: boolean) => HTMLElement} */
  const button = (label, before, isOff) => h("button", { "aria-disabled": String(isOff), click: () => isOff || view.change({ before }) }, label);
  const { rows, older } = points;
  const isFirst = !view.query.before;
  const buttons = (older || !isFirst) && [button("Newest", "", isFirst), button("Older", older ?? "", !older)];
  return card(
    "Recovery points",
    rows.map(({ damage }) => damage && notice("bad", sentence(damage))),
    rows.length > 0 ? table(POINT_COLUMNS, rows) : h("p", {}, isFirst ? "The bucket has none." : "The bucket has no older ones."),
    h("div", { class: "pager" }, muted(code("ottla backups restore TOPIC"), " brings a topic back."), buttons),
  );
}

/** @type {(view: View) => Content} */
export function backupsPage(view) {
  /** @type {() => Promise<Status | Absent>} */
  const loadStatus = () => view.call("backup", { page: view.query.page });
  /** @type {() => Promise<Points | Absent>} */
  const loadPoints = () => view.call("recovery-points", { before: view.query.before });
  return [
    heading("Backups"),
    view.live(loadStatus, (status) => showStatus(view, status)),
    view.live(loadPoints, (points) => showPoints(view, points), POINTS_REFRESH_MS),
  ];
}
