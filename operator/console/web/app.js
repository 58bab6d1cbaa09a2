// The frame of every page: which cluster, who is logged in, the navigation, and the page that the address names.

import { fill, h } from "./lib/dom.js";
import { field, select } from "./lib/forms.js";
import { takeToken } from "./lib/token.js";
import { View, address, asFailure, pause } from "./lib/view.js";
import { badge, code, empty, failure, notice } from "./lib/widgets.js";
import { accessPage } from "./pages/access.js";
import { backupsPage } from "./pages/backups.js";
import { brokersPage } from "./pages/brokers.js";
import { changesPage } from "./pages/changes.js";
import { clientsPage } from "./pages/clients.js";
import { connectPage } from "./pages/connect.js";
import { groupsPage } from "./pages/groups.js";
import { linksPage } from "./pages/links.js";
import { loginPage } from "./pages/login.js";
import { overviewPage } from "./pages/overview.js";
import { schemasPage } from "./pages/schemas.js";
import { finishSignIn, signInFailure } from "./pages/sign-in.js";
import { topicsPage } from "./pages/topics.js";

/** @import { Content } from "./lib/dom.js" */
/** @typedef {{key: string, methods: string[], user: string | null, groups?: string[], signedIn?: boolean, signInRefusal?: string, readOnly?: boolean}} Cluster */
/** @typedef {{version: string, writes: boolean, clusters: Cluster[], unlistedNamespaces: Record<string, string>}} Site */

/** @type {[string, string, (view: View) => Content][]} */
const PAGES = [
  ["overview", "Overview", overviewPage],
  ["topics", "Topics", topicsPage],
  ["groups", "Groups", groupsPage],
  ["clients", "Clients", clientsPage],
  ["schemas", "Schemas", schemasPage],
  ["connect", "Connect", connectPage],
  ["brokers", "Brokers", brokersPage],
  ["changes", "Changes", changesPage],
  ["backups", "Backups", backupsPage],
  ["links", "Mirror links", linksPage],
  ["access", "Users and ACLs", accessPage],
];
const THEME_KEY = "ottla-theme";
const RETRY_MS = 3000;

const main = h("main", { tabindex: -1 });
const logo = h("img", { src: "icon.svg", alt: "" });
const side = h("header", { class: "side" });
/** On a phone, the button that unfolds the navigation. */
const menu = h("button", { class: "menu", click: () => unfold(!side.matches(".unfolded")) }, "Menu");
/** @type {View | undefined} */
let current;
/** @type {Site | undefined} */
let site;

/**
 * @param {boolean} isUnfolded
 * @returns {void}
 */
function unfold(isUnfolded) {
  side.classList.toggle("unfolded", isUnfolded);
  menu.setAttribute("aria-expanded", String(isUnfolded));
}

/** @returns {HTMLElement} */
function themeChoice() {
  /** @type {[string, string][]} */
  const themes = [["", "As the system"], ["light", "Light"], ["dark", "Dark"]];
  const choice = select(themes);
  const apply = () => document.documentElement.setAttribute("data-theme", choice.value);
  try {
    choice.value = localStorage.getItem(THEME_KEY) ?? "";
    choice.addEventListener("change", () => localStorage.setItem(THEME_KEY, choice.value));
  } catch {
    // Without storage, the choice lasts until the page is loaded again.
  }
  choice.addEventListener("change", apply);
  apply();
  return field("Theme", choice);
}
const theme = themeChoice();

/**
 * @param {View} view
 * @param {Site} known
 * @param {Cluster | undefined} cluster
 * @returns {void}
 */
function showSide(view, { clusters, writes, version }, cluster) {
  const section = view.path[0] || "overview";
  /** @type {(href: string, text: string, isCurrent: boolean, kind: string) => HTMLElement} */
  const item = (href, text, isCurrent, kind) => h("a", { href, "aria-current": isCurrent && kind }, text);
  const others = clusters.map(({ key }) => item(address([key, section]), key, key === view.cluster, "true"));
  const pages = cluster && PAGES.map(([name, title]) => item(address([cluster.key, name]), title, name === section, "page"));
  const groups = cluster?.groups ?? [];
  const logOut = () => view.call("logout", {}, {}).then(() => open(), () => open());
  unfold(false);
  fill(
    side,
    h("div", { class: "brand" }, logo, "Ottla", !writes && badge("plain", "Read-only")),
    h("span", { class: "here" }, cluster?.key),
    menu,
    h("nav", { class: "clusters", "aria-label": "Clusters" }, h("h2", {}, clusters.length > 1 ? "Clusters" : "Cluster"), others),
    h("nav", { class: "pages", "aria-label": "Pages" }, pages),
    h(
      "div",
      { class: "foot" },
      cluster?.user && h("div", { class: "user" }, h("span", {}, cluster.user), h("button", { click: logOut }, cluster.signedIn ? "Sign out" : "Log out")),
      groups.length > 0 && h("span", { class: "muted groups" }, `Groups: ${groups.join(", ")}`),
      theme,
      h("span", { class: "muted" }, `Version ${version}`),
    ),
  );
}

/**
 * @param {View} view
 * @param {Site} known
 * @returns {Content}
 */
function content(view, known) {
  const cluster = known.clusters.find(({ key }) => key === view.cluster);
  const page = PAGES.find(([name]) => name === (view.path[0] || "overview"));
  showSide(view, known, cluster);
  document.title = [view.path[1] || page?.[1], view.cluster, "Ottla"].filter(Boolean).join(" · ");
  if (known.clusters.length === 0) {
    return empty("There is no KafkaCluster", "Create one with ", code("ottla example quickstart | kubectl apply -f -"), ", and reload.");
  }
  if (!cluster) return empty("Not found", `This console has no cluster ${view.cluster}. Choose one from the list.`);
  if (cluster.methods.length > 0 && !cluster.user) {
    return [cluster.signInRefusal && notice("warning", cluster.signInRefusal), loginPage(view, cluster.methods, open)];
  }
  return page ? page[2](view) : empty("Not found", "There is no such page. Choose one from the list.");
}

/**
 * @param {Site} known
 * @returns {Content}
 */
function unlisted({ unlistedNamespaces }) {
  return Object.entries(unlistedNamespaces).map(([name, error]) =>
    notice("warning", `The clusters of namespace ${name} cannot be listed. If it was deleted, remove it from `, code("watchNamespaces"), `. ${error}`),
  );
}

/**
 * Shows the view that the address names.
 * @param {Site} [known] Without it, the clusters and logins are read first.
 * @returns {Promise<void>}
 */
async function open(known) {
  const before = current;
  before?.close();
  const view = (current = new View(() => open()));
  while (!known) {
    try {
      known = site = /** @type {Site} */ (await view.call("clusters"));
    } catch (error) {
      if (!view.signal.aborted) fill(main, failure(asFailure(error)));
      await pause(RETRY_MS, view.signal);
    }
    if (view.signal.aborted) return;
  }
  if (!view.cluster && known.clusters[0]) {
    history.replaceState(null, "", address([known.clusters[0].key, "overview"]));
    return open(known);
  }
  view.writes = known.writes && !known.clusters.find(({ key }) => key === view.cluster)?.readOnly;
  main.replaceChildren();
  fill(main, unlisted(known), signInFailure(), content(view, known));
  scrollTo(0, 0);
  const first = main.querySelector("[autofocus]");
  if (first instanceof HTMLElement) first.focus();
  else if (before?.cluster) main.focus({ preventScroll: true });
}

document.body.replaceChildren(h("button", { class: "skip", click: () => main.focus() }, "Skip to the page"), side, main);
// A link to the current page changes no address.
side.addEventListener("click", ({ target }) => target instanceof HTMLAnchorElement && unfold(false));
addEventListener("hashchange", () => open(site));
addEventListener("pagehide", () => current?.close());
addEventListener("pageshow", (event) => event.persisted && open());
addEventListener("keydown", (event) => {
  const box = main.querySelector("input[type=search]");
  const isTyping = event.target instanceof Element && event.target.matches("input, textarea, select");
  if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey || !(box instanceof HTMLElement)) return;
  event.preventDefault();
  box.focus();
});
takeToken();
finishSignIn().then(() => open());
