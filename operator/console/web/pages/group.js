// One group: its lag, offsets and members.

import { chart } from "../lib/chart.js";
import { h } from "../lib/dom.js";
import { number, short, UNKNOWN } from "../lib/format.js";
import { pagedTable, table } from "../lib/tables.js";
import { badge, empty, facts, groupBadge, heading, muted, tabs } from "../lib/widgets.js";
import { resetTab } from "./reset.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @typedef {{topic: string, partition: number, committed: Figure, start: Figure, end: Figure, lag: Figure, client: string | null}} Position */
/**
 * @typedef {object} Group
 * @property {string} state
 * @property {string} kind
 * @property {string} assignor
 * @property {number} coordinator
 * @property {Figure} lag
 * @property {string[]} topics
 * @property {Page<Position>} partitions
 * @property {{id: string, client: string, host: string, partitions: Figure}[]} members
 * @property {number} memberCount
 * @property {{timeMs: number, lag: Figure}[]} history
 */

/**
 * @param {View} view
 * @param {Group} group
 * @returns {Content}
 */
function offsets(view, group) {
  if (group.partitions.count === 0) return empty("No offsets", "The group has committed none in the topics that your user may see.");
  /** @type {(position: Position) => Content} */
  const committed = ({ topic, partition, committed, start }) => {
    if (typeof committed !== "number") return UNKNOWN;
    const link = view.link(number(committed), ["topics", topic, "records"], { from: "offset", at: committed, partition });
    return [committed < (start ?? 0) && badge("warning", "Deleted", "The records at this offset were deleted before the group read them"), link];
  };
  const history = group.history.map(({ timeMs, lag }) => ({ timeMs, value: lag }));
  return [
    history.some(({ value }) => typeof value === "number") && chart("Lag", history, short),
    pagedTable(
      view,
      [
        { title: "Topic", style: "name", cell: ({ topic }) => view.link(topic, ["topics", topic]) },
        { title: "Partition", style: "number", cell: (it) => it.partition },
        { title: "Committed offset", style: "number", cell: committed },
        { title: "End offset", style: "number", cell: (it) => number(it.end) },
        { title: "Lag", style: "number", cell: (it) => number(it.lag) },
        { title: "Client", style: "name", cell: (it) => it.client ?? muted("none") },
      ],
      group.partitions,
      "partition",
    ),
  ];
}

/**
 * @param {Group} group
 * @returns {Content}
 */
function members({ members, memberCount }) {
  if (memberCount === 0) return empty("No members", "No consumer of this group is running.");
  const list = table(
    [
      { title: "Member", style: "name", cell: (member) => member.id },
      { title: "Client", style: "name", cell: (member) => member.client },
      { title: "Host", cell: (member) => member.host },
      { title: "Partitions", style: "number", cell: (member) => number(member.partitions) },
    ],
    members,
  );
  return [list, memberCount > members.length && muted(`The first ${members.length} of ${memberCount} members are shown.`)];
}

/**
 * @param {View} view
 * @param {string} id
 * @returns {Content}
 */
export function groupPage(view, id) {
  const tab = view.path[2] || "offsets";
  const body = h("div", { class: "stack" });
  const titles = Object.entries({ offsets: "Offsets", members: "Members", reset: "Reset offsets" });
  /** @type {(group: Group) => Content} */
  const render = (group) => {
    if (tab === "reset" && !body.hasChildNodes()) body.append(resetTab(view, id, group.topics));
    const summary = facts([
      ["State", groupBadge(group.state)],
      ["Lag", number(group.partitions.count > 0 ? group.lag : null)],
      ["Members", number(group.memberCount)],
      ["Protocol", group.kind],
      ["Assignor", group.assignor || UNKNOWN],
      ["Coordinator", `Broker ${group.coordinator}`],
    ]);
    summary.classList.add("small");
    return [
      summary,
      tabs("Group", titles.map(([name, title]) => [view.link(title, ["groups", id, name]), name === tab])),
      tab === "members" ? members(group) : tab !== "reset" && offsets(view, group),
    ];
  };
  return [
    heading([view.link("Groups", ["groups"]), " / ", id]),
    view.live(() => view.call("group", { group: id, page: view.query.page }), render),
    body,
  ];
}
