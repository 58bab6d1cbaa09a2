// The record browser: what it shows, finds, keeps in the address and exports.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { call, column, eventually, file, inspect, inspectBothWidths, kafka, ottla, shows, up, visit } from "./support.js";

const ready = await up("../../../examples/schema-registry.yaml");
const { url } = ready.console;
const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);
const registry = ["--schema-registry", ready.schemaRegistry.url];
const lines = (text) => text.trim().split("\n").map((line) => JSON.parse(line));
const stored = (topic) => lines(cli(["consume", topic, "--from-beginning", "--exit-at-end", "-o", "jsonl"]));
const binary = (text, encoding) => ({ value: Buffer.from(text, encoding).toString("base64"), valueEncoding: "base64" });
const address = (topic, query = {}) => `${url}/#/${ready.cluster}/topics/${topic}?${new URLSearchParams(query)}`;
const search = async (query) => (await call(url, "records", { from: "oldest", ...query }, {})).body;
const check = (page, name) => process.env.OTTLA_FULL && inspect(page, name);
const produce = (topic, records, ...more) => cli(["produce", topic, "-i", "json", ...more], records.map((it) => JSON.stringify(it)).join("\n"));

async function download(page, target) {
  const [saved] = await Promise.all([page.waitForEvent("download"), target.click()]);
  return readFileSync(await saved.path());
}

cli(["topics", "create", "sales", "sales-again", "--partitions", "3"]);
cli(["topics", "create", "odd", "totals", "visits", "ledger", "--partitions", "1"]);
const sale = (id) => ({
  key: `sale-${id}`,
  timestamp: Date.now() - 1e6 + id * 1000,
  value: `{"id":${id},"amount":${(id * 37) % 200}.5,"status":"PAID","customer":{"id":"c-${id % 7}","city":"\\ubd80\\uc0b0"},"gift":false}`,
  headers: [{ key: "source", value: id % 2 ? "web" : "app" }],
});
produce("sales", Array.from({ length: 700 }, (_, id) => sale(id)));

test("on a laptop, records start in the upper part, take one line each, and are one click from a live tail", async (t) => {
  const page = await visit(t, address("sales"), { viewport: { width: 1366, height: 800 } });
  const { y, height } = await page.locator("tr.summary").first().boundingBox();
  assert.ok(y < 300 && height < 40, `the first record is at ${y}, and ${height} high`);
  await inspectBothWidths(page, "records");

  await page.getByRole("button", { name: "Live tail", pressed: false }).click();
  await shows(page, "Waiting for records.");
  await page.getByRole("button", { name: "Live tail", pressed: true }).click();
  await shows(page, "found 50 records");
});

test("a row expands and is copied, and Back and the address return to it after new records", async (t) => {
  const options = { permissions: ["clipboard-read", "clipboard-write"], timezoneId: "Asia/Seoul" };
  const page = await visit(t, address("sales"), options);
  await shows(page, "Time (Asia/Seoul)");
  await check(page, "browse");
  for (let found = 100; found <= (process.env.OTTLA_FULL ? 550 : 100); found += 50) {
    await page.getByRole("button", { name: "More" }).last().click();
    await shows(page, `found ${found} records`);
  }
  const row = (on) => on.locator("tr.summary", { hasText: "sale-630" });
  await row(page).getByRole("button").click();
  await page.getByRole("button", { name: "Copy the value" }).click();
  await shows(page, "Copied");
  assert.deepEqual(JSON.parse(await page.evaluate("navigator.clipboard.readText()")), JSON.parse(sale(630).value));
  await check(page, "expanded");
  const [keys, { y }] = [await column(page, 4), await row(page).boundingBox()];
  await row(page).getByRole("link").click();
  await page.waitForURL(/\/record\?/);
  await shows(page, "Asia/Seoul (UTC+09:00)");
  produce("sales", [{ key: "newer", value: "{}" }]);
  await page.goBack();
  for (const again of [page, await visit(t, page.url(), options)]) {
    await shows(again, '"city": "부산"');
    await eventually(async () => assert.ok(Math.abs((await row(again).boundingBox()).y - y) < 2));
    assert.deepEqual(await column(again, 4), keys);
  }
  await page.getByRole("button", { name: "Search again" }).click();
  await shows(page, "newer");
});

test("a condition selects records, fields become columns, and ottla produce reads the export", async (t) => {
  const page = await visit(t, address("sales", { where: "amuont > 100" }));
  await shows(page, "No record that was checked has the field amuont.");
  await page.getByLabel("Condition").fill('amount > 100 and header.source == "web"');
  await page.getByLabel("Filter").fill('"city": "부산"');
  await page.keyboard.press("Enter");
  await page.locator("tr.summary").first().getByRole("button").click();
  await page.getByLabel("Add a column").selectOption("customer.id");
  await eventually(async () => assert.match((await column(page, 5))[0], /^c-\d$/));
  for (const width of [390, 900, 1360]) {
    await page.setViewportSize({ width, height: 1400 });
    await shows(page, "Copy the value");
    const overflows = "[document.documentElement, document.querySelector('.records')].some((it) => it.scrollWidth > it.clientWidth)";
    await check(page, `columns-${width}`);
    assert.equal(await page.evaluate(overflows), false, `at ${width} pixels`);
  }
  await page.getByRole("button", { name: "Export…" }).click();
  await page.getByRole("dialog").getByLabel("Records").selectOption("all");
  cli(["produce", "sales-again", "-i", "json"], await download(page, page.getByRole("button", { name: "Save" })));
  await check(page, "export");
  const content = (all) => all.sort((a, b) => a.partition - b.partition).map((it) => ({ ...it, topic: "", offset: 0 }));
  const wanted = stored("sales").filter((it) => JSON.parse(it.value).amount > 100 && it.headers[0].value === "web");
  assert.ok(wanted.length > 100);
  assert.deepEqual(content(stored("sales-again")), content(wanted));
});

test("odd bytes are escaped, and a long header is shown and downloaded whole", async (t) => {
  const trace = `${"\tat Service.run\n".repeat(10000)}the root cause`;
  produce("odd", [{ ...binary('{"town":"Köln","n":1}', "latin1"), headers: [{ key: "trace", value: trace }] }]);
  const page = await visit(t, address("odd", { where: "n == 1" }));
  await page.getByText(String.raw`K\xf6ln`).click();
  await page.getByRole("button", { name: "Show up to 4 MiB" }).click();
  await shows(page, "the root cause");
  assert.equal(String(await download(page, page.getByRole("link", { name: "Download", exact: true }))), trace);
  assert.deepEqual(lines(String(await download(page, page.getByText("Download the record")))), stored("odd"));
});

test("a number is not read with another topic's schema, and times are shown as times", async (t) => {
  const fields = [{ name: "at", type: { type: "long", logicalType: "timestamp-millis" } }];
  ottla(["schemas", "register", "visits-value", file("visit.avsc", JSON.stringify({ type: "record", name: "Visit", fields })), ...registry]);
  produce("visits", [{ value: { at: 1.7e12 } }], "--value-schema", "latest", ...registry);
  const { records: [{ value }], topicId } = await search({ topic: "visits", where: 'at == "2023-11-14T23:13:20+01:00"' });
  assert.match(value.text, /^{"at":"2023-11-14T22:13:20(.000)?Z"}$/);
  const exported = await call(url, "records", { topic: "visits", export: "decoded" }, { topicId, partition: 0, offsets: ["0"] });
  cli(["produce", "visits", "-i", "json", "--value-schema", "latest", ...registry], exported.body.text);
  assert.deepEqual(stored("visits").map((it) => it.value), Array(2).fill(stored("visits")[0].value));
  const long = `${Number(value.schema).toString(16).padStart(10, "0")}818103`;
  produce("totals", [binary(long, "hex"), binary("000000000000002a", "hex")]);
  const page = await visit(t, address("totals"));
  await shows(page, `as Long: ${parseInt(long, 16)}`);
  await check(page, "numbers");
  await page.getByRole("button", { name: "Options" }).click();
  await page.getByLabel("Value decoder").selectOption("schema");
  await shows(page, "Guess");
  await page.getByLabel("Value decoder").selectOption("long");
  await eventually(async () => assert.deepEqual(await column(page, 5), ["42", String(parseInt(long, 16))]));
});

test("aborted and pending records are marked, and the coordinators' topics are decoded", async (t) => {
  const producer = kafka(ready.bootstrap).producer({ transactionalId: "till", idempotent: true, maxInFlightRequests: 1 });
  t.after(() => producer.disconnect());
  await producer.connect();
  for (const end of ["commit", "abort", "commit", "open"]) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: "ledger", messages: [{ value: end }] });
    await transaction[end]?.();
  }
  const outcomes = async (query) => (await search({ topic: "ledger", ...query })).records.map((it) => it.transaction);
  assert.deepEqual(await outcomes({ uncommitted: 1 }), ["committed", "aborted", "committed", "pending"]);
  assert.deepEqual(await outcomes({}), ["committed", "committed"]);
  const page = await visit(t, address("ledger", { uncommitted: 1 }));
  await page.getByText("Aborted").click();
  await shows(page, "Its transaction was aborted.");
  cli(["groups", "reset-offsets", "audit", "--topic", "odd", "--to-latest", "--execute"]);
  assert.equal((await search({ topic: "__consumer_offsets", where: 'key.group == "audit" and offset == 1' })).records.length, 1);
  await page.goto(address("__transaction_state"));
  await shows(page, "CompleteAbort");
  await check(page, "transaction-state");
});

test("an edited copy keeps its Protobuf message, and a tail drops the rows of a deleted topic", async (t) => {
  const proto = file("event.proto", 'syntax = "proto3"; message Created { string id = 1; } message Cancelled { string id = 1; }');
  ottla(["schemas", "register", "events-value", proto, ...registry]);
  cli(["topics", "create", "events", "--partitions", "1"]);
  const tail = await visit(t, address("events", { from: "live" }));
  await shows(tail, "Read 0 new offsets");
  produce("events", [{ value: { id: "first" } }], "--value-schema", "latest", "--value-message", "Cancelled", ...registry);
  const page = await visit(t, address("events/produce", { copy: 1, partition: 0, offset: 0 }));
  await page.getByLabel("Value", { exact: true }).fill('{"id": "second"}');
  await page.getByRole("button", { name: "Produce" }).click();
  await shows(tail, "second");
  assert.deepEqual((await search({ topic: "events" })).records.map((it) => it.value.message), ["Cancelled", "Cancelled"]);
  await tail.getByRole("button", { name: "Stop" }).click();
  cli(["topics", "delete", "events"]);
  cli(["topics", "create", "events"]);
  produce("events", [{ value: "new" }]);
  await tail.getByRole("button", { name: "Continue" }).click();
  await eventually(async () => assert.deepEqual(await column(tail, 5), ["new"]));
});
