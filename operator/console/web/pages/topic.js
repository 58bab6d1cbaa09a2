// One topic: its figures, and its tabs.

import { h, listed } from "../lib/dom.js";
import { bytes, duration, exactDuration, number, short, UNKNOWN } from "../lib/format.js";
import { pagedTable, table } from "../lib/tables.js";
import { badge, empty, facts, heading, healthBadge, missingGroups, muted, notice, ownerName, riskNotices, tabs } from "../lib/widgets.js";
import { aclList } from "./access.js";
import { clientList } from "./clients.js";
import { configsTab } from "./configs.js";
import { produceTab } from "./produce.js";
import { recordTab } from "./record.js";
import { recordsTab } from "./records.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Owner } from "../lib/widgets.js" */
/** @typedef {{remoteBytes: Figure, uploadLagBytes: Figure, uploadLagSeconds: Figure, problem: string | null}} Tiered */
/**
 * @typedef {object} Summary
 * @property {string} name
 * @property {number} partitionCount
 * @property {number} replicas
 * @property {string} health
 * @property {Figure} records
 * @property {Figure} bytes
 * @property {Tiered | null} tiered
 * @property {Figure} rate
 * @property {Figure} lag
 * @property {string | null} internal What it holds.
 * @property {Owner | null} owner
 */
/**
 * @typedef {object} Partition
 * @property {string} topic
 * @property {number} partition
 * @property {number | null} leader
 * @property {number[]} replicas
 * @property {number[]} isr
 * @property {number[]} adding
 * @property {number[]} removing
 * @property {string} health
 * @property {Figure} start
 * @property {Figure} end
 * @property {Figure} bytes
 * @property {Tiered | null} tiered
 */
/** @typedef {{partitions: Page<Partition>, groups: [string, Figure][], hasRegistry: boolean, isKubernetes: boolean}} Details */
/** @typedef {{groupsFailure: string | null, ownersFailure: string | null, warnings: string[] | null}} Caveats */
/** @typedef {{ms: Figure, bytes: Figure, deletes: boolean, compacts: boolean}} Retention Without a limit, its figure is null. */
/** @typedef {Summary & Details & Caveats & {retention: Retention | null}} Topic */

/** @type {[string, (tiered: Tiered) => string][]} */
const TIERED = [
  ["Remote size", (it) => bytes(it.remoteBytes)],
  ["Upload lag", (it) => bytes(it.uploadLagBytes) + (it.uploadLagSeconds ? ` (${duration(it.uploadLagSeconds)})` : "")],
];

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
function partitions(view, topic) {
  /** @type {Column<Partition>[]} */
  const remote = topic.tiered ? TIERED.map(([title, figure]) => ({ title, style: "number", cell: (it) => it.tiered && figure(it.tiered) })) : [];
  return pagedTable(
    view,
    [
      { title: "Partition", cell: ({ partition }) => view.link(partition, ["topics", topic.name, "records"], { partition }) },
      { title: "Health", cell: (it) => [healthBadge(it.health), it.adding.length + it.removing.length > 0 && badge("info", "Reassigning")] },
      { title: "Leader", cell: (it) => it.leader ?? UNKNOWN },
      { title: "Replicas", cell: (it) => listed(it.replicas) },
      { title: "In sync", cell: (it) => listed(it.isr) },
      { title: "Start offset", style: "number", cell: (it) => number(it.start) },
      { title: "End offset", style: "number", cell: (it) => number(it.end) },
      { title: topic.tiered ? "Local size" : "Size", style: "number", cell: (it) => bytes(it.bytes) },
      ...remote,
    ],
    topic.partitions,
    "partition",
  );
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
function groups(view, topic) {
  const missing = missingGroups(topic.groupsFailure);
  const none = "A group that your user may see appears here once it is assigned a partition or commits an offset.";
  if (topic.groups.length === 0) return missing || empty("No group reads this topic", none);
  const list = table(
    [
      { title: "Group", style: "name", cell: ([id]) => view.link(id, ["groups", id]) },
      { title: "Lag in this topic", style: "number", cell: ([, lag]) => number(lag) },
    ],
    topic.groups,
  );
  const isUnknown = topic.groups.some(([, lag]) => lag === null);
  return [missing, list, isUnknown && muted("A lag is unknown until the group commits an offset in the topic, while an offset is beyond the end, and while a leader does not respond.")];
}

/** @type {Record<string, [string, (view: View, topic: Topic) => Content]>} */
const TABS = {
  records: ["Records", recordsTab],
  produce: ["Produce", produceTab],
  partitions: ["Partitions", partitions],
  configs: ["Configs", configsTab],
  groups: ["Groups", groups],
  clients: ["Clients", (view, topic) => clientList(view, topic.name)],
  acls: ["ACLs", (view, topic) => aclList(view, { topic: topic.name })],
};

/**
 * @param {Retention | null} retention It is unknown to a user who may not describe the topic's configs.
 * @returns {[string, Content][]}
 */
function retentionFacts(retention) {
  if (!retention) return [["Retention", UNKNOWN], ["Cleanup policy", UNKNOWN]];

  const age = typeof retention.ms === "number" && exactDuration(retention.ms);
  const size = typeof retention.bytes === "number" && `${bytes(retention.bytes)} per partition`;
  const withoutLimits = retention.compacts ? "Latest value of each key" : "Unlimited";
  const policies = [retention.compacts && "compact", retention.deletes && "delete"];
  return [
    ["Retention", [age, size].filter(Boolean).join(" or ") || withoutLimits],
    ["Cleanup policy", policies.filter(Boolean).join(", ") || "none"],
  ];
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
function summary(view, { owner, tiered, ...topic }) {
  /** @type {[string, Content][]} */
  const remote = tiered ? TIERED.map(([label, figure]) => [label, figure(tiered)]) : [];
  const ownerText = owner && `${owner.kind} ${ownerName(owner)}`;
  const ownerLink = owner?.kind === "KafkaMirrorLink" ? view.link(ownerText, ["links"]) : ownerText;
  const element = facts([
    ["Health", healthBadge(topic.health)],
    ["Partitions", number(topic.partitionCount)],
    ["Replicas", topic.replicas],
    ...retentionFacts(topic.retention),
    ["Offsets", number(topic.records)],
    [tiered ? "Local size" : "Size", bytes(topic.bytes)],
    ...remote,
    ["Records/s", short(topic.rate)],
    ["Owner", ownerLink ?? (topic.internal ? "Internal" : topic.ownersFailure ? badge("warning", "Unknown", `The console ${topic.ownersFailure}`) : UNKNOWN)],
  ]);
  element.classList.add("inline");
  return element;
}

/**
 * @param {View} view
 * @param {string} name
 * @returns {Content}
 */
export function topicPage(view, name) {
  const tab = view.path[2] || "records";
  const own = tab === "record" ? "records" : tab;
  const body = h("div", { class: "stack" });
  const isLive = tab === "partitions" || tab === "groups";
  /** @type {(topic: Topic) => Content} */
  const content = (topic) =>
    (tab === "record" ? recordTab : Object.entries(TABS).find(([id]) => id === tab)?.[1][1])?.(view, topic) ??
    empty("Not found", "A topic has no such tab.");
  /** @type {(topic: Topic) => Content} */
  const render = (topic) => {
    // A tab with a form is built once.
    if (!isLive && !body.hasChildNodes()) body.append(h("div", { class: "stack" }, content(topic)));
    const links = tabs("Topic", Object.entries(TABS).map(([id, [title]]) => [view.link(title, ["topics", name, id]), id === own]));
    const problem = topic.tiered?.problem && notice("warning", h("strong", {}, "Tiered storage: "), `${topic.tiered.problem}.`);
    return [summary(view, topic), problem, riskNotices(topic.warnings ?? []), links, isLive && content(topic)];
  };
  return [
    heading([view.link("Topics", ["topics"]), " / ", name]),
    view.live(() => view.call("topic", { topic: name, page: view.query.page }), render),
    body,
  ];
}
