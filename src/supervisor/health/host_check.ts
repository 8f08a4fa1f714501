import { sleep, untilTickMs } from "../../base/async/delay.ts";
import { AnySignal } from "../../base/async/any_signal.ts";
import { LatestValue } from "../../base/async/latest_value.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { monotonicNow } from "../../base/clock.ts";
import { describeProbe, probe, type ProbeTarget } from "./probe.ts";
import { ServiceEvidence } from "./service_evidence.ts";

export interface HostCheckSettings {
  readonly target: ProbeTarget;
  /** From the start of one check to that of the next, unless it takes longer. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** The host fails after this many failed checks in a row. */
  readonly failures: number;
  /** It then keeps failing until this many have passed in a row. */
  readonly successes: number;
}

/** `recovering`: it passes again, but not yet for long enough. */
export const HOST_CHECK_KINDS = ["passing", "recovering", "failing"] as const;

export interface HostCheckStatus {
  kind: typeof HOST_CHECK_KINDS[number];
  /** Why the latest check has failed, or why its success is not enough. */
  error?: string;
}

export interface HostCheckOptions {
  /** As last loaded; undefined without a check. */
  settings: () => HostCheckSettings | undefined;
  environment?: () => Record<string, string>;
  probe?: typeof probe;
  logger: Logger;
}

/** Doubles with each relapse. */
export const RECOVERY_MS = 10_000;
const MAX_RECOVERY_MS = 100_000;
/** After this time without a failure, relapses are forgotten. */
const STABLE_MS = 600_000;
const RELOAD_INTERVAL_MS = 1000;
const UNCHECKED: HostCheckStatus = { kind: "failing", error: "Its first run has not finished" };

/** Checks all the time whether this host should lead. */
export class HostCheck {
  /** Set after each check; undefined while none is configured. */
  readonly status: LatestValue<HostCheckStatus | undefined>;
  readonly evidence = new ServiceEvidence("host check failed");
  readonly #options: HostCheckOptions;
  #failures = 0;
  #successes = 0;
  #failedAt = -Infinity;
  #recoveryMs = 0;
  #hurry = new AbortController();
  /** Check commands that have survived SIGKILL. */
  readonly #stuck = new Set<string>();

  constructor(options: HostCheckOptions) {
    this.#options = options;
    // A host that has just booted must not attract leadership before its service is up.
    this.status = new LatestValue(options.settings() && UNCHECKED);
  }

  /** Waits for a new result of a failing check: runs it now, unless it is running. */
  async retest(signal: AbortSignal): Promise<void> {
    const before = this.status.value;
    if (before?.kind !== "failing") return;
    this.#hurry.abort();
    await this.status.until((now) => now !== before, { signal });
  }

  /** Rejects only with the signal's reason. */
  async run(signal: AbortSignal): Promise<never> {
    while (true) {
      const settings = this.#options.settings();
      const startedAt = monotonicNow();
      const nextAt = startedAt + (settings?.intervalMs ?? untilTickMs(RELOAD_INTERVAL_MS));
      const error = settings && await this.#findError(settings, signal);
      signal.throwIfAborted();
      this.#hurry = new AbortController();
      this.evidence.record({ hasPassed: error === undefined, at: startedAt });
      this.#report(settings && this.#judge(error, settings));
      using either = new AnySignal([signal, this.#hurry.signal]);
      await sleep(Math.max(0, nextAt - monotonicNow()), either.signal);
      signal.throwIfAborted();
    }
  }

  async #findError(
    { target, timeoutMs }: HostCheckSettings,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    // Otherwise a dead disk would collect one more process with each check.
    const name = describeProbe(target);
    if (this.#stuck.has(name)) return "An earlier run hangs, and has survived SIGKILL";
    const onSurvivor = (exit: Promise<unknown>) => {
      this.#stuck.add(name);
      exit.then(() => this.#stuck.delete(name));
    };
    try {
      const options = {
        environment: this.#options.environment?.() ?? {},
        timeoutMs,
        onSurvivor,
        signal,
      };
      await (this.#options.probe ?? probe)(target, options);
    } catch (error) {
      // The error itself names the target, but arguments and URLs can contain passwords.
      const cause = describeError((error as Error)?.cause ?? error);
      return target.kind === "tcp" ? `${name}: ${cause}` : cause;
    }
  }

  #judge(error: string | undefined, { failures, successes }: HostCheckSettings): HostCheckStatus {
    const before = this.status.value;
    const { kind = "passing" } = before ?? {};
    const passedMs = monotonicNow() - this.#failedAt;
    if (error !== undefined) {
      this.#successes = 0;
      this.#failedAt = monotonicNow();
      return { kind: ++this.#failures >= failures ? "failing" : kind, error };
    }
    this.#failures = 0;
    if (passedMs >= STABLE_MS) this.#recoveryMs = 0;
    if (kind === "passing" || before === UNCHECKED) return { kind: "passing" };
    if (kind === "failing" && ++this.#successes < successes) {
      return {
        kind,
        error: `It has passed only ${this.#successes} of ${successes} times in a row`,
      };
    }
    if (kind === "failing") {
      this.#recoveryMs = Math.min(2 * this.#recoveryMs || RECOVERY_MS, MAX_RECOVERY_MS);
    }
    return { kind: passedMs >= this.#recoveryMs ? "passing" : "recovering" };
  }

  #report(status: HostCheckStatus | undefined): void {
    const { logger } = this.#options;
    const before = this.status.value;
    this.status.set(status);
    if (status === undefined) this.#failures = 0;
    if (status === undefined || status.kind === before?.kind && before !== UNCHECKED) return;
    if (status.kind === "failing") logger.warn("the host check fails", { error: status.error });
    else if (status.kind === "passing") logger.info("the host check passes");
    else logger.info("the host check passes again", { recoveryMs: this.#recoveryMs });
  }
}
