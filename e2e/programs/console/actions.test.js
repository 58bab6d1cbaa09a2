// Everyday actions, shared sessions, and states that must not pass for zero or healthy.

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";

import { call, column, eventually, file, inspect, inspectBothWidths, ottla, scratch, serve, shows, signalPart, start, stop, up, visit } from "./support.js";

const ready = await up("shop.yaml");
const { url } = ready.console;
const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);
const api = async (name, query, body) => (await call(url, name, { cluster: "shop", ...query }, body)).body;
const click = (page, name) => page.getByRole("button", { name, exact: true }).click();
const SLOW = { skip: !process.env.OTTLA_FULL && "runs with --full" };

test("a share group shows its lag, and is reset and deleted", async (t) => {
  cli(["topics", "create", "jobs", "--partitions", "3"]);
  for (const partition of "012") cli(["produce", "jobs", "--partition", partition], "job\n".repeat(4));
  cli(["groups", "reset-offsets", "workers", "--share", "--topic", "jobs", "--to-earliest", "--execute"]);
  cli(["consume", "jobs", "--share-group", "workers", "-n", "9", "--timeout", "60s"]);
  await eventually(async () => assert.equal((await api("groups", { q: "workers" })).rows[0].lag, 3));
  const page = await visit(t, `${url}/#/shop/groups/workers`);
  await shows(page, "Start offset");
  await inspect(page, "share-group");
  await page.goto(`${url}/#/shop/groups/workers/reset?to=earliest`);
  await shows(page, "reads 9 offsets again");
  await click(page, "Reset 3 partitions on shop");
  await shows(page, "Reset the offsets of 3 partitions.");
  assert.equal((await api("group", { group: "workers" })).lag, 12);
  assert.deepEqual(await api("delete-group", { group: "workers" }, { confirmation: "workers" }), {});
  cli(["topics", "delete", "jobs"]);
});

test("a topic is created with configs, and a risky one needs a second confirmation", async (t) => {
  const page = await visit(t, `${url}/#/shop/topics`);
  await click(page, "Create a topic");
  await page.getByLabel("Name").fill("risky");
  await page.getByLabel("Configs").fill("retention.ms");
  await click(page, "Create");
  await shows(page, "Line 1 of the configs must be key=value.");
  await page.getByLabel("Configs").fill("retention.ms = 86400000\n\nmin.insync.replicas=3");
  await click(page, "Create");
  await shows(page, "writes with acks=all fail");
  await inspect(page, "create-topic");
  assert.doesNotMatch(cli(["topics", "list"]), /risky/);
  await click(page, "Create anyway");
  await page.getByRole("link", { name: "Configs" }).click();
  await shows(page, "writes with acks=all fail");
  await click(page, "Edit unclean.leader.election.enable");
  await page.getByLabel("Value").fill("true");
  await click(page, "Save");
  await shows(page, "those records are lost");
  const configs = () => cli(["configs", "describe", "topic", "risky"]);
  assert.doesNotMatch(configs(), /unclean/);
  await click(page, "Save anyway");
  await eventually(() => assert.match(configs(), /86400000.*unclean/s));
});

test("only the records of the preview are deleted, and none of an owned or recreated topic", async (t) => {
  cli(["topics", "create", "purged", "--partitions", "1"]);
  cli(["produce", "purged"], "a\nb\nc\n");
  cli(["groups", "reset-offsets", "unread", "--topic", "purged", "--to-earliest", "--execute"]);
  const preview = (query) => api("delete-records-preview", { topic: "purged", before: "end", ...query }, {});
  assert.match((await preview({ before: "offset", at: 4 })).message, /ends at offset 3/);
  assert.match((await preview({ before: "time", at: Date.now() + 1e6 })).message, /in the past/);
  assert.deepEqual((await preview({ before: "time", at: 1 })).changes, []);
  const plan = await preview({ before: "offset", at: 2 });
  assert.deepEqual(plan.changes, [{ partition: 0, from: "0", to: "2" }]);
  for (const [topic, change, message] of [
    ["purged", { confirmation: "" }, /Type purged/],
    ["purged", { topicId: "another" }, /created again/],
    ["orders", {}, /KafkaTopic orders owns/],
    ["__consumer_offsets", {}, /holds all groups/],
  ]) {
    assert.match((await api("delete-records", { topic }, { ...plan, confirmation: topic, ...change })).message, message);
  }
  const page = await visit(t, `${url}/#/shop/topics/purged/configs`);
  await click(page, "Delete records…");
  await click(page, "Preview");
  await shows(page, "This deletes 3 offsets in 1 partition");
  await inspect(page, "delete-records");
  cli(["produce", "purged"], "later\n");
  await page.keyboard.type("purged\n");
  await shows(page, "End offset");
  assert.equal(cli(["consume", "purged", "--from-beginning", "--exit-at-end"]), "later\n");
});

test("a group is listed before it commits, and deleted only without members", async (t) => {
  cli(["topics", "create", "watched", "--partitions", "1"]);
  const consumer = start(["consume", "watched", "--group", "watcher", "-b", ready.bootstrap]);
  const page = await visit(t, `${url}/#/shop/topics/watched/groups`);
  await page.getByRole("link", { name: "watcher" }).click();
  assert.match((await api("delete-group", { group: "watcher" }, { confirmation: "watcher" })).message, /has 1 member/);
  await stop(consumer);
  await eventually(() => cli(["groups", "reset-offsets", "watcher", "--topic", "watched", "--to-earliest", "--execute"]));
  await click(page, "Delete the group…");
  await shows(page, "It loses 1 committed offset");
  await inspect(page, "delete-group");
  await page.keyboard.type("watch\n");
  await shows(page, "Type watcher to confirm");
  await page.keyboard.type("er\n");
  await page.getByLabel("Filter groups").waitFor();
  assert.doesNotMatch(cli(["groups", "list"]), /watcher/);
});

test("a read-only console shows a broker's configs, and deletes nothing", async (t) => {
  const other = await serve("console", "-b", ready.bootstrap, "--read-only", "--listen", "127.0.0.1:0");
  const page = await visit(t, `${other.url}/#/${encodeURIComponent(ready.bootstrap.split(",")[0])}/brokers/1?q=node.id`);
  await shows(page, "Config file");
  assert.equal((await column(page, 2))[0].trim(), "1");
  await inspect(page, "broker");
  for (const name of ["delete-group", "delete-records"]) assert.match((await call(other.url, name, {}, {})).body.message, /read-only/);
  assert.match((await api("broker-configs", { broker: 7 })).message, /no broker 7/);
  await stop(other.child);
});

test("the source shows a link as its target reports it, and claims nothing without the target", async (t) => {
  const page = await visit(t, `${url}/#/shop/links`);
  const link = page.locator("main .card", { hasText: "default/dr" });
  await link.locator("h2 .good", { hasText: "Mirroring" }).waitFor();
  assert.equal(await link.locator(".warning").count(), 0);
  await inspectBothWidths(page, "source");

  await page.route("**/api/links?cluster=standby", (route) => route.fulfill({ status: 401, json: { kind: "login" } }));
  await link.getByText("is not known here").waitFor();
  assert.equal(await link.locator(".good, .warning").count(), 0);
});

test("a topic's header says what it keeps", async (t) => {
  const page = await visit(t, url);
  for (const [name, configs, retention, policy] of [
    ["limited", ["retention.ms=216000000", "retention.bytes=1073741824"], "60 hours or 1.0 GiB per partition", "delete"],
    ["compacted", ["cleanup.policy=compact", "retention.ms=1000"], "Latest value of each key", "compact"],
    ["unlimited", ["retention.ms=-1"], "Unlimited", "delete"],
  ]) {
    cli(["topics", "create", name, ...configs.flatMap((config) => ["--config", config])]);
    await page.goto(`${url}/#/shop/topics/${name}`);
    await shows(page, `Retention${retention}Cleanup policy${policy}Offsets`);
    await inspectBothWidths(page, name);
    cli(["topics", "delete", name]);
  }
});

test("on a phone the navigation folds away, and names wrap between their words", async (t) => {
  const name = "warehouse.inventory.reservations_confirmed";
  cli(["topics", "create", name]);
  t.after(() => cli(["topics", "delete", name]));

  const page = await visit(t, `${url}/#/shop/overview`, { viewport: { width: 390, height: 800 } });
  const pages = page.getByRole("navigation", { name: "Pages" });
  const menu = page.getByRole("button", { name: "Menu", expanded: false });
  await menu.waitFor();
  assert.equal(await pages.isVisible(), false);
  await menu.click();
  await pages.getByRole("link", { name: "Topics" }).click();
  await pages.waitFor({ state: "hidden" });

  const linesOfWords = await page.locator("td a", { hasText: name }).evaluate((link) =>
    [...link.childNodes].filter((node) => node.textContent).map((word) => {
      const range = link.ownerDocument.createRange();
      range.selectNode(word);
      return [word.textContent, range.getClientRects().length];
    }),
  );
  assert.deepEqual(linesOfWords, [["warehouse.", 1], ["inventory.", 1], ["reservations_", 1], ["confirmed", 1]]);
});

test("no page is wider than a phone", SLOW, async (t) => {
  const page = await visit(t, url, { viewport: { width: 390, height: 800 } });
  for (const address of ["overview", "topics", "topics/orders/configs", "groups", "brokers", "brokers/0", "changes"]) {
    await page.goto(`${url}/#/shop/${address}`);
    await page.reload();
    await page.locator("main table, main .empty, main .chart").first().waitFor();
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390, address);
  }
});

test("frozen brokers are not counted, although without a quorum they are never fenced", SLOW, async () => {
  const signal = (name) => ready.nodes.slice(1, 3).forEach(({ pid }) => signalPart(pid, name));
  signal("SIGSTOP");
  try {
    await eventually(async () => {
      const { activeBrokers, bytes, health } = await api("overview");
      assert.deepEqual([activeBrokers, bytes], [1, null]);
      assert.match(health.message, /unknown, because brokers 1, 2 do not respond/);
    });
    const topic = await eventually(async () => (await api("topics", { q: "orders" })).rows[0]);
    assert.deepEqual([topic.health, topic.records, topic.rate], ["unknown", null, null]);
  } finally {
    signal("SIGCONT");
    await stop(ready.child);
  }
});

test("transaction markers are no lag, and a link whose worker has stopped has no current figures", SLOW, async (t) => {
  // The second link becomes a transactional producer.
  const manifest = readFileSync(new URL("shop.yaml", import.meta.url), "utf8").replace("replicas: 3", "replicas: 1");
  const own = await up(file("exact.yaml", manifest.replace("state: Paused", "mirrorMaker2: {exactlyOnce: true}").replace("[absent]", "[payments]")));
  const ask = async (name, query) => (await call(own.console.url, name, { cluster: "standby", ...query })).body;
  const standby = ["-b", (await ask("brokers")).brokers[0].address];
  ottla(["produce", "payments", "-p", "0", "-b", own.bootstrap], "paid\n");
  await eventually(async () => assert.equal((await ask("topic", { topic: "shop.payments" })).records, 2));
  for (const [offset, lag] of [["0", 1], ["1", 0]]) {
    ottla(["groups", "reset-offsets", "billing", "--topic", "shop.payments:0", "--to-offset", offset, "--execute", ...standby]);
    const [row] = JSON.parse(ottla(["groups", "describe", "billing", "-o", "json", ...standby])).items;
    assert.deepEqual([row.lag, row.offsetLag, (await ask("group", { group: "billing" })).lag], [lag, lag + 1, lag]);
    await eventually(async () => assert.deepEqual((await ask("topic", { topic: "shop.payments" })).groups, [["billing", lag]]));
  }
  const signal = (name) => own.links.forEach(({ workers }) => signalPart(workers[0].pid, name));
  const page = await visit(t, `${own.console.url}/#/standby/links`);
  await shows(page, "A promotion would finish soon");
  signal("SIGSTOP");
  try {
    await shows(page, /was 0, \d+ s ago/);
    await eventually(async () => assert.equal(await page.locator("main .good").count(), 0));
    await inspect(page, "stopped-link");
  } finally {
    signal("SIGCONT");
    await stop(own.child);
  }
});

test("the source of a promoted link looks for no report of it, and its topics name that link", SLOW, async () => {
  const manifest = readFileSync(new URL("shop.yaml", import.meta.url), "utf8").replace("replicas: 3", "replicas: 1");
  const data = mkdtempSync(join(scratch, "up-"));
  const mirroring = await up(file("promoted.yaml", manifest), data);
  await eventually(async () => {
    const { body } = await call(mirroring.console.url, "links", { cluster: "standby" });
    assert.match(JSON.stringify(body), /"orders"/);
  });
  await stop(mirroring.child);

  const own = await up(file("promoted.yaml", manifest.replace("mode: OffsetPreserving", "mode: OffsetPreserving\n  state: Promoted")), data);
  const ask = async (name) => (await call(own.console.url, name, { cluster: "shop" })).body;
  await eventually(async () => assert.equal((await ask("topics")).rows.find(({ name }) => name === "orders").owner?.name, "dr"));
  // Both links are listed as resources. Only their target has a report to read.
  const listed = (await ask("links")).links.map(({ owner, report, failure }) => [owner.name, report ?? failure ?? null]);
  assert.deepEqual(listed, [["dr", null], ["paused", null]]);
  await stop(own.child);
});

test("logins share a snapshot only with the same credentials, and end separately", SLOW, async () => {
  const secure = await up("secured.yaml");
  const ask = (...args) => call(secure.console.url, ...args);
  const logIn = async (user) => {
    const folder = dirname(secure.users.find(({ name }) => name === user).clientProperties);
    const { headers } = await ask("login", {}, { method: "password", user, password: readFileSync(join(folder, "password"), "utf8") });
    return { cookie: headers.get("set-cookie").split(";")[0] };
  };
  const [first, reader, second] = [await logIn("admin"), await logIn("reader"), await logIn("admin")];
  const overview = async (cookie) => (await ask("overview", {}, undefined, cookie)).body;
  await eventually(async () => assert.deepEqual(await overview(first), await overview(second)));
  assert.deepEqual([(await overview(first)).topics, (await overview(reader)).topics], [2, 1]);
  assert.equal((await ask("login", {}, { method: "password", user: "admin", password: "wrong" })).status, 401);
  assert.match((await ask("broker-configs", { broker: 0 }, undefined, reader)).body.message, /DescribeConfigs on the cluster/);
  await ask("logout", {}, {}, first);
  assert.deepEqual([(await overview(first)).kind, (await overview(second)).topics], ["login", 2]);
});
