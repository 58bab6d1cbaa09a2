// The login. It stands in the place of the page that was asked for, so that a shared address survives it.

import { fill, h } from "../lib/dom.js";
import { field, form, select, submit } from "../lib/forms.js";
import { startSignIn } from "./sign-in.js";

/** @import { View } from "../lib/view.js" */
/** @typedef {{fields: HTMLElement[], values: () => Promise<object>}} Method */

/** @type {Record<string, string>} */
const LABELS = {
  signIn: "Single sign-on",
  password: "User name and password",
  token: "OAuth access token",
  certificate: "Client certificate",
};

/**
 * @param {string} method
 * @returns {Method}
 */
function inputs(method) {
  if (method === "signIn") return { fields: [], values: async () => ({}) };
  if (method === "password") {
    const user = h("input", { required: true, autofocus: true, autocomplete: "username", autocapitalize: "off" });
    const password = h("input", { required: true, type: "password", autocomplete: "current-password" });
    const values = async () => ({ user: user.value, password: password.value });
    return { fields: [field("User name", user), field("Password", password)], values };
  }
  if (method === "token") {
    const token = h("input", { required: true, autofocus: true, type: "password", autocomplete: "off" });
    return { fields: [field("Token", token)], values: async () => ({ token: token.value }) };
  }
  const certificate = h("input", { required: true, autofocus: true, type: "file" });
  const key = h("input", { required: true, type: "file" });
  const values = async () => ({ certificate: await certificate.files?.[0]?.text(), key: await key.files?.[0]?.text() });
  return { fields: [field("Certificate (user.crt)", certificate), field("Private key (user.key)", key)], values };
}

/**
 * @param {View} view
 * @param {string[]} methods
 * @param {() => void} onSuccess
 * @returns {HTMLElement}
 */
export function loginPage(view, methods, onSuccess) {
  const choice = select(methods.map((method) => [method, LABELS[method] ?? method]));
  let method = inputs(choice.value);
  const explanation = h("p", { class: "muted" });
  const fields = h("div", { class: "stack" });
  const show = () => {
    const isSignIn = choice.value === "signIn";
    const source = isSignIn ? "Sign in at your identity provider." : "Use the credentials of a Kafka user.";
    method = inputs(choice.value);
    fill(explanation, `${source} The console then has your permissions, and no others.`);
    fill(fields, method.fields, submit(isSignIn ? "Sign in" : "Log in"));
  };
  choice.addEventListener("change", show);
  show();

  const logIn = async () => {
    if (choice.value === "signIn") return startSignIn(view);
    await view.call("login", {}, { method: choice.value, ...(await method.values()) });
    onSuccess();
  };
  const title = h("h1", {}, `Log in to ${view.cluster}`);
  return form("card stack login", logIn, title, explanation, methods.length > 1 && field("Log in with", choice), fields);
}
