import type { LastService } from "../api/status.ts";
import { aborted } from "../base/async/abortable.ts";
import { runTogether } from "../base/async/run_together.ts";
import { monotonicNow } from "../base/clock.ts";
import type { LeaderInformation, Leadership } from "../election/leadership.ts";
import type { CommandState } from "../supervisor/command_state.ts";
import type { FollowedValues, MasterObserver, ObservedHeartbeat } from "./master_observer.ts";

/** Remembers when the current outage began. The history has that only after its end, and needs ZooKeeper. */
export class ServiceWitness implements MasterObserver {
  readonly #withoutAddressSince: () => Date | undefined;
  /** The newest leadership that this master knows of. */
  #newest: { epoch: bigint; own: boolean; until?: Date } | undefined;

  constructor(withoutAddressSince: () => Date | undefined) {
    this.#withoutAddressSince = withoutAddressSince;
  }

  get lastService(): LastService | undefined {
    if (this.#newest === undefined) return undefined;
    const { epoch, own, until = this.#withoutAddressSince() } = this.#newest;
    return until && { epoch: String(epoch), until: until.toISOString(), own };
  }

  published({ epoch }: Pick<Leadership, "epoch">): void {
    this.#newest = { epoch, own: true };
  }

  leadershipEnded(): void {
    if (this.#newest?.own) this.#newest.until ??= new Date();
  }

  async follow(
    { leader, heartbeat, command }: Omit<FollowedValues, "connection">,
    signal: AbortSignal,
  ): Promise<void> {
    await runTogether([
      (signal) => leader.follow((seen) => this.#leaderSeen(seen, heartbeat), signal),
      (signal) =>
        command?.follow((state) => this.#commandChanged(state), signal) ?? aborted(signal),
    ], signal);
  }

  #leaderSeen(
    leader: LeaderInformation | undefined,
    heartbeat: ObservedHeartbeat | undefined,
  ): void {
    if (leader === undefined) {
      const since = heartbeat?.silentSince ?? monotonicNow();
      if (this.#newest?.own !== false || since === "unknown") return;
      this.#newest.until ??= ago(monotonicNow() - since);
    } else if (!this.#newest?.own || this.#newest.epoch !== leader.details?.epoch) {
      this.#newest = leader.details && { epoch: leader.details.epoch, own: false };
    }
  }

  #commandChanged(state: CommandState): void {
    if (!this.#newest?.own) return;
    if (state.kind === "running" && state.isReady) this.#newest.until = undefined;
    else this.#newest.until ??= ago(state.kind === "stopping" ? state.unhealthyMs ?? 0 : 0);
  }
}

function ago(ms: number): Date {
  return new Date(Date.now() - ms);
}
