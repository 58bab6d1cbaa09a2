// Saves the results of a search as JSON Lines: whole records, each partition's in the order of their offsets.

import { fill, h } from "../../lib/dom.js";
import { bytes, counted, number } from "../../lib/format.js";
import { field, form, select, submit } from "../../lib/forms.js";
import { Failure } from "../../lib/view.js";
import { code, notice } from "../../lib/widgets.js";
import { Remarks } from "./remarks.js";

/** @import { Content } from "../../lib/dom.js" */
/** @import { Parameters, View } from "../../lib/view.js" */
/** @import { Step } from "./search.js" */
/** @typedef {{ids: string[], topicId: string}} Places Each id is `PARTITION.OFFSET`. */
/** @typedef {{bytes: number, ms: number}} Budget */
/** @typedef {{text: string, done: number, written: number, problem: string | null}} Lines */
/**
 * @typedef {object} Job
 * @property {(parameters: Parameters, body: object) => Promise<unknown>} call
 * @property {(text: string) => void} report
 * @property {Set<string>} problems Why the file lacks something.
 */

const [RECORDS_MAX, FILE_BYTES_MAX] = [100000, 512 * 1024 ** 2];
const [REQUEST_OFFSETS, EMPTY_RESPONSES_MAX] = [5000, 10];
const DOWNLOAD_MS = 60000;

/**
 * Searches again, to the end of the range or of the budget.
 * @param {Job} job
 * @param {string} topicId
 * @param {Budget} budget
 * @returns {Promise<Places>}
 */
async function findAll({ call, report, problems }, topicId, budget) {
  const [deadline, remarks, ids] = [Date.now() + budget.ms, new Remarks(), /** @type {string[]} */ ([])];
  /** @type {Step | undefined} */
  let step;
  let read = 0;
  do {
    step = /** @type {Step} */ (await call({ places: 1 }, { cursor: step?.cursor, limit: RECORDS_MAX - ids.length }));
    remarks.add(step);
    read += step.bytes;
    ids.push(...step.records.map(({ partition, offset }) => `${partition}.${offset}`));
    report(`Found ${counted(ids.length, "record")}…`);
  } while (step.remaining > 0 && ids.length < RECORDS_MAX && read < budget.bytes && Date.now() < deadline);
  remarks.problems(step).forEach((problem) => problems.add(problem));
  if (step.remaining > 0) {
    problems.add(`The search reached its limit with ${counted(step.remaining, "offset")} unread. Narrow it, or use ottla consume.`);
  }
  return { ids, topicId };
}

/**
 * @param {Job} job
 * @param {Places} places
 * @param {string} format
 * @returns {Promise<{file: Blob, written: number}>}
 */
async function collect({ call, report, problems }, { ids, topicId }, format) {
  /** @type {Map<number, string[]>} */
  const partitions = new Map();
  for (const [partition, offset = ""] of ids.map((id) => id.split("."))) {
    if (!partitions.get(Number(partition))?.push(offset)) partitions.set(Number(partition), [offset]);
  }
  let [file, written, gone, idle] = [new Blob(), 0, 0, 0];
  for (const [partition, offsets] of [...partitions].sort(([a], [b]) => a - b)) {
    offsets.sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
    while (offsets.length > 0 && file.size < FILE_BYTES_MAX) {
      const lines = /** @type {Lines} */ (await call({ export: format }, { topicId, partition, offsets: offsets.slice(0, REQUEST_OFFSETS) }));
      idle = lines.done > 0 ? 0 : idle + 1;
      if (idle > EMPTY_RESPONSES_MAX) {
        throw new Failure("unavailable", `Partition ${partition} returns nothing at offset ${offsets[0]}; a quota may apply. Try again.`);
      }
      if (lines.problem) problems.add(lines.problem);
      offsets.splice(0, lines.done);
      file = new Blob([file, lines.text], { type: "application/jsonl" });
      written += lines.written;
      gone += lines.done - lines.written;
      report(`Read ${number(written)} of ${counted(ids.length, "record")}…`);
    }
  }
  if (gone > 0) problems.add(`Retention or compaction has deleted ${counted(gone, "record")} since the search.`);
  if (written + gone < ids.length) problems.add(`The file reached its limit of ${bytes(FILE_BYTES_MAX)}. Narrow the search, or use ottla consume.`);
  return { file, written };
}

/**
 * @param {View} view
 * @param {Parameters} search
 * @param {Places} listed
 * @param {Budget} [budget] Of a search for all matches; a live tail has none.
 * @returns {void}
 */
export function openExport(view, search, listed, budget) {
  const [dialog, closing, progress] = [h("dialog", { "aria-label": "Export" }), new AbortController(), h("span", { class: "muted" })];
  const scope = select([["listed", `The ${counted(listed.ids.length, "record")} in the list`]]);
  if (budget) scope.append(h("option", { value: "all" }, `All matches, up to ${number(RECORDS_MAX)}`));
  const format = select([["stored", "As stored, to produce them again"], ["decoded", "Decoded, to read them"]]);
  /** @type {() => Promise<Content>} */
  const save = async () => {
    /** @type {Job} */
    const job = {
      call: (more, body) => view.call("records", { ...search, ...more }, body, AbortSignal.any([closing.signal, view.signal])),
      report: (text) => fill(progress, text),
      problems: new Set(),
    };
    const [chosen, name] = [format.value, `${search.topic}.jsonl`];
    const places = budget && scope.value === "all" ? findAll(job, listed.topicId, budget) : Promise.resolve(listed);
    const { file, written } = await places.then((found) => collect(job, found, chosen)).finally(() => fill(progress));
    const href = URL.createObjectURL(file);
    h("a", { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
    const next = chosen === "stored" && [" To write them to a topic: ", code(`ottla produce TOPIC --input json < ${name}`)];
    const saved = `Saved ${counted(written, "record")} (${bytes(file.size)}). `;
    return notice(job.problems.size > 0 ? "warning" : "good", saved, [...job.problems].join(" "), next);
  };
  const buttons = h("div", { class: "row" }, submit("Save"), h("button", { type: "button", click: () => dialog.close() }, "Close"), progress);
  const aborted = search.uncommitted && notice("warning", "The file includes aborted and pending records, and does not mark them.");
  dialog.append(form("stack", save, h("h2", {}, "Export as JSON Lines"), field("Records", scope), field("Keys and values", format), aborted, buttons));
  dialog.addEventListener("close", () => {
    closing.abort();
    dialog.remove();
  });
  document.querySelector("main")?.append(dialog);
  dialog.showModal();
}
