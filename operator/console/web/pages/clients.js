// The connected clients of the cluster, or of one topic.

import { h, listed } from "../lib/dom.js";
import { bytes, duration, UNKNOWN } from "../lib/format.js";
import { searchBox } from "../lib/forms.js";
import { pagedTable } from "../lib/tables.js";
import { badge, empty, heading, muted, notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Column, Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @typedef {{names: string[], count: number}} Topics */
/**
 * @typedef {object} Client
 * @property {string} principal
 * @property {string} host
 * @property {string} listener
 * @property {string | null} clientId
 * @property {string | null} software
 * @property {number} ageMs
 * @property {number} bytesIn
 * @property {number} bytesOut
 * @property {number} throttledMs
 * @property {number} overflowBytes
 * @property {{written: Topics, read: Topics}} topics
 * @property {boolean} hasMoreTopics
 */
/** @typedef {{clients: Page<Client>, unknown: string[]}} Listing */

const ONLY_CONNECTED = "A client that is not connected now, such as a nightly job, is not listed.";
const OVERFLOW = "These records have bypassed the bucket transport, so that the producer keeps its rate. Raise its batch.size and linger.ms.";

/**
 * @param {View} view
 * @returns {Column<Client>[]}
 */
function columns(view) {
  /** @type {(first: string, second: string) => Content} */
  const twoLines = (first, second) => [h("div", {}, first), muted(second)];
  /** @type {(client: Client, topics: Topics) => Content} */
  const topics = ({ hasMoreTopics }, { names, count }) => [
    listed(names.map((name) => view.link(name, ["topics", name, "clients"]))),
    count > names.length && muted(` +${count - names.length}`),
    hasMoreTopics && muted(" (incomplete)"),
  ];
  /** @type {(client: Client) => Content} */
  const overflow = ({ overflowBytes }) => overflowBytes > 0 && h("div", {}, badge("info", `Overflow: ${bytes(overflowBytes)}`, OVERFLOW));
  return [
    { title: "Principal", style: "name", sort: "", cell: (client) => client.principal },
    { title: "Client", style: "name", cell: (client) => twoLines(client.clientId || UNKNOWN, client.software ?? "unknown software") },
    { title: "Address", cell: (client) => twoLines(client.host, client.listener) },
    { title: "Writes", style: "name", cell: (client) => [topics(client, client.topics.written), overflow(client)] },
    { title: "Reads", style: "name", cell: (client) => topics(client, client.topics.read) },
    { title: "Age", style: "number minor", cell: (client) => duration(client.ageMs / 1000) },
    { title: "In", style: "number", sort: "in", cell: (client) => bytes(client.bytesIn) },
    { title: "Out", style: "number", sort: "out", cell: (client) => bytes(client.bytesOut) },
    { title: "Throttled", style: "number minor", sort: "throttled", cell: (client) => duration(client.throttledMs / 1000) },
  ];
}

/**
 * @param {View} view
 * @param {Listing} listing
 * @returns {Content}
 */
function render(view, { clients, unknown }) {
  const title = clients.count > 0 ? "Other clients are unknown: " : "The clients are unknown: ";
  const missing = unknown.length > 0 && notice("warning", h("strong", {}, title), `${unknown.join("; ")}.`);
  if (clients.count === 0) return missing || empty(view.query.q ? "No client matches" : "No connected client", ONLY_CONNECTED);
  return [missing, pagedTable(view, columns(view), clients, "client"), muted(`${ONLY_CONNECTED} Bytes cover all requests of its open connections.`)];
}

/**
 * @param {View} view
 * @param {string} [topic] Lists only the clients that have written or read it.
 * @returns {Content}
 */
export function clientList(view, topic) {
  return view.live(() => view.call("clients", { ...view.query, topic }), (/** @type {Listing} */ listing) => render(view, listing));
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function clientsPage(view) {
  return [heading("Clients"), h("div", { class: "row" }, searchBox(view, "Filter clients")), clientList(view)];
}
