/** The health check of the leader's program: its current settings, and single runs outside the restart loop. */

import { isDeepStrictEqual } from "node:util";
import { LatestValue } from "../base/async/latest_value.ts";
import type { Logger } from "../base/log/logger.ts";
import type { JobmanagerCommand } from "../config/sections/leader_command.ts";
import type { Listener } from "../net/listeners.ts";
import { findForeignListeners, type HealthOptions } from "../supervisor/health/health_checks.ts";
import { describeProbe, probe } from "../supervisor/health/probe.ts";

export class CommandHealth {
  /** Undefined without a health check. */
  readonly options = new LatestValue<HealthOptions | undefined>(undefined);
  /** The variables of the last leadership. */
  environment: Readonly<Record<string, string>> = {};
  readonly #logger: Logger;
  #listeners: readonly Listener[] = [];
  readonly #foreignListeners = (): readonly Listener[] => this.#listeners;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  reconfigure({ ready: target, readyTimeoutMs, health }: JobmanagerCommand): void {
    const options = target &&
      { target, readyTimeoutMs, ...health, foreignListeners: this.#foreignListeners };
    if (!isDeepStrictEqual(options, this.options.value)) this.options.set(options);
  }

  /** Runs the check once, if there is one. */
  async check(signal: AbortSignal): Promise<void> {
    if (this.options.value === undefined) return;
    const { target, timeoutMs } = this.options.value;
    await probe(target, { environment: this.environment, timeoutMs, signal });
  }

  /** Rejects if a new or stricter check fails. */
  async tryNew(
    { ready, health: { timeoutMs } }: JobmanagerCommand,
    signal: AbortSignal,
  ): Promise<void> {
    const old = this.options.value;
    if (ready === undefined) return;
    if (old && isDeepStrictEqual(ready, old.target) && timeoutMs >= old.timeoutMs) return;
    await probe(ready, { environment: this.environment, timeoutMs, signal }).catch((cause) => {
      throw new Error("The new health check would stop the running command", { cause });
    });
  }

  /** Whether the service answers although its command has ended. */
  async stillPasses(signal: AbortSignal): Promise<boolean> {
    const passes = this.options.value !== undefined &&
      await this.check(signal).then(() => true, () => false);
    if (passes) this.#logger.error("the health check passes although the command has ended");
    return passes;
  }

  /** Call this before a start, so that the checks ignore whatever already has their port. */
  async noteForeignListeners(signal: AbortSignal): Promise<void> {
    if (this.options.value === undefined) return;
    const { target, timeoutMs } = this.options.value;
    this.#listeners = await findForeignListeners(target, { timeoutMs, signal });
    signal.throwIfAborted();
    if (this.#listeners.length === 0) return;
    this.#logger.warn("another process has the port of the health check; its answers are ignored", {
      check: describeProbe(target),
    });
  }
}
