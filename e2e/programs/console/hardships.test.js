// Large clusters and records, brokers that move partitions or stop, and connections that are lost.

import assert from "node:assert/strict";
import { once } from "node:events";
import { statSync } from "node:fs";
import { createServer } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { call, column, eventually, file, inspect, ottla, scratch, serve, shows, signalPart, stop, up, visit } from "./support.js";

const CLUSTER = `{apiVersion: ottla.dev/v1alpha1, kind: KafkaCluster, metadata: {name: one}, spec: {
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}],
  listeners: [{name: plain, port: PORT, type: internal}]}}`;
const single = () => up(file("one.yaml", CLUSTER.replace("PORT", "9092")));

async function listen(port) {
  const server = createServer().listen(port, "127.0.0.1");
  await once(server, "listening");
  return server;
}

test("`ottla up` uses another port if the console's is busy", async (t) => {
  // Something else may have it already, which serves as well.
  const blocker = await listen(8092).catch(() => undefined);
  t.after(() => blocker?.close());
  const ready = await serve("up", "-f", file("fixed.yaml", CLUSTER.replace("PORT", "29592")), "--data-dir", `${scratch}/fixed`);
  assert.doesNotMatch(ready.console.url, /:8092$/);
  assert.equal((await call(ready.console.url, "overview", {})).body.brokers, 1);
  await stop(ready.child);
});

test("an empty cluster, lost brokers and a lost console each say what to do", async (t) => {
  const ready = await single();
  const page = await visit(t, ready.console.url, { colorScheme: "dark" });
  await shows(page, "No topics yet");
  await inspect(page, "empty");
  signalPart(ready.nodes[0].pid, "SIGSTOP");
  try {
    await shows(page, /Connection lost.*No broker returned/);
    await inspect(page, "lost-brokers");
  } finally {
    signalPart(ready.nodes[0].pid, "SIGCONT");
  }
  await page.getByText("Connection lost").waitFor({ state: "hidden" });
  await stop(ready.child);
  await shows(page, "The console does not respond.");
  await page.getByRole("link", { name: "Groups" }).first().click();
  await shows(page, "This page keeps trying");
  await inspect(page, "lost-console");
});

test("10,000 topics are paged, a 10 MB record is cut, and a tail ends with its page", async (t) => {
  const ready = await single();
  const cli = (args, input) => ottla([...args, "-b", ready.bootstrap, "--request-timeout", "5m"], input);
  for (let from = 0; from < 10000; from += 1000) cli(["topics", "create", ...Array.from({ length: 1000 }, (_, at) => `t-${from + at}`)]);
  cli(["topics", "create", "large", "--config", "max.message.bytes=20000000"]);
  cli(["produce", "large", "--max-record-bytes", "11000000"], `${"x".repeat(10_000_000)}needle\nsmall\n`);
  const page = await visit(t, `${ready.console.url}/#/one/topics`);
  await shows(page, "10,001 topics");
  assert.equal((await column(page, 1)).length, 100);
  await page.keyboard.type("/t-999");
  await shows(page, "11 topics");
  await page.goto(`${ready.console.url}/#/one/brokers`);
  await shows(page, "Page 1 of 101");
  await page.goto(`${ready.console.url}/#/one/topics/large?filter=needle`);
  await shows(page, "found 1 record.");
  await page.getByRole("link", { name: "0", exact: true }).click();
  await shows(page, "Only the start is shown.");
  assert.ok((await page.content()).length < 200_000);
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("Download the bytes").click()]);
  assert.equal(statSync(await download.path()).size, 10_000_006);

  await page.goto(`${ready.console.url}/#/one/topics/large?from=live`);
  await shows(page, "Read 0 new offsets");
  await page.getByRole("link", { name: "Mirror links" }).click();
  await shows(page, "No mirror links");
  const reads = [];
  page.on("request", (request) => request.url().includes("/api/records") && reads.push(request.url()));
  await sleep(1500);
  assert.deepEqual(reads, []);
  await stop(ready.child);
});

test("a reassignment and a stopped broker are shown, and a search admits what it could not read", async (t) => {
  const ready = await up("shop.yaml");
  const { url } = ready.console;
  const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);
  cli(["topics", "create", "lonely", "--replica-assignment", "0,1,2"]);
  for (const partition of ["0", "1", "2"]) cli(["produce", "lonely", "-p", partition], `${"x".repeat(9999)}\n`.repeat(1000));
  const plan = file("plan.json", JSON.stringify({ version: 1, partitions: [{ topic: "lonely", partition: 0, replicas: [1] }] }));
  cli(["reassign", "execute", plan, "--throttle", "20KiB"]);
  const page = await visit(t, `${url}/#/shop/changes`, { colorScheme: "dark" });
  await shows(page, "lonely-0");
  await shows(page, / of 9\.\d MiB/);

  signalPart(ready.nodes[2].pid, "SIGSTOP");
  try {
    await shows(page, "Restarting or down");
    await inspect(page, "dark-changes");
    await page.goto(`${url}/#/shop/overview`);
    await shows(page, "1 partition is without a leader, because broker 2 is down or restarting.");
    await inspect(page, "dark-overview");
    await page.goto(`${url}/#/shop/brokers`);
    await page.getByLabel("lonely-2: No leader").waitFor();
    await inspect(page, "dark-brokers");
    await page.goto(`${url}/#/shop/topics/lonely?filter=nowhere`);
    await shows(page, /may be incomplete.*Partition 2/);
    await eventually(async () => assert.equal(await page.getByRole("button", { name: "Stop" }).count(), 0));
    assert.equal(await page.getByText("No record matches").count(), 0);
    await inspect(page, "dark-incomplete");
  } finally {
    signalPart(ready.nodes[2].pid, "SIGCONT");
  }
});
