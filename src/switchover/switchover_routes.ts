import { readOptionalJson } from "../net/http/server/request_body.ts";
import { jsonResponse, RequestError } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";

/** The checks that a request turns off, and those that it adds. */
export interface SwitchoverTerms {
  isForced?: boolean;
  skipsValidation?: boolean;
  /** Only this leadership may be ended. */
  epoch?: bigint;
  /** The switchover begins only while this ticket is valid. */
  ticket?: string;
}

/** Starts switchovers. */
export interface SwitchoverCalls {
  /**
   * Transfers leadership to a master, `host:port`, or to the next in the queue if `to` is undefined.
   * @throws {RequestError} if `to` is not the name of a master
   */
  switchOver(
    to: string | undefined,
    request: Request,
    terms: SwitchoverTerms,
  ): Promise<SwitchoverAnswer>;
  issueTicket(): string;
}

/** `undone`: it failed, or its outcome is unknown; the message names the leader, if known. */
export interface SwitchoverAnswer {
  outcome: "done" | "refused" | "undone";
  message: string;
}

const STATUSES = { done: 200, refused: 409, undone: 503 };
const BODY_LIMITS = { maxBytes: 4096, timeoutMs: 10_000 };
const MAX_NAME = 300;
const FIELDS = ["to", "force", "validate", "epoch", "ticket"];

/**
 * The routes that start a switchover. Browsers do not let a page of another origin send the required
 * token header, so such a page cannot start a switchover in the name of an operator.
 */
export function switchoverRoutes(calls: SwitchoverCalls | undefined): Route[] {
  // Everybody may learn why there are no switchovers.
  const access = calls === undefined ? "public" : "switchover";
  const enabled = (): SwitchoverCalls => {
    if (calls !== undefined) return calls;
    throw new RequestError(403, "Switchovers over HTTP require masterd.token-file and ZooKeeper");
  };
  return [{
    method: "POST",
    path: "/api/v1/switchover",
    access,
    answer: async (request) => {
      const calls = enabled();
      const { to, ...terms } = parseBody(await readOptionalJson(request, BODY_LIMITS));
      const { outcome, message } = await calls.switchOver(to, request, terms);
      return jsonResponse(STATUSES[outcome], { outcome, message });
    },
  }, {
    method: "POST",
    path: "/api/v1/switchover/ticket",
    access,
    answer: () => jsonResponse(200, { ticket: enabled().issueTicket() }),
  }];
}

function parseBody(body: unknown): { to: string | undefined } & SwitchoverTerms {
  const isObject = typeof body === "object" && body !== null && !Array.isArray(body);
  if (!isObject || Object.keys(body).some((name) => !FIELDS.includes(name))) {
    throw new RequestError(400, 'The body is not {"to": "host:port"} or {}');
  }
  const { to, force: isForced = false, validate = true, epoch, ticket } = body as Record<
    string,
    unknown
  >;
  if (typeof validate !== "boolean") throw new RequestError(400, '"validate" is not true or false');
  if (typeof isForced !== "boolean") throw new RequestError(400, '"force" is not true or false');
  if (epoch !== undefined && (typeof epoch !== "string" || !/^\d{1,19}$/.test(epoch))) {
    throw new RequestError(400, '"epoch" is not a string of digits');
  }
  if (ticket !== undefined && typeof ticket !== "string") {
    throw new RequestError(400, '"ticket" is not a string');
  }
  if (to !== undefined && (typeof to !== "string" || to === "" || to.length > MAX_NAME)) {
    throw new RequestError(400, `"to" is not the address of a master, "host:port"`);
  }
  return {
    to,
    isForced,
    skipsValidation: !validate,
    epoch: epoch === undefined ? undefined : BigInt(epoch),
    ticket,
  };
}
