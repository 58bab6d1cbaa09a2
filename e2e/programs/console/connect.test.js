// Connectors on Apache Kafka's own worker, whose jars are in CONNECT_JARS. Its REST API confirms what the console does.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";

import { call, clusterStatus, column, eventually, file, inspectBothWidths, ottla, scratch, serve, shows, visit } from "./support.js";

const SLOW = { skip: !process.env.OTTLA_FULL && "runs with --full" };
const PASSWORDS = /correct-horse|literal-staple/;
const MARKUP = "<img src=x onerror=alert(1)>-1";

process.env.JAVA_TOOL_OPTIONS = "-XX:TieredStopAtLevel=1";
symlinkSync(process.env.CONNECT_JARS, join(scratch, "libs"));
file("lines.txt", "one\ntwo\n");
const manifest = readFileSync(new URL("connect.yaml", import.meta.url), "utf8").replaceAll("SCRATCH", scratch);
// `ottla status` finds the resources of an `ottla up` in its own directory.
process.chdir(scratch);
const ready = await serve("up", "-f", file("connect.yaml", manifest), "--free-ports", "--kafka-home", scratch);

const { url } = ready.console;
const properties = (user) => ready.users.find(({ name }) => name === user).clientProperties;
const password = (user) => readFileSync(join(dirname(properties(user)), "password"), "utf8");
const click = (page, name) => page.getByRole("button", { name, exact: true }).click();
const restUrl = (connector, route) => `${ready.connects[0].url}/connectors/${encodeURIComponent(connector)}/${route}`;
const rest = async (connector, route) => (await fetch(restUrl(connector, route))).json();
const taskBecomes = (connector, state) => eventually(async () => assert.equal((await rest(connector, "status")).tasks[0].state, state));

/** A function that makes a user's requests about a connector. */
async function sessionOf(user) {
  const { headers } = await call(url, "login", {}, { method: "password", user, password: password(user) });
  const cookie = headers.get("set-cookie").split(";")[0];
  return async (name, connector = "", body) => (await call(url, name, { connect: "files", connector }, body, { cookie })).body;
}

async function visitAs(t, user, address) {
  const page = await visit(t, `${url}/#/shop/${address}`);
  await page.getByLabel("User name", { exact: true }).fill(user);
  await page.getByLabel("Password", { exact: true }).fill(password(user));
  await page.keyboard.press("Enter");
  return page;
}

test("each user sees and does only what its ACLs on the workers' topics allow", async () => {
  await taskBecomes("archive", "FAILED");
  const guest = await sessionOf("guest");
  for (const name of ["connect", "connector", "connector-offsets"]) assert.equal((await guest(name, "import")).kind, "denied");
  const overview = await guest("overview");
  assert.equal(overview.health.level, "info");
  assert.doesNotMatch(JSON.stringify(overview), /archive/);

  const viewer = await sessionOf("viewer");
  const { details, failure } = await viewer("connector", "archive");
  assert.equal(details, undefined);
  assert.match(failure.message, /needs Read on topic connect.default.files.configs/);
  assert.equal((await viewer("connector-offsets", "import")).kind, "denied");

  const reader = await sessionOf("reader");
  assert.equal((await reader("connector", "import")).details.config["api.token"], "[hidden]");
  assert.match((await rest("archive", "status")).tasks[0].trace, PASSWORDS);
  for (const name of ["overview", "connect", "connector"]) assert.doesNotMatch(JSON.stringify(await reader(name, "archive")), PASSWORDS);

  for (const user of [guest, viewer, reader]) assert.equal((await user("connector-action", "archive", { action: "restart" })).kind, "denied");
});

test("a failed task is a problem, shows its stack trace, and is restarted", async (t) => {
  const errors = () => {
    const { exitCode, problems } = clusterStatus("--command-config", properties("admin"));
    assert.equal(exitCode, 3);
    return problems.filter(({ severity }) => severity === "Error").map(({ name }) => name).sort();
  };
  await eventually(() => assert.deepEqual(errors(), ["archive", "misspelt"]));
  process.chdir(ready.dataDir);
  assert.deepEqual(errors(), ["archive"], "from the brokers alone");

  const page = await visitAs(t, "admin", "overview");
  await page.getByRole("link", { name: "Connectors" }).first().click();
  await shows(page, "3 connectors");
  await inspectBothWidths(page, "connectors");
  await page.getByRole("link", { name: "archive" }).click();
  await shows(page, "at org.apache.kafka.connect.file.FileStreamSinkTask.start");
  await inspectBothWidths(page, "connector-trace");

  mkdirSync(join(scratch, "correct-horse"));
  await click(page, "Restart archive");
  await click(page, "Restart");
  await taskBecomes("archive", "RUNNING");
});

test("the offsets of a source and of a sink are those that the worker reports", SLOW, async (t) => {
  await eventually(async () => assert.deepEqual((await rest("import", "offsets")).offsets[0].offset, { position: 8 }));
  const page = await visitAs(t, "admin", "connect/files/import/offsets");
  await shows(page, '{"position":8}');
  assert.deepEqual(await column(page, 1), [JSON.stringify((await rest("import", "offsets")).offsets[0].partition)]);
  await inspectBothWidths(page, "connector-offsets");

  await page.goto(`${url}/#/shop/connect/files/archive/offsets`);
  await eventually(async () => assert.deepEqual(await column(page, 4), ["2"]));
});

test("the state of a declared connector is changed only in its resource", SLOW, async (t) => {
  const admin = await sessionOf("admin");
  assert.match((await admin("connector-action", "import", { action: "pause" })).message, /Set its spec.state to Paused/);

  const page = await visitAs(t, "admin", "connect/files/import/config");
  await shows(page, "[hidden]");
  await inspectBothWidths(page, "connector-config");
  await click(page, "Pause import");
  await shows(page, "state: Paused");
  await inspectBothWidths(page, "connector-pause");
  assert.equal((await rest("import", "status")).connector.state, "RUNNING");
});

test("a console without resources pauses and resumes a connector that has none, unless it is read-only", SLOW, async (t) => {
  const body = JSON.stringify({ "connector.class": "FileStreamSink", topics: "lines", file: join(scratch, "copy.txt") });
  await eventually(async () => assert.ok((await fetch(restUrl(MARKUP, "config"), { method: "PUT", headers: { "content-type": "application/json" }, body })).ok));
  await taskBecomes(MARKUP, "RUNNING");

  const command = ["console", "--command-config", properties("admin"), "--listen", "127.0.0.1:0"];
  const page = await visit(t, (await serve(...command)).url);
  await page.getByRole("link", { name: "Connect", exact: true }).first().click();
  for (const [action, state] of [["Pause", "PAUSED"], ["Resume", "RUNNING"]]) {
    await click(page, `${action} ${MARKUP}`);
    await click(page, action);
    await taskBecomes(MARKUP, state);
  }
  assert.equal(await page.locator("main img").count(), 0);

  const readOnly = await serve(...command, "--read-only");
  const refusal = await call(readOnly.url, "connector-action", { connect: "connect.default.files", connector: MARKUP }, { action: "pause" });
  assert.match(refusal.body.message, /read-only/);
});

test("the properties of a secured listener work once their placeholders are replaced", SLOW, async (t) => {
  const page = await visitAs(t, "guest", "overview");
  await shows(page, "could not be checked");
  await click(page, "Connect a client…");
  await page.getByRole("dialog").getByLabel("Client").selectOption("Java properties");
  await inspectBothWidths(page, "snippet");

  const snippet = await page.locator("dialog pre").innerText();
  const filled = snippet.replace("USER", "admin").replace("PASSWORD", password("admin")).replace("ca.crt", join(dirname(properties("admin")), "ca.crt"));
  assert.match(ottla(["topics", "list", "--command-config", file("snippet.properties", filled)]), /lines/);
});
