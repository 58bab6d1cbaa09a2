// The token in the printed address of a console that holds credentials. Every request needs it.

const KEY = "ottla-token";

/** The token of this page, in case the browser has no storage. */
let unstored = "";

/** @returns {void} Moves the token out of the address, so that the address of a view can be shared. */
export function takeToken() {
  const given = new URLSearchParams(location.search).get("token");
  if (!given) return;
  history.replaceState(null, "", `${location.pathname}${location.hash}`);
  try {
    localStorage.setItem(KEY, given);
  } catch {
    unstored = given;
  }
}

/** @returns {string} Empty if there is none. After a restart of the console, another tab may have stored a new one. */
export function token() {
  try {
    return unstored || (localStorage.getItem(KEY) ?? "");
  } catch {
    return "";
  }
}
