import * as v from "valibot";
import type { Entry } from "../state/entry.ts";
import { StateError } from "../state/errors.ts";
import {
  readJson,
  refusePart,
  refuseTooLong,
  streamedBody,
  type StreamLimits,
} from "../net/http/server/request_body.ts";
import { emptyResponse, jsonResponse, RequestError } from "../net/http/server/responses.ts";
import type { Method, PathParameters, Route } from "../net/http/server/router.ts";
import {
  contentResponse,
  entryHeaders,
  isNamed,
  notModified,
  readExpectation,
  toRequestError,
  versionDocument,
} from "./state_answers.ts";
import type { StateCall, StateCalls } from "./state_calls.ts";
import { concatenate } from "../base/bytes.ts";
import { TimeLimit } from "../base/async/time_limit.ts";
import { Count, tryParse } from "../base/schema.ts";

interface StateRoutesOptions {
  /**
   * Returns the functions that answer a request.
   * @throws {RequestError} | {StateError}
   */
  callsFor: (request: Request) => StateCalls;
  /** Limits for the content of an entry. */
  limits: StreamLimits;
}

/** Content up to this length is verified completely before any of it is sent. */
const CHECKED_AHEAD_BYTES = 1024 * 1024;
const BASE = "/rpc/v1/leaderships/:leaderSessionId/state";

interface Context {
  calls: StateCalls;
  request: Request;
  name: string;
  query: URLSearchParams;
  call: StateCall;
}

type Answer = (context: Context) => Promise<Response>;

/** Routes on the RPC port with which the leader's command and operators read and write the state. */
export function stateRoutes({ callsFor, limits }: StateRoutesOptions): Route[] {
  const route = (method: Method, path: string, answer: Answer): Route => ({
    method,
    path,
    access: method === "GET" ? "read-state" : "write-state",
    answer: (request, parameters) =>
      answering(request, async () => {
        const calls = callsFor(request);
        return await answer({ calls, ...contextOf(request, parameters) });
      }),
  });
  return [
    route("GET", BASE, listEntries),
    route("POST", BASE, collectGarbage),
    route("GET", `${BASE}/*name`, readEntry),
    route("PUT", `${BASE}/*name`, (context) => writeEntry(context, limits)),
    route("DELETE", `${BASE}/*name`, deleteEntry),
  ];
}

async function answering(
  { signal }: Request,
  answer: () => Promise<Response>,
): Promise<Response> {
  try {
    return await answer();
  } catch (error) {
    // Nobody receives this response; its status only prevents an entry in the error log.
    if (signal.aborted && error === signal.reason) {
      throw new RequestError(400, "The client has disconnected");
    }
    throw error instanceof StateError ? toRequestError(error) : error;
  }
}

function contextOf(
  request: Request,
  { leaderSessionId, name = "" }: PathParameters,
): Omit<Context, "calls"> {
  // Without `new URL()`, which fails if the request has a malformed Host header.
  const query = new URLSearchParams(request.url.split("#", 1)[0]!.split("?").slice(1).join("?"));
  const call = { leaderSessionId: leaderSessionId!, signal: request.signal };
  return { request, name, query, call };
}

const listEntries: Answer = async ({ calls, call }) => {
  const { entries, broken } = await calls.list(call);
  return jsonResponse(200, { entries: entries.map(versionDocument), broken });
};

const collectGarbage: Answer = async ({ calls, call, request }) => {
  const options = readCollect(await readJson(request));
  return jsonResponse(200, await calls.collect({ ...call, ...options }));
};

const CollectRequest = v.object({
  collect: v.object({ graceMs: v.optional(Count), dryRun: v.optional(v.boolean(), false) }),
});

function readCollect(body: unknown): { graceMs?: number; isDryRun: boolean } {
  const collect = tryParse(CollectRequest, body)?.collect;
  if (collect) return { graceMs: collect.graceMs, isDryRun: collect.dryRun };
  throw new RequestError(400, 'The body must be {"collect":{"graceMs":N,"dryRun":true|false}}');
}

const readEntry: Answer = async (context) => {
  const { calls, call, name, query } = context;
  if (query.get("history") === "true") {
    const versions = await calls.history(name, call);
    return jsonResponse(200, { versions: versions.map(versionDocument) });
  }
  const version = readVersion(query);
  const waitMs = readWait(query);
  if (waitMs !== undefined && version !== undefined) {
    throw new RequestError(400, "wait cannot be combined with version");
  }
  if (waitMs !== undefined) await untilChanged(context, waitMs);
  return await withoutContent(context, version) ?? await contentOf(context, version);
};

/** Answers HEAD, and clients that already have this version; undefined if the content is needed. */
async function withoutContent(
  { calls, call, name, request: { method, headers } }: Context,
  version: bigint | undefined,
): Promise<Response | undefined> {
  if (method !== "HEAD" && !headers.has("if-none-match")) return undefined;
  const entry = await calls.describe(name, { ...call, version });
  if (isNamed(headers, entry.version)) return notModified(entry);
  return method === "HEAD" ? contentResponse(entry, null) : undefined;
}

async function contentOf(
  { calls, call, name }: Context,
  version: bigint | undefined,
): Promise<Response> {
  const { entry, content } = await calls.get(name, { ...call, version });
  if (entry.length > CHECKED_AHEAD_BYTES) {
    return contentResponse(entry, ReadableStream.from(content));
  }
  return contentResponse(entry, concatenate(await Array.fromAsync(content)));
}

async function writeEntry(
  { calls, call, name, query, request }: Context,
  limits: StreamLimits,
): Promise<Response> {
  refuseVersion(query);
  const expect = readExpectation(request.headers);
  refusePart(request);
  refuseTooLong(request, limits.maxBytes);
  const content = streamedBody(request, limits);
  const { entry, isNew } = await calls.put(name, content, { ...call, expect });
  return jsonResponse(isNew ? 201 : 200, versionDocument(entry), entryHeaders(entry));
}

const deleteEntry: Answer = async ({ calls, call, name, query, request }) => {
  refuseVersion(query);
  await calls.delete(name, { ...call, expect: readExpectation(request.headers) });
  return emptyResponse(204);
};

function readVersion(query: URLSearchParams): bigint | undefined {
  const text = query.get("version");
  if (text === null) return undefined;
  if (/^\d{1,19}$/.test(text)) return BigInt(text);
  throw new RequestError(400, "version must be a number");
}

// A client that deletes `?version=V` does not intend to delete the whole entry.
function refuseVersion(query: URLSearchParams): void {
  if (!query.has("version")) return;
  throw new RequestError(400, 'version is only for reading: use If-Match: "V" for a write');
}

const MAX_WAIT_SECONDS = 60;

/** How long a client wants to wait for a change, in milliseconds; undefined if it does not wait. */
function readWait(query: URLSearchParams): number | undefined {
  const text = query.get("wait");
  if (text === null) return undefined;
  if (/^\d{1,2}$/.test(text) && Number(text) <= MAX_WAIT_SECONDS) return Number(text) * 1000;
  throw new RequestError(400, `wait must be a number of seconds up to ${MAX_WAIT_SECONDS}`);
}

/**
 * Waits until an entry has another version than those in `If-None-Match`, or, without that header, until
 * it exists. Returns after `waitMs` in any case.
 */
async function untilChanged(
  { calls, call, name, request }: Context,
  waitMs: number,
): Promise<void> {
  using limit = new TimeLimit({ ms: waitMs, signal: call.signal });
  for await (const entry of calls.follow(name, { ...call, signal: limit.signal })) {
    if (isChange(entry, request.headers)) return;
  }
}

function isChange(entry: Entry | undefined, headers: Headers): boolean {
  if (!headers.has("if-none-match")) return entry !== undefined;
  return entry === undefined || !isNamed(headers, entry.version);
}
