// The list of groups.

import { h, listed } from "../lib/dom.js";
import { number } from "../lib/format.js";
import { searchBox } from "../lib/forms.js";
import { pagedTable } from "../lib/tables.js";
import { badge, code, empty, groupBadge, heading, muted, ownerBadge } from "../lib/widgets.js";
import { groupPage } from "./group.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Owner } from "../lib/widgets.js" */
/** @typedef {{id: string, owner: Owner | null, state: string, kind: string, protocol: string, topics: string[], topicCount: number, isKnown: boolean, lag: Figure}} Row */

/**
 * @param {View} view
 * @param {Page<Row>} groups
 * @returns {Content}
 */
function render(view, groups) {
  if (groups.count === 0 && view.query.q) return empty("No group matches", "Change the filter.");
  if (groups.count === 0) {
    return empty("No groups yet, or none that your user may see", "Start a consumer, such as ", code("ottla consume TOPIC --group NAME"), ".");
  }
  /** @type {(group: Row) => Content} */
  const topics = ({ topics, topicCount, isKnown }) => [
    listed(topics.map((name) => view.link(name, ["topics", name]))),
    topicCount > topics.length && muted(` +${topicCount - topics.length}`),
    !isKnown && badge("warning", "Unknown", "Its offsets or members could not be read"),
  ];
  return pagedTable(
    view,
    [
      { title: "Group", style: "name", sort: "", cell: ({ id, owner }) => [view.link(id || muted("empty id"), ["groups", id]), ownerBadge(owner)] },
      { title: "State", sort: "state", cell: (group) => groupBadge(group.state) },
      { title: "Type", style: "minor", cell: ({ kind, protocol }) => [kind, protocol && !["consumer", kind.toLowerCase()].includes(protocol) && muted(` ${protocol}`)] },
      { title: "Topics", style: "name", cell: topics },
      { title: "Lag", style: "number", sort: "lag", cell: (group) => number(group.topicCount > 0 ? group.lag : null) },
    ],
    groups,
    "group",
  );
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function groupsPage(view) {
  if (view.path[1] !== undefined) return groupPage(view, view.path[1]);
  return [
    heading("Groups"),
    h("div", { class: "row" }, searchBox(view, "Filter groups")),
    view.live(() => view.call("groups", view.query), (/** @type {Page<Row>} */ groups) => render(view, groups)),
  ];
}
