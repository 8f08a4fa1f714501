import * as v from "valibot";
import { readJson } from "../net/http/server/request_body.ts";
import { emptyResponse, jsonResponse, RequestError } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";
import { clientAddress } from "../net/http/server/server.ts";
import { Count, orAbsent } from "../base/schema.ts";
import { asObject } from "../base/json_document.ts";
import { type UnappliedChange, WorkerChanges } from "./configuration_report.ts";

const Name = v.pipe(v.string(), v.regex(/^[A-Za-z0-9._:-]{1,255}$/));
/** The leadership that the worker follows; the leader refuses requests for any other. */
const Following = v.object({ leaderSessionId: Name });
const Heartbeat = v.object({ ...Following.entries, unapplied: orAbsent(WorkerChanges) });
const Registration = v.object({
  workerId: Name,
  host: Name,
  pid: v.pipe(Count, v.minValue(1)),
  ...Following.entries,
});

/** The request with which a worker registers with the leader, and the IP address from which it came. */
export type WorkerRegistration = v.InferOutput<typeof Registration> & { address?: string };

/** This master does not hold, or no longer holds, the leadership that the worker follows. */
export interface Refusal {
  kind: "refused";
  message: string;
  /** The leadership that is held here, if any. */
  leaderSessionId?: string;
}

export type RegistrationAnswer =
  | { kind: "registered"; heartbeatIntervalMs: number }
  /** This leader has as many workers as it accepts. */
  | { kind: "full"; limit: number }
  | Refusal;

export type HeartbeatAnswer = { kind: "alive" } | { kind: "unknown" } | Refusal;

/** The functions that answer workers. */
export interface WorkerCalls {
  register(registration: WorkerRegistration): RegistrationAnswer;
  heartbeat(
    workerId: string,
    leaderSessionId: string,
    unapplied?: UnappliedChange[],
  ): HeartbeatAnswer;
  unregister(workerId: string, leaderSessionId: string, address?: string): HeartbeatAnswer;
}

/** Routes on the RPC port with which workers register and send heartbeats. */
export function workerRoutes(calls: WorkerCalls): Route[] {
  return [
    {
      method: "POST",
      path: "/rpc/v1/workers",
      access: "workers",
      answer: async (request) => {
        const address = clientAddress(request);
        const registration = parse(Registration, await readJson(request));
        return registrationResponse(
          calls.register(address === undefined ? registration : { ...registration, address }),
        );
      },
    },
    {
      method: "PUT",
      path: "/rpc/v1/workers/:id/heartbeat",
      access: "workers",
      answer: async (request, { id }) => {
        const { leaderSessionId, unapplied } = parse(Heartbeat, await readJson(request));
        return heartbeatResponse(calls.heartbeat(id!, leaderSessionId, unapplied));
      },
    },
    {
      method: "DELETE",
      path: "/rpc/v1/workers/:id",
      access: "workers",
      answer: (request, { id }) => {
        const query = new URLSearchParams(request.url.split("?")[1] ?? "");
        const { leaderSessionId } = parse(Following, {
          leaderSessionId: query.get("leaderSessionId"),
        });
        return heartbeatResponse(calls.unregister(id!, leaderSessionId, clientAddress(request)));
      },
    },
  ];
}

function registrationResponse(answer: RegistrationAnswer): Response {
  switch (answer.kind) {
    case "registered":
      return jsonResponse(200, { heartbeatIntervalMs: answer.heartbeatIntervalMs });
    case "full":
      return jsonResponse(503, {
        error: `This leader accepts no more workers: it already has ${answer.limit}, its maximum`,
      });
    case "refused":
      return refusalResponse(answer);
  }
}

function heartbeatResponse(answer: HeartbeatAnswer): Response {
  switch (answer.kind) {
    case "alive":
      return emptyResponse(204);
    case "unknown":
      return jsonResponse(404, { error: "This worker is not registered: register again" });
    case "refused":
      return refusalResponse(answer);
  }
}

function refusalResponse({ message, leaderSessionId }: Refusal): Response {
  return jsonResponse(409, { error: message, leaderSessionId });
}

function parse<T>(schema: v.GenericSchema<unknown, T>, body: unknown): T {
  if (asObject(body) === undefined) throw new RequestError(400, "The body is not a JSON object");
  const result = v.safeParse(schema, body);
  if (result.success) return result.output;
  const name = result.issues[0].path![0].key;
  const expected = name === "pid" ? "a positive integer" : "1 to 255 letters, digits, or . _ : -";
  throw new RequestError(400, `${name} must be ${expected}`);
}
