/** Starts the listed units in their order, and stops them and their dependent units in reverse, under one guard. */

import { abandonAfter } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { monotonicNow } from "../../base/clock.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import type { RunContext, UnitLimits } from "../command_options.ts";
import type { HostUnits } from "./host_units.ts";
import {
  QUERY_TIMEOUT_MS,
  type StartFailure,
  type StopResult,
  type UnitJobs,
  USUAL_STOP_MS,
} from "./jobs.ts";
import { isListed, type Member, startsAtBoot, triggersOf } from "./members.ts";
import { isSettled, isUnitStopped, unitCondition } from "./systemctl.ts";
import { type StartedUnit, UnitMonitor } from "./unit_monitor.ts";
import { isMount, typeOf } from "./unit_name.ts";
import type { UnitFailure } from "./unit_status.ts";

export interface SequenceOptions {
  host: HostUnits;
  jobs: UnitJobs;
  limits: () => UnitLimits;
  environment: RunContext["environment"];
  /** Called when a unit may have acquired something. */
  onStarted: () => void;
  /** Rejects if a mount is on the wrong device. */
  requireMounts?: (signal: AbortSignal) => Promise<void>;
  logger: Logger;
  /** Aborts when the guard has cleaned up. */
  ended: AbortSignal;
}

/** A start that ends within this time costs no question about the earlier units. */
const QUICK_START_MS = 1000;

export class UnitSequence {
  /** The first units of the list. */
  readonly started: StartedUnit[] = [];
  /** The mounts and resources that their last stop has not released. */
  readonly held = new Set<string>();
  readonly #options: SequenceOptions;
  /** The number of listed units whose enabled dependent units have been started. */
  #completed = 0;
  /** The number of listed units that may be active. */
  #opened = 0;

  constructor(options: SequenceOptions) {
    this.#options = options;
  }

  /** Whether the listed unit with this index or a later one was started, is starting, or is not released. */
  mayRun(index: number): boolean {
    return index < this.#opened ||
      this.#options.host.listed.slice(index).some((name) => this.held.has(name));
  }

  /** Starts the first `count` units, unless they run. Needs a current survey. Rejects with the signal's reason. */
  async start(
    count: number,
    signal: AbortSignal,
  ): Promise<StartFailure & UnitFailure | undefined> {
    const { host, onStarted } = this.#options;
    // Nobody has watched the earlier units between two attempts.
    const ended = this.started.findIndex(({ name }) =>
      unitCondition(host.units.get(name)!) === "ended" && triggersOf(name, host).length === 0
    );
    if (ended >= 0) await this.stopFrom(ended);
    for (const name of host.listed.slice(this.started.length, count)) {
      signal.throwIfAborted();
      this.held.delete(name);
      this.#opened = this.started.length + 1;
      const failure = await this.#startNext(name, signal);
      if (!failure || signal.aborted || failure.isLate) onStarted();
      signal.throwIfAborted();
      if (failure) return failure;
      const hadProcesses = typeOf(name) === "service" && host.system.hasProcesses(name);
      this.started.push({
        name,
        state: { ActiveState: "active" },
        since: monotonicNow(),
        hadProcesses,
      });
    }
    await this.#startEnabled(signal);
  }

  /**
   * Stops the listed unit with this index, those after it, and all that depend on them. After failed health checks,
   * `graceMs` limits the last service. Never rejects.
   */
  async stopFrom(index: number, { graceMs }: { graceMs?: number } = {}): Promise<Set<StopResult>> {
    const { host, jobs, logger, ended: signal } = this.#options;
    const results = new Set<StopResult>();
    if (!this.mayRun(index)) return results;
    const anchors = host.listed.slice(index);
    this.#completed = Math.min(this.#completed, index);
    this.#opened = Math.min(this.#opened, index);
    try {
      anchors.forEach((name) => host.gates.beginClosing(name));
      const members = await this.#activeMembers(anchors);
      anchors.forEach((name) => this.held.delete(name));
      const suspect = this.#lastService();
      let isMountHeld = false;
      for (const member of members.toReversed()) {
        const { name, kind } = member;
        const maxMs = graceMs === undefined
          ? undefined
          : name === suspect && kind === "daemon"
          ? graceMs
          : USUAL_STOP_MS;
        // The file system may rest on it.
        const result: StopResult = isMountHeld && kind === "resource"
          ? "held"
          : await jobs.stop(member, { maxMs, signal });
        isMountHeld ||= kind === "mount" && result === "held";
        results.add(result);
        if (result === "held") this.held.add(name);
        if (isListed(member)) this.started.splice(host.listed.indexOf(name));
      }
      anchors.forEach((name) => host.gates.close(name));
    } catch (error) {
      if (!signal.aborted) logger.error("cannot stop the units", { error: error as Error });
      results.add(signal.aborted ? "killed" : "alive");
    }
    this.started.splice(index);
    return results;
  }

  /** A start can take long, so this also returns the failure of an earlier unit. Never rejects. */
  async #startNext(
    unit: string,
    signal: AbortSignal,
  ): Promise<StartFailure & UnitFailure | undefined> {
    const { host, jobs, environment, limits, requireMounts } = this.#options;
    let own: StartFailure | undefined;
    let earlier: UnitFailure | undefined;
    const start = async (signal: AbortSignal): Promise<void> => {
      if (isMount(unit)) await requireMounts?.(signal);
      // A hook or an earlier unit may have mounted something since the survey.
      const [wrong] = host.findWrongMounts(this.started.length + 1);
      if (wrong) throw new Error(`${wrong.unit} ${wrong.detail}`);
      host.gates.open(unit, environment);
      own = await jobs.start(host.member(unit), signal);
      if (own || !isMount(unit)) return;
      this.#options.onStarted();
      // The start of a mount can create its device, as with LUKS.
      await requireMounts?.(signal);
    };
    const watch = async (signal: AbortSignal): Promise<void> => {
      await delay(QUICK_START_MS, { signal });
      earlier = await new UnitMonitor(this.started, { host, limits }).untilFailure(signal);
    };
    await runTogether(this.started.length > 0 ? [start, watch] : [start], signal)
      .catch((error) => own = { error: describeError(error), isLate: false });
    if (earlier) return { ...earlier, isLate: false };
    return own && { ...own, unit, error: `${unit} has not started: ${own.error}` };
  }

  /** Includes units that were installed or started since the last survey, if systemd names them in time. */
  async #activeMembers(anchors: readonly string[]): Promise<Member[]> {
    const { host, ended: signal } = this.#options;
    const limit = { act: "Asking systemd", timeoutMs: QUERY_TIMEOUT_MS, signal };
    const isCurrent = await abandonAfter(async (signal) => {
      await host.survey({ signal });
      host.record();
    }, limit).then(() => true, () => false);
    return host.members.filter((member) => {
      const unit = host.units.get(member.name)!;
      const isIdle = isCurrent && isUnitStopped(unit) && isSettled(unit) && !host.isPresent(member);
      return anchors.includes(member.anchor) &&
        (!isIdle || member.kind === "resource" && unit.ActiveState === "failed");
    });
  }

  /** The one that most likely answers the health check. */
  #lastService(): string | undefined {
    const { host } = this.#options;
    const last = host.listed.findLast((name) => ["service", "socket"].includes(typeOf(name)));
    return host.members.find(({ name }) => triggersOf(name, host).some(({ name }) => name === last))
      ?.name ?? last;
  }

  /** The boot has skipped them. The service does not wait for them, and their failure is their own affair. */
  async #startEnabled(signal: AbortSignal): Promise<void> {
    const { host, logger } = this.#options;
    const anchors = host.listed.slice(this.#completed, this.started.length);
    const names = host.members.filter((member) =>
      anchors.includes(member.anchor) && startsAtBoot(member, host)
    ).map(({ name }) => name);
    if (names.length > 0) {
      await abandonAfter(
        (signal) => host.system.run(["systemctl", "start", "--no-block", "--", ...names], signal),
        { act: "Asking systemd", timeoutMs: QUERY_TIMEOUT_MS, signal },
      ).catch((error) => {
        signal.throwIfAborted();
        logger.warn("cannot start the dependent units", { units: names.join(" "), error });
      });
    }
    this.#completed = this.started.length;
  }
}
