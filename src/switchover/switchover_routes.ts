import { readOptionalJson } from "../net/http/server/request_body.ts";
import { jsonResponse, RequestError } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";

/** The checks that a request turns off. */
export interface Overrides {
  isForced?: boolean;
  skipsValidation?: boolean;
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
    options: Overrides,
  ): Promise<SwitchoverAnswer>;
}

/** `undone`: it failed, or its outcome is unknown; the message names the leader, if known. */
export interface SwitchoverAnswer {
  outcome: "done" | "refused" | "undone";
  message: string;
}

const STATUSES = { done: 200, refused: 409, undone: 503 };
const BODY_LIMITS = { maxBytes: 4096, timeoutMs: 10_000 };
const MAX_NAME = 300;

/**
 * The route that starts a switchover. Browsers do not let a page of another origin send the required
 * token header, so such a page cannot start a switchover in the name of an operator.
 */
export function switchoverRoutes(calls: SwitchoverCalls | undefined): Route[] {
  return [{
    method: "POST",
    path: "/api/v1/switchover",
    // Everybody may learn why there are no switchovers.
    access: calls === undefined ? "public" : "switchover",
    answer: async (request) => {
      if (calls === undefined) {
        const message = "Switchovers over HTTP require masterd.token-file and ZooKeeper";
        throw new RequestError(403, message);
      }
      const { to, ...overrides } = parseBody(await readOptionalJson(request, BODY_LIMITS));
      const { outcome, message } = await calls.switchOver(to, request, overrides);
      return jsonResponse(STATUSES[outcome], { outcome, message });
    },
  }];
}

function parseBody(body: unknown): { to: string | undefined } & Overrides {
  const isObject = typeof body === "object" && body !== null && !Array.isArray(body);
  if (!isObject || Object.keys(body).some((name) => !["to", "force", "validate"].includes(name))) {
    throw new RequestError(400, 'The body is not {"to": "host:port"} or {}');
  }
  const { to, force: isForced = false, validate = true } = body as Record<string, unknown>;
  if (typeof validate !== "boolean") throw new RequestError(400, '"validate" is not true or false');
  if (typeof isForced !== "boolean") throw new RequestError(400, '"force" is not true or false');
  if (to === undefined || typeof to === "string" && to !== "" && to.length <= MAX_NAME) {
    return { to, isForced, ...(!validate && { skipsValidation: true }) };
  }
  throw new RequestError(400, `"to" is not the address of a master, "host:port"`);
}
