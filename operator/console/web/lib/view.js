// One view of one cluster: its address, its requests, and the parts of it that refresh themselves.
//
// An address is `#/CLUSTER/PAGE/NAME?PARAMETERS`. It holds everything that the view shows, so it can be shared.

import { fill, h } from "./dom.js";
import { clock } from "./format.js";
import { token } from "./token.js";
import { failure, notice } from "./widgets.js";

/** @import { Content } from "./dom.js" */
/** @typedef {Record<string, string | number | null | undefined>} Parameters */

const PEEK_MS = 2000;
const REFRESH_MS = 3000;

/** A failed request. Its `kind` is the server's, or `disconnected`. */
export class Failure extends Error {
  /**
   * @param {string} kind
   * @param {string} message
   */
  constructor(kind, message) {
    super(message);
    this.kind = kind;
  }

  /** @returns {boolean} Whether the same request may succeed later. */
  get isTransient() {
    return this.kind === "disconnected" || this.kind === "unavailable";
  }
}

/** @type {(error: unknown) => Failure} */
export const asFailure = (error) => (error instanceof Failure ? error : new Failure("invalid", String(error)));

/**
 * @param {Parameters} parameters
 * @returns {string} The query with its question mark, without the empty parameters.
 */
function encode(parameters) {
  const given = Object.entries(parameters).map(([name, value]) => [name, String(value ?? "")]);
  const query = new URLSearchParams(given.filter(([, value]) => value !== "")).toString();
  return query && `?${query}`;
}

/** @type {(path: string[], parameters?: Parameters) => string} The path starts with the cluster. */
export const address = (path, parameters = {}) => `#/${path.map(encodeURIComponent).join("/")}${encode(parameters)}`;

/**
 * @param {string} part
 * @returns {string}
 */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/**
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>} Resolves after that time, or at once when the signal aborts.
 */
export function pause(ms, signal) {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", done);
      resolve();
    };
    const timer = setTimeout(done, signal.aborted ? 0 : ms);
    signal.addEventListener("abort", done);
  });
}

export class View {
  #closing = new AbortController();
  #hash = location.hash;
  /** @type {(() => void)[]} */
  #refreshers = [];
  /** Whether the console allows changes. */
  writes = false;

  /** @param {() => void} onLoginNeeded */
  constructor(onLoginNeeded) {
    const [path = "", ...query] = location.hash.replace(/^#\/?/, "").split("?");
    const [cluster = "", ...rest] = path.split("/").map(decode);
    this.cluster = cluster;
    this.path = rest;
    /** @type {Record<string, string | undefined>} */
    this.query = Object.fromEntries(new URLSearchParams(query.join("?")));
    this.signal = this.#closing.signal;
    this.onLoginNeeded = onLoginNeeded;
  }

  /** @returns {void} Ends all requests and refreshes. */
  close() {
    this.#closing.abort();
  }

  /**
   * @param {Content} content
   * @param {string[]} path In this cluster.
   * @param {Parameters} [parameters]
   * @returns {HTMLAnchorElement}
   */
  link(content, path, parameters) {
    return h("a", { href: address([this.cluster, ...path], parameters) }, content);
  }

  /**
   * @param {string[]} path In this cluster.
   * @returns {void}
   */
  go(path) {
    location.hash = address([this.cluster, ...path]);
  }

  /**
   * Changes parameters of the address, and refreshes the view's parts.
   * @param {Record<string, string>} changes
   * @param {"pushState" | "replaceState"} how
   * @returns {void}
   */
  change(changes, how = "pushState") {
    this.remember(changes, how);
    this.refresh();
  }

  /**
   * Changes parameters of the address, unless the browser has already gone to another.
   * @param {Record<string, string>} changes
   * @param {"pushState" | "replaceState"} how
   * @returns {void}
   */
  remember(changes, how = "replaceState") {
    if (this.signal.aborted || location.hash !== this.#hash) return;
    Object.assign(this.query, changes);
    const next = address([this.cluster, ...this.path], this.query);
    if (next !== location.hash) history[how](null, "", next);
    this.#hash = location.hash;
  }

  /** @returns {void} */
  refresh() {
    this.#refreshers.forEach((refresh) => refresh());
  }

  /**
   * @param {string} name
   * @param {Parameters} parameters
   * @returns {string}
   */
  url(name, parameters) {
    return `api/${name}${encode({ ...parameters, cluster: this.cluster, token: token() })}`;
  }

  /**
   * Makes a request: a POST if it has a body.
   * @template T
   * @param {string} name
   * @param {Parameters} parameters
   * @param {object} [body]
   * @param {AbortSignal} signal
   * @returns {Promise<T>}
   */
  async call(name, parameters = {}, body = undefined, signal = this.signal) {
    const post = body && { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    let response, value;
    try {
      response = await fetch(this.url(name, parameters), { ...post, signal });
      value = await response.json();
    } catch {
      const cause = response ? `Something before the console responded with status ${response.status}.` : "";
      throw new Failure("disconnected", cause || "The console does not respond. Check that it is still running.");
    }
    if (response.ok) return value;
    if (value.kind === "login" && name !== "login" && !this.signal.aborted) this.onLoginNeeded();
    throw new Failure(value.kind, value.message);
  }

  /**
   * Reads from another cluster, with the user's own login there. That cluster can neither delay nor fail this page.
   * @template T
   * @param {string} cluster
   * @param {string} name
   * @returns {Promise<T | null>} Null if it does not respond at once, or needs a login.
   */
  async peek(cluster, name) {
    const signal = AbortSignal.any([this.signal, AbortSignal.timeout(PEEK_MS)]);
    try {
      const response = await fetch(`api/${name}${encode({ cluster, token: token() })}`, { signal });
      return response.ok ? await response.json() : null;
    } catch {
      return null;
    }
  }

  /**
   * An element that shows the result of `load`, again and again while the page is visible. During an outage it keeps
   * the last result, and says how old that is.
   * @template T
   * @param {() => Promise<T>} load
   * @param {(data: T) => Content} render
   * @param {number} intervalMs
   * @returns {HTMLElement}
   */
  live(load, render, intervalMs = REFRESH_MS) {
    const banner = h("div", { role: "status" });
    const body = h("div", { class: "stack", "aria-busy": "true" }, h("p", { class: "loading" }, "Loading…"));
    let [shown, loadedAt, turn] = ["", 0, 0];
    /** @type {(key: string, content: () => Content) => void} */
    const show = (key, content) => {
      if (key !== shown) fill(body, content());
      shown = key;
      body.removeAttribute("aria-busy");
    };
    const run = async () => {
      const own = ++turn;
      const isCurrent = () => own === turn && !this.signal.aborted;
      for (let isFirst = true; isCurrent(); isFirst = false) {
        let waitMs = intervalMs;
        const isSelecting = getSelection()?.type === "Range" && body.contains(getSelection()?.anchorNode ?? null);
        try {
          if (!isFirst && (document.hidden || isSelecting)) waitMs = 500;
          else {
            const data = await load();
            if (!isCurrent()) return;
            show(JSON.stringify([data, this.query]), () => render(data));
            loadedAt = Date.now();
            fill(banner);
            body.classList.remove("stale");
          }
        } catch (thrown) {
          if (!isCurrent()) return;
          const error = asFailure(thrown);
          if (!error.isTransient) loadedAt = 0;
          if (loadedAt === 0) show(error.message, () => failure(error));
          const age = `Showing the state of ${clock(loadedAt)}, and retrying.`;
          fill(banner, loadedAt > 0 && notice("warning", h("strong", {}, "Connection lost. "), `${age} ${error.message}`));
          body.classList.toggle("stale", loadedAt > 0);
          waitMs = error.isTransient ? REFRESH_MS : Math.max(intervalMs, 10 * REFRESH_MS);
        }
        if (waitMs === Infinity) return;
        await pause(waitMs, this.signal);
      }
    };
    this.#refreshers.push(run);
    run();
    return h("div", {}, banner, body);
  }
}
