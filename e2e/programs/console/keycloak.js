// Starts Keycloak with the realm `company`. KEYCLOAK is its `kc.sh`.
//
// People and Ottla's clients reach it through a relay with TLS and a private CA, which a test can cut. The tests
// administer it directly.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import net from "node:net";
import { join } from "node:path";
import { after } from "node:test";
import tls from "node:tls";

import { eventually, file, scratch, stop } from "./support.js";

export const TOKEN_SECONDS = 12;
export const PASSWORD = "an-example";

const openssl = (words) => execFileSync("openssl", words.split(" "), { cwd: scratch, stdio: "pipe" });
const NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
file("names.cnf", "subjectAltName=DNS:localhost");
openssl(`req -x509 ${NEW_KEY} -subj /CN=company -keyout ca.key -out ca.crt`);
openssl(`req ${NEW_KEY} -subj /CN=localhost -keyout id.key -out id.csr`);
openssl("x509 -req -in id.csr -CA ca.crt -CAkey ca.key -extfile names.cnf -out id.crt");
export const caFile = join(scratch, "ca.crt");

async function listen(server, port = 0) {
  await once(server.listen(port, "127.0.0.1"), "listening");
  return server.address().port;
}

const placeholder = net.createServer();
const directPort = await listen(placeholder);
const sockets = new Set();
const identity = { key: readFileSync(join(scratch, "id.key")), cert: readFileSync(join(scratch, "id.crt")) };
const relay = tls.createServer(identity, (outer) => {
  const inner = net.connect(directPort, "127.0.0.1");
  outer.on("error", () => {}).on("close", () => inner.destroy());
  inner.on("error", () => outer.destroy());
  outer.pipe(inner).pipe(outer);
});
relay.on("connection", (socket) => sockets.add(socket.on("close", () => sockets.delete(socket))));
const relayPort = await listen(relay);
await once(placeholder.close(), "close");

export const origin = `https://localhost:${relayPort}`;
export const issuer = `${origin}/realms/company`;
const direct = `http://127.0.0.1:${directPort}`;
export const jwksUrl = `${direct}/realms/company/protocol/openid-connect/certs`;

function cut() {
  relay.close();
  sockets.forEach((socket) => socket.destroy());
}

/** Runs `action` while nothing listens at the issuer's address. */
export async function duringOutage(action) {
  cut();
  try {
    await action();
  } finally {
    await listen(relay, relayPort);
  }
}

const options = ["--http-enabled=true", "--http-host=127.0.0.1", `--http-port=${directPort}`, `--hostname=${origin}`];
const server = spawn(process.env.KEYCLOAK, ["start", "--optimized", "--cache=local", "--log-level=error", ...options], {
  stdio: ["ignore", "inherit", "inherit"],
  env: {
    ...process.env,
    KC_BOOTSTRAP_ADMIN_USERNAME: "admin",
    KC_BOOTSTRAP_ADMIN_PASSWORD: PASSWORD,
    JAVA_OPTS_APPEND: "-XX:TieredStopAtLevel=1",
  },
});
process.on("exit", () => server.kill("SIGKILL"));
after(async () => {
  cut();
  await stop(server);
});

/** The response of a realm's token endpoint. */
export async function requestTokens(realm, form) {
  const url = `${direct}/realms/${realm}/protocol/openid-connect/token`;
  return (await fetch(url, { method: "POST", body: new URLSearchParams(form) })).json();
}

/** Makes a request of the admin API. */
export async function administer(method, path, body) {
  const form = { grant_type: "password", client_id: "admin-cli", username: "admin", password: PASSWORD };
  const { access_token: token } = await requestTokens("master", form);
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const response = await fetch(`${direct}/admin/realms${path}`, { method, headers, body: body && JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${response.status} ${text}`);
  return text && JSON.parse(text);
}

/** Adds a member of the group `payments`, and returns the path of that user in the admin API. */
export async function addPerson(username) {
  const profile = { email: `${username}@example.com`, firstName: username, lastName: "Example" };
  const credentials = [{ type: "password", value: PASSWORD }];
  await administer("POST", "/company/users", { username, enabled: true, groups: ["payments"], credentials, ...profile });
  const [{ id }] = await administer("GET", `/company/users?exact=true&username=${username}`);
  return `/company/users/${id}`;
}

// ID tokens get the audience too, so that only their type tells them from access tokens.
const inBothTokens = { "access.token.claim": "true", "id.token.claim": "true" };
const mapper = (protocolMapper, config) => ({ name: protocolMapper, protocol: "openid-connect", protocolMapper, config: { ...inBothTokens, ...config } });
const client = {
  clientId: "ottla",
  publicClient: true,
  directAccessGrantsEnabled: true,
  // Keycloak allows any port of a loopback address.
  redirectUris: ["http://127.0.0.1/sign-in"],
  attributes: { "pkce.code.challenge.method": "S256", "oauth2.device.authorization.grant.enabled": "true" },
  protocolMappers: [
    mapper("oidc-audience-mapper", { "included.custom.audience": "kafka" }),
    mapper("oidc-group-membership-mapper", { "claim.name": "groups", "full.path": "false" }),
  ],
};

// A start can take longer than one wait.
const isReady = () => eventually(() => administer("GET", "/master"));
await isReady().catch(isReady);
await administer("POST", "", {
  realm: "company",
  enabled: true,
  accessTokenLifespan: TOKEN_SECONDS,
  // Each refresh token works once.
  revokeRefreshToken: true,
  oauth2DevicePollingInterval: 1,
  groups: [{ name: "payments" }],
  clients: [client, { ...client, clientId: "without-audience", protocolMappers: [] }],
});
