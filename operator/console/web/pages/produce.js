// Writes one record: a new one, or with the parameter `copy` a copy of the one at `partition` and `offset`.

import { h } from "../lib/dom.js";
import { field, form, readOnlyNotice, submit } from "../lib/forms.js";
import { asFailure } from "../lib/view.js";
import { notice } from "../lib/widgets.js";
import { copiedHeaders, parseHeaders, partFields } from "./produce-parts.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { View } from "../lib/view.js" */
/** @import { Original } from "./produce-parts.js" */
/** @import { Topic } from "./topic.js" */

/** The headers in which share groups, Kafka Connect, Kafka Streams and Spring name the topic that a dead letter came from. */
const ORIGIN_HEADERS = ["__dlq.errors.topic", "__connect.errors.topic", "__streams.errors.topic", "kafka_dlt-original-topic"];

/** @type {() => HTMLTextAreaElement} */
const headersBox = () => h("textarea", { rows: 2, spellcheck: "false", placeholder: "name=value, one on each line" });

/**
 * @param {View} view
 * @param {string} subject
 * @returns {Promise<{exists: boolean, unknown: string}>} `unknown` is a reason not to write text; empty if it is known.
 */
async function findSubject(view, subject) {
  const failed = await view.call("subject", { subject }).then(() => undefined, asFailure);
  return { exists: !failed, unknown: failed && failed.kind !== "notFound" ? `the topic may have a schema. ${failed.message}` : "" };
}

/**
 * @param {View} view
 * @returns {(topic: string, record: object, objection?: string) => Promise<Content>} Writes a record, except when it is
 *   the first with an objection for its topic.
 */
function writer(view) {
  const warned = new Set();
  return async (topic, record, objection) => {
    if (objection && !warned.has(topic)) {
      warned.add(topic);
      return notice("warning", `Nothing was written, because ${objection} To write it anyway, produce again.`);
    }
    const place = /** @type {{partition: number, offset: string}} */ (await view.call("produce", { topic, uncommitted: view.query.uncommitted }, record));
    const link = view.link(`partition ${place.partition}, offset ${place.offset}`, ["topics", topic, "record"], place);
    return notice("good", "Written to ", link, view.query.copy && ` of ${topic}`, ".");
  };
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {HTMLElement}
 */
function newForm(view, topic) {
  const [key, value, headers, write] = [partFields(view, topic, "Key"), partFields(view, topic, "Value"), headersBox(), writer(view)];
  const partition = h("input", { type: "number", min: 0, max: topic.partitionCount - 1, placeholder: "by key" });
  // The consumers of a topic with a schema could not read plain text.
  const lookups = (topic.hasRegistry ? Object.entries({ key, value }) : []).map(async ([name, part]) => {
    const { exists, unknown } = await findSubject(view, `${topic.name}-${name}`);
    if (exists) part.preferSchema();
    return unknown;
  });
  const send = async () => {
    const objection = (await Promise.all(lookups)).find(Boolean);
    return write(topic.name, { key: key.value(), value: value.value(), headers: parseHeaders(headers.value), partition: partition.valueAsNumber }, objection);
  };
  return form("card stack", send, key.element, value.element, field("Headers", headers), h("div", { class: "row controls" }, field("Partition", partition, "narrow"), submit("Produce")));
}

/**
 * @param {View} view
 * @param {string} topic
 * @param {string[]} parts Those without a schema.
 * @returns {Promise<string>} Why the topic's consumers may be unable to read them.
 */
async function textObjection(view, topic, parts) {
  for (const name of parts) {
    const { exists, unknown } = await findSubject(view, `${topic}-${name}`);
    if (exists || unknown) return unknown || `the ${name} names no schema, but topic ${topic} has one for it.`;
  }
  return "";
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @param {Original} original
 * @returns {HTMLElement}
 */
function copyForm(view, topic, original) {
  const [key, value] = [partFields(view, topic, "Key", original.key), partFields(view, topic, "Value", original.value)];
  const [copied, headers, write] = [copiedHeaders(original), headersBox(), writer(view)];
  const retarget = () => [key, value].forEach((part) => part.retarget(target.value.trim()));
  const target = h("input", { value: topic.name, required: true, spellcheck: "false" });
  target.addEventListener("input", retarget);
  const origin = original.headers.find(([name]) => ORIGIN_HEADERS.includes(name.text))?.[1]?.text ?? "";
  const useOrigin = () => {
    target.value = origin;
    retarget();
  };
  const partition = h("input", { type: "number", min: 0, placeholder: "by key" });
  const place = { partition: original.partition, offset: original.offset };
  const send = async () => {
    const [name, parts] = [target.value.trim(), { key: key.value(), value: value.value() }];
    const source = { topic: topic.name, ...place, timestamp: original.timestamp, omittedHeaders: copied.omitted() };
    const record = { ...parts, source, headers: parseHeaders(headers.value), partition: partition.valueAsNumber };
    const { owner } = /** @type {Topic} */ (await view.call("topic", { topic: name }));
    const mirrored = owner?.kind === "KafkaMirrorLink" && `a mirror link writes topic ${name}. Produce to its source instead.`;
    /** @type {(part: "key" | "value") => boolean} */
    const isPlainCopy = (part) => parts[part].format === "copy" && original[part]?.schema === null && !original[part].problem;
    const plain = /** @type {const} */ (["key", "value"]).filter((part) => parts[part].format === "text" || isPlainCopy(part));
    return write(name, record, mirrored || (topic.hasRegistry ? await textObjection(view, name, plain) : ""));
  };
  const link = view.link(`partition ${place.partition}, offset ${place.offset}`, ["topics", topic.name, "record"], { ...place, uncommitted: view.query.uncommitted });
  const suggestion = /^[\w.-]{1,249}$/.test(origin) && h("button", { type: "button", class: "origin", click: useOrigin }, `Use its source, ${origin}`);
  return form(
    "card stack",
    send,
    h("h2", {}, "Send a copy of ", link),
    h("div", { class: "row controls" }, field("Target topic", target, "grow"), suggestion),
    [key.element, value.element, copied.element, field("Additional headers", headers)],
    h("div", { class: "row controls" }, field("Partition", partition, "narrow"), submit("Produce")),
    h("p", { class: "muted remark" }, "The copy gets a new timestamp. The original stays where it is."),
  );
}

/**
 * Loads the original once, because a refresh would discard the user's edits.
 * @param {View} view
 * @param {Topic} topic
 * @returns {HTMLElement}
 */
function copyPanel(view, topic) {
  const { partition, offset, uncommitted } = view.query;
  /** @type {{record: Original} | undefined} */
  let loaded;
  /** @type {() => Promise<{record: Original}>} */
  const request = () => view.call("record", { topic: topic.name, partition, offset, uncommitted });
  return view.live(async () => (loaded ??= await request()), ({ record }) => copyForm(view, topic, record), Infinity);
}

/**
 * @param {View} view
 * @param {Topic} topic
 * @returns {Content}
 */
export function produceTab(view, topic) {
  if (!view.writes) return readOnlyNotice();
  const internal = topic.internal && notice("plain", `The console does not write to this topic: it holds ${topic.internal}.`);
  const mirrored = topic.owner?.kind === "KafkaMirrorLink" && notice("warning", "A mirror link writes this topic. Produce to its source instead.");
  return [internal || mirrored, view.query.copy ? copyPanel(view, topic) : !internal && newForm(view, topic)];
}
