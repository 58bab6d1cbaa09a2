// The example of tiered storage, in the console and on the command line.

import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { test } from "node:test";

import { call, eventually, inspect, ottla, shows, up, visit } from "./support.js";

const ready = await up("../../../examples/tiered.yaml");
const { url } = ready.console;
const cli = (args, input) => ottla([...args, "-b", ready.bootstrap], input);

test("records leave the disk, and both sizes are shown", async (context) => {
  cli(["produce", "events"], "an old record\n");
  await eventually(async () => {
    const { tiered } = (await call(url, "topic", { cluster: "tiered", topic: "events" })).body;
    assert.ok(tiered.localBytes === 0 && tiered.remoteBytes > 0, JSON.stringify(tiered));
    assert.deepEqual(JSON.parse(cli(["topics", "describe", "events", "-o", "json"])).items[0].tiered, tiered);
  });
  const page = await visit(context, url);
  for (const [link, text] of [["Topics", "Remote size"], ["events", "an old record"], ["Partitions", "Start offset"]]) {
    await page.getByRole("link", { name: link, exact: true }).first().click();
    await shows(page, text);
  }
  await shows(page, "Upload lag");
  await inspect(page, "tiered");
});

test("the overview names a bucket that is gone", async (context) => {
  renameSync(`${ready.dataDir}/buckets`, `${ready.dataDir}/elsewhere`);
  cli(["produce", "events"], "a new record\n");
  await shows(await visit(context, url), "Tiered storage has a problem");
});
