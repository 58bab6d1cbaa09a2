// The brokers, and a grid of the replicas that each has.

import { h } from "../lib/dom.js";
import { bytes, number, UNKNOWN } from "../lib/format.js";
import { searchBox, toggle } from "../lib/forms.js";
import { pager, table } from "../lib/tables.js";
import { badge, empty, heading, muted } from "../lib/widgets.js";
import { brokerPage } from "./broker.js";
import { zonesCard } from "./zones.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Partition } from "./topic.js" */
/** @typedef {{path: string, total: Figure, free: Figure, error: string | null}} Directory */
/** @typedef {{leaders: number, replicas: number, outOfSync: number, bytes: Figure}} Load */
/** @typedef {{id: number, address: string, rack: string | null, isFenced: boolean, isUnresponsive: boolean, load: Load, dirs: Directory[]}} Broker */
/** @typedef {{brokers: Broker[], grid: Page<Partition[]>}} Brokers */

const ROLES = { leader: "Leader", follower: "Follower", behind: "Out of sync", adding: "Being added", offline: "No leader", unknown: "Unknown" };

/**
 * @param {Directory} directory
 * @returns {Content}
 */
function disk({ path, total, free, error }) {
  if (error) return h("div", {}, badge("bad", "Offline", error), path);
  if (!total || typeof free !== "number") return h("div", {}, UNKNOWN);
  const meter = h("meter", { "aria-label": `Used space of ${path}`, value: 1 - free / total, low: 0.8, high: 0.9, optimum: 0 });
  return h("div", { title: path, class: "disk" }, meter, `${bytes(free)} free`);
}

/**
 * @param {Broker} broker
 * @returns {Content}
 */
function state({ isFenced, isUnresponsive, load, dirs }) {
  if (isFenced) return badge("bad", "Fenced");
  if (isUnresponsive) return badge("warning", "Not responding", "It is not fenced, but it does not respond to the console");
  if (dirs.some(({ error }) => error)) return badge("bad", "Disk offline");
  return load.outOfSync > 0 ? badge("warning", "Catching up") : badge("good", "Active");
}

/** @type {(view: View) => Column<Broker>[]} */
const columns = (view) => [
  { title: "Broker", cell: ({ id }) => [id, muted(" · "), view.link("Configs", ["brokers", String(id)])] },
  { title: "State", cell: state },
  { title: "Address", style: "name", cell: (broker) => broker.address },
  { title: "Rack", style: "minor", cell: (broker) => broker.rack ?? UNKNOWN },
  { title: "Leaders", style: "number", cell: ({ load }) => number(load.leaders) },
  { title: "Replicas", style: "number", cell: ({ load }) => number(load.replicas) },
  { title: "Out of sync", style: "number", cell: ({ load, isUnresponsive }) => number(isUnresponsive ? null : load.outOfSync) },
  { title: "Size", style: "number", cell: ({ load }) => bytes(load.bytes) },
  { title: "Disks", cell: ({ dirs }) => (dirs.length > 0 ? dirs.map(disk) : UNKNOWN) },
];

/**
 * @param {Partition} partition
 * @param {number} broker
 * @param {boolean} isUnresponsive
 * @returns {Content}
 */
function replica({ topic, partition, leader, replicas, isr, adding, bytes: size }, broker, isUnresponsive) {
  if (!replicas.includes(broker)) return null;
  const unlessInSync = adding.includes(broker) ? "adding" : "behind";
  const ifInSync = isUnresponsive ? "unknown" : leader === broker ? "leader" : "follower";
  const role = leader === null ? "offline" : isr.includes(broker) ? ifInSync : unlessInSync;
  const title = `${topic}-${partition}: ${ROLES[role]}, ${bytes(size)}`;
  return h("span", { class: `replica ${role}`, title, role: "img", "aria-label": title }, partition);
}

/**
 * @param {View} view
 * @param {Brokers} data
 * @returns {Content}
 */
function grid(view, { brokers, grid }) {
  if (grid.count === 0) return empty("No partitions to show", "Change the filters, or create a topic.");
  const unresponsive = brokers.filter((broker) => broker.isUnresponsive).map(({ id }) => id);
  const ids = new Set([...brokers.map(({ id }) => id), ...grid.rows.flat().flatMap(({ replicas }) => replicas)]);
  /** @type {(id: number) => string} */
  const rack = (id) => brokers.find((broker) => broker.id === id)?.rack ?? "";
  /** @type {(id: number) => Column<Partition[]>} */
  const column = (id) => ({
    title: `Broker ${id}${rack(id) && ` · ${rack(id)}`}`,
    cell: (row) => h("div", { class: "replicas" }, row.map((partition) => replica(partition, id, unresponsive.includes(id)))),
  });
  /** @type {Column<Partition[]>} */
  const names = { title: "Topic", style: "name", cell: ([first]) => first && view.link(first.topic, ["topics", first.topic, "partitions"]) };
  const element = table([names, ...[...ids].sort((a, b) => rack(a).localeCompare(rack(b)) || a - b).map(column)], grid.rows);
  element.classList.add("grid");
  const legend = Object.entries(ROLES).map(([role, text]) => muted(h("span", { class: `replica ${role}` }), ` ${text}`));
  return [h("div", { class: "row legend" }, legend), h("div", {}, element, pager(view, grid, "row"))];
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function brokersPage(view) {
  if (view.path[1]) return brokerPage(view, view.path[1]);
  /** @type {() => Promise<Brokers>} */
  const load = () => view.call("brokers", view.query);
  const zones = h("div", { class: "stack" });
  const placement = h("div", { class: "stack" });
  const filters = [searchBox(view, "Filter topics"), toggle(view, "unhealthy", "Only unhealthy"), toggle(view, "internal", "Show internal topics")];
  /** @type {(data: Brokers) => Content} */
  const render = (data) => {
    if (!placement.hasChildNodes()) {
      placement.append(h("h2", {}, "Partition placement"), h("div", { class: "row" }, filters), view.live(load, (data) => grid(view, data), 5000));
    }
    if (!zones.hasChildNodes() && data.brokers.some(({ rack }) => rack)) zones.append(zonesCard(view));
    return table(columns(view), data.brokers);
  };
  return [heading("Brokers"), view.live(() => view.call("brokers", { grid: "none" }), render), zones, placement];
}
