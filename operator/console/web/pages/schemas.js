// The subjects of the schema registry, and the versions of one.

import { h, listed } from "../lib/dom.js";
import { indented, UNKNOWN } from "../lib/format.js";
import { searchBox } from "../lib/forms.js";
import { pagedTable } from "../lib/tables.js";
import { card, code, empty, facts, heading, muted, ownerBadge, ownerName, tabs } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Owner } from "../lib/widgets.js" */
/** @typedef {Page<{subject: string, topic: string | null, owner: Owner | null}> | null} Subjects */
/**
 * @typedef {object} Version
 * @property {number[]} versions
 * @property {number} version
 * @property {number} id
 * @property {string} type
 * @property {string} text
 * @property {{name: string, subject: string, version: number}[]} references
 * @property {string | null} compatibility
 * @property {string | null} mode
 * @property {Owner | null} owner
 */

const REFRESH_MS = 10000;
/** How many versions on each side of the shown one have a tab. */
const NEIGHBOURS = 8;

/**
 * @param {View} view
 * @param {Subjects} subjects
 * @returns {Content}
 */
function subjectList(view, subjects) {
  if (!subjects) {
    const how = ["Set ", code("spec.schemaRegistry.enabled"), " of the KafkaCluster, or start the console with ", code("--schema-registry URL"), "."];
    return empty("This cluster has no schema registry", how);
  }
  if (subjects.count === 0 && view.query.q) return empty("No subject matches", "Change the filter.");
  if (subjects.count === 0) {
    return empty("No schemas yet, or none that your user may see", "Register one with ", code("ottla schemas register SUBJECT FILE"), ".");
  }
  return pagedTable(
    view,
    [
      { title: "Subject", style: "name", cell: ({ subject, owner }) => [view.link(subject, ["schemas", subject]), ownerBadge(owner)] },
      { title: "Topic", style: "name", cell: ({ topic }) => (topic ? view.link(topic, ["topics", topic]) : UNKNOWN) },
    ],
    subjects,
    "subject",
  );
}

/**
 * @param {View} view
 * @param {string} subject
 * @param {Version} shown
 * @returns {Content}
 */
function versionPage(view, subject, { versions, references, ...shown }) {
  const at = versions.indexOf(shown.version);
  const near = versions.filter((_, index) => index === 0 || index === versions.length - 1 || Math.abs(index - at) <= NEIGHBOURS);
  const summary = facts([
    ["Type", shown.type],
    ["Schema id", shown.id],
    ["Versions", versions.length],
    ["Compatibility", shown.compatibility ?? UNKNOWN],
    ["Mode", shown.mode ?? UNKNOWN],
    ["Owner", shown.owner ? `${shown.owner.kind} ${ownerName(shown.owner)}` : UNKNOWN],
  ]);
  summary.classList.add("small");
  const used = references.map(({ name, subject, version }) => view.link(name, ["schemas", subject], { version }));
  return [
    summary,
    tabs("Versions", near.reverse().map((version) => [view.link(`Version ${version}`, ["schemas", subject], { version }), version === shown.version])),
    card("Schema", used.length > 0 && h("p", {}, muted("Refers to "), listed(used)), h("pre", { tabindex: 0 }, indented(shown.text))),
  ];
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function schemasPage(view) {
  const subject = view.path[1];
  if (subject) {
    const load = () => view.call("subject", { subject, version: view.query.version });
    return [
      heading([view.link("Schemas", ["schemas"]), " / ", subject]),
      view.live(load, (/** @type {Version} */ version) => versionPage(view, subject, version), REFRESH_MS),
    ];
  }
  return [
    heading("Schemas"),
    h("div", { class: "row" }, searchBox(view, "Filter subjects")),
    view.live(() => view.call("subjects", view.query), (/** @type {Subjects} */ subjects) => subjectList(view, subjects), REFRESH_MS),
  ];
}
