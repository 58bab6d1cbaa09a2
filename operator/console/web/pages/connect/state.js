// A connector's state, from its resource and from what its workers have stored. Either may be missing.

import { UNKNOWN, camel, number } from "../../lib/format.js";
import { badge } from "../../lib/widgets.js";

/** @import { Figure } from "../../lib/format.js" */
/** @import { Tone } from "../../lib/widgets.js" */
/** @typedef {{namespace: string, name: string, health: string, reason: string | null, message: string | null}} Resource */
/** @typedef {{id: number | null, state: string, worker?: string | null, error?: string | null, trace?: string | null}} Instance */
/** @typedef {{class: string, type: string | null, state: string | null, taskCount: Figure, runningTasks: Figure}} Figures */
/**
 * @typedef {object} Connector
 * @property {string} connect
 * @property {string} name
 * @property {boolean} hasWorkers
 * @property {(Resource & Figures & {tasks: Instance[] | null, warnings: string[] | null, restarts: Figure}) | null} resource
 * @property {(Figures & {hasFailed: boolean, isManaged: boolean}) | null} stored
 */

export const NOT_OBSERVED = "The operator has not processed the current spec yet.";

/** @type {Record<string, Tone | undefined>} */
const TONES = { Ready: "good", RUNNING: "good", Stalled: "bad", FAILED: "bad", Paused: "plain", PAUSED: "plain", STOPPED: "plain" };

/** @type {(state: string) => Tone} */
export const tone = (state) => TONES[state] ?? "warning";

/** @type {(state: string) => HTMLElement} */
export const stateBadge = (state) => badge(tone(state), camel(state));

/** @type {(resource: Resource) => HTMLElement} */
export const resourceBadge = ({ health, reason, message }) => badge(tone(health), reason ?? health, message ?? NOT_OBSERVED);

/** @type {(connector: Connector) => HTMLElement} Green only if neither the resource nor the workers know of a problem. */
export function connectorBadge({ resource, stored, hasWorkers }) {
  if (hasWorkers && stored?.hasFailed) return stateBadge("FAILED");
  if (resource && resource.health !== "Ready") return resourceBadge(resource);
  if (!hasWorkers) return badge("warning", "No worker");
  if (stored?.state === "RUNNING" && stored.runningTasks !== stored.taskCount) return badge("warning", "Tasks waiting");
  return stateBadge((stored ?? resource)?.state ?? "UNKNOWN");
}

/** @type {(connector: Connector) => string} */
export function runningTasks({ resource, stored, hasWorkers }) {
  const figures = stored ?? resource;
  if (typeof figures?.taskCount !== "number") return UNKNOWN;
  return `${hasWorkers ? number(figures.runningTasks) : UNKNOWN} of ${figures.taskCount}`;
}

/** @type {(connector: Connector) => string} */
export const connectorType = ({ resource, stored }) => resource?.type ?? stored?.type ?? UNKNOWN;

/** @type {(connector: Connector) => string} */
export const simpleClass = ({ resource, stored }) => (stored ?? resource)?.class.split(".").at(-1) ?? UNKNOWN;
