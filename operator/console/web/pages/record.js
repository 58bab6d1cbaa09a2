// The page of one record.

import { fill, h } from "../lib/dom.js";
import { field } from "../lib/forms.js";
import { Details } from "./records/details.js";
import { decoderChoice } from "./records/parts.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Topic } from "./topic.js" */
/** @typedef {{text: string, isBinary: boolean, isEscaped: boolean, isCut: boolean}} Text */
/**
 * @typedef {object} Decoding
 * @property {number} size
 * @property {boolean} isJson
 * @property {boolean} isDecoded
 * @property {string | null} asText Beside hexadecimal text.
 * @property {[string, string] | null} reading The type that it may have, and its value then.
 * @property {string | null} schema
 * @property {string | null} message With a Protobuf schema.
 * @property {string | null} problem Why it is not decoded, or why that is a guess.
 */
/** @typedef {Text & Decoding} Part */
/**
 * @typedef {object} KafkaRecord
 * @property {number} partition
 * @property {string} offset
 * @property {number} timestamp
 * @property {Part | null} key
 * @property {Part | null} value
 * @property {[Part, Part | null][]} headers
 * @property {number} headerCount
 * @property {string | null} transaction
 * @property {(string | null)[]} [cells] Of the chosen columns.
 */

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function recordTab(view, { name }) {
  const { partition, offset } = view.query;
  const [keyAs, valueAs] = [decoderChoice(view.query.keyAs), decoderChoice(view.query.valueAs)];
  const details = () => new Details(view, name, { partition, offset }).element;
  const body = h("div", { class: "card" }, details());
  const change = () => {
    view.remember({ keyAs: keyAs.value, valueAs: valueAs.value });
    fill(body, details());
  };
  return [h("div", { class: "row", change }, field("Key decoder", keyAs), field("Value decoder", valueAs)), body];
}
