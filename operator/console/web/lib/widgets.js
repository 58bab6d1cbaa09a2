// The small parts that all pages share.

import { breakable, h } from "./dom.js";

/** @import { Content } from "./dom.js" */
/** @typedef {"good" | "warning" | "bad" | "info" | "plain"} Tone */
/** @typedef {{kind: string, namespace: string, name: string}} Owner */
/** @typedef {{kind: string, message: string}} Refusal */

/** @type {(tone: Tone, text: string, title?: string) => HTMLElement} */
export const badge = (tone, text, title) => h("span", { class: `badge ${tone}`, title }, text);

/** @type {(tone: Tone, ...content: Content[]) => HTMLElement} */
export const notice = (tone, ...content) => h("div", { class: `notice ${tone}` }, ...content);

/** @type {(...content: Content[]) => HTMLElement} */
export const muted = (...content) => h("span", { class: "muted" }, ...content);

/** @type {(text: string) => HTMLElement} */
export const code = (text) => h("code", {}, text);

/** @type {(title: Content, ...content: Content[]) => HTMLElement} */
export const card = (title, ...content) => h("section", { class: "card" }, breakable(h("h2", {}, title)), ...content);

/** @type {(key: string, title: Content, ...content: Content[]) => HTMLDetailsElement} The key identifies it across refreshes. */
export const fold = (key, title, ...content) =>
  h("details", { "data-key": key }, h("summary", {}, title), h("div", { class: "stack" }, ...content));

/** @type {(title: string, ...content: Content[]) => HTMLElement} What stands in the place of an empty list. */
export const empty = (title, ...content) => h("div", { class: "empty" }, h("h2", {}, title), h("p", {}, ...content));

/** @type {(title: Content, ...beside: Content[]) => HTMLElement} */
export const heading = (title, ...beside) => h("div", { class: "heading" }, breakable(h("h1", {}, title)), ...beside);

/** @type {(label: string, done: number, all: number) => HTMLElement} */
export const progress = (label, done, all) =>
  h("progress", { "aria-label": label, value: all > 0 ? done : 1, max: all > 0 ? all : 1 });

/**
 * @param {[string, Content][]} pairs
 * @returns {HTMLElement} Figures with their labels, side by side.
 */
export function facts(pairs) {
  return h("dl", { class: "facts" }, pairs.map(([label, value]) => h("div", {}, h("dt", {}, label), breakable(h("dd", {}, value)))));
}

/**
 * @param {string} label
 * @param {[HTMLAnchorElement, boolean][]} links Each with whether it is the current one.
 * @returns {HTMLElement}
 */
export function tabs(label, links) {
  links.forEach(([link, isCurrent]) => isCurrent && link.setAttribute("aria-current", "page"));
  return h("nav", { class: "tabs", "aria-label": label }, links.map(([link]) => link));
}

/** @type {Record<string, string | undefined>} */
const FAILURE_TITLES = {
  denied: "Your user may not see this",
  refused: "The console refuses this",
  notFound: "Not found",
  unavailable: "The cluster does not respond",
  disconnected: "Connection lost",
  login: "Your session has ended",
};

/**
 * @param {Refusal} error
 * @returns {HTMLElement} What stands in the place of something that could not be loaded.
 */
export function failure({ kind, message }) {
  const isTransient = kind === "unavailable" || kind === "disconnected";
  const panel = empty(FAILURE_TITLES[kind] ?? "That did not work", message);
  if (isTransient) panel.append(h("p", {}, "This page keeps trying, and recovers by itself."));
  panel.classList.add(kind === "notFound" ? "plain" : "warning");
  panel.setAttribute("role", "alert");
  return panel;
}

/** @type {(owner: Owner) => string} */
export const ownerName = ({ namespace, name }) => (namespace ? `${namespace}/${name}` : name);

/** @type {(owner: Owner | null) => Content} */
export const ownerBadge = (owner) => owner && badge("info", owner.kind, `Owned by ${owner.kind} ${ownerName(owner)}`);

/** @type {Record<string, [Tone, string]>} */
const HEALTH = {
  inSync: ["good", "In sync"],
  unknown: ["warning", "Unknown"],
  underReplicated: ["warning", "Under-replicated"],
  belowMinIsr: ["bad", "Below min ISR"],
  offline: ["bad", "Offline"],
};

/** @type {(health: string) => HTMLElement} */
export const healthBadge = (health) => badge(...(HEALTH[health] ?? ["plain", health]));

/** @type {(state: string) => HTMLElement} */
export const groupBadge = (state) =>
  badge(state === "Stable" ? "good" : state === "Empty" || !state ? "plain" : "warning", state || "Unknown");

/** @type {(warnings: string[]) => Content} */
export const riskNotices = (warnings) => warnings.map((warning) => notice("warning", h("strong", {}, "Risky setting: "), `${warning}.`));

/** @type {(cause: string | null) => Content} */
export const missingGroups = (cause) => cause && notice("warning", h("strong", {}, "Groups and their lag may be missing. "), cause);
