// The cluster's health and the list of its problems. Each problem leads to the page that has its details.

import { h } from "../../lib/dom.js";
import { counted, number, sentence } from "../../lib/format.js";
import { badge, code, fold, notice } from "../../lib/widgets.js";

/** @import { Content } from "../../lib/dom.js" */
/** @import { View } from "../../lib/view.js" */
/** @import { Tone } from "../../lib/widgets.js" */
/** @import { Overview } from "../overview.js" */
/** @typedef {{severity: keyof typeof SEVERITIES, area: string, reason: string, message: string}} Problem */

const UNFOLDED_MAX = 5;

/** @satisfies {Record<string, [Tone, string]>} */
const SEVERITIES = {
  Critical: ["bad", "Critical"],
  Error: ["bad", "Error"],
  Unknown: ["warning", "Unknown"],
  Warning: ["warning", "Warning"],
  NotChecked: ["plain", "Not checked"],
};

/** @type {Record<string, string | undefined>} The page of each area. */
const PAGES = {
  Restore: "backups",
  Partitions: "brokers",
  Brokers: "brokers",
  Disks: "brokers",
  Backup: "backups",
  Bucket: "backups",
  Cluster: "changes",
  Links: "links",
  Connect: "connect",
  Connectors: "connect",
  Groups: "groups",
  Topics: "topics",
  Users: "access",
  Schemas: "schemas",
};

/**
 * @param {View} view
 * @param {Overview} overview
 * @returns {Content}
 */
export function healthAndProblems(view, { health, problems, problemCount }) {
  const isHealthy = health.level === "good" || health.level === "info";
  const found = problems.filter(({ severity }) => severity !== "NotChecked");
  const unchecked = problems.filter(({ severity }) => severity === "NotChecked");
  const folded = found.slice(UNFOLDED_MAX);
  const omittedCount = problemCount - problems.length;
  const omitted = omittedCount > 0 && h("p", {}, code("ottla status -o wide"), ` lists the other ${number(omittedCount)}.`);

  return notice(
    health.level,
    h("strong", {}, isHealthy ? health.message : `This cluster has ${counted(found.length + omittedCount, "problem")}.`),
    found.length > 0 && list(view, found.slice(0, UNFOLDED_MAX)),
    folded.length > 0 && fold("problems", `${number(folded.length + omittedCount)} more`, list(view, folded), omitted),
    unchecked.length > 0 && fold("unchecked", `${counted(unchecked.length, "part")} could not be checked`, list(view, unchecked)),
  );
}

/**
 * @param {View} view
 * @param {Problem[]} problems
 * @returns {HTMLElement}
 */
function list(view, problems) {
  const items = problems.map(({ severity, area, reason, message }) => {
    const [tone, label] = SEVERITIES[severity];
    const page = severity !== "NotChecked" && PAGES[area];
    const parameters = area === "Partitions" ? { unhealthy: 1, internal: 1 } : {};
    return h("li", {}, badge(tone, label, reason), h("p", {}, sentence(message)), page && view.link(area, [page], parameters));
  });
  return h("ul", { class: "problems" }, items);
}
