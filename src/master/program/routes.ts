import * as v from "valibot";
import type { Actor } from "../../api/access/audit_records.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { tryParse } from "../../base/schema.ts";
import type { Configuration } from "../../config/configuration.ts";
import type { ProgramResult } from "../../election/program/control.ts";
import { readOptionalJson } from "../../net/http/server/request_body.ts";
import { jsonResponse, RequestError } from "../../net/http/server/responses.ts";
import type { Route } from "../../net/http/server/router.ts";
import { StateError } from "../../state/errors.ts";

export interface ProgramCalls {
  /** As last loaded. */
  configuration: () => Configuration;
  logger: Logger;
  /** Aborts when this master stops. */
  signal: AbortSignal;
}

const STATUSES = { "done": 200, "refused": 409, "failed": 502, "not-completed": 503 };
const BODY_LIMITS = { maxBytes: 4096, timeoutMs: 10_000 };
const Body = v.strictObject({
  reason: v.optional(v.string()),
  unit: v.optional(v.string()),
  force: v.optional(v.boolean()),
  validate: v.optional(v.boolean()),
});

/** `masterd program` over HTTP. Any master executes it, but only if tokens protect it. */
export function programRoutes(
  calls: ProgramCalls | undefined,
  actorOf: (request: Request) => Actor,
): Route[] {
  return [{
    method: "POST",
    path: "/api/v1/program/:action",
    // Everybody may learn why the route does not work.
    access: calls === undefined ? "public" : "program",
    answer: async (request, { action }) => {
      if (calls === undefined) {
        const message =
          "Controlling the program over HTTP requires masterd.token-file and ZooKeeper";
        throw new RequestError(403, message);
      }
      const result = await operate(calls, { request, name: action, actor: actorOf(request) });
      return jsonResponse(STATUSES[result.outcome], result);
    },
  }];
}

async function operate(
  { configuration, logger, signal }: ProgramCalls,
  { request, name, actor }: { request: Request; name: string | undefined; actor: Actor },
): Promise<ProgramResult> {
  // Masters without ZooKeeper do not load its client.
  const { PROGRAM_ACTIONS } = await import("../../election/program/records.ts");
  const { operateProgram } = await import("./operation.ts");
  const action = PROGRAM_ACTIONS.find((known) => known === name);
  if (action === undefined) {
    throw new RequestError(404, `The actions are ${PROGRAM_ACTIONS.join(", ")}`);
  }
  const json = await readOptionalJson(request, BODY_LIMITS);
  const body = Array.isArray(json) ? undefined : tryParse(Body, json);
  if (body === undefined) {
    throw new RequestError(400, 'The body is not {"reason": "text", "force": false} or {}');
  }
  const { reason, unit, force: isForced = false } = body;
  if (unit !== undefined && action !== "stop") {
    throw new RequestError(400, "Only a stop takes a unit");
  }
  try {
    return await operateProgram(configuration(), {
      action,
      reason,
      unit,
      isForced,
      skipsValidation: body.validate === false,
      actor,
      logger,
      signal,
    });
  } catch (error) {
    if (error instanceof StateError && error.kind === "unavailable") {
      return { outcome: "refused", message: `Nothing was changed: ${error.message}` };
    }
    return { outcome: "not-completed", message: `The outcome is unknown: ${describeError(error)}` };
  }
}
