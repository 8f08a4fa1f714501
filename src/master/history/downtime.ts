import { LatestValue } from "../../base/async/latest_value.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { CommandState } from "../../supervisor/command_state.ts";

/** For how long this leader has had no evidence of service. All times are those of monotonicNow(). */
export class Downtime {
  /** Whether the service has failed and is not back yet. An orderly stop is no failure. */
  readonly isDown = new LatestValue(false);
  #publishedAt = -Infinity;
  /** Since when the command is not ready: its stop signal, its exit, or the last health check that it passed. */
  #unreadySince: number | undefined;
  #hasCommandFailed = false;
  /** The earliest last success of the tests that fail. */
  #failingSince: number | undefined;

  /** Undefined while it serves. The time before its publication belongs to the previous gap. */
  get ms(): number | undefined {
    const since = earliest([this.#unreadySince, this.#failingSince]);
    return since === undefined ? undefined : Math.round(monotonicNow() - since);
  }

  published(): void {
    this.#publishedAt = monotonicNow();
    if (this.#unreadySince !== undefined) this.#unreadySince = this.#publishedAt;
    if (this.#failingSince !== undefined) this.#failingSince = this.#publishedAt;
  }

  /** `missingSince` has the value of each `ServiceEvidence`. */
  observe(command: CommandState | undefined, missingSince: readonly (number | undefined)[]): void {
    if (command === undefined || command.kind === "running" && command.isReady) {
      const since = earliest(missingSince);
      this.#failingSince = since === undefined ? undefined : Math.max(since, this.#publishedAt);
      this.#unreadySince = undefined;
      this.#hasCommandFailed = false;
    } else {
      // A test that starts to fail now only shows the stop of the command, whose time is known exactly.
      const unhealthyMs = command.kind === "stopping" ? command.unhealthyMs ?? 0 : 0;
      this.#unreadySince ??= monotonicNow() - unhealthyMs;
      this.#hasCommandFailed ||= command.kind === "waiting";
    }
    this.isDown.set(this.#hasCommandFailed || this.#failingSince !== undefined);
  }
}

function earliest(times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}
