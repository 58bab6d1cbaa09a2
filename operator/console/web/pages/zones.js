// The card with the bytes between zones, on the page of brokers.

import { h } from "../lib/dom.js";
import { bytes } from "../lib/format.js";
import { table } from "../lib/tables.js";
import { card, code, muted, notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Column } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @typedef {{name: string | null, produce: number, consume: number, replication: number, unknownZone: number, throughBucket: number}} Traffic */
/** @typedef {{topics: Traffic[], total: Traffic | null, fallbacks: Record<string, number>, unknown: string[]}} Zones */

/** @type {Record<string, string>} */
const CAUSES = {
  small: "There was too little traffic for the bucket to pay.",
  overflow: "A producer would have fallen behind. The page Clients marks it.",
  memory: "The transport's memory pool was full.",
  bucket: "The bucket was slow or has failed.",
  peer: "A follower's broker did not read from the bucket in time, or has no bucket transport.",
  rebuilt: "The leader has recompressed or rebuilt the batches.",
  unresolved: "A follower no longer held the batches.",
};

/** @type {(view: View) => Column<Traffic>[]} */
const trafficColumns = (view) => [
  { title: "Largest topics", style: "name", cell: ({ name }) => (name === null ? h("strong", {}, "All topics") : view.link(name, ["topics", name])) },
  { title: "Produce", style: "number", cell: (row) => bytes(row.produce) },
  { title: "Consume", style: "number", cell: (row) => bytes(row.consume) },
  { title: "Replication", style: "number", cell: (row) => bytes(row.replication) },
  { title: "Clients of unknown zone", style: "number", cell: (row) => bytes(row.unknownZone) },
  { title: "Through the bucket instead", style: "number", cell: (row) => bytes(row.throughBucket) },
];

/** @type {Column<[string, number]>[]} */
const FALLBACK_COLUMNS = [
  { title: "Fallback from the bucket", cell: ([cause]) => cause },
  { title: "Sent directly", style: "number", cell: ([, size]) => bytes(size) },
  { title: "Why", style: "wide", cell: ([cause]) => CAUSES[cause] ?? "" },
];

/**
 * @param {View} view
 * @param {Zones} zones
 * @returns {Content}
 */
function render(view, { topics, total, fallbacks, unknown }) {
  const causes = Object.entries(fallbacks);
  return [
    unknown.length > 0 && notice("warning", h("strong", {}, "Not counted: "), `${unknown.join("; ")}.`),
    total && table(trafficColumns(view), [...topics, total]),
    causes.length > 0 && table(FALLBACK_COLUMNS, causes),
    total && muted("Bytes of records since each broker's start. ", code("ottla cost"), " estimates the monthly bill."),
  ];
}

/** @type {(view: View) => HTMLElement} */
export const zonesCard = (view) =>
  card("Traffic between zones", view.live(() => view.call("zones"), (/** @type {Zones} */ zones) => render(view, zones), 5000));
