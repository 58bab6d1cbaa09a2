// One broker's configs.

import { h } from "../lib/dom.js";
import { searchBox } from "../lib/forms.js";
import { badge, heading, muted } from "../lib/widgets.js";
import { configTable } from "./configs.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Config } from "./configs.js" */

const REFRESH_MS = 10000;
/** @type {Record<string, string | undefined>} */
const SOURCES = {
  DYNAMIC_BROKER_CONFIG: "Set on this broker",
  DYNAMIC_DEFAULT_BROKER_CONFIG: "Set on all brokers",
  STATIC_BROKER_CONFIG: "Config file",
};

/** @type {(configs: Config[]) => Content} */
const render = (configs) =>
  configTable(configs, [
    { title: "Source", cell: ({ source }) => (source === "DEFAULT_CONFIG" ? muted("Default") : badge("info", SOURCES[source] ?? "Unknown")) },
    { title: "Update mode", style: "minor", cell: ({ isReadOnly }) => (isReadOnly ? muted("Needs a restart") : "Dynamic") },
  ]);

/** @type {(view: View, broker: string) => Content} */
export const brokerPage = (view, broker) => [
  heading([view.link("Brokers", ["brokers"]), ` / Configs of broker ${broker}`]),
  h("div", { class: "row" }, searchBox(view, "Filter configs")),
  view.live(() => view.call("broker-configs", { broker, q: view.query.q }), render, REFRESH_MS),
];
