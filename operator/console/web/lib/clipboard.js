// A button that copies text.

import { h } from "./dom.js";

const CONFIRMATION_MS = 2000;

/**
 * @param {string} text
 * @returns {Promise<void>}
 */
async function copy(text) {
  // The Clipboard API is absent from pages without HTTPS, unless they are on localhost.
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  /** @type {(event: ClipboardEvent) => void} */
  const supply = (event) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", supply);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", supply);
  if (!isCopied) throw new Error("the browser refuses to copy");
}

/**
 * @param {string} label
 * @param {() => Promise<string>} text
 * @returns {HTMLElement}
 */
export function copyButton(label, text) {
  const button = h("button", { type: "button", class: "link", "aria-live": "polite" }, label);
  button.addEventListener("click", async () => {
    button.textContent = await text().then(copy).then(() => "Copied", () => "Not copied; select or download it");
    setTimeout(() => (button.textContent = label), CONFIRMATION_MS);
  });
  return button;
}

/**
 * @param {string} text
 * @returns {HTMLElement[]} Preformatted text, with a button that copies it.
 */
export function copyableLines(text) {
  return [h("pre", { class: "lines", tabindex: 0 }, text), h("div", {}, copyButton("Copy", async () => text))];
}
