import { byId } from "./element.js";

/** Kept only in memory, because other programs behind the same proxy could read the storage of the browser. */
let readToken = "";
/** @type {Promise<void> | undefined} */
let signingIn;

const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/;

/** The browser knows the way to a proxy, and the master the way from there. In a closed cluster, both must be private. */
export function maySendToken() {
  const { tokens } = document.body.dataset;
  const isPrivate = location.protocol === "https:" || LOOPBACK.test(location.hostname);
  return tokens === "any" || tokens === "taken" && isPrivate;
}

/**
 * Why a text cannot be a token; empty if it can. A browser refuses to send most other characters.
 * @param {string} token
 */
export function tokenProblem(token) {
  if (/^[!-~]+$/.test(token)) return "";
  return "A token has only ASCII letters, digits and punctuation. Enter it without quotes and spaces.";
}

/** Shows the link to the page that takes tokens. */
export function offerHttps() {
  const link = /** @type {HTMLAnchorElement} */ (byId("https-link"));
  if (byId("use-https").hidden) {
    link.href = document.body.dataset.https ?? "";
    // Without a proxy, the name that has led here also works where that of conf/masters is unknown.
    const isDirect = link.port === location.port && !LOOPBACK.test(location.hostname);
    if (isDirect) link.hostname = location.hostname;
    byId("use-https").hidden = false;
  }
  link.focus();
}

/**
 * Sends a request to the master of this page. `Authorization` is left to a proxy in front of it.
 * @param {string} path
 * @param {RequestInit & {headers?: Record<string, string>, token?: string}} options
 */
export function fetchFromMaster(path, { token = readToken, headers, ...options }) {
  // fetch() refuses a relative URL if the address of the page contains the password for the proxy.
  return fetch(new URL(path, location.origin + location.pathname), {
    ...options,
    cache: "no-store",
    headers: token === "" ? headers : { ...headers, "masterd-token": token },
  });
}

/**
 * Whether the master has refused the token. A proxy's own responses have no role.
 * @param {Response} response
 */
export function isDenied({ status, headers }) {
  return (status === 401 || status === 403) && headers.has("masterd-role");
}

/** Asks for a token that may read, unless that question is already open. */
export function askForToken() {
  signingIn ??= new Promise((resolve) => {
    // The question then stays open, so that no further request is sent.
    if (!maySendToken()) return offerHttps();
    const form = byId("sign-in");
    const input = /** @type {HTMLInputElement} */ (byId("read-token"));
    byId("sign-in-error").textContent = readToken === "" ? "" : "The token was refused.";
    form.hidden = false;
    input.focus();
    form.onsubmit = (event) => {
      event.preventDefault();
      const token = input.value.trim();
      const problem = tokenProblem(token);
      input.value = "";
      byId("sign-in-error").textContent = problem;
      if (problem !== "") return input.focus();
      readToken = token;
      form.hidden = true;
      signingIn = undefined;
      resolve();
    };
  });
}

/** Waits while the page asks for a token. */
export async function signedIn() {
  await signingIn;
}
