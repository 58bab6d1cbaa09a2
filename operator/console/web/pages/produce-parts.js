// The fields for the key, the value and the headers of a new record.

import { fill, h } from "../lib/dom.js";
import { bytes, counted, indented } from "../lib/format.js";
import { field, select } from "../lib/forms.js";
import { Failure, asFailure } from "../lib/view.js";
import { code, muted, notice } from "../lib/widgets.js";

/** @import { View } from "../lib/view.js" */
/** @import { Topic } from "./topic.js" */
/** @typedef {{text: string, isBinary: boolean, isEscaped?: boolean, isCut: boolean}} Shown */
/** @typedef {Shown & {size: number, isDecoded: boolean, schema: string | null, message: string | null, problem: string | null}} Part */
/**
 * @typedef {object} Original The record to copy, as the console shows it.
 * @property {number} partition
 * @property {string} offset
 * @property {number} timestamp
 * @property {Part | null} key
 * @property {Part | null} value
 * @property {[Shown, Shown | null][]} headers
 * @property {number} headerCount
 */
/**
 * @typedef {object} PartFields
 * @property {HTMLElement} element
 * @property {() => void} preferSchema
 * @property {(topic: string) => void} retarget Uses this topic's subject, unless the user has named another.
 * @property {() => {format: string, text: string, subject: string, message: string | null}} value
 */

const HEADER_CHARACTERS = 120;

/** @type {(part: Part) => boolean} Without a schema, decoded text such as UTF-16 cannot be encoded again. */
const isExact = (part) => !(part.isBinary || part.isEscaped || part.isCut || (part.isDecoded && !part.schema));

/**
 * @param {Part | null} part
 * @returns {string}
 */
function copyRemark(part) {
  if (!part) return "The original is null, and so is the copy.";
  const copied = `Copied byte for byte (${bytes(part.size)})`;
  if (!isExact(part)) return `${copied}. The text above is not its exact content; to replace it, choose another format.`;
  const edit = part.schema ? " An edit is encoded with the subject's latest version." : part.text.includes("\r") ? " An edit turns its line ends into line feeds." : "";
  return `${copied}, unless you edit it.${edit} ${part.problem ?? ""}`;
}

/**
 * @param {View} view
 * @param {string} name
 * @param {HTMLTextAreaElement} text
 * @param {() => Record<string, string>} schema
 * @returns {HTMLElement[]} The button that writes a template into `text`, and the place for its remarks.
 */
function templateControls(view, name, text, schema) {
  const outcome = h("div", { class: "outcome", role: "status" });
  const click = async () => {
    try {
      const template = /** @type {{text: string, problem: string | null}} */ (await view.call("template", schema()));
      const before = text.value;
      text.value = indented(template.text);
      text.rows = Math.max(text.rows, Math.min(text.value.split("\n").length, 20));
      const undo = () => {
        text.value = before;
        fill(outcome);
      };
      fill(
        outcome,
        template.problem && notice("warning", `Complete the template: ${template.problem}`),
        before.trim() && before !== text.value && h("button", { type: "button", click: undo }, "Restore the previous text"),
      );
    } catch (error) {
      fill(outcome, notice("bad", asFailure(error).message));
    }
  };
  return [h("button", { type: "button", click }, `Insert ${name} template`), outcome];
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @param {"Key" | "Value"} title
 * @param {Part | null} [original] Given for a copy.
 * @returns {PartFields}
 */
export function partFields(view, topic, title, original) {
  const [isKey, name] = [title === "Key", title.toLowerCase()];
  const text = h("textarea", { rows: isKey ? 1 : 8, spellcheck: "false" });
  const format = select([["text", isKey ? "Text; null if empty" : "Text"], ["null", isKey ? "Null" : "Null (tombstone)"]]);
  if (topic.hasRegistry) format.append(h("option", { value: "schema" }, "JSON, encoded with a schema"));
  if (original !== undefined) format.prepend(h("option", { value: "copy", selected: true }, "As in the original"));
  const subject = h("input", { value: `${topic.name}-${name}` });
  const message = h("input", { placeholder: "the first", value: original?.message });
  const template = templateControls(view, name, text, () => ({ subject: subject.value, message: message.value.trim() }));
  const ofSchema = [field(`${title} subject`, subject, "grow"), field(`${title} message, for Protobuf`, message), ...template];
  const [textField, remark] = [field(title, text), h("p", { class: "muted remark" }, original !== undefined && copyRemark(original))];
  /** @type {(chosen: string) => void} */
  const choose = (chosen) => {
    const isCopy = chosen === "copy";
    format.value = chosen;
    // Text that only stands for the original must never be sent.
    if (text.readOnly) text.value = "";
    if (isCopy) text.value = original?.schema ? indented(original.text) : (original?.text ?? "");
    text.readOnly = isCopy && !(original && isExact(original));
    ofSchema.forEach((element) => (element.hidden = chosen !== "schema"));
    textField.hidden = chosen === "null" || (isCopy && !original);
    remark.hidden = !isCopy;
  };
  format.addEventListener("change", () => choose(format.value));
  text.addEventListener("input", () => format.value === "copy" && choose(original?.schema ? "schema" : "text"));
  choose(original === undefined ? "text" : "copy");
  return {
    element: h("div", { class: "stack produce-part" }, h("div", { class: "row controls" }, field(`${title} format`, format), ofSchema), textField, remark),
    preferSchema: () => format.value === "text" && choose("schema"),
    retarget: (target) => (subject.defaultValue = `${target}-${name}`),
    value: () => ({
      format: isKey && !text.value && format.value !== "copy" ? "null" : format.value,
      text: format.value === "copy" ? "" : text.value,
      subject: subject.value,
      message: message.value.trim() || null,
    }),
  };
}

/**
 * @param {string} text
 * @returns {string[][]}
 */
export function parseHeaders(text) {
  const lines = text.split("\n").filter((line) => line.trim());
  return lines.map((line) => {
    const at = line.indexOf("=");
    if (at < 1) throw new Failure("invalid", `Write the header “${line}” as name=value.`);
    return [line.slice(0, at), line.slice(at + 1)];
  });
}

/**
 * @param {Original} original
 * @returns {{element: HTMLElement, omitted: () => number[]}} A checkbox for each header, and those that are off.
 */
export function copiedHeaders({ headers, headerCount }) {
  /** @type {(shown: Shown) => string} */
  const brief = ({ text, isCut }) => text.slice(0, HEADER_CHARACTERS) + (isCut || text.length > HEADER_CHARACTERS ? "…" : "");
  const boxes = headers.map(() => h("input", { type: "checkbox", checked: true }));
  const rows = headers.map(([name, value], index) =>
    h("label", { class: "check" }, boxes[index], h("span", {}, code(brief(name)), " ", value ? brief(value) : muted("null"), value?.isBinary && muted(" (hexadecimal)"))),
  );
  const more = headerCount > headers.length && muted(`The copy also gets ${counted(headerCount - headers.length, "header")} not listed here.`);
  return {
    element: h("fieldset", { class: "copied-headers", hidden: headerCount === 0 }, h("legend", {}, "Headers to copy, byte for byte"), rows, more),
    omitted: () => boxes.flatMap((box, index) => (box.checked ? [] : [index])),
  };
}
