// What a list and a record's details both show of a record.

import { h } from "../../lib/dom.js";
import { select } from "../../lib/forms.js";
import { coloured } from "../../lib/json.js";
import { badge, muted } from "../../lib/widgets.js";

/** @import { Content } from "../../lib/dom.js" */
/** @import { Parameters, View } from "../../lib/view.js" */
/** @import { Tone } from "../../lib/widgets.js" */
/** @import { KafkaRecord, Part } from "../record.js" */

const DECODERS = ["Text", "JSON", "Schema", "Short", "Integer", "Long", "Float", "Double", "UUID", "Hex"];

/** @type {(value: string | undefined) => HTMLSelectElement} */
export const decoderChoice = (value) =>
  select([["", "Automatic"], ...DECODERS.map((name) => /** @type {[string, string]} */ ([name.toLowerCase(), name]))], value);

/** @type {(view: View) => Parameters} How records are read, which every link between their pages keeps. */
export const reading = ({ query: { uncommitted, keyAs, valueAs } }) => ({ uncommitted, keyAs, valueAs });

/** @type {Record<string, [Tone, string, string] | undefined>} */
export const UNCOMMITTED = {
  aborted: ["bad", "Aborted", "Its transaction was aborted. Consumers with read_committed skip this record."],
  pending: ["warning", "Pending", "Its transaction, or an earlier one in this partition, is still open."],
  unknown: ["warning", "Outcome unknown", "The partition's leader did not say whether its transaction was committed."],
};

/** @type {(record: KafkaRecord) => Content} */
export function transactionBadge({ transaction }) {
  const label = UNCOMMITTED[transaction ?? ""];
  return label && badge(...label);
}

/** @type {(part: Part) => Content} How the text differs from the bytes. */
export const labels = (part) => [
  part.isBinary && badge("plain", "Hex"),
  part.isEscaped && badge("plain", "Escaped", "Bytes that cannot be printed are written as \\x and two hexadecimal digits."),
  part.problem && badge("warning", part.isDecoded ? "Guess" : "Not decoded", part.problem),
];

/** @type {(part: Part) => Content} */
export const ifNumber = ({ reading }) => reading && [" ", h("span", { class: "muted reading" }, `as ${reading[0]}: ${reading[1]}`)];

/**
 * @param {Part} part
 * @returns {Content}
 */
export function inline(part) {
  if (part.size === 0) return muted("empty");
  return [labels(part), part.isJson ? coloured(part.text) : part.text, part.isCut && "…", ifNumber(part)];
}
