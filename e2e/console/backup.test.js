// The example of a backup, and a drill from it.

import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { test } from "node:test";

import { call, eventually, inspect, serve, shows, up, visit } from "./support.js";

const ready = await up("../../examples/backup.yaml");
const { url } = ready.console;
const bucket = `${ready.dataDir}/buckets/backup`;

test("the overview has the newest point's age, and no topic looks tiered", async (context) => {
  await eventually(async () => assert.equal((await call(url, "overview", { cluster: "shop" })).body.backup.state, "Ready"));
  assert.equal((await call(url, "topic", { cluster: "shop", topic: "orders" })).body.tiered, null);
  const page = await visit(context, url);
  await shows(page, "Newest recovery point");
  await shows(page, "Newest verified point");
  await inspect(page, "backup");
});

test("a drill is named, and is healthy", async (context) => {
  const drill = await serve("up", "--restore", bucket, "--data-dir", `${ready.dataDir}-drill`, "--free-ports");
  const page = await visit(context, drill.console.url);
  await shows(page, "This cluster is a drill");
  await shows(page, "All partitions are in sync on 1 broker");
  await inspect(page, "drill");
});

test("the overview names a backup that fails", async (context) => {
  renameSync(bucket, `${bucket}-gone`);
  await shows(await visit(context, url), "The backup has a problem");
});
