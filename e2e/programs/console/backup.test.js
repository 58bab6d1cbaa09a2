// The example of a backup, its page, and a drill from it.

import assert from "node:assert/strict";
import { renameSync, writeFileSync } from "node:fs";
import { test } from "node:test";

import { call, column, eventually, inspect, ottla, serve, shows, up, visit } from "./support.js";

const ready = await up("../../../examples/backup.yaml");
const { url } = ready.console;
const bucket = `${ready.dataDir}/buckets/backup`;
const backups = (...words) => ottla(["backups", ...words, "-b", ready.bootstrap]);

test("the overview has the newest point's age, and no topic looks tiered", async (context) => {
  await eventually(async () => assert.equal((await call(url, "overview", { cluster: "shop" })).body.backup.state, "Ready"));
  assert.equal((await call(url, "topic", { cluster: "shop", topic: "orders" })).body.tiered, null);
  const page = await visit(context, url);
  await shows(page, "Newest recovery point");
  await shows(page, "Newest verified point");
  await inspect(page, "backup");
});

test("the points are paged from the newest on, with their pins and their damage", async (context) => {
  const create = (...options) => JSON.parse(backups("create", "-o", "json", ...options)).items[0].point;
  const pinned = create("--pin", "before-upgrade");
  const corrupt = create();
  for (let count = 0; count < 25; count++) create();
  writeFileSync(`${bucket}/points/${corrupt}/complete`, "garbage");

  const page = await visit(context, `${url}/#/shop/backups`);
  await shows(page, "Recovery points");
  const names = await column(page, 1);
  assert.equal(names.length, 25);
  assert.deepEqual(names, names.toSorted().reverse());

  await page.getByRole("button", { name: "Older" }).click();
  await shows(page, "before-upgrade");
  assert.match(await page.getByRole("row", { name: pinned }).innerText(), /Complete.*before-upgrade/s);
  assert.match(await page.getByRole("row", { name: corrupt }).innerText(), /Corrupt\s+–\s+–/);
  await inspect(page, "backup-points");
  backups("delete", corrupt, "--execute");
});

test("a restored topic is shown, and leads to its records", async (context) => {
  ottla(["produce", "orders", "-b", ready.bootstrap], "saved-record\n");
  backups("create");
  backups("restore", "orders", "--as", "orders-again");

  const page = await visit(context, `${url}/#/shop/backups`);
  await shows(page, "Restore of topic orders as orders-again");
  await inspect(page, "backup-restored");
  await page.getByRole("link", { name: "orders-again" }).click();
  await shows(page, "saved-record");
});

test("a stalled restore shows its fault as text, and its unknown figures as dashes", async (context) => {
  const { body } = await call(url, "backup", { cluster: "shop" });
  const message = "<img src=x onerror=alert(1)> is missing";
  const stalled = { topic: "a", source: "a", phase: "Records", partitions: 3, totalBytes: 2048, restoredBytes: 1024, message, isFault: true };
  body.topicRestores.rows = [stalled];

  const page = await visit(context, url);
  await page.route("**/api/backup?*", (route) => route.fulfill({ json: body }));
  await page.route("**/api/recovery-points?*", (route) => route.fulfill({ json: { absent: "oldBrokers" } }));
  await page.getByRole("link", { name: "Backups" }).click();
  for (const text of ["Stalled", message, "– of 3", "1.0 KiB of 2.0 KiB", "do not list their recovery points"]) await shows(page, text);
  await inspect(page, "backup-stalled");
});

test("a drill is named, and is healthy", async (context) => {
  const drill = await serve("up", "--restore", bucket, "--data-dir", `${ready.dataDir}-drill`, "--free-ports");
  const page = await visit(context, drill.console.url);
  await shows(page, "This cluster is a drill");
  await shows(page, "All partitions are in sync on 1 broker");
  await inspect(page, "drill");

  await page.getByRole("link", { name: "Backups" }).click();
  await shows(page, "Restore of the cluster");
  await shows(page, "Recovery points");
});

test("the overview names a backup that fails", async (context) => {
  renameSync(bucket, `${bucket}-gone`);
  const page = await visit(context, url);
  await shows(page, "The backup has a problem");

  await page.getByRole("link", { name: "Backups" }).click();
  await shows(page, "Failing");
  await inspect(page, "backup-failing");
});
