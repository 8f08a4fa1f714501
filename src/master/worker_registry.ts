import { repeat } from "../base/async/delay.ts";
import { isLoopback } from "../net/locality.ts";
import type { WorkerStatus } from "../api/status.ts";
import type {
  HeartbeatAnswer,
  Refusal,
  RegistrationAnswer,
  WorkerCalls,
  WorkerRegistration,
} from "../api/worker_calls.ts";
import type { Logger } from "../base/log/logger.ts";
import { isHeld, type Leadership } from "../election/leadership.ts";
import { monotonicNow } from "../base/clock.ts";
import type { UnappliedChange } from "../api/configuration_report.ts";
import { WorkerLoad, type WorkerLoadOptions } from "./worker_load.ts";

export interface WorkerRegistryOptions extends Partial<Pick<WorkerLoadOptions, "busyMs" | "now">> {
  heartbeatIntervalMs: number;
  heartbeatTimeoutMs: number;
  logger: Logger;
  maxWorkers?: number;
  /** Whether workers send no token. Then only their addresses tell them from other clients. */
  isAnonymous?: boolean;
  /** Called for each worker that registers or leaves; must not throw. */
  onChange?: (change: WorkerChange) => void;
}

/** `lost`: its heartbeats stopped. */
export interface WorkerChange {
  kind: "registered" | "unregistered" | "lost";
  workerId: string;
  host: string;
}

/** The leadership that workers must name in their requests. */
export type RegistryLeadership = Pick<Leadership, "leaderSessionId" | "lost" | "deadline">;

interface Worker extends WorkerRegistration {
  lastHeartbeatMs: number;
  /** The same moment by `WorkerLoad.listeningMs()`. */
  heardMs: number;
  unapplied?: UnappliedChange[];
}

/** Limits the memory of a leader, and the length of its status. */
export const MAX_WORKERS = 10_000;
/** An address with more than this share of a full list has to make room for others. */
const FAIR_SHARE = 0.01;

/**
 * The workers that are registered with this leader. Every request contains the leader session ID that the
 * worker knows. Requests with another than the current ID are refused, so that no worker follows a former
 * leader.
 */
export class WorkerRegistry implements WorkerCalls {
  readonly #options: WorkerRegistryOptions;
  readonly #now: () => number;
  readonly #maxWorkers: number;
  readonly #workers = new Map<string, Worker>();
  /** When each worker was last rejected because of the limit, the oldest first. */
  readonly #rejected = new Map<string, number>();
  readonly #load: WorkerLoad;
  /** No worker was last heard before this, so most health checks need not look at any. */
  #oldestHeardMs = Infinity;
  #leadership: RegistryLeadership | undefined;

  constructor(options: WorkerRegistryOptions) {
    this.#options = options;
    this.#now = options.now ?? (() => monotonicNow());
    this.#maxWorkers = options.maxWorkers ?? MAX_WORKERS;
    this.#load = new WorkerLoad({ busyMs: () => 0, ...options, now: this.#now });
  }

  /** Accepts workers during this leadership; those of a former one are removed. */
  open(leadership: RegistryLeadership): void {
    this.close();
    this.#leadership = leadership;
  }

  /** Rejects every call until the next leadership. */
  close(): void {
    this.#workers.clear();
    this.#rejected.clear();
    this.#leadership = undefined;
  }

  register(registration: WorkerRegistration): RegistrationAnswer {
    const refusal = this.#refusal(registration.leaderSessionId);
    if (refusal) return refusal;
    this.#load.countCall();
    const { workerId, host, address } = registration;
    const known = this.#workers.get(workerId);
    const isNew = known === undefined;
    if (isNew && this.#isFull() && !this.#makeRoomFor(address)) return this.#reject(workerId);
    this.#rejected.delete(workerId);
    const entry = isNew || this.#mayChange(known, address) ? registration : known;
    this.#workers.set(workerId, { ...entry, ...this.#hear() });
    if (isNew) {
      this.#options.logger.info("worker registered", { workerId, host });
      this.#options.onChange?.({ kind: "registered", workerId, host });
    }
    return { kind: "registered", heartbeatIntervalMs: this.#options.heartbeatIntervalMs };
  }

  heartbeat(
    workerId: string,
    leaderSessionId: string,
    unapplied?: UnappliedChange[],
  ): HeartbeatAnswer {
    const refusal = this.#refusal(leaderSessionId);
    if (refusal) return refusal;
    this.#load.countCall();
    const worker = this.#workers.get(workerId);
    // Checks only this worker: reading all of them for each heartbeat would block a leader of thousands.
    if (!worker || this.#removeIfSilent(worker, this.#silentBeforeMs())) return { kind: "unknown" };
    Object.assign(worker, this.#hear(), { unapplied });
    return { kind: "alive" };
  }

  unregister(workerId: string, leaderSessionId: string, address?: string): HeartbeatAnswer {
    const refusal = this.#refusal(leaderSessionId);
    if (refusal) return refusal;
    const worker = this.#workers.get(workerId);
    if (!worker || !this.#mayChange(worker, address)) return { kind: "unknown" };
    this.#workers.delete(workerId);
    this.#options.logger.info("worker unregistered", { workerId });
    this.#options.onChange?.({ kind: "unregistered", workerId, host: worker.host });
    return { kind: "alive" };
  }

  /** How many workers are registered. */
  get size(): number {
    this.#removeSilent();
    return this.#workers.size;
  }

  /** How many workers were rejected because of the limit, and have tried again recently. */
  get rejectedCount(): number {
    this.#removeSilent();
    return this.#rejected.size;
  }

  /** A longer interval between heartbeats, if this leader cannot keep up with them. */
  get advisedIntervalMs(): number | undefined {
    return this.#leadership && this.#load.advisedIntervalMs;
  }

  /** All workers, or the first `limit` of them. */
  list(options: { limit?: number | undefined } = {}): WorkerStatus[] {
    const { limit = Infinity } = options;
    this.#removeSilent();
    const now = this.#now();
    return this.#workers.values().take(limit)
      .map(({ workerId, host, address, pid, lastHeartbeatMs, unapplied }) => ({
        workerId,
        host,
        ...(address === undefined ? {} : { address }),
        pid,
        millisecondsSinceHeartbeat: Math.round(now - lastHeartbeatMs),
        ...(unapplied?.length ? { unapplied } : {}),
      })).toArray();
  }

  /** Removes workers whose heartbeats stopped, until the signal aborts. */
  async watch(signal: AbortSignal): Promise<void> {
    await repeat(this.#options.heartbeatIntervalMs, () => {
      this.#removeSilent();
      this.#load.review(this.#workers.size);
    }, signal);
  }

  #hear(): Pick<Worker, "lastHeartbeatMs" | "heardMs"> {
    const heardMs = this.#load.listeningMs();
    this.#oldestHeardMs = Math.min(this.#oldestHeardMs, heardMs);
    return { lastHeartbeatMs: this.#now(), heardMs };
  }

  #isFull(): boolean {
    if (this.#workers.size < this.#maxWorkers) return false;
    this.#removeSilent();
    return this.#workers.size >= this.#maxWorkers;
  }

  /** The IDs of workers are no secret: the status lists them. */
  #mayChange(worker: Worker, address: string | undefined): boolean {
    return !this.#options.isAnonymous || worker.address === address || isLoopback(address ?? "");
  }

  /** Removes the newest worker of the address that has the most, so that one client cannot keep all others out. */
  #makeRoomFor(address: string | undefined): boolean {
    if (!this.#options.isAnonymous) return false;
    const groups = Map.groupBy(this.#workers.values(), (worker) => worker.address);
    const largest = groups.values().reduce((one, other) => other.length > one.length ? other : one);
    const ownCount = groups.get(address)?.length ?? 0;
    if (largest.length <= Math.max(ownCount + 1, this.#maxWorkers * FAIR_SHARE)) return false;
    const { workerId, host, address: from } = largest.at(-1)!;
    this.#workers.delete(workerId);
    this.#options.logger.warn("worker removed: its address has too many; set masterd.token-file", {
      workerId,
      from,
    });
    this.#options.onChange?.({ kind: "unregistered", workerId, host });
    return true;
  }

  #reject(workerId: string): RegistrationAnswer {
    const limit = this.#maxWorkers;
    if (this.#rejected.size === 0) {
      this.#options.logger.warn("worker rejected: this leader accepts no more", { limit });
    }
    this.#rejected.delete(workerId);
    if (this.#rejected.size < MAX_WORKERS) this.#rejected.set(workerId, this.#load.listeningMs());
    return { kind: "full", limit };
  }

  #removeSilent(): void {
    const limitMs = this.#silentBeforeMs();
    for (const [workerId, rejectedMs] of this.#rejected) {
      if (rejectedMs >= limitMs) break;
      this.#rejected.delete(workerId);
    }
    if (this.#oldestHeardMs >= limitMs) return;
    this.#oldestHeardMs = Infinity;
    for (const worker of this.#workers.values()) {
      if (this.#removeIfSilent(worker, limitMs)) continue;
      this.#oldestHeardMs = Math.min(this.#oldestHeardMs, worker.heardMs);
    }
  }

  #removeIfSilent({ workerId, host, heardMs }: Worker, limitMs: number): boolean {
    if (heardMs >= limitMs) return false;
    this.#workers.delete(workerId);
    this.#options.logger.warn("worker lost: no heartbeat", { workerId, host });
    this.#options.onChange?.({ kind: "lost", workerId, host });
    return true;
  }

  #silentBeforeMs(): number {
    return this.#load.listeningMs() - this.#options.heartbeatTimeoutMs;
  }

  #refusal(leaderSessionId: string): Refusal | undefined {
    if (!this.#leadership || !isHeld(this.#leadership)) {
      return { kind: "refused", message: "This master does not lead" };
    }
    if (this.#leadership.leaderSessionId === leaderSessionId) return undefined;
    return {
      kind: "refused",
      message: `The leader session id ${leaderSessionId} is not that of the current leadership`,
      leaderSessionId: this.#leadership.leaderSessionId,
    };
  }
}
