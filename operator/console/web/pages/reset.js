// Resets a group's offsets. Only what a preview has shown can be committed.

import { fill, h } from "../lib/dom.js";
import { counted, UNKNOWN } from "../lib/format.js";
import { field, form, positionField, readOnlyNotice, select, submit } from "../lib/forms.js";
import { table } from "../lib/tables.js";
import { card, muted, notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { View } from "../lib/view.js" */
/** @typedef {{topic: string, partition: number, from: string | null, to: string, remark: string | null}} Change */
/** @typedef {{changes: Change[], memberCount: number, kind: string}} Preview */

const ROWS_MAX = 1000;

/** @type {(change: Change) => bigint} */
const shift = ({ from, to }) => BigInt(to) - BigInt(from ?? to);

/**
 * @param {bigint} again
 * @param {bigint} skipped
 * @returns {string}
 */
function effect(again, skipped) {
  const parts = [again > 0 && `reads ${counted(Number(again), "offset")} again`, skipped > 0 && `skips ${counted(Number(skipped), "offset")}`];
  return parts.filter(Boolean).join(" and ");
}

/**
 * @param {View} view
 * @param {string} group
 * @param {Preview} preview
 * @param {HTMLElement} place
 * @returns {Content}
 */
function render(view, group, { changes, memberCount, kind }, place) {
  /** @type {(sign: bigint) => bigint} */
  const sum = (sign) => changes.map((change) => shift(change) * sign).reduce((all, one) => (one > 0 ? all + one : all), 0n);
  const commit = async () => {
    await view.call("reset", { group }, { changes });
    fill(place, notice("good", `Reset the offsets of ${counted(changes.length, "partition")}.`));
    place.focus();
    view.refresh();
  };
  const rows = table(
    [
      { title: "Topic", style: "name", cell: (change) => change.topic },
      { title: "Partition", style: "number", cell: (change) => change.partition },
      { title: kind === "Share" ? "Start offset" : "Committed", style: "number", cell: (change) => change.from ?? UNKNOWN },
      { title: "New", style: "number", cell: (change) => change.to },
      { title: "Effect", cell: (change) => [effect(-shift(change), shift(change)), change.remark && muted(` (${change.remark})`)] },
    ],
    changes.slice(0, ROWS_MAX),
  );
  const hasMembers = notice("warning", `The group has ${counted(memberCount, "member")}. Stop its consumers, and preview again.`);
  const button = submit(`Reset ${counted(changes.length, "partition")} on ${view.cluster}`, "danger");
  return card(
    "Preview",
    h("p", {}, `Nothing has changed yet. After the reset, the group ${effect(sum(-1n), sum(1n)) || "continues at these offsets"}.`),
    kind === "Share" && h("p", {}, "It delivers every record from the new offsets on, including those that it has accepted or rejected."),
    rows,
    changes.length > ROWS_MAX && muted(`The first ${ROWS_MAX} partitions are shown.`),
    !view.writes ? readOnlyNotice() : memberCount > 0 ? hasMembers : form("stack", commit, h("div", {}, button)),
  );
}

/**
 * @param {View} view
 * @param {string} group
 * @param {string[]} topics
 * @returns {HTMLElement}
 */
export function resetTab(view, group, topics) {
  const { query } = view;
  const topic = h("input", { list: "topics", placeholder: "all with offsets", autocomplete: "off", value: query.topic });
  const known = h("datalist", { id: "topics" }, topics.map((value) => h("option", { value })));
  const partition = h("input", { type: "number", min: 0, placeholder: "all", value: query.partition });
  const to = select([["earliest", "The start"], ["latest", "The end"], ["time", "A time"], ["offset", "An offset"], ["shift", "A shift"]], query.to);
  const at = positionField(to, { time: "Local time", offset: "Offset", shift: "Offsets; negative goes back" }, query.at ?? "");
  const place = h("div", { tabindex: -1 });
  let edits = 0;
  const preview = async () => {
    const [parameters, before] = [{ topic: topic.value.trim(), partition: partition.value, to: to.value, at: at.value() }, edits];
    fill(place);
    view.change(parameters, "replaceState");
    const shown = /** @type {Preview} */ (await view.call("reset-preview", { ...parameters, group }, {}));
    if (edits === before) fill(place, render(view, group, shown, place));
  };
  const controls = form("row controls", preview, field("Topic", topic), field("Partition", partition, "narrow"), field("Reset to", to), at.element, submit("Preview"));
  controls.addEventListener("input", () => {
    edits += 1;
    fill(place);
  });
  if (query.to) queueMicrotask(() => controls.requestSubmit());
  return h("div", { class: "stack" }, controls, known, place);
}
