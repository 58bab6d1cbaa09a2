// Restarts, pauses and resumes a connector. The state that a KafkaConnector declares is changed only in that resource.

import { copyableLines } from "../../lib/clipboard.js";
import { h } from "../../lib/dom.js";
import { checkField, openDialog, openExplanation, submit } from "../../lib/forms.js";
import { code, notice } from "../../lib/widgets.js";

/** @import { Content } from "../../lib/dom.js" */
/** @import { View } from "../../lib/view.js" */
/** @import { Connector } from "./state.js" */
/** @typedef {{label: string, action: string, state: string, effect: string}} StateChange */

const ANNOUNCEMENT_MS = 8000;

/** @type {StateChange} */
const PAUSE = { label: "Pause", action: "pause", state: "Paused", effect: "Its tasks copy no records until it is resumed." };
/** @type {StateChange} */
const RESUME = { label: "Resume", action: "resume", state: "Running", effect: "Its tasks continue from their offsets." };

/**
 * @param {View} view
 * @param {Connector} connector
 * @param {string} [style]
 * @returns {Content} Nothing in a read-only console, or for a user who may not read the connector's config.
 */
export function actionButtons(view, connector, style) {
  const { name, stored, hasWorkers } = connector;
  if (!view.writes || !stored || !hasWorkers) return null;

  /** @type {(label: string, click: () => void) => HTMLElement} */
  const button = (label, click) => h("button", { class: style, "aria-label": `${label} ${name}`, click }, `${label}…`);
  const change = stored.state === "PAUSED" || stored.state === "STOPPED" ? RESUME : PAUSE;
  return [
    stored.state !== "STOPPED" && button("Restart", () => openRestart(view, connector)),
    button(change.label, () => (stored.isManaged ? explainStateChange(connector, change) : openStateChange(view, connector, change))),
  ];
}

/** @type {(view: View, connector: Connector, action: string) => Promise<void>} */
async function request(view, { connect, name }, action) {
  await view.call("connector-action", { connect, connector: name }, { action });
  view.refresh();
}

/** @type {(text: string) => void} A restart can be over before the next refresh, and would seem not to have happened. */
function announce(text) {
  const element = h("div", { role: "status" }, notice("info", text));
  document.querySelector("main > .heading")?.after(element);
  setTimeout(() => element.remove(), ANNOUNCEMENT_MS);
}

/** @type {(view: View, connector: Connector) => void} */
function openRestart(view, connector) {
  const hasFailed = connector.stored?.hasFailed;
  const onlyFailed = h("input", { type: "checkbox", checked: hasFailed });
  const restart = async () => {
    await request(view, connector, onlyFailed.checked ? "restartFailed" : "restart");
    announce(`Requested the restart of ${connector.name}.`);
  };
  const effect = h("p", {}, "The tasks continue from their committed offsets, so they may copy some records again.");
  openDialog(`Restart ${connector.name}`, submit("Restart"), restart, effect, hasFailed && checkField("Only what has failed", onlyFailed));
}

/** @type {(view: View, connector: Connector, change: StateChange) => void} */
function openStateChange(view, connector, { label, action, effect }) {
  openDialog(`${label} ${connector.name}`, submit(label), () => request(view, connector, action), h("p", {}, effect));
}

/** @type {(connector: Connector, change: StateChange) => void} */
function explainStateChange({ name, resource }, { label, state }) {
  const patch = `kubectl patch kafkaconnectors.ottla.dev ${name} -n ${resource?.namespace} \\\n  --type merge -p '{"spec":{"state":"${state}"}}'`;
  openExplanation(
    `${label} ${name}`,
    h("p", {}, `KafkaConnector ${name} declares this connector's state, so a change here would be reverted. Set this in its manifest:`),
    copyableLines(`spec:\n  state: ${state}`),
    resource?.namespace
      ? [h("p", {}, "If no GitOps tool applies the resource, this does the same:"), copyableLines(patch)]
      : h("p", {}, "Then apply it, or start ", code("ottla up"), " again."),
  );
}
