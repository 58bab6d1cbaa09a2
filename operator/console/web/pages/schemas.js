// The subjects of the schema registry, the versions of one, and the comparison of two.

import { diffView } from "../lib/diff.js";
import { h, listed } from "../lib/dom.js";
import { indented, number, UNKNOWN } from "../lib/format.js";
import { field, searchBox, select } from "../lib/forms.js";
import { pagedTable } from "../lib/tables.js";
import { asFailure } from "../lib/view.js";
import { card, code, empty, facts, heading, muted, notice, ownerBadge, ownerName, tabs } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Owner } from "../lib/widgets.js" */
/** @typedef {Page<{subject: string, topic: string | null, owner: Owner | null, type: string | null, latest: number | null, versions: number | null}> | null} Subjects */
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
    const how = ["Set ", code("spec.schemaRegistry.enabled"), " of the KafkaCluster, or start the console with ", code("--schema-registry URL"), ". An external cluster also needs ", code("--command-config"), "."];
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
      { title: "Type", cell: ({ type }) => type ?? muted("Unknown") },
      { title: "Versions", style: "number", cell: ({ versions }) => number(versions) },
      { title: "Latest", style: "number", cell: ({ latest }) => latest ?? UNKNOWN },
      { title: "Topic", style: "name", cell: ({ topic }) => (topic ? view.link(topic, ["topics", topic]) : UNKNOWN) },
    ],
    subjects,
    "subject",
  );
}

/**
 * @param {Version} version
 * @returns {string} Its text below its type and references, which can also be all that differs.
 */
function comparable({ type, references, text }) {
  const used = references.map(({ name, subject, version }) => `// Refers to ${name}: ${subject}, version ${version}`);
  return [`// ${type}`, ...used, indented(text).trimEnd()].join("\n");
}

/**
 * @param {Version} one
 * @param {Version} other
 * @returns {Content}
 */
function comparison(one, other) {
  const [older, newer] = one.version < other.version ? [one, other] : [other, one];
  return card(`Changes from version ${older.version} to version ${newer.version}`, diffView(comparable(older), comparable(newer)));
}

/**
 * @param {View} view
 * @param {Version} shown
 * @returns {Content} Sets the parameter `compare`.
 */
function compareChoice(view, { versions, version }) {
  /** @type {[string, string][]} */
  const others = versions.filter((other) => other !== version).map((other) => [String(other), `Version ${other}`]);
  const choice = select([["", "No other version"], ...others.reverse()], view.query.compare);
  // With these, it keeps the focus when the page is drawn again.
  choice.tabIndex = 0;
  choice.dataset.key = "compare";
  choice.addEventListener("change", () => view.change({ version: String(version), compare: choice.value }));
  return others.length > 0 && h("div", { class: "row" }, field("Compare with", choice));
}

/**
 * @param {View} view
 * @param {string} subject
 * @returns {Promise<[Version, Version | string]>} The shown version, and the one to compare or why there is none.
 */
function loadVersions(view, subject) {
  /** @type {(version?: string) => Promise<Version>} */
  const load = (version) => view.call("subject", { subject, version });
  const { version, compare } = view.query;
  return Promise.all([load(version), compare ? load(compare).catch((error) => `Cannot compare with version ${compare}. ${asFailure(error).message}`) : ""]);
}

/**
 * @param {View} view
 * @param {string} subject
 * @param {[Version, Version | string]} loaded
 * @returns {Content}
 */
function versionPage(view, subject, [shown, other]) {
  const { versions, references } = shown;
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
    compareChoice(view, shown),
    typeof other === "string" ? other && notice("warning", other) : comparison(shown, other),
    typeof other === "string" && card("Schema", used.length > 0 && h("p", {}, muted("Refers to "), listed(used)), h("pre", { tabindex: 0 }, indented(shown.text))),
  ];
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function schemasPage(view) {
  const subject = view.path[1];
  if (subject) {
    return [
      heading([view.link("Schemas", ["schemas"]), " / ", subject]),
      view.live(() => loadVersions(view, subject), (loaded) => versionPage(view, subject, loaded), REFRESH_MS),
    ];
  }
  return [
    heading("Schemas"),
    h("div", { class: "row" }, searchBox(view, "Filter subjects")),
    view.live(() => view.call("subjects", view.query), (/** @type {Subjects} */ subjects) => subjectList(view, subjects), REFRESH_MS),
  ];
}
