// One group: its lag, offsets, members and deletion.

import { chart } from "../lib/chart.js";
import { fill, h } from "../lib/dom.js";
import { counted, number, short, UNKNOWN } from "../lib/format.js";
import { confirmationBox, field, openDialog, submit } from "../lib/forms.js";
import { pagedTable, table } from "../lib/tables.js";
import { asFailure } from "../lib/view.js";
import { badge, code, empty, facts, groupBadge, heading, muted, notice, tabs } from "../lib/widgets.js";
import { resetTab } from "./reset.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @typedef {{topic: string, partition: number, committed: Figure, start: Figure, end: Figure, lag: Figure, client: string | null, clientCount: number, error: string | null}} Position */
/** @typedef {{id: string, client: string, host: string, partitions: Figure, active: string[] | null, standby: string[] | null}} Member */
/**
 * @typedef {object} Group
 * @property {string} state
 * @property {string} kind
 * @property {string} assignor
 * @property {number} coordinator
 * @property {Figure} lag
 * @property {string[]} topics
 * @property {Page<Position>} partitions
 * @property {Member[]} members
 * @property {number} memberCount
 * @property {{timeMs: number, lag: Figure}[]} history
 */

/**
 * @param {View} view
 * @param {Group} group
 * @returns {Content}
 */
export function groupOffsets(view, group) {
  if (group.partitions.count === 0) return empty("No offsets", "The group has committed none in the topics that your user may see.");
  /** @type {(position: Position) => Content} */
  const committed = ({ topic, partition, committed, start, end, error }) => {
    if (error) return badge("warning", "Unknown", error);
    if (typeof committed !== "number") return muted("none");
    const link = view.link(number(committed), ["topics", topic, "records"], { from: "offset", at: committed, partition });
    if (committed > (end ?? committed)) return [badge("warning", "Beyond the end", "The group may skip records; reset its offsets"), link];
    return [committed < (start ?? 0) && badge("warning", "Deleted", "The records at this offset were deleted before the group read them"), link];
  };
  /** @type {(position: Position) => boolean} */
  const hasOverhead = ({ committed, start, end, lag }) => typeof lag === "number" && lag < (end ?? 0) - Math.max(committed ?? 0, start ?? 0);
  /** @type {(position: Position) => boolean} */
  const countsWhole = ({ committed, lag }) => committed === null && Boolean(lag);
  const withoutCommit = ["A partition without a committed offset counts whole. Consumers with ", code("auto.offset.reset=latest"), " would skip its records."];
  const isShare = group.kind === "Share";
  const finished = isShare ? "records after the start offset that the group has finished" : "transaction markers and aborted records";
  const first = Math.max(0, group.history.findIndex(({ lag }) => typeof lag === "number"));
  const history = group.history.slice(first).map(({ timeMs, lag }) => ({ timeMs, value: lag }));
  return [
    history.some(({ value }) => typeof value === "number") && chart("Lag over time", history, short, { figure: null }),
    pagedTable(
      view,
      [
        { title: "Topic", style: "name", cell: ({ topic }) => view.link(topic, ["topics", topic]) },
        { title: "Partition", style: "number", cell: (it) => it.partition },
        { title: "Lag", style: "number", cell: (it) => number(it.lag) },
        { title: isShare ? "Start offset" : "Committed offset", style: "number", cell: committed },
        { title: "End offset", style: "number", cell: (it) => number(it.end) },
        { title: "Client", style: "name", cell: (it) => [it.client ?? muted("none"), it.clientCount > 1 && muted(` +${it.clientCount - 1}`)] },
      ],
      group.partitions,
      "partition",
    ),
    group.partitions.rows.some(countsWhole) && h("p", { class: "muted remark" }, withoutCommit),
    group.partitions.rows.some(hasOverhead) && h("p", { class: "muted remark" }, `The lag leaves out ${finished}.`),
  ];
}

/**
 * @param {Group} group
 * @returns {Content}
 */
function members({ kind, members, memberCount }) {
  if (memberCount === 0) return empty("No members", "No consumer of this group is running.");
  /** @type {Column<Member>[]} */
  const tasks = [
    { title: "Active tasks", style: "name", cell: (member) => member.active?.join(", ") || muted("none") },
    { title: "Standby tasks", style: "name", cell: (member) => member.standby?.join(", ") || muted("none") },
  ];
  const list = table(
    [
      { title: "Member", style: "name", cell: (member) => member.id },
      { title: "Client", style: "name", cell: (member) => member.client },
      { title: "Host", cell: (member) => member.host },
      { title: "Partitions", style: "number", cell: (member) => number(member.partitions) },
      ...(kind === "Streams" ? tasks : []),
    ],
    members,
  );
  return [list, memberCount > members.length && muted(`The first ${members.length} of ${memberCount} members are shown.`)];
}

/**
 * @param {View} view
 * @param {string} group
 * @returns {Promise<void>}
 */
async function openDeletion(view, group) {
  const [confirmation, effects] = [confirmationBox(), h("div", { class: "stack", role: "status" })];
  const remove = async () => {
    await view.call("delete-group", { group }, { confirmation: confirmation.value });
    view.go(["groups"]);
  };
  const warning = h("p", {}, "This deletes ", code(group), " from ", code(view.cluster), ". It cannot be undone.");
  openDialog("Delete the group", submit("Delete", "danger"), remove, warning, effects, field("Type the group's name", confirmation));
  try {
    const { offsets, links, kind } = /** @type {{offsets: number, links: string[], kind: string}} */ (await view.call("delete-group-preview", { group }, {}));
    const [noun, config] = kind === "Share" ? ["start offset", "share.auto.offset.reset"] : ["committed offset", "auto.offset.reset"];
    const loss = h("p", {}, `It loses ${counted(offsets, noun)}, so its consumers would start where `, code(config), " says.");
    fill(effects, loss, links.map((link) => notice("warning", `Mirror link ${link} may copy the group from its source again.`)));
  } catch (error) {
    fill(effects, notice("warning", asFailure(error).message));
  }
}

/**
 * @param {View} view
 * @param {string} id
 * @returns {Content}
 */
export function groupPage(view, id) {
  const tab = view.path[2] || "offsets";
  const body = h("div", { class: "stack" });
  const deletion = h("button", { class: "danger", hidden: true, click: () => openDeletion(view, id) }, "Delete the group…");
  const titles = Object.entries({ offsets: "Offsets", members: "Members", reset: "Reset offsets" });
  /** @type {(group: Group) => Content} */
  const render = (group) => {
    deletion.hidden = !view.writes;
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
      tab === "members" ? members(group) : tab !== "reset" && groupOffsets(view, group),
    ];
  };
  return [
    heading([view.link("Groups", ["groups"]), " / ", id], deletion),
    view.live(() => view.call("group", { group: id, page: view.query.page }), render),
    body,
  ];
}
