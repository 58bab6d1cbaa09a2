// Every page and action once, against three brokers with a schema registry and a standby.

import assert from "node:assert/strict";
import { request } from "node:http";
import { test } from "node:test";

import { call, column, eventually, file, inspect, ottla, shows, start, stop, up, visit } from "./support.js";

const ready = await up("shop.yaml");
const { url } = ready.console;
const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);
const registry = ["--schema-registry", ready.schemaRegistry.url];
const MARKUP = "<img src=x onerror=alert(1)>/?#&%";

const schema = { type: "record", name: "Order", doc: MARKUP, fields: [{ name: "id", type: "long" }, { name: "item", type: "string" }] };
ottla(["schemas", "register", "orders-value", file("order.avsc", JSON.stringify(schema)), ...registry]);
const orders = Array.from({ length: 120 }, (_, id) => ({ key: `k${id}`, timestamp: 1.7e12 + id * 1000, value: { id, item: `item-${id}` } }));
cli(["produce", "orders", "-i", "json", "--value-schema", "latest", ...registry], orders.map((it) => JSON.stringify(it)).join("\n"));
cli(["produce", "payments", "--key", MARKUP, "-H", `a=${MARKUP}`, "-p", "0"], `${MARKUP}\n`);
cli(["groups", "reset-offsets", MARKUP, "--topic", "orders", "--to-earliest", "--execute"]);
const group = `groups/${encodeURIComponent(MARKUP)}`;
const keys = (from, to) => Array.from({ length: Math.abs(to - from) + 1 }, (_, step) => `k${from + Math.sign(to - from) * step}`);

test("every page shows its content from its address, with names as text", async (t) => {
  const page = await visit(t, url);
  for (const [name, address, text] of [
    ["overview", "shop/overview", "All partitions are in sync on 3 brokers."],
    ["topics", "shop/topics?q=ORD&sort=lag", "KafkaTopic"],
    ["records", "shop/topics/orders", '{"id":119,"item":"item-119"}'],
    ["record", "shop/topics/payments/record?partition=0&offset=0", MARKUP],
    ["configs", "shop/topics/orders/configs", "KafkaTopic orders owns this topic."],
    ["groups", "shop/groups", MARKUP],
    ["group", `shop/${group}`, "6 partitions"],
    ["schema", "shop/schemas/orders-value", MARKUP],
    ["brokers", "shop/brokers", "Broker 2"],
    ["changes", "shop/changes", "3 of 3 nodes are ready."],
    ["link", "standby/links", "Read the warnings before you promote."],
    ["copy", "standby/topics/orders/configs", "KafkaMirrorLink default/dr owns this topic."],
    ["connect", "shop/connect", "This cluster has no KafkaConnect"],
    ["no-bucket", "shop/backups", "This cluster has no bucket"],
    ["users", "shop/access", "No users"],
    ["missing", "shop/topics/nothing", "There is no topic nothing."],
  ]) {
    await page.goto(`${url}/#/${address}`);
    await shows(page, text);
    assert.equal(await page.locator("main img").count(), 0);
    if (process.env.OTTLA_FULL) await inspect(page, name);
  }
});

test("records come newest first across partitions, from a time, filtered after decoding, and live", async (t) => {
  const page = await visit(t, `${url}/#/shop/topics/orders`);
  await shows(page, "Read 50 of 120 offsets");
  await page.getByRole("button", { name: "More" }).first().click();
  await shows(page, "found 100 records");
  assert.deepEqual(await column(page, 4), keys(119, 20));
  await page.goto(`${url}/#/shop/topics/orders?from=time&at=${1.7e12 + 110500}`);
  await eventually(async () => assert.deepEqual(await column(page, 4), keys(111, 119)));
  await page.getByLabel("Start").selectOption("oldest");
  await page.getByLabel("Filter").fill('"ID":11');
  await page.keyboard.press("Enter");
  await shows(page, "found 11 records");
  await page.reload();
  await shows(page, "Read 120 of 120 offsets");
  assert.deepEqual(await column(page, 4), ["k11", ...keys(110, 119)]);
  await page.goto(`${url}/#/shop/topics/payments?from=live`);
  await shows(page, "Read 0 new offsets");
  cli(["produce", "payments"], "just now\n");
  await shows(page, "just now");
});

test("an offset reset changes nothing before it is confirmed, nor after the offsets have moved", async (t) => {
  const lag = async () => (await call(url, "group", { cluster: "shop", group: MARKUP })).body.lag;
  const page = await visit(t, `${url}/#/shop/${group}/reset?to=latest`);
  await shows(page, "the group skips 120 offsets");
  assert.equal(await lag(), 120);
  cli(["groups", "reset-offsets", MARKUP, "--topic", "orders:0", "--shift-by", "1", "--execute"]);
  await page.getByRole("button", { name: "Reset 6 partitions" }).click();
  await shows(page, "has changed since the preview");
  assert.equal(await lag(), 119);
  await page.getByRole("button", { name: "Preview" }).click();
  await shows(page, "the group skips 119 offsets");
  await page.getByRole("button", { name: "Reset 6 partitions" }).click();
  await shows(page, "Reset the offsets of 6 partitions.");
  assert.equal(await lag(), 0);
});

test("a record is produced with its topic's schema, or refused", async (t) => {
  const page = await visit(t, `${url}/#/shop/topics/orders/produce`);
  await page.getByLabel("Value subject").waitFor();
  await page.getByLabel("Value", { exact: true }).fill('{"id": "x"}');
  await page.getByRole("button", { name: "Produce" }).click();
  await shows(page, "does not match the latest version of orders-value");
  await page.getByLabel("Value", { exact: true }).fill('{"id": 9007199254740993, "item": "é"}');
  await page.getByRole("button", { name: "Produce" }).click();
  await page.getByRole("link", { name: /partition \d, offset/ }).click();
  await shows(page, '"id": 9007199254740993,');
  assert.match(cli(["consume", "orders", "--from-beginning", "--exit-at-end", "--decode", ...registry]), /9007199254740993,"item":"é"/);
});

test("a topic is created, configured and deleted by keyboard", async (t) => {
  const page = await visit(t, `${url}/#/shop/topics`);
  const type = (text) => page.keyboard.type(text);
  const press = async (role, name) => {
    const target = page.getByRole(role, { name, exact: true });
    await target.waitFor();
    for (let tabs = 0; !(await target.evaluate((element) => element.matches(":focus"))); tabs++) {
      assert.ok(tabs < 100, `Tab does not reach ${name}`);
      await page.keyboard.press("Tab");
    }
    await page.keyboard.press("Enter");
  };
  await press("button", "Create a topic");
  await type("scratch\n");
  await shows(page, "No records here");
  await press("link", "Configs");
  await press("button", "Edit cleanup.policy");
  await page.keyboard.press("Control+a");
  await type("compact\n");
  await shows(page, "Set on the topic");
  await press("button", "Delete the topic…");
  await type("scrat\n");
  await shows(page, "Type scratch to confirm");
  await type("ch\n");
  await shows(page, "2 topics");
  assert.doesNotMatch(cli(["topics", "list"]), /scratch/);
});

test("a topic's clients are listed as text, and named before its deletion", async (t) => {
  cli(["topics", "create", "watched"]);
  const consumer = start(["consume", "watched", "-b", ready.bootstrap, "--command-config", file("markup.properties", `client.id=${MARKUP}`)]);
  t.after(() => stop(consumer).then(() => cli(["topics", "delete", "watched"])));

  const page = await visit(t, `${url}/#/shop/topics/watched/clients`);
  await shows(page, MARKUP);
  assert.deepEqual(await column(page, 5), ["watched"]);
  await page.goto(`${url}/#/shop/clients`);
  await shows(page, "ottla-console");
  if (process.env.OTTLA_FULL) await inspect(page, "clients");

  await page.goto(`${url}/#/shop/topics/watched/configs`);
  await page.getByRole("button", { name: "Delete the topic…" }).click();
  await shows(page, `(client id ${MARKUP}, read`);
  assert.equal(await page.locator("main img, dialog img").count(), 0);
});

test("the traffic between zones is shown only if brokers have racks, and never as zero if it is unknown", async (t) => {
  const page = await visit(t, `${url}/#/shop/brokers`);
  await shows(page, "Partition placement");
  const card = page.locator("section", { hasText: "Traffic between zones" });
  assert.equal(await card.count(), 0);

  const { body } = await call(url, "brokers", { cluster: "shop" });
  body.brokers[0].rack = "a";
  await page.route("**/api/brokers?*", (route) => route.fulfill({ json: body }));
  await shows(page, "Not counted: traffic of brokers 0, 1, 2: no rack is set");
  assert.equal(await card.locator("table").count(), 0);

  const total = { name: null, produce: 1024, consume: 2048, replication: 3072, unknownZone: 0, throughBucket: 4096 };
  const zones = { topics: [{ ...total, name: "orders" }], total, fallbacks: { bucket: 512 }, unknown: [] };
  await page.route("**/api/zones?*", (route) => route.fulfill({ json: zones }));
  await shows(page, "The bucket was slow or has failed.");
  const cells = await card.locator("tbody tr").first().locator("td").allInnerTexts();
  assert.deepEqual(cells, ["orders", "1.0 KiB", "2.0 KiB", "3.0 KiB", "0 B", "4.0 KiB"]);
  if (process.env.OTTLA_FULL) await inspect(page, "zones");
});

test("a client that overflows the bucket transport is marked", async (t) => {
  const { body } = await call(url, "clients", { cluster: "shop" });
  assert.equal(body.clients.rows[0].overflowBytes, 0);
  body.clients.rows[0].overflowBytes = 2048;

  const page = await visit(t, url);
  await page.route("**/api/clients?*", (route) => route.fulfill({ json: body }));
  await page.goto(`${url}/#/shop/clients`);
  await shows(page, "Overflow: 2.0 KiB");
});

test("what a resource owns, and internal topics, are not changed", async () => {
  const setting = { key: "retention.ms", value: "1" };
  for (const [name, cluster, topic, body, message] of [
    ["set-topic-config", "shop", "orders", setting, /KafkaTopic orders owns/],
    ["delete-topic", "shop", "orders", { confirmation: "orders" }, /KafkaTopic orders owns/],
    ["delete-topic", "standby", "orders", { confirmation: "orders" }, /KafkaMirrorLink dr owns/],
    ["set-topic-config", "shop", "_schemas", setting, /holds the registered schemas/],
    ["produce", "shop", "_schemas", { key: { format: "null" }, value: { format: "null" } }, /holds the registered schemas/],
  ]) {
    assert.match((await call(url, name, { cluster, topic }, body)).body.message, message);
  }
});

test("other sites and host names are refused, and pages have a strict policy", async () => {
  const status = (path, headers) =>
    new Promise((resolve) => request(`${url}${path}`, { headers }, (response) => resolve(response.resume().statusCode)).end());
  assert.equal(await status("/api/clusters", {}), 200);
  assert.equal(await status("/api/clusters", { origin: "http://example.com" }), 403);
  assert.equal(await status("/api/clusters", { host: "example.com" }), 403);
  assert.equal(await status("/", { host: "example.com" }), 403);
  const asForm = await call(url, "create-topic", { cluster: "shop" }, { name: "a" }, { "content-type": "text/plain" });
  assert.equal(asForm.status, 400);
  assert.match((await fetch(url)).headers.get("content-security-policy"), /^default-src 'none'; script-src 'self';/);
});

test("the overview lists the violations of topic policies", async (t) => {
  const policies = [{ name: "small", prefixes: ["orders"], partitions: { max: 2 } }];
  cli(["configs", "set", "broker", "default", `ottla.topic.policies=${JSON.stringify({ version: 1, policies })}`]);
  t.after(() => cli(["configs", "delete", "broker", "default", "ottla.topic.policies"]));

  const page = await visit(t, url);
  await page.goto(`${url}/#/shop/overview`);
  await shows(page, "the number of partitions is 6 (set on the topic), but the maximum is 2");
  if (process.env.OTTLA_FULL) await inspect(page, "policies");
});
