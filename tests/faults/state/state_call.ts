import type { Expectation } from "../../../src/state/entry.ts";
import { exchange, ExchangeError } from "../../../src/net/http/client/client.ts";
import type { Acknowledgement, Write } from "./entry_checker.ts";

/** The outcome of a write as reported to its sender. */
export type WriteAnswer =
  | { kind: "written"; acknowledgement: Acknowledgement }
  | { kind: "deleted" }
  /**
   * `found`: the actual version, null without an entry; undefined if the write failed for another
   * reason.
   */
  | { kind: "refused"; why: string; found?: bigint | null }
  | { kind: "unknown"; why: string };

export interface CallOptions {
  /** URL of the state of a leadership. */
  url: string;
  token: string;
  /** Timeout for the response. */
  timeoutMs: number;
  signal: AbortSignal;
}

const READ_LIMIT_MS = 10_000;

/** Errors after which nothing was written, and which a failover can cause. */
const REFUSALS = ["not-leading", "unavailable"];

/** Sends a write of an entry.\n@throws {Error} if no failover explains the response */
export async function sendWrite(
  name: string,
  { kind, expect }: Write,
  content: Uint8Array,
  { url, token, timeoutMs, signal }: CallOptions,
): Promise<WriteAnswer> {
  try {
    const answer = await exchange({
      method: kind === "put" ? "PUT" : "DELETE",
      url: new URL(`${url}/${name}`),
      headers: { authorization: `Bearer ${token}`, ...conditionHeaders(expect) },
      body: kind === "put" ? content : undefined,
      timeoutMs,
      signal,
    });
    return readWriteAnswer(answer.status, await answer.text());
  } catch (error) {
    if (error instanceof UnexpectedAnswerError) throw error;
    const wasSent = !(error instanceof ExchangeError) || error.wasSent;
    return wasSent ? { kind: "unknown", why: "no answer" } : { kind: "refused", why: "not sent" };
  }
}

/** Returns the version of an entry that a leader reports; undefined without an entry. */
export async function readVersion(url: string, token: string): Promise<bigint | undefined> {
  const answer = await exchange({
    method: "GET",
    url: new URL(url),
    headers: { authorization: `Bearer ${token}` },
    timeoutMs: READ_LIMIT_MS,
    signal: AbortSignal.timeout(READ_LIMIT_MS),
  });
  const text = await answer.text();
  if (answer.status === 404) return undefined;
  if (answer.status !== 200) throw new UnexpectedAnswerError(answer.status, text);
  return BigInt(answer.headers.get("etag")!.replaceAll('"', ""));
}

/** A response that should not occur. */
class UnexpectedAnswerError extends Error {
  constructor(status: number, text: string) {
    super(`The leader answered ${status}: ${text}`);
  }
}

/** Parses the response to a write. */
export function readWriteAnswer(status: number, text: string): WriteAnswer {
  if (status === 204) return { kind: "deleted" };
  const { kind, version, epoch } = readObject(text);
  if (status === 200 || status === 201) {
    const acknowledgement = {
      version: BigInt(version!),
      epoch: BigInt(epoch!),
      isNew: status === 201,
    };
    return { kind: "written", acknowledgement };
  }
  if (status === 412) {
    return { kind: "refused", why: "mismatch", found: version === null ? null : BigInt(version!) };
  }
  if (kind === "not-found") return { kind: "refused", why: kind, found: null };
  if (kind === "unknown-outcome") return { kind: "unknown", why: kind };
  if (kind !== undefined && REFUSALS.includes(kind)) return { kind: "refused", why: kind };
  throw new UnexpectedAnswerError(status, text);
}

function readObject(
  text: string,
): { kind?: string; version?: string | null; epoch?: string } {
  return text === "" ? {} : JSON.parse(text);
}

function conditionHeaders(expect: Expectation | undefined): Record<string, string> {
  switch (expect) {
    case undefined:
      return {};
    case "absent":
      return { "if-none-match": "*" };
    case "present":
      return { "if-match": "*" };
    default:
      return { "if-match": `"${expect.version}"` };
  }
}
