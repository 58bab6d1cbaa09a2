// The list of topics.

import { h, listed } from "../lib/dom.js";
import { bytes, counted, number, short } from "../lib/format.js";
import { searchBox, toggle } from "../lib/forms.js";
import { pagedTable } from "../lib/tables.js";
import { badge, code, empty, heading, healthBadge, missingGroups, muted, notice, ownerBadge } from "../lib/widgets.js";
import { openCreation } from "./topic-actions.js";
import { topicPage } from "./topic.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Summary } from "./topic.js" */
/** @typedef {Summary & {groups: string[], groupCount: number}} Row */
/** @typedef {Page<Row> & {hidden: number, hasTiered: boolean, ownersFailure: string | null, groupsFailure: string | null}} Topics */

/**
 * @param {View} view
 * @param {boolean} hasTiered Whether any topic is tiered.
 * @returns {Column<Row>[]}
 */
function columns(view, hasTiered) {
  /** @type {Column<Row>} */
  const remote = { title: "Remote size", style: "number", sort: "remote", cell: ({ tiered }) => tiered && bytes(tiered.remoteBytes) };
  /** @type {(topic: Row) => Content} */
  const name = (topic) => [
    view.link(topic.name, ["topics", topic.name]),
    topic.internal && badge("plain", "Internal", `It holds ${topic.internal}`),
    ownerBadge(topic.owner),
  ];
  /** @type {(topic: Row) => Content} */
  const groups = ({ groups, groupCount }) => [
    listed(groups.map((id) => view.link(id, ["groups", id]))),
    groupCount > groups.length && muted(` +${groupCount - groups.length}`),
  ];
  return [
    { title: "Topic", style: "name", sort: "", cell: name },
    { title: "Health", sort: "health", cell: (topic) => healthBadge(topic.health) },
    { title: "Partitions", style: "number", sort: "partitions", cell: (topic) => number(topic.partitionCount) },
    { title: "Replicas", style: "number minor", cell: (topic) => topic.replicas },
    { title: "Offsets", style: "number", sort: "records", cell: (topic) => number(topic.records) },
    { title: hasTiered ? "Local size" : "Size", style: "number", sort: "bytes", cell: (topic) => bytes(topic.bytes) },
    ...(hasTiered ? [remote] : []),
    { title: "Records/s", style: "number", sort: "rate", cell: (topic) => short(topic.rate) },
    { title: "Lag", style: "number", sort: "lag", cell: (topic) => number(topic.lag) },
    { title: "Groups", style: "name minor", cell: groups },
  ];
}

/**
 * @param {View} view
 * @param {Topics} topics
 * @returns {Content}
 */
function render(view, topics) {
  const hidden = topics.hidden > 0 && ` ${counted(topics.hidden, "internal topic")} not shown.`;
  if (topics.count === 0 && view.query.q) return empty("No topic matches", "Change the filter.", hidden);
  if (topics.count === 0) {
    const how = ["Create one with a KafkaTopic, or with ", code("ottla topics create NAME"), "."];
    return empty("No topics yet, or none that your user may see", how, hidden);
  }
  const unlabelled = topics.ownersFailure && notice("warning", `Owners are not labelled: the console ${topics.ownersFailure}`);
  return [unlabelled, missingGroups(topics.groupsFailure), pagedTable(view, columns(view, topics.hasTiered), topics, "topic")];
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function topicsPage(view) {
  if (view.path[1]) return topicPage(view, view.path[1]);
  return [
    heading("Topics", view.writes && h("button", { class: "primary", click: () => openCreation(view) }, "Create a topic")),
    h("div", { class: "row" }, searchBox(view, "Filter topics"), toggle(view, "internal", "Show internal topics")),
    view.live(() => view.call("topics", view.query), (/** @type {Topics} */ topics) => render(view, topics)),
  ];
}
