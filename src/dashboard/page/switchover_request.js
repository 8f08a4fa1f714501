import { fetchFromMaster, isDenied } from "./access.js";

/** A confirmation is void if the master has not answered by then. */
const TICKET_LIMIT_MS = 10_000;
/** Long, because a database may take hours to stop and start. The master ends the switchover in time. */
const ANSWER_LIMIT_MS = 86_400_000;

/**
 * @typedef {object} Answer
 * @property {"done" | "refused" | "undone" | "denied" | "unknown"} outcome `denied`: the token is wrong
 * @property {string} message
 */

/**
 * Requests a switchover that happens as confirmed and now, or not at all. The master checks the epoch. It also checks the
 * age of the ticket, so only the time until the ticket arrives has to be limited here.
 * @param {{to: string, epoch: string}} confirmed
 * @param {string} token
 * @returns {Promise<Answer>}
 */
export async function requestSwitchover(confirmed, token) {
  const confirmedAt = Date.now();
  const first = await post("api/v1/switchover/ticket", { token, limitMs: TICKET_LIMIT_MS });
  // Timers stop while the computer sleeps, but its wall clock does not.
  if (first === undefined || Date.now() - confirmedAt > TICKET_LIMIT_MS) {
    const message =
      "The master of this page has not answered in time. Try again, or use the page of another master";
    return { outcome: "refused", message };
  }
  const { ticket } = first.body;
  if (typeof ticket !== "string") return refusalOf(first);
  const body = JSON.stringify({ ...confirmed, ticket });
  const second = await post("api/v1/switchover", { token, body, limitMs: ANSWER_LIMIT_MS });
  if (second === undefined) return unknown("The master of this page has not answered");
  const { response: { status }, body: { outcome, message } } = second;
  if (outcome === "done" || outcome === "refused" || outcome === "undone") {
    return { outcome, message: String(message) };
  }
  // A proxy that gives up does not stop the master.
  return status >= 400 && status < 500 ? refusalOf(second) : unknown(errorOf(second));
}

/** @typedef {{response: Response, body: Record<string, unknown>}} Reply */

/**
 * Returns undefined if the master does not answer.
 * @param {string} path
 * @param {{token: string, body?: string, limitMs: number}} options
 * @returns {Promise<Reply | undefined>}
 */
async function post(path, { limitMs, ...options }) {
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), limitMs);
  try {
    const response = await fetchFromMaster(path, {
      ...options,
      method: "POST",
      headers: { "content-type": "application/json" },
      signal: limit.signal,
    });
    return { response, body: await response.json().catch(() => null) ?? {} };
  } catch {
    // Browsers do not tell a page why a request has failed.
    return undefined;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * @param {Reply} reply
 * @returns {Answer}
 */
function refusalOf(reply) {
  return { outcome: isDenied(reply.response) ? "denied" : "refused", message: errorOf(reply) };
}

/**
 * @param {string} reason
 * @returns {Answer}
 */
function unknown(reason) {
  return { outcome: "unknown", message: `${reason}. Check which master leads` };
}

/** @param {Reply} reply */
function errorOf({ response, body: { error } }) {
  return typeof error === "string" ? error : `The answer has the status ${response.status}`;
}
