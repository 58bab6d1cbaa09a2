// A secured cluster: logins, each user's own rights, and `ottla console` with a client's properties.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";

import { call, column, eventually, file, inspect, ottla, serve, shows, up, visit } from "./support.js";

const ready = await up("secured.yaml");
const { url } = ready.console;
const properties = (user) => ready.users.find(({ name }) => name === user).clientProperties;
const fileOf = (user, name) => join(dirname(properties(user)), name);
const password = (user) => readFileSync(fileOf(user, "password"), "utf8");
const asAdmin = (args, input) => ottla([...args, "--command-config", properties("admin")], input);
asAdmin(["produce", "payments"], "paid\n");
asAdmin(["produce", "salaries"], "secret\n");
asAdmin(["schemas", "register", "salaries-value", file("salary.avsc", '"long"')]);

async function logIn(page, user, secret = password(user)) {
  await page.getByLabel("User name", { exact: true }).fill(user);
  await page.getByLabel("Password", { exact: true }).fill(secret);
  await page.keyboard.press("Enter");
}

async function cookieOf(base, user, secret) {
  const { headers, body } = await call(base, "login", {}, { method: "password", user, password: secret });
  assert.match(headers.get("set-cookie") ?? body.message, /; HttpOnly; SameSite=Strict/);
  return { cookie: headers.get("set-cookie").split(";")[0] };
}

test("nothing is shown or changed without a login", async () => {
  for (const name of ["overview", "topics", "record", "groups", "brokers", "changes", "users", "acls", "subjects", "links", "backup", "recovery-points"]) {
    assert.equal((await call(url, name, { topic: "payments" }, undefined, { cookie: "ottla-0=" })).status, 401, name);
  }
  assert.equal((await call(url, "create-topic", {}, { name: "a" })).status, 401);
});

test("a shared address survives the login, and a user has only their own rights", async (t) => {
  const page = await visit(t, `${url}/#/secure/topics/payments`);
  await logIn(page, "reader", "wrong");
  await shows(page, "The login failed");
  await inspect(page, "login");
  await logIn(page, "reader");
  await shows(page, "paid");
  await page.getByRole("link", { name: "Produce" }).click();
  await page.getByRole("button", { name: "Produce" }).click();
  await shows(page, "This needs Write on topic payments.");
  await page.goto(`${url}/#/secure/overview`);
  await shows(page, "The lag is not known.");
  await page.goto(`${url}/#/secure/topics`);
  await shows(page, "1 topic");
  await page.goto(`${url}/#/secure/topics/salaries`);
  await shows(page, "This needs Describe on topic salaries.");
  await page.goto(`${url}/#/secure/clients`);
  await shows(page, "listing clients needs the permission Describe on the cluster");
  await page.goto(`${url}/#/secure/backups`);
  await shows(page, "This needs Describe on the cluster.");
  await page.goto(`${url}/#/secure/access`);
  await shows(page, "This needs Describe on the cluster.");
  await inspect(page, "denied");
  await page.getByRole("button", { name: "Log out" }).click();
  await logIn(page, "admin");
  await shows(page, "3 users");
  assert.deepEqual(await column(page, 1), ["User:CN=audit", "User:admin", "User:reader"]);
  await inspect(page, "secured-users");
  await page.goto(`${url}/#/secure/topics/payments/acls`);
  await shows(page, "User:reader");
  await inspect(page, "acls");
  await page.goto(`${url}/#/secure/schemas`);
  await shows(page, "salaries-value");
});

test("a user logs in with a certificate, and Describe does not show records", async (t) => {
  const page = await visit(t, `${url}/#/secure/topics/salaries`);
  await page.getByLabel("Log in with").selectOption("certificate");
  await page.getByLabel("Certificate (user.crt)").setInputFiles(fileOf("audit", "user.crt"));
  await page.getByLabel("Private key").setInputFiles(fileOf("audit", "user.key"));
  await page.getByRole("button", { name: "Log in" }).click();
  await shows(page, "This needs Read on topic salaries.");
  assert.match(await page.locator("header").innerText(), /CN=audit/);
});

test("a session ends with its password, and guessing is limited", async () => {
  asAdmin(["users", "set", "temp"], "first\n");
  const session = await eventually(() => cookieOf(url, "temp", "first"));
  assert.equal((await call(url, "topics", {}, undefined, session)).status, 200);
  asAdmin(["users", "delete", "temp"]);
  const guesses = [];
  for (let guess = 0; guess < 11; guess++) guesses.push((await call(url, "login", {}, { method: "password", user: "x", password: "x" })).status);
  assert.deepEqual(guesses, [...Array(10).fill(401), 429]);
  await eventually(async () => assert.equal((await call(url, "topics", {}, undefined, session)).status, 401));
});

test("`ottla console` acts with a file's credentials, or with --login without them", async (t) => {
  const options = ["console", "--listen", "127.0.0.1:0", "--command-config", properties("admin")];
  const shared = await serve(...options, "--read-only");
  assert.equal((await call(shared.url, "topics", {})).body.count, 2);
  assert.equal((await call(shared.url, "subjects", {})).body.count, 1);
  assert.match((await call(shared.url, "create-topic", {}, { name: "a" })).body.message, /read-only/);

  const { origin } = new URL(shared.url);
  await shows(await visit(t, origin), "Open the whole address");
  const page = await visit(t, shared.url);
  await page.getByRole("link", { name: "Topics", exact: true }).first().click();
  await page.reload();
  await eventually(async () => assert.equal(await page.locator("tbody tr").count(), 2));
  assert.doesNotMatch(page.url(), /token/);

  const lent = await serve(...options, "--allow-anonymous");
  assert.equal((await call(new URL(lent.url).origin, "topics", {})).body.count, 2);

  const own = await serve(...options, "--login");
  assert.equal((await call(own.url, "topics", {})).status, 401);
  asAdmin(["users", "set", "guest"], "guest\n");
  const guest = await eventually(() => cookieOf(own.url, "guest", "guest"));
  for (const name of ["topics", "subjects"]) assert.equal((await call(own.url, name, {}, undefined, guest)).body.count, 0);
  assert.throws(() => ottla(["console", "--listen", ":0", "--command-config", properties("admin")]), /add --login/);
});
