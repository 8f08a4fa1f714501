import { abandonAfter, isTimeoutError } from "../base/async/abortable.ts";
import type { LeaderAddress } from "../election/leadership.ts";
import { type Answer, call, type CallOptions, rpcOrigin } from "../api/client/call.ts";
import type { TlsClientSettings } from "../net/tls/connect.ts";
import type { UnappliedChange } from "../api/configuration_report.ts";

/** How a worker identifies itself. */
export interface WorkerIdentity {
  workerId: string;
  host: string;
  pid: number;
}

export interface ClientOptions {
  worker: WorkerIdentity;
  /** The current token, if one is configured. */
  token?: () => string | undefined;
  tls?: TlsClientSettings;
}

/** The outcome of a call to the leader. */
export type CallOutcome =
  | { kind: "registered"; heartbeatIntervalMs: number }
  | { kind: "alive" }
  | { kind: "unknown" }
  | { kind: "refused"; message: string }
  | { kind: "timeout" }
  | { kind: "failed"; error: Error };

/** The calls of one worker to one leader, each with a timeout. Failures are returned, not thrown. */
export class LeaderClient {
  readonly #baseUrl: string;
  readonly #options: ClientOptions;
  readonly #leaderSessionId: string;

  constructor(
    leader: Pick<LeaderAddress, "host" | "rpcPort">,
    options: ClientOptions & { leaderSessionId: string },
  ) {
    this.#baseUrl = `${rpcOrigin(leader, options.tls)}/rpc/v1/workers`;
    this.#options = options;
    this.#leaderSessionId = options.leaderSessionId;
  }

  register(options: { timeoutMs: number; signal: AbortSignal }): Promise<CallOutcome> {
    const body = { ...this.#options.worker, leaderSessionId: this.#leaderSessionId };
    return this.#call(this.#baseUrl, { method: "POST", body }, options);
  }

  heartbeat(
    { unapplied, ...options }: {
      unapplied?: UnappliedChange[];
      timeoutMs: number;
      signal: AbortSignal;
    },
  ): Promise<CallOutcome> {
    const url = `${this.#baseUrl}/${this.#options.worker.workerId}/heartbeat`;
    const body = { leaderSessionId: this.#leaderSessionId, unapplied };
    return this.#call(url, { method: "PUT", body }, options);
  }

  unregister(options: { timeoutMs: number }): Promise<CallOutcome> {
    const query = new URLSearchParams({ leaderSessionId: this.#leaderSessionId });
    const url = `${this.#baseUrl}/${this.#options.worker.workerId}?${query}`;
    return this.#call(url, { method: "DELETE" }, options);
  }

  async #call(
    url: string,
    request: Omit<CallOptions, "signal">,
    options: { timeoutMs: number; signal?: AbortSignal },
  ): Promise<CallOutcome> {
    try {
      const token = this.#options.token?.();
      const step = (signal: AbortSignal) =>
        call(url, { ...request, token, tls: this.#options.tls, signal });
      return outcomeOf(await abandonAfter(step, { act: `${request.method} ${url}`, ...options }));
    } catch (error) {
      if (options.signal?.aborted) throw options.signal.reason;
      if (isTimeoutError(error)) {
        return { kind: "timeout" };
      }
      return { kind: "failed", error: error as Error };
    }
  }
}

function outcomeOf({ status, body }: Answer): CallOutcome {
  const { heartbeatIntervalMs, error } = (body ?? {}) as Record<string, unknown>;
  switch (status) {
    case 200:
      if (isInterval(heartbeatIntervalMs)) return { kind: "registered", heartbeatIntervalMs };
      return { kind: "failed", error: new Error("The leader's answer has no heartbeat interval") };
    case 204:
      return { kind: "alive" };
    case 404:
      return { kind: "unknown" };
    case 409:
      return { kind: "refused", message: String(error) };
    default:
      return { kind: "failed", error: new Error(`The leader answered ${status}: ${error}`) };
  }
}

function isInterval(value: unknown): value is number {
  return typeof value === "number" && value >= 1 && value <= 3_600_000;
}
