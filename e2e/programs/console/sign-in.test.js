// People sign in at Keycloak, to the console and with `ottla login`. Only their group has ACLs.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { PASSWORD, TOKEN_SECONDS, addPerson, administer, caFile, duringOutage, issuer, jwksUrl, origin, requestTokens } from "./keycloak.js";
import { eventually, file, inspect, inspectBothWidths, ottla, scratch, serve, shows, stop, up, visit } from "./support.js";

const resource = (kind, name, spec) => JSON.stringify({ apiVersion: "ottla.dev/v1alpha1", kind, metadata: { name }, spec });
const authentication = {
  type: "oauth",
  issuer,
  jwksUrl,
  audience: "kafka",
  tokenType: "Bearer",
  userNameClaim: "preferred_username",
  groupsClaim: ["groups"],
  signIn: { clientId: "ottla", caCertificates: readFileSync(caFile, "utf8") },
};
const manifest = [
  resource("KafkaCluster", "teams", {
    pools: [{ name: "nodes", roles: ["broker", "controller"], replicas: 1, storage: { size: "10Gi" } }],
    listeners: [
      { name: "scram", port: 9093, type: "internal", tls: true, authentication: { type: "scram-sha-512" } },
      { name: "people", port: 9094, type: "internal", tls: true, authentication },
    ],
    authorization: { type: "simple", superUsers: ["admin"], allowSuperUserResources: true },
    schemaRegistry: { enabled: true },
  }),
  resource("KafkaTopic", "payments", { cluster: "teams", partitions: 1 }),
  resource("KafkaTopic", "salaries", { cluster: "teams", partitions: 1 }),
  resource("KafkaUser", "admin", { cluster: "teams", authentication: { type: "scram-sha-512" } }),
  resource("KafkaUser", "payments", {
    cluster: "teams",
    principalType: "Group",
    authorization: { type: "simple", acls: [{ resource: { type: "topic", name: "payments" }, operations: ["Read"] }] },
  }),
];
const ready = await up(file("teams.yaml", manifest.join("\n---\n")));
const { url } = ready.console;
const adminFile = ready.users.find(({ name }) => name === "admin").clientProperties;
const asAdmin = (args, input) => ottla([...args, "--command-config", adminFile], input);
asAdmin(["produce", "payments"], "paid\n");
asAdmin(["produce", "salaries"], "secret\n");
asAdmin(["schemas", "register", "payments-value", file("payment.avsc", '"string"')]);

const clusterCa = join(dirname(adminFile), "ca.crt");
const { bootstrap } = ready.listeners.find(({ name }) => name === "people");
const connection = (clientId = "ottla") => [
  ...["-b", bootstrap, "--tls-ca", clusterCa],
  ...["--sign-in-issuer", issuer, "--sign-in-client-id", clientId, "--sign-in-ca", caFile],
];
const registry = readFileSync(adminFile, "utf8").split("\n").find((line) => line.startsWith("schema.registry.url="));
const registryFile = file("registry.properties", `${registry}\nschema.registry.ssl.truststore.location=${clusterCa}\n`);

process.env.XDG_CONFIG_HOME = join(scratch, "config");
const profiles = join(scratch, "config/ottla/profiles");
const commands = [];
after(() => Promise.all(commands.map(stop)));

/** Starts a command without blocking this process, in which the relay to Keycloak runs. */
function begin(line) {
  const child = spawn(process.env.OTTLA, line.split(" "), { stdio: ["ignore", "pipe", "pipe"] });
  const command = { output: "" };
  commands.push(child);
  [child.stdout, child.stderr].forEach((stream) => stream.on("data", (text) => (command.output += text)));
  command.exited = once(child, "close").then(([code]) => ({ code, output: command.output }));
  command.prints = (pattern) => eventually(() => command.output.match(pattern) ?? assert.fail(`no ${pattern} in: ${command.output}`));
  return command;
}

async function expectExit(command, expectedCode, pattern) {
  const { code, output } = await command.exited;
  assert.equal(code, expectedCode, output);
  assert.match(output, pattern);
}
const succeeds = (line, pattern) => expectExit(begin(line), 0, pattern);
const fails = (line, pattern) => expectExit(begin(line), 1, pattern);
const readPayments = (profile) => `consume payments --from-beginning --exit-at-end --profile ${profile}`;
const outlastToken = () => sleep((TOKEN_SECONDS + 1) * 1000);
const createProfile = (name) => ottla(["profiles", "create", name, "--command-config", registryFile, ...connection()]);

/** A browser that may also visit Keycloak, and the ports of `ottla login`. */
const browse = (t, address) => visit(t, address, { ignoreHTTPSErrors: true, otherOrigins: [origin, "http://127.0.0.1:"] });
const signInButton = (page) => page.getByRole("button", { name: "Sign in", exact: true });

async function enterPassword(page, person) {
  await page.locator("#username").fill(person);
  await page.locator("#password").fill(PASSWORD);
  await page.locator("#kc-login").click();
}

async function signInToConsole(t, person, address = `${url}/#/teams/topics/payments`) {
  const page = await browse(t, address);
  await signInButton(page).click();
  await enterPassword(page, person);
  return page;
}

async function signInToProfile(t, person) {
  createProfile(person);
  const login = begin(`login --profile ${person}`);
  const [, address] = await login.prints(/Sign in at (\S+)\n/);
  await enterPassword(await browse(t, address), person);
  await expectExit(login, 0, new RegExp(`signed in as User:${person}`));
}

/** The provider's URL for a sign-in that `page` starts. */
async function startedUrl(page) {
  const response = await page.request.post(`${url}/api/sign-in-start`, { data: {} });
  return new URL((await response.json()).url);
}

test("a member of a group reads its topic in the console and on the command line, and loses both on leaving", async (t) => {
  const alice = await addPerson("alice");
  const page = await signInToConsole(t, "alice");
  await shows(page, "paid");
  assert.equal(page.url(), `${url}/#/teams/topics/payments`);
  assert.match(await page.locator(".side").textContent(), /alice.*Groups: payments/);
  await inspectBothWidths(page, "signed-in");
  await page.goto(`${url}/#/teams/topics/salaries`);
  await shows(page, "This needs Describe on topic salaries.");

  await signInToProfile(t, "alice");
  await succeeds(readPayments("alice"), /paid/);
  await fails("consume salaries --from-beginning --exit-at-end --profile alice", /salaries/);

  // Open connections, a live tail and the registry outlast a token.
  const consumer = begin("consume payments --from-beginning --profile alice");
  await page.goto(`${url}/#/teams/topics/payments?from=live`);
  await outlastToken();
  asAdmin(["produce", "payments"], "refunded\n");
  await Promise.all([shows(page, "refunded"), consumer.prints(/refunded/)]);
  await succeeds("schemas list --profile alice", /payments-value/);
  assert.match(await (await page.request.get(`${url}/api/subjects`)).text(), /payments-value/);

  const [group] = await administer("GET", `${alice}/groups`);
  await administer("DELETE", `${alice}/groups/${group.id}`);
  await outlastToken();
  asAdmin(["produce", "payments"], "afterwards\n");
  await shows(page, /This needs (Read|Describe) on topic payments/);
  assert.doesNotMatch(await page.locator("main").innerText(), /afterwards/);
  assert.doesNotMatch(await (await page.request.get(`${url}/api/subjects`)).text(), /payments-value/);
  await expectExit(consumer, 1, /payments/);
  assert.doesNotMatch(consumer.output, /afterwards/);
  await fails(readPayments("alice"), /payments/);
});

test("no token reaches the browser, and signing out ends the session at the provider too", async (t) => {
  const bob = await addPerson("bob");
  const page = await browse(t, `${url}/#/teams/topics/payments`);
  const received = [];
  page.on("response", (response) => response.url().startsWith(url) && received.push(response.text().catch(() => "")));
  await signInButton(page).waitFor();
  await inspect(page, "sign-in");
  await inspectBothWidths(page, "sign-in");
  await signInButton(page).click();
  await enterPassword(page, "bob");
  await shows(page, "paid");

  const cookies = (await page.context().cookies(url)).map(({ value, httpOnly, sameSite }) => [value.length, httpOnly, sameSite]);
  assert.deepEqual(cookies, [[43, true, "Strict"]]);
  assert.doesNotMatch((await Promise.all(received)).join(), /eyJ[\w-]+\.eyJ/);

  await page.setViewportSize({ width: 1360, height: 860 });
  await page.getByRole("button", { name: "Sign out" }).click();
  await signInButton(page).waitFor();
  assert.equal((await page.request.get(`${url}/api/topics`)).status(), 401);
  await eventually(async () => assert.deepEqual(await administer("GET", `${bob}/sessions`), []));
});

test("a person who is disabled loses the console, a running consumer and the profile within a token's life", async (t) => {
  const carol = await addPerson("carol");
  const page = await signInToConsole(t, "carol", `${url}/#/teams/topics/payments?from=live`);
  await page.getByRole("button", { name: "Sign out" }).waitFor();
  await signInToProfile(t, "carol");
  const consumer = begin("consume payments --from-beginning --profile carol");
  await consumer.prints(/paid/);

  await administer("PUT", carol, { enabled: false });
  await outlastToken();
  asAdmin(["produce", "payments"], "too late\n");
  assert.equal((await page.request.get(`${url}/api/topics`)).status(), 401);
  await signInButton(page).waitFor();
  await expectExit(consumer, 1, /profile 'carol' is no longer signed in/);
  assert.doesNotMatch(consumer.output, /too late/);
  await fails(readPayments("carol"), /ottla login --profile carol/);
});

test("a redirect with a wrong state, from another browser or from another issuer signs nobody in", async (t) => {
  await addPerson("dave");
  const refused = "This sign-in was not started in this browser";
  const page = await browse(t, `${url}/sign-in?state=wrong&code=made-up`);
  await shows(page, refused);
  await inspect(page, "wrong-state");

  // Dave's real code, which his own browser is kept from redeeming.
  await page.route("**/api/sign-in-finish*", (route) => route.abort());
  const redirect = page.waitForRequest(`${url}/sign-in?*`);
  await signInButton(page).click();
  await enterPassword(page, "dave");
  const real = (await redirect).url();
  await shows(page, "The console does not respond");
  await page.unrouteAll();

  const stranger = await browse(t, url);
  await startedUrl(stranger);
  await stranger.goto(real);
  await shows(stranger, refused);

  for (const [name, value] of [["state", "wrong"], ["iss", "https://other.example"]]) {
    const changed = new URL(real);
    changed.searchParams.set(name, value);
    await page.goto(changed.href);
    await shows(page, refused);
  }

  // Nothing in the query chooses where the browser goes next.
  await page.goto(`${real}&redirect_uri=http://other.example/&next=//other.example/`);
  await page.getByRole("button", { name: "Sign out" }).waitFor();
  assert.equal(new URL(page.url()).origin, url);
  await page.goto(real);
  await shows(page, refused);
});

test("neither the console nor Keycloak redirects to a foreign address", async (t) => {
  const page = await browse(t, url);
  for (const headers of [{ origin: "http://other.example" }, { host: "other.example" }]) {
    assert.equal((await page.request.post(`${url}/api/sign-in-start`, { headers, data: {} })).status(), 403);
  }

  const started = await startedUrl(page);
  assert.equal(started.searchParams.get("redirect_uri"), `${url}/sign-in`);
  assert.equal(started.searchParams.get("code_challenge_method"), "S256");
  await page.goto(`${url}/sign-in?state=${started.searchParams.get("state")}&error=access_denied&error_description=Call+us`);
  await shows(page, "refused the sign-in (access_denied). Sign in again.");

  started.searchParams.set("redirect_uri", "http://other.example/sign-in");
  await page.goto(started.href);
  await page.getByText("Invalid parameter: redirect_uri").waitFor();
});

test("while the provider is down, errors say so, and sign-ins continue when it is back", async (t) => {
  await addPerson("erin");
  const signedIn = await signInToConsole(t, "erin");
  await shows(signedIn, "paid");
  await signInToProfile(t, "erin");

  const isDown = /the identity provider is not available at https:\/\/localhost/;
  await duringOutage(async () => {
    const page = await browse(t, url);
    await signInButton(page).click();
    await shows(page, isDown);
    await inspect(page, "provider-down");
    await fails("login --profile erin", isDown);

    await outlastToken();
    await signedIn.goto(`${url}/#/teams/topics`);
    await shows(signedIn, isDown);
    await fails(readPayments("erin"), isDown);
  });

  await signedIn.getByRole("link", { name: "payments" }).waitFor();
  await succeeds(readPayments("erin"), /paid/);
});

test("the device flow signs a profile in, commands share its refresh token, and logout revokes it", async (t) => {
  await addPerson("frank");
  createProfile("frank");
  const login = begin("login --device --profile frank");
  const [, address, code] = await login.prints(/Open (\S+) and enter the code (\S+)\n/);
  const page = await browse(t, address);
  await page.locator("[name=device_user_code]").fill(code);
  await page.keyboard.press("Enter");
  await enterPassword(page, "frank");
  await page.getByRole("button", { name: "Yes" }).click();
  await expectExit(login, 0, /signed in as User:frank/);

  const files = () => readdirSync(profiles).filter((name) => name.startsWith("frank."));
  assert.deepEqual(files().map((name) => statSync(join(profiles, name)).mode & 0o777), [0o600, 0o600, 0o600]);
  for (let round = 0; round < 2; round++) {
    await outlastToken();
    await Promise.all(Array.from({ length: 8 }, () => succeeds("whoami --profile frank", /User:frank/)));
  }

  const { refreshToken } = JSON.parse(readFileSync(join(profiles, "frank.sign-in"), "utf8"));
  await succeeds("logout --profile frank", /^profile 'frank' is signed out/);
  assert.deepEqual(files(), ["frank.properties"]);
  await fails("whoami --profile frank", /is not signed in/);
  const { error } = await requestTokens("company", { grant_type: "refresh_token", client_id: "ottla", refresh_token: refreshToken });
  assert.equal(error, "invalid_grant");
});

test("ottla console signs people in by its flags, and explains a token that the cluster refuses", async (t) => {
  await addPerson("grace");
  for (const [clientId, expected] of [["ottla", "paid"], ["without-audience", "the cluster refuses the token"]]) {
    const served = await serve("console", "--listen", "127.0.0.1:0", ...connection(clientId));
    await shows(await signInToConsole(t, "grace", `${served.url}/#/${encodeURIComponent(bootstrap)}/topics/payments`), expected);
  }
});

test("a listener with tokenType refuses an ID token", async () => {
  await addPerson("heidi");
  const whoami = async (kind) => {
    const form = { grant_type: "password", client_id: "ottla", scope: "openid", username: "heidi", password: PASSWORD };
    const token = (await requestTokens("company", form))[kind];
    assert.ok(JSON.parse(Buffer.from(token.split(".")[1], "base64url")).aud.includes("kafka"));
    const keys = `security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=file:${file(kind, token)}\n`;
    return `whoami -b ${bootstrap} --tls-ca ${clusterCa} --command-config ${file("token.properties", keys)}`;
  };
  await succeeds(await whoami("access_token"), /User:heidi/);
  await fails(await whoami("id_token"), /invalid_token/);
});
