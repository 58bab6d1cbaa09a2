// Signing in at an identity provider: the way there, and the way back. No token reaches the browser.

import { View, asFailure } from "../lib/view.js";
import { notice } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */

const PAGE_KEY = "ottla-page-before-sign-in";

/** Why the sign-in that has led here failed, until that has been shown. */
let failure = "";

/**
 * Leaves for the provider.
 * @param {View} view
 * @returns {Promise<void>}
 */
export async function startSignIn(view) {
  const { url } = /** @type {{url: string}} */ (await view.call("sign-in-start", {}, {}));
  try {
    sessionStorage.setItem(PAGE_KEY, location.hash);
  } catch {
    // Without storage, the overview follows the sign-in.
  }
  location.assign(url);
}

/** @returns {string} Only a fragment, so it cannot lead to another site. */
function pageBeforeSignIn() {
  try {
    const page = sessionStorage.getItem(PAGE_KEY) ?? "";
    return page.startsWith("#") ? page : "";
  } catch {
    return "";
  }
}

/**
 * Completes the sign-in, if the provider has just sent the browser back.
 * @returns {Promise<void>}
 */
export async function finishSignIn() {
  if (location.pathname !== "/sign-in") return;
  const query = location.search.slice(1);
  // The code stays out of the history, and out of an address that is shared.
  history.replaceState(null, "", `/${pageBeforeSignIn()}`);
  try {
    await new View(() => {}).call("sign-in-finish", {}, { query });
  } catch (error) {
    failure = asFailure(error).message;
  }
}

/** @returns {Content} The failure of `finishSignIn`, once. */
export function signInFailure() {
  const message = failure;
  failure = "";
  return message && notice("bad", message);
}
