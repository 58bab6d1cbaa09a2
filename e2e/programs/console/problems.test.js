// Lags and problems that must not pass for zero or healthy, in the console and on the command line alike.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { call, clusterStatus, column, eventually, file, inspectBothWidths, ottla, shows, signalPart, stop, up, visit } from "./support.js";

const ready = await up("shop.yaml");
const { url } = ready.console;
const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);
const api = async (name, query) => (await call(url, name, { cluster: "shop", ...query })).body;
const SLOW = { skip: !process.env.OTTLA_FULL && "runs with --full" };

/** Waits until the overview and `ottla status` both have one error, with this reason. */
async function bothReport(consoleUrl, cluster, bootstrap, reason) {
  const errors = ({ problems }) => problems.filter(({ severity }) => severity === "Error").map((problem) => problem.reason);
  await eventually(async () => {
    const overview = (await call(consoleUrl, "overview", { cluster })).body;
    assert.deepEqual([overview.health.level, errors(overview)], ["warning", [reason]]);
  });

  const status = clusterStatus("-b", bootstrap);
  assert.deepEqual([status.exitCode, status.health, status.reason, errors(status)], [3, "Degraded", reason, [reason]]);
}

test("partitions without a commit count as lag everywhere, and deleted records do not", async (t) => {
  cli(["produce", "payments", "-p", "0"], "old\n".repeat(10));
  cli(["groups", "reset-offsets", "mailer", "--topic", "payments:0", "--to-offset", "2", "--execute"]);
  cli(["topics", "delete-records", "payments", "--all", "--execute"]);
  for (const partition of "12") cli(["produce", "payments", "-p", partition], "new\n".repeat(500));

  const { items } = JSON.parse(cli(["groups", "describe", "mailer", "-o", "json"]));
  assert.deepEqual(items.map((row) => [row.committedOffset, row.lag, row.offsetLag]), [[2, 0, 8], [null, 500, null], [null, 500, null]]);
  assert.equal((await api("groups", { q: "mailer" })).rows[0].lag, 1000);
  assert.equal((await api("topics", { q: "payments" })).rows[0].lag, 1000);
  assert.deepEqual((await api("topic", { topic: "payments" })).groups, [["mailer", 1000]]);
  const { lag, slowest } = await api("overview");
  assert.deepEqual([lag.known, slowest], [1000, [["mailer", 1000]]]);

  const page = await visit(t, `${url}/#/shop/groups/mailer`);
  await shows(page, "A partition without a committed offset counts whole.");
  assert.deepEqual(await column(page, 3), ["0", "500", "500"]);
  assert.deepEqual(await page.locator(".scale span").allInnerTexts(), ["1K", "500", "0"]);
  assert.equal(await page.locator(".chart .figure").count(), 0);
  await inspectBothWidths(page, "lag");
});

test("a healthy link has no amber banner, and the overview says how to connect", async (t) => {
  const page = await visit(t, `${url}/#/standby/links`);
  await shows(page, "A promotion would finish soon");
  assert.equal(await page.locator(".notice.warning").count(), 0);
  await inspectBothWidths(page, "healthy-link");

  await page.goto(`${url}/#/shop/overview`);
  await page.getByText("2 parts could not be checked").click();
  await shows(page, "Cannot check link default.dr: its workers report to its target");
  await page.getByRole("button", { name: "Connect a client…" }).click();
  const [program, ...args] = (await page.locator("dialog pre").innerText()).split(" ");
  assert.equal(program, "ottla");
  assert.match(ottla(args), /payments/);
});

test("a share group whose dead-letter queue takes no records is a problem", async (t) => {
  cli(["groups", "reset-offsets", "workers", "--share", "--topic", "orders", "--to-earliest", "--execute"]);
  assert.equal(clusterStatus("-b", ready.bootstrap).exitCode, 0);
  cli(["configs", "set", "group", "workers", "errors.deadletterqueue.topic.name=dlq.absent"]);
  await bothReport(url, "shop", ready.bootstrap, "DeadLetterQueueNotReady");

  const page = await visit(t, `${url}/#/shop/overview`);
  await shows(page, "Share group workers: the dead-letter topic 'dlq.absent'");
  await inspectBothWidths(page, "problems");
});

test("a link whose worker is frozen is a problem of its target", SLOW, async (t) => {
  const { bootstrap } = ready.clusters[1];
  assert.equal(clusterStatus("-b", bootstrap).exitCode, 0);

  const { pid } = ready.links[0].workers[0];
  signalPart(pid, "SIGSTOP");
  t.after(() => signalPart(pid, "SIGCONT"));
  await bothReport(url, "standby", bootstrap, "LinkWithoutWorker");
});

test("a voter that does not fetch is a problem, although every broker is ready", SLOW, async (t) => {
  await stop(ready.child);
  const [cluster] = readFileSync(new URL("shop.yaml", import.meta.url), "utf8").split("---");
  const pools = "- {name: brokers, roles: [broker], replicas: 1, firstNodeId: 10, storage: {size: 1Gi}}\n  - {name: nodes, roles: [controller]";
  const own = await up(file("voters.yaml", cluster.replace("- {name: nodes, roles: [broker, controller]", pools)));

  const { voters, leader } = clusterStatus("-b", own.bootstrap).quorum;
  const { pid } = own.nodes.find(({ id }) => voters.includes(id) && id !== leader);
  signalPart(pid, "SIGSTOP");
  t.after(() => signalPart(pid, "SIGCONT"));
  await bothReport(own.console.url, "shop", own.bootstrap, "VoterNotFetching");
});
