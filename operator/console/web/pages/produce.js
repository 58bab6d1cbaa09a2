// Writes one record.

import { h } from "../lib/dom.js";
import { field, form, readOnlyNotice, select, submit } from "../lib/forms.js";
import { Failure, asFailure } from "../lib/view.js";
import { notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Topic } from "./topic.js" */

/**
 * @param {Topic} topic
 * @param {"Key" | "Value"} title
 * @returns {{element: HTMLElement, format: HTMLSelectElement, value: () => object}}
 */
function partFields(topic, title) {
  const isKey = title === "Key";
  const text = h("textarea", { rows: isKey ? 1 : 8, spellcheck: "false" });
  const format = select([["text", isKey ? "Text; null if empty" : "Text"], ["null", isKey ? "Null" : "Null (tombstone)"]]);
  if (topic.hasRegistry) format.append(h("option", { value: "schema" }, "JSON, encoded with a schema"));
  const subject = h("input", { value: `${topic.name}-${title.toLowerCase()}` });
  const message = h("input", { placeholder: "the first" });
  const ofSchema = [field(`${title} subject`, subject, "grow"), field(`${title} message, for Protobuf`, message)];
  const textField = field(title, text);
  const show = () => {
    ofSchema.forEach((element) => (element.hidden = format.value !== "schema"));
    textField.hidden = format.value === "null";
  };
  format.addEventListener("change", show);
  show();
  const value = () => ({
    format: isKey && !text.value ? "null" : format.value,
    text: text.value,
    subject: subject.value,
    message: message.value.trim() || null,
  });
  const element = h("div", { class: "stack" }, h("div", { class: "row" }, field(`${title} format`, format), ofSchema), textField);
  return { element, format, value };
}

/**
 * @param {string} text
 * @returns {string[][]}
 */
function parseHeaders(text) {
  const lines = text.split("\n").filter((line) => line.trim());
  return lines.map((line) => {
    const at = line.indexOf("=");
    if (at < 1) throw new Failure("invalid", `Write the header “${line}” as name=value.`);
    return [line.slice(0, at), line.slice(at + 1)];
  });
}

/**
 * Chooses the schema if the topic has one, since its consumers could not read plain text.
 * @param {View} view
 * @param {string} subject
 * @param {HTMLSelectElement} format
 * @returns {Promise<string>} Why it is unknown whether there is one; empty if it is known.
 */
async function preferSchema(view, subject, format) {
  const failure = await view.call("subject", { subject }).then(() => undefined, asFailure);
  if (failure) return failure.kind === "notFound" ? "" : failure.message;
  if (format.value === "text") format.value = "schema";
  format.dispatchEvent(new Event("change"));
  return "";
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function produceTab(view, topic) {
  if (!view.writes) return readOnlyNotice();
  if (topic.internal) return notice("plain", `The console does not write to this topic: it holds ${topic.internal}.`);
  const [key, value] = [partFields(topic, "Key"), partFields(topic, "Value")];
  const headers = h("textarea", { rows: 2, spellcheck: "false", placeholder: "name=value, one on each line" });
  const partition = h("input", { type: "number", min: 0, max: topic.partitionCount - 1, placeholder: "by key" });
  const parts = topic.hasRegistry ? Object.entries({ key, value }) : [];
  const lookups = parts.map(([name, { format }]) => preferSchema(view, `${topic.name}-${name}`, format));
  let isWarned = false;
  const send = async () => {
    const unknown = (await Promise.all(lookups)).find(Boolean);
    if (unknown && !isWarned) {
      isWarned = true;
      return notice("warning", `Nothing was written, because the topic may have a schema. ${unknown} To write it anyway, produce again.`);
    }
    const record = { key: key.value(), value: value.value(), headers: parseHeaders(headers.value), partition: partition.valueAsNumber };
    const place = /** @type {{partition: number, offset: string}} */ (await view.call("produce", { topic: topic.name }, record));
    return notice("good", "Written to ", view.link(`partition ${place.partition}, offset ${place.offset}`, ["topics", topic.name, "record"], place), ".");
  };
  const isCopy = topic.owner?.kind === "KafkaMirrorLink";
  return [
    isCopy && notice("warning", "A mirror link writes this topic. Produce to its source instead."),
    form("card stack", send, key.element, value.element, field("Headers", headers), h("div", { class: "row controls" }, field("Partition", partition, "narrow"), submit("Produce"))),
  ];
}
