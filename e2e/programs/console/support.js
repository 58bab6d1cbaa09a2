// Starts clusters and Chromium for the tests. OTTLA is the program, CHROMIUM the browser, and OTTLA_NODE the folder in
// which `npm ci` has run.

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

const { OTTLA, CHROMIUM, OTTLA_NODE } = process.env;
const require = createRequire(`${OTTLA_NODE}/`);
const LIMIT_MS = 90000;
export const scratch = mkdtempSync(join(tmpdir(), "ottla-console-"));
const children = [];

const browser = await require("playwright-core").chromium.launch({
  executablePath: CHROMIUM,
  args: ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
});

after(async () => {
  await browser.close();
  await Promise.all(children.map(stop));
  rmSync(scratch, { recursive: true });
});

export async function stop(child) {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill("SIGINT");
  await once(child, "exit");
}

/** Signals a node or a worker of `ottla up`. Fails if that has exited, because its pid may have been reused. */
export function signalPart(pid, signal) {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const parent = Number(stat.slice(stat.lastIndexOf(") ")).split(" ")[2]);
  const running = children.filter((child) => child.exitCode === null && child.signalCode === null);
  assert.ok(running.some((child) => child.pid === parent), `process ${pid} is no longer a child of ottla up`);
  process.kill(pid, signal);
}

/** Starts a command of `ottla` that keeps running. */
export function start(args, stdout = "ignore") {
  const child = spawn(OTTLA, args, { stdio: ["pipe", stdout, "inherit"] });
  children.push(child);
  return child;
}

/** Starts a command that prints one line of JSON when it is ready. */
export async function serve(...args) {
  const child = start([...args, "-o", "json"], "pipe");
  for await (const line of createInterface({ input: child.stdout })) return { ...JSON.parse(line), child };
  throw new Error(`ottla ${args.join(" ")} exited before it was ready`);
}

export function up(manifest, data = mkdtempSync(join(scratch, "up-"))) {
  return serve("up", "-f", new URL(manifest, import.meta.url).pathname, "--data-dir", data, "--free-ports");
}

export function ottla(args, input = "") {
  return execFileSync(OTTLA, args, { input, encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 28 });
}

/** The cluster in the output of `ottla status`, with the command's exit code. */
export function clusterStatus(...args) {
  const { stdout, stderr, status } = spawnSync(OTTLA, ["status", "-o", "json", ...args], { encoding: "utf8" });
  assert.ok(stdout, stderr);
  return { ...JSON.parse(stdout).items[0], exitCode: status };
}

/** A client for what `ottla` does not do, such as transactions. */
export function kafka(bootstrap) {
  const { Kafka, logLevel } = require("kafkajs");
  return new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING, retry: { retries: 20, maxRetryTime: 1000 } });
}

export function file(name, content) {
  writeFileSync(join(scratch, name), content);
  return join(scratch, name);
}

/** Repeats `check` until it does not throw. */
export async function eventually(check) {
  for (const deadline = Date.now() + LIMIT_MS; ; await sleep(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

/** A page in a browser profile of its own. A script error, a blocked resource or a request elsewhere fails the test. */
export async function visit(test, url, { otherOrigins = [], ...options } = {}) {
  const context = await browser.newContext({ viewport: { width: 1360, height: 860 }, ...options });
  const [page, faults] = [await context.newPage(), []];
  page.setDefaultTimeout(LIMIT_MS);
  page.on("pageerror", (error) => faults.push(error.stack));
  page.on("dialog", (dialog) => faults.push(`a script opened the dialog ${dialog.message()}`));
  page.on("console", (line) => /Content Security Policy|Trusted/.test(line.text()) && faults.push(line.text()));
  const origins = [new URL(url).origin, ...otherOrigins];
  page.on("request", (request) => origins.some((origin) => request.url().startsWith(origin)) || faults.push(request.url()));
  test.after(async () => {
    await context.close();
    assert.deepEqual(faults, []);
  });
  await page.goto(url);
  return page;
}

/** Waits until the page shows a text. */
export async function shows(page, text) {
  try {
    await page.locator("main").getByText(text).filter({ visible: true }).first().waitFor();
  } catch {
    assert.fail(`${page.url()} does not show ${text}, but:\n${(await page.locator("main").innerText()).slice(0, 3000)}`);
  }
}

/** The texts of a column of the page's tables, counted from 1. */
export const column = (page, number) => page.locator(`tbody td:nth-child(${number})`).allInnerTexts();

/** Checks the page against WCAG's rules, and saves a screenshot if OTTLA_SCREENSHOTS names a folder. */
export async function inspect(page, name) {
  if (process.env.OTTLA_SCREENSHOTS) await page.screenshot({ path: join(process.env.OTTLA_SCREENSHOTS, `${name}.png`) });
  await page.evaluate(require("axe-core").source);
  const { violations } = await page.evaluate("axe.run({runOnly: ['wcag2a', 'wcag2aa'], preload: false})");
  assert.deepEqual(violations.map(({ id, nodes }) => `${name}: ${id}: ${nodes[0].html} ${nodes[0].failureSummary}`), []);
}

/** With --full, inspects the page on a phone and on a laptop, and checks that it fits both. */
export async function inspectBothWidths(page, name) {
  if (!process.env.OTTLA_FULL) return;
  for (const width of [390, 1366]) {
    await page.setViewportSize({ width, height: 800 });
    await inspect(page, `${name}-${width}`);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width, name);
  }
}

/** Makes a request of the pages, with the token of `url` if that has one, and returns its status and body. */
export async function call(url, name, query, body, headers = {}) {
  const post = body && { method: "POST", body: JSON.stringify(body) };
  const { origin, searchParams } = new URL(url);
  const response = await fetch(`${origin}/api/${name}?${new URLSearchParams([...searchParams, ...new URLSearchParams(query)])}`, {
    ...post,
    headers: { "content-type": "application/json", ...headers },
  });
  return { status: response.status, headers: response.headers, body: await response.json() };
}
