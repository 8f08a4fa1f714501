import { AnySignal } from "../../../src/base/async/any_signal.ts";
import { aborted } from "../../../src/base/async/abortable.ts";
import { candidatePrefix } from "../../../src/election/latch_order.ts";
import type { Leadership } from "../../../src/election/leadership.ts";
import { prepareSwitchover, switchOver } from "../../../src/election/switchover/switch_over.ts";
import { ElectionReader } from "../../../src/diagnosis/collect/election_reader.ts";
import { until } from "../../support/until.ts";
import { type Candidate, layout, LIMIT_MS, type TestElection } from "./test_election.ts";
import { LeadershipLog } from "./leadership_log.ts";
import { joinPath, OPEN_ACL, type ZooKeeper } from "#zookeeper";

/** Ways in which a test master can misbehave. */
export interface MasterFaults {
  /** It leads but does not publish its address. */
  isSilent?: boolean;
  /** It stops only when this promise resolves. */
  work?: Promise<void>;
}

/**
 * A master in the test's process: campaigns repeatedly, and publishes its address while it leads.
 */
export class Master implements AsyncDisposable {
  readonly participant: string;
  readonly candidate: Candidate;
  readonly leaderships: LeadershipLog;
  readonly faults: MasterFaults;
  /** Resolves when it is asked to resign for the first time. */
  readonly asked = Promise.withResolvers<void>();
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;
  readonly #port: number;

  /**
   * Returns once it is registered: without a registration, it would be treated as a candidate other
   * than masterd.
   */
  static async start(
    election: TestElection,
    port: number,
    leaderships: LeadershipLog,
    faults: MasterFaults = {},
  ): Promise<Master> {
    const candidate = await election.candidate(`localhost:${port}`);
    const master = new Master(candidate, port, leaderships, faults);
    const signal = AbortSignal.timeout(LIMIT_MS);
    const reader = new ElectionReader(election.observer, layout);
    await until(
      () => reader.read(signal),
      ({ registrations }) =>
        registrations.some(({ participant }) => participant === candidate.participant),
    );
    return master;
  }

  private constructor(
    candidate: Candidate,
    port: number,
    leaderships: LeadershipLog,
    faults: MasterFaults,
  ) {
    this.participant = candidate.participant;
    this.candidate = candidate;
    this.leaderships = leaderships;
    this.faults = faults;
    this.#port = port;
    this.#running = this.#run(this.#stop.signal);
  }

  /** Closes its session, as if its process had died and the session expired. */
  async die(): Promise<void> {
    this.#stop.abort();
    await this.candidate.zk.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
    await this.candidate[Symbol.asyncDispose]();
  }

  async #run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const leadership = await this.candidate.campaign(signal).catch((error) => {
        if (!signal.aborted) throw error;
      });
      if (leadership !== undefined) await this.#lead(leadership, signal);
    }
  }

  async #lead(leadership: Leadership, signal: AbortSignal): Promise<void> {
    const entry = this.leaderships.begin(this.candidate, leadership);
    using any = new AnySignal([signal, leadership.lost, leadership.handover]);
    if (!this.faults.isSilent) {
      const address = { host: "localhost", webuiPort: this.#port, rpcPort: 50010 };
      await leadership.publish(address, { signal: any.signal }).then(
        () => entry.isPublished = true,
        (error) => {
          if (!any.signal.aborted) throw error;
        },
      );
    }
    await aborted(any.signal);
    if (leadership.handover.aborted) this.asked.resolve();
    await this.faults.work;
    await leadership.release();
  }
}

/** Requests a switchover like `masterd switchover`. */
export async function requestSwitchover(
  zk: ZooKeeper,
  { to, timeoutMs = LIMIT_MS, signal = AbortSignal.timeout(LIMIT_MS) }: {
    to?: string;
    timeoutMs?: number;
    signal?: AbortSignal;
  },
) {
  const planning = await prepareSwitchover(zk, { layout, to, signal });
  if (planning.kind !== "plan") return planning;
  const failureTimeouts = { handoverMs: 1000, leaderMs: 10_000 };
  return await switchOver(zk, planning.plan, {
    layout,
    acl: OPEN_ACL,
    timeoutMs,
    failureTimeouts,
    signal,
  });
}

/** Adds a candidate that does not react: a hanging master, or a program other than masterd. */
export async function addSilentCandidate(
  zk: ZooKeeper,
  name: string,
  { isMaster }: { isMaster: boolean },
): Promise<{ path: string }> {
  if (isMaster) {
    const path = joinPath(layout.masters, crypto.randomUUID());
    await zk.createPath(layout.masters);
    await zk.create(path, new TextEncoder().encode("{}"), { mode: "ephemeral" });
  }
  const path = joinPath(layout.latch, candidatePrefix(crypto.randomUUID()));
  return await zk.create(path, new TextEncoder().encode(name), { mode: "ephemeralSequential" });
}
