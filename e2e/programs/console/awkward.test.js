// Records and moments at which a console can give a wrong answer without saying so.

import assert from "node:assert/strict";
import { test } from "node:test";

import { call, column, eventually, file, ottla, shows, signalPart, up, visit } from "./support.js";

const ready = await up("shop.yaml");
const { url } = ready.console;
const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);
const registry = ["--schema-registry", ready.schemaRegistry.url];
const produce = (topic, records, ...more) =>
  cli(["produce", topic, "-i", "json", "--keep-partitions", ...more], records.map((record) => JSON.stringify(record)).join("\n"));
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));
const values = ({ records }) => records.map((record) => record.value.text);
ottla(["schemas", "register", "orders-value", file("state.avsc", '{"type":"enum","name":"State","symbols":["REFUNDED"]}'), ...registry]);

async function step(query, { cursor, topicId } = {}) {
  const { status, body } = await call(url, "records", { cluster: "shop", ...query }, { cursor, topicId });
  assert.equal(status, 200, body.message);
  return body;
}

async function whileStopped(pid, action) {
  signalPart(pid, "SIGSTOP");
  try {
    return await action();
  } finally {
    signalPart(pid, "SIGCONT");
  }
}

test("keys that look like schema ids do not keep values from being decoded", async () => {
  const key = (index) => Buffer.from([0, 0, 1, 0, index, 0, 0, 0]).toString("base64");
  produce("orders", times(150, (index) => ({ partition: 0, key: key(index), keyEncoding: "base64", value: "plain" })));
  produce("orders", [{ partition: 0, value: "REFUNDED" }], "--value-schema", "latest", ...registry);
  const found = await step({ topic: "orders", from: "oldest", filter: "refunded" });
  assert.deepEqual(values(found), ['"REFUNDED"']);
  assert.match(found.problems[0], /Further keys were not decoded/);
});

test("a late record does not hide the newer ones of its partition", async () => {
  const at = (partition, value, age) => ({ partition, value, timestamp: Date.now() - age });
  produce("payments", [...times(200, () => at(0, "old", 3600e3)), ...times(200, () => at(1, "new", 0)), at(1, "late", 86400e3)]);
  assert.deepEqual(values(await step({ topic: "payments" })), ["late", ...times(49, () => "new")]);
});

test("a tail shows the end of a burst, and all of a topic that was created again", async () => {
  const tail = { topic: "again", from: "live" };
  cli(["topics", "create", "again"]);
  let last = await eventually(() => step(tail));
  cli(["produce", "again"], times(5000, (index) => `${index}\n`).join(""));
  last = await step(tail, last);
  assert.deepEqual([last.skipped, values(last).at(-1)], [4950, "4999"]);
  cli(["topics", "delete", "again"]);
  cli(["topics", "create", "again"]);
  cli(["produce", "again"], "first\n");
  await eventually(async () => assert.deepEqual(values(await step(tail, last)), ["first"]));
});

test("a MirrorMaker 2 link owns its prefix whether or not a worker reports it", async () => {
  const standby = (args) => ottla([...args, "-b", ready.clusters[1].bootstrap]);
  standby(["topics", "create", "shop.earlier"]);
  standby(["groups", "reset-offsets", "g", "--topic", "shop.earlier", "--to-earliest", "--execute"]);
  const query = { cluster: "standby", topic: "shop.earlier" };
  assert.match((await call(url, "delete-topic", query, { confirmation: query.topic })).body.message, /KafkaMirrorLink paused owns/);
  const preview = await call(url, "reset-preview", { ...query, group: "g", to: "latest" }, {});
  assert.match(preview.body.changes[0].remark, /may overwrite/);
});

test("a shared time in a repeated hour stays, and a record's link keeps uncommitted records", async (t) => {
  const page = await visit(t, `${url}/#/shop/topics/payments?from=time&at=1793514600000`, { timezoneId: "America/New_York" });
  await page.getByRole("button", { name: "Options" }).click();
  await page.getByLabel("Partition").fill("0");
  await page.keyboard.press("Enter");
  await page.waitForURL(/partition=0/);
  assert.match(page.url(), /at=1793514600000/);
  await page.goto(`${url}/#/shop/topics/payments/record?partition=0&offset=7&uncommitted=1`);
  await page.getByText("Read on from here").click();
  await eventually(async () => assert.equal((await column(page, 3))[0], "7"));
  assert.match(page.url(), /uncommitted=1/);
});

test("nothing is produced unencoded without a warning while the registry is down", (t) =>
  whileStopped(ready.schemaRegistry.pid, async () => {
    const page = await visit(t, `${url}/#/shop/topics/orders/produce`);
    await page.getByRole("button", { name: "Produce" }).click();
    await shows(page, "Nothing was written, because the topic may have a schema.");
  }));

test("a partition that was unavailable at first starts where the search does", async () => {
  cli(["topics", "create", "lonely", "--replica-assignment", "0,2"]);
  produce("lonely", [0, 1].map((partition) => ({ partition, value: "old", timestamp: 1000 })));
  const queries = [{ from: "live" }, { from: "time", at: 2000 }, { from: "offset", at: 1 }].map((it) => ({ ...it, topic: "lonely" }));
  const firsts = await whileStopped(ready.nodes[2].pid, () => Promise.all(queries.map((query) => eventually(() => step(query)))));
  for (const [index, first] of firsts.entries()) {
    assert.ok(first.isIncomplete);
    const next = await eventually(async () => {
      const found = await step(queries[index], first);
      assert.ok(!found.isIncomplete);
      return found;
    });
    assert.deepEqual(values(next), []);
  }
});
