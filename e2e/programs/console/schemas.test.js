// Guessed schemas, templates, copies of records, and the comparison of versions.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

import { call, column, eventually, file, inspect, ottla, shows, up, visit } from "./support.js";

const ready = await up(file("cluster.yaml", ottla(["example", "schema-registry"])));
const [{ url }, { cluster }] = [ready.console, ready];
const pages = `${url}/#/${cluster}`;
const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);
const base64 = (bytes) => Buffer.from(bytes).toString("base64");
const record = (name, fields) => ({ type: "record", name, namespace: "shop", fields });
const press = (page, name) => page.getByRole("button", { name }).click();

async function registry(method, path, body) {
  const response = await fetch(ready.schemaRegistry.url + path, { method, headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

const register = (subject, schema, more) => registry("POST", `/subjects/${subject}/versions`, { schema: JSON.stringify(schema), ...more });

function create(topic, ...records) {
  cli(["topics", "create", topic, "--partitions", "1"]);
  cli(["produce", topic, "-i", "json"], records.map((it) => JSON.stringify(it)).join("\n"));
}

function consume(topic, ...more) {
  const args = ["consume", topic, "--from-beginning", "--exit-at-end", "-o", "jsonl", "-b", ready.bootstrap, "--schema-registry", ready.schemaRegistry.url];
  const { status, stdout, stderr } = spawnSync(process.env.OTTLA, [...args, ...more], { encoding: "utf8", maxBuffer: 1 << 28 });
  assert.equal(status, 0, stderr);
  return { records: stdout.trim().split("\n").map((line) => JSON.parse(line)), warnings: stderr.match(/warning.*/g) ?? [] };
}

async function inspectWidths(page, name) {
  for (const width of [390, 900, 1360]) {
    await page.setViewportSize({ width, height: 1400 });
    await inspect(page, `${name}-${width}`);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width, name);
  }
}

const fields = [
  { name: "id", type: "long" },
  { name: "placed", type: { type: "long", logicalType: "timestamp-millis" } },
  { name: "note", type: ["null", "string"], default: null },
];
await register("orders-value", record("Order", [...fields, { name: "quantity", type: "int" }]));
await register("orders-value", record("Order", [...fields, { name: "quantity", type: "long" }, { name: "currency", type: "string", default: "EUR" }]));
await register("visits-value", { type: "object" }, { schemaType: "JSON" });

test("consume warns once about a schema that is not the topic's, and leaves a number alone", async () => {
  const ticket = (name) => record(name, [{ name: "seat", type: "long" }]);
  const { id } = await register("tickets-value", ticket("Ticket"));
  await register("events-shop.Ticket", ticket("Ticket"));
  await register("old-value", ticket("Ticket"));
  await registry("DELETE", "/subjects/old-value");
  await register("totals-eu-value", ticket("Ticket"));
  const named = await register("shop.Named", ticket("Named"));
  await registry("PUT", "/mode/imported-value", { mode: "IMPORT" });
  await register("imported-value", ticket("Imported"), { id: 0, version: 1 });
  for (const [topic, schema, isDecoded, warningCount] of [
    ["tickets", id, true, 0],
    ["events", id, true, 0],
    ["old", id, true, 0],
    ["tickets.DLT", id, true, 1],
    ["eu.tickets", id, true, 1],
    ["by-name", named.id, true, 1],
    ["totals", id, false, 1],
    ["imported", 0, true, 0],
    ["counts", 0, false, 0],
  ]) {
    const long = { valueEncoding: "base64", value: base64([0, 0, 0, 0, schema, 0x81, 0x81, 3]) };
    create(topic, long, long);
    const { records, warnings } = consume(topic, "--decode");
    assert.deepEqual([records[1].value?.seat === -24641, warnings.length], [isDecoded, warningCount], `${topic}: ${warnings}`);
  }
});

test("a template is produced as it is, and an edited copy of it keeps its schema", async (t) => {
  const page = await visit(t, `${pages}/topics/orders/produce`);
  const value = page.getByLabel("Value", { exact: true });
  await page.getByLabel("Partition", { exact: true }).fill("0");
  await press(page, "Insert value template");
  await eventually(async () => assert.match(await value.inputValue(), /"placed": "1970-01-01T00:00:00.000Z"/));
  await press(page, "Produce");
  await shows(page, "Written to");
  await inspectWidths(page, "template");
  await page.goto(`${pages}/topics/orders/produce?copy=1&partition=0&offset=0`);
  await shows(page, "Send a copy of");
  await page.getByLabel("Partition", { exact: true }).fill("0");
  await value.fill((await value.inputValue()).replace("EUR", "KRW"));
  await press(page, "Produce");
  await shows(page, "offset 1");
  const expected = ["EUR", "KRW"].map((currency) => ({ id: 0, placed: 0, note: "", quantity: 0, currency }));
  assert.deepEqual(consume("orders", "--decode").records.map((it) => it.value), expected);
});

test("a dead letter goes back to its source byte for byte", async (t) => {
  const headers = [{ key: "trace", valueEncoding: "base64", value: base64([0xff, 0]) }, { key: "trace", value: null }, { key: "lines", value: "a\r\nb=c" }];
  const letter = { keyEncoding: "base64", key: base64([0xfe, 1]), value: "a line\r\n".repeat(50000), headers: [{ key: "__connect.errors.topic", value: "jobs" }, ...headers] };
  create("jobs");
  create("jobs-dlq", letter, { key: "", value: null });
  const page = await visit(t, `${pages}/topics/jobs-dlq/produce?copy=1&partition=0&offset=0`);
  await press(page, "Use its source, jobs");
  await page.getByLabel("__connect.errors.topic").uncheck();
  await page.getByLabel("Additional headers").fill("retry=1");
  await press(page, "Produce");
  await shows(page, "Written to");
  await inspectWidths(page, "copy");
  await page.getByLabel("Value format").selectOption("text");
  assert.equal(await page.getByLabel("Value", { exact: true }).inputValue(), "");
  await page.getByLabel("Target topic").fill("orders");
  await press(page, "Produce");
  await shows(page, "topic orders has one for it");
  await page.goto(`${pages}/topics/jobs-dlq/produce?copy=1&partition=0&offset=1`);
  await shows(page, "The original is null");
  await page.getByLabel("Target topic").fill("jobs");
  await press(page, "Produce");
  await shows(page, "Written to");
  const [copy, tombstone] = consume("jobs").records;
  assert.deepEqual([copy.key, copy.value === letter.value, copy.headers], [letter.key, true, [...headers, { key: "retry", value: "1" }]]);
  assert.deepEqual([tombstone.key, tombstone.value], ["", null]);
  const from = { topic: "jobs-dlq", partition: 0, offset: "0" };
  for (const [source, message] of [[null, /Name the source/], [{ ...from, offset: "9" }, /no record/], [{ ...from, timestamp: 1 }, /another record/]]) {
    const { body } = await call(url, "produce", { cluster, topic: "jobs" }, { key: { format: "copy" }, value: { format: "copy" }, source });
    assert.match(body.message, message);
  }
});

test("the list has types and versions, and two versions are compared", async (t) => {
  const page = await visit(t, `${pages}/schemas?q=s-value`);
  const row = (subject) => page.locator("tr", { hasText: subject }).locator("td").allInnerTexts();
  await eventually(async () => assert.deepEqual((await row("orders-value")).slice(1), ["AVRO", "2", "2", "orders"]));
  await eventually(async () => assert.equal((await column(page, 2)).at(-1), "JSON"));
  await inspectWidths(page, "subjects");
  await page.getByRole("link", { name: "orders-value" }).click();
  await page.getByLabel("Compare with").selectOption("1");
  await page.reload();
  await shows(page, "6 lines added, 1 line removed");
  assert.match(await page.locator(".diff-removed").innerText(), /"type": "int"/);
  await inspectWidths(page, "comparison");
  await press(page, "unchanged lines");
  await shows(page, '"name": "Order"');
  await page.goto(`${pages}/schemas/orders-value?compare=9`);
  await shows(page, "Cannot compare with version 9");
});

test("a diff has the lines of both texts, for all short texts", async () => {
  const { diffLines } = await import("../../../operator/console/web/lib/diff.js");
  const texts = Array.from({ length: 63 }, (_, index) => [...(index + 1).toString(2).slice(1)]);
  for (const pair of texts.flatMap((before) => texts.map((after) => [before, after]))) {
    const lines = diffLines(...pair);
    assert.deepEqual(["added", "removed"].map((other) => lines.filter(({ kind }) => kind !== other).map(({ text }) => text)), pair);
  }
  assert.equal(diffLines(Array(1500).fill("a"), Array(1500).fill("b")), null);
});
