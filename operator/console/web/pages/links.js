// Mirror links, with their lag and problems. The target has the workers' report; the source has only the resource,
// and borrows that report where no operator writes a status.

import { h } from "../lib/dom.js";
import { counted, duration, number, time, UNKNOWN } from "../lib/format.js";
import { pagedTable } from "../lib/tables.js";
import { address } from "../lib/view.js";
import { badge, card, code, empty, facts, fold, heading, muted, notice, ownerName } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Figure } from "../lib/format.js" */
/** @import { Page } from "../lib/tables.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Owner, Refusal, Tone } from "../lib/widgets.js" */
/** @typedef {{reason: string, topic?: string, message: string}} Problem */
/** @typedef {{lagRecords: Figure, lagSeconds: Figure, problems: Problem[], warnings: Problem[]}} Figures */
/** @typedef {{records: number, ageSeconds: number}} LastLag */
/** @typedef {{name: string, target: string, state: string | null, lag: {records: number, seconds: number} | null, lastLag: LastLag | null}} Copy */
/**
 * @typedef {object} Report
 * @property {Page<Copy>} topics
 * @property {boolean} isHealthy
 * @property {boolean} hasWorkers
 * @property {boolean} hasEnded
 * @property {boolean} isLagCurrent
 * @property {number} workers
 * @property {number} problemCount
 * @property {Figure} reportAgeSeconds
 * @property {number | null} groupsSyncedAtMs
 * @property {{state: string, reasons: string[]}} promotion
 * @property {string | null} sourceUse
 * @property {{approval: string, recordsLost: number, topics: Record<string, number>} | null} [recopy]
 */
/** @typedef {{name: string, key?: string}} Side */
/** @typedef {{source: Side, target: Side, isTarget: boolean, mode: string, state: string, desiredState: string | null, ready: {status: string, message: string} | null}} Resource */
/** @typedef {{owner: Owner, report?: (Report & Figures) | null, resource?: (Resource & Figures) | null, failure?: Refusal | null, isBorrowed?: boolean}} Link */
/** @typedef {{links: Link[], resourcesFailure: string | null, mayBeHidden: boolean}} Links */

/** @type {Record<string, Tone>} */
const TONES = { Mirroring: "good", Failed: "bad", Pending: "warning", Unknown: "warning", Promoting: "info" };
/** A link in one of these states is not Ready, as its spec asks. */
const RESTING_STATES = ["Paused", "Promoted", "FailedOver"];

/** @type {(state: string | null) => Content} */
const stateBadge = (state) => state && badge(TONES[state] ?? "plain", state);

/** @type {(side: Side) => Content} */
const sideLink = ({ name, key }) => (key ? h("a", { href: address([key, "links"]) }, name) : name);

/** @type {(tone: Tone) => (problem: Problem) => Content} */
const problemNotice = (tone) => ({ reason, topic, message }) => notice(tone, h("strong", {}, `${reason}${topic ? ` in ${topic}` : ""}: `), message);

/**
 * @param {Owner} owner
 * @param {Problem[]} warnings They do not affect the copying, so they are no banners.
 * @returns {Content}
 */
function foldedWarnings(owner, warnings) {
  if (warnings.length === 0) return null;

  const reasons = [...new Set(warnings.map(({ reason }) => reason))].join(", ");
  const title = [`${counted(warnings.length, "warning")} for a promotion or failover `, muted(reasons)];
  return fold(ownerName(owner), title, warnings.map(problemNotice("plain")));
}

/**
 * @param {View} view
 * @param {Report & Figures} report
 * @returns {Content}
 */
function details(view, { promotion, sourceUse, recopy, topics, warnings }) {
  /** @type {(copy: Copy) => Content} */
  const lag = ({ lag, lastLag }) => (!lag && lastLag ? muted(`was ${number(lastLag.records)}, ${duration(lastLag.ageSeconds)} ago`) : number(lag?.records));
  const withWarnings = h("p", {}, h("strong", {}, "Read the warnings before you promote. "), "A promotion would finish soon, but not resolve them.");
  const verdicts = {
    Safe: warnings.length > 0 ? withWarnings : notice("good", h("strong", {}, "Safe to promote. "), "A promotion would finish soon, and lose nothing."),
    Unsafe: notice("plain", h("strong", {}, "Not ready for a promotion: "), `${promotion.reasons.join("; ")}.`),
  };
  return [
    (promotion.state === "Safe" || promotion.state === "Unsafe") && verdicts[promotion.state],
    sourceUse && h("p", {}, h("strong", {}, "On the source: "), `${sourceUse}.`),
    recopy &&
      notice(
        "plain",
        h("strong", {}, "The link offers to copy again: "),
        `${Object.keys(recopy.topics).join(", ")}. That loses up to ${number(recopy.recordsLost)} records. `,
        code("ottla mirror status"),
        " shows what the approval ",
        code(recopy.approval),
        " removes.",
      ),
    topics.count > 0 &&
      pagedTable(
        view,
        [
          { title: "Copy", style: "name", cell: ({ name, target }) => [view.link(target, ["topics", target]), name !== target && muted(` of ${name}`)] },
          { title: "State", cell: (copy) => stateBadge(copy.state ?? "Unknown") },
          { title: "Lag in offsets", style: "number", cell: lag },
          { title: "Lag in time", style: "number", cell: (copy) => duration(copy.lag?.seconds) },
        ],
        topics,
        "topic",
      ),
  ];
}

/**
 * @param {Link["report"]} report
 * @param {Link["resource"]} resource
 * @returns {Content} Green only if the workers or the operator confirm that the link copies.
 */
function linkBadge(report, resource) {
  if (report && !report.isHealthy) return badge("bad", report.hasWorkers ? "Has problems" : "No worker");
  // A source has no report of its own, so it is no fault that the state is unknown there.
  if (resource?.state === "Unknown" && !resource.isTarget) return badge("plain", "Unknown");
  if (resource?.state !== "Mirroring") return stateBadge(resource?.state ?? (report ? null : "Unknown"));
  if (report) return stateBadge(report.hasEnded ? "Ended" : resource.state);
  return resource.ready?.status === "True" && resource.problems.length === 0 ? stateBadge(resource.state) : badge("bad", "Not ready");
}

/**
 * @param {View} view
 * @param {Link} link
 * @returns {Content}
 */
function linkCard(view, { owner, report, resource, failure, isBorrowed }) {
  const figures = report ?? resource;
  const isMeasured = report ? report.isLagCurrent : resource?.state !== "Unknown" && resource?.ready?.status === "True";
  const isStale = report && !report.hasWorkers && !report.isHealthy;
  const summary = facts([
    ["Lag in offsets", isMeasured ? number(figures?.lagRecords) : UNKNOWN],
    ["Lag in time", isMeasured ? duration(figures?.lagSeconds) : UNKNOWN],
    ["Workers", report ? (report.hasWorkers ? report.workers : 0) : UNKNOWN],
    ["Group offsets copied at", report?.groupsSyncedAtMs ? time(report.groupsSyncedAtMs).slice(0, 19) : UNKNOWN],
  ]);
  summary.classList.add("small");
  const unlisted = (report?.problemCount ?? 0) - (report?.problems.length ?? 0);
  return card(
    [ownerName(owner), linkBadge(report, resource)],
    resource && h("p", {}, sideLink(resource.source), " → ", sideLink(resource.target), " ", badge("plain", resource.mode)),
    resource?.ready && resource.ready.status !== "True" && notice(RESTING_STATES.includes(resource.state) ? "plain" : "warning", resource.ready.message),
    failure && notice("warning", failure.message),
    resource?.state === "Unknown" && notice("plain", `Its spec asks for ${resource.desiredState ?? "Mirroring"}. Whether its workers do that is not known here.`),
    isStale && notice("bad", `No worker is running. Its last report is ${duration(report.reportAgeSeconds)} old; check the workers' pods or logs.`),
    (report || isMeasured) && summary,
    figures?.problems.map(problemNotice("bad")),
    unlisted > 0 && muted(`${unlisted} more problems are not listed.`),
    figures && foldedWarnings(owner, figures.warnings),
    report && !isBorrowed && details(view, report),
    resource && !resource.isTarget && h("p", {}, muted("Each topic's lag, and more details, are on the target: "), sideLink(resource.target)),
  );
}

/**
 * @param {View} view
 * @returns {Promise<Links>} The cluster's links. One whose state is unknown here has its target's report, if the user may see it.
 */
async function loadLinks(view) {
  /** @type {Links} */
  const own = await view.call("links", view.query);
  /** @type {Map<string, Promise<Links | null>>} */
  const targets = new Map();

  /** @type {(link: Link) => Promise<Link>} */
  const withReport = async (link) => {
    const target = link.resource?.target.key;
    if (!target || link.resource?.state !== "Unknown" || link.resource.isTarget) return link;

    if (!targets.has(target)) targets.set(target, view.peek(target, "links"));
    const there = (await targets.get(target))?.links.find(({ owner }) => ownerName(owner) === ownerName(link.owner));
    if (!there?.report || !there.resource) return link;
    return { ...there, resource: { ...there.resource, isTarget: false }, isBorrowed: true };
  };
  return { ...own, links: await Promise.all(own.links.map(withReport)) };
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function linksPage(view) {
  /** @type {(links: Links) => Content} */
  const render = ({ links, resourcesFailure, mayBeHidden }) => {
    const none = mayBeHidden
      ? empty("No mirror link that your user may see", "This page needs Describe on the cluster, and Read on the topics ", code("__ottla-mirror.*"), ".")
      : empty("No mirror links", "A KafkaMirrorLink copies topics from one cluster to another. ", code("ottla example mirror"), " shows how.");
    return [
      resourcesFailure && notice("warning", `Links may be missing: the console ${resourcesFailure}`),
      links.length > 0 ? links.map((link) => linkCard(view, link)) : none,
    ];
  };
  return [heading("Mirror links"), view.live(() => loadLinks(view), render)];
}
