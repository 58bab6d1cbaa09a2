// Forms, and the controls that keep their values in the address.

import { fill, h } from "./dom.js";
import { time } from "./format.js";
import { asFailure } from "./view.js";
import { notice } from "./widgets.js";

/** @import { Content } from "./dom.js" */
/** @import { View } from "./view.js" */

const TYPING_MS = 150;

/** @type {(label: string, control: HTMLElement, style?: string) => HTMLElement} */
export const field = (label, control, style = "") => h("label", { class: `field ${style}` }, h("span", {}, label), control);

/** @type {(label: string, box: HTMLElement) => HTMLElement} */
export const checkField = (label, box) => h("label", { class: "check" }, box, label);

/** @type {(label: string, style?: string) => HTMLElement} */
export const submit = (label, style = "primary") => h("button", { type: "submit", class: style }, label);

/**
 * @param {[string, string][]} options Values and their labels.
 * @param {string} [value]
 * @returns {HTMLSelectElement}
 */
export function select(options, value) {
  return h("select", {}, options.map(([own, label]) => h("option", { value: own, selected: own === value }, label)));
}

/**
 * @param {View} view
 * @param {string} label
 * @returns {HTMLElement} A box whose text is the parameter `q`.
 */
export function searchBox(view, label) {
  let timer = 0;
  const box = h("input", { type: "search", class: "search", "aria-label": label, placeholder: `${label}  ( / )`, value: view.query.q });
  box.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => view.signal.aborted || view.change({ q: box.value, page: "" }, "replaceState"), TYPING_MS);
  });
  return box;
}

/**
 * @param {View} view
 * @param {string} name
 * @param {string} label
 * @returns {HTMLElement} A checkbox that sets the parameter `name`.
 */
export function toggle(view, name, label) {
  const box = h("input", { type: "checkbox", checked: Boolean(view.query[name]) });
  box.addEventListener("change", () => view.change({ [name]: box.checked ? "1" : "", page: "" }));
  return checkField(label, box);
}

/**
 * A field for a time or a number, whichever the choice `kind` needs. A time is in milliseconds in the address, so that
 * it means the same in every time zone.
 * @param {HTMLSelectElement} kind
 * @param {Record<string, string | undefined>} labels For the choices that need the field; `time` needs a time.
 * @param {string} initial
 * @returns {{element: HTMLElement, value: () => string}}
 */
export function positionField(kind, labels, initial) {
  const input = h("input");
  const element = field("", input);
  /** @type {(value: string) => void} */
  const show = (value) => {
    const [label, isTime] = [labels[kind.value], kind.value === "time"];
    element.hidden = !label;
    element.firstElementChild?.replaceChildren(label ?? "");
    Object.assign(input, { required: Boolean(label), type: isTime ? "datetime-local" : "text", step: "any" });
    input.pattern = "\\s*-?\\d+\\s*";
    input.value = isTime ? time(Number(value || Math.floor(Date.now() / 60000 - 15) * 60000)).replace(" ", "T") : value;
    input.disabled = !label;
  };
  show(initial);
  // A local time can stand for two instants, so one that was not edited keeps its own.
  let unedited = initial;
  input.addEventListener("input", () => (unedited = ""));
  kind.addEventListener("change", () => show((unedited = "")));
  const entered = () => (kind.value === "time" ? String(new Date(input.value).getTime()) : input.value.trim());
  return { element, value: () => (element.hidden ? "" : unedited || entered()) };
}

/**
 * A form that runs `action` once at a time, and shows its result or its error below itself.
 * @param {string} style
 * @param {() => Promise<Content | void>} action
 * @param {Content[]} content
 * @returns {HTMLFormElement}
 */
export function form(style, action, ...content) {
  const outcome = h("div", { class: "outcome", role: "status" });
  const element = h("form", { class: style }, ...content, outcome);
  element.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (element.hasAttribute("aria-busy")) return;
    element.setAttribute("aria-busy", "true");
    fill(outcome);
    try {
      fill(outcome, (await action()) ?? null);
    } catch (error) {
      fill(outcome, notice("bad", asFailure(error).message));
    }
    element.removeAttribute("aria-busy");
  });
  return element;
}

/**
 * Opens a modal form, which closes when its action succeeds, unless that returns `false`.
 * @param {string} title
 * @param {HTMLElement} button
 * @param {() => Promise<boolean | void>} action
 * @param {Content[]} content
 * @returns {void}
 */
export function openDialog(title, button, action, ...content) {
  const dialog = h("dialog", { "aria-label": title });
  dialog.addEventListener("close", () => dialog.remove());
  const cancel = h("button", { type: "button", click: () => dialog.close() }, "Cancel");
  const buttons = h("div", { class: "row" }, button, cancel);
  const run = async () => {
    if ((await action()) !== false) dialog.close();
  };
  dialog.append(form("stack", run, h("h2", {}, title), ...content, buttons));
  document.querySelector("main")?.append(dialog);
  dialog.showModal();
}

/**
 * Opens a modal text, which changes nothing.
 * @param {string} title
 * @param {Content[]} content
 * @returns {void}
 */
export function openExplanation(title, ...content) {
  const dialog = h("dialog", { class: "wide", "aria-label": title });
  dialog.addEventListener("close", () => dialog.remove());
  const close = h("button", { click: () => dialog.close() }, "Close");
  dialog.append(h("div", { class: "stack" }, h("div", { class: "row actions" }, h("h2", {}, title), close), ...content));
  document.querySelector("main")?.append(dialog);
  dialog.showModal();
}

/** @type {() => HTMLElement} */
export const readOnlyNotice = () =>
  notice("plain", "This console is read-only. Whoever runs it can allow changes with the chart's console.allowWrites, except in an external cluster that is only observed.");

/** @type {() => HTMLInputElement} The box in which a deletion is confirmed with a name. */
export const confirmationBox = () => h("input", { autocomplete: "off", autocapitalize: "off", spellcheck: "false" });
