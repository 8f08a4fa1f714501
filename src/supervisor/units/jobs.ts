/** Starts and stops single units through systemd while the lease is safe, each within its own time. */

import { abandonAfter } from "../../base/async/abortable.ts";
import { delay, poll } from "../../base/async/delay.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { abortAfter } from "../../base/async/time_limit.ts";
import { monotonicNow } from "../../base/clock.ts";
import { describeError, type Logger } from "../../base/log/logger.ts";
import { duration } from "../../base/text/phrases.ts";
import { type UnitLimits, UNLIMITED_UNIT_MS } from "../command_options.ts";
import { KILLED_MESSAGE } from "../command_state.ts";
import type { HostUnits } from "./host_units.ts";
import { noteLeftovers } from "./leftovers.ts";
import { isListed, isLocalDisk, type Member, triggersOf } from "./members.ts";
import {
  isSettled,
  isStarting,
  isUnitStopped,
  killCommand,
  parseTimeSpan,
  type Run,
  STOP,
  type UnitProperties,
  withSignal,
} from "./systemctl.ts";
import { mountPointOf, typeOf } from "./unit_name.ts";
import type { UnitStep } from "./unit_status.ts";

/** `isLate`: it has used up its time. */
export interface StartFailure {
  error: string;
  isLate: boolean;
}

/** `held`: a mount or resource is not released. `alive`: a process survives SIGKILL. */
export type StopResult = "stopped" | "killed" | "held" | "alive";

export const QUERY_TIMEOUT_MS = 10_000;
/** systemd's default for a unit. It also limits the wait for systemd itself. */
export const USUAL_STOP_MS = 90_000;
const POLL_MS = 200;
/** systemd finishes a slower unmount by itself. */
const LOCAL_UNMOUNT_MS = 500;
const EXIT = { timeoutMs: 10_000, intervalMs: 10 };
/** An interrupted start of a resource needs an operator, so a stop lets it continue for this time. */
const LAST_START_MS = 10_000;
/** A request can get lost, or be replaced by a start that another unit has caused. */
const STOP_ATTEMPTS = 3;

/** Whether systemd itself ends the start, reload or stop that is in progress. Only it knows of extensions. */
export function isLimitedBySystemd(unit: UnitProperties): boolean {
  const { ActiveState: state = "", TimeoutStartUSec, TimeoutStopUSec, TimeoutUSec } = unit;
  if (!["activating", "reloading", "deactivating"].includes(state)) return false;
  return parseTimeSpan(
    TimeoutUSec ?? (state === "deactivating" ? TimeoutStopUSec : TimeoutStartUSec),
  ) < Infinity;
}

/** For a disk that no other host needs. Never rejects. */
export async function tryToUnmount(
  name: string,
  { run, signal }: { run: Run; signal: AbortSignal },
): Promise<void> {
  await abortAfter({ ms: LOCAL_UNMOUNT_MS, signal }, (signal) => run([...STOP, "--", name], signal))
    .catch(() => {});
}

export class UnitJobs {
  readonly #host: HostUnits;
  readonly #limits: () => UnitLimits;
  readonly #logger: Logger;
  #current: Omit<UnitStep, "forMs"> & { since: number } | undefined;
  /** Of the first query that systemd has not answered. The next unit does not wait for that time again. */
  #silentSince: number | undefined;

  constructor(host: HostUnits, { limits, logger }: { limits: () => UnitLimits; logger: Logger }) {
    this.#host = host;
    this.#limits = limits;
    this.#logger = logger;
  }

  get step(): UnitStep | undefined {
    if (this.#current === undefined) return undefined;
    const { since, ...step } = this.#current;
    return { ...step, forMs: Math.round(monotonicNow() - since) };
  }

  /** Starts a listed unit with its sockets. Rejects with the signal's reason, and the start then continues. */
  async start(member: Member, signal: AbortSignal): Promise<StartFailure | undefined> {
    const { name, kind } = member;
    const { gates, system, units } = this.#host;
    // Otherwise the start would hide a stop action that has failed, or that an operator has settled.
    if (kind === "resource") this.#host.judgeResource(name, units.get(name)!);
    gates.set(name, "starting", kind === "mount" || kind === "resource");
    let failure: StartFailure | undefined;
    const overdue = await this.#limit(
      { unit: name, kind: "starting" },
      {
        act: async (signal) => void (failure = await this.#start(member, signal)),
        limitMs: () => this.#limits().startMs,
        signal,
      },
    );
    if (overdue) return { error: overdue, isLate: true };
    gates.set(name, "starting", false);
    if (kind === "resource" && !failure) {
      gates.set(name, "unreleased", false);
      gates.write(name, "leftovers", "");
      gates.set(name, "populated", system.hasProcesses(name));
    }
    return failure;
  }

  /** Kills the unit alone if it exceeds its time or `maxMs`. Rejects with the signal's reason. */
  async stop(
    member: Member,
    { maxMs, signal }: { maxMs?: number; signal: AbortSignal },
  ): Promise<StopResult> {
    const { name, kind, instances } = member;
    const host = this.#host;
    if (host.isForeign(member)) return "stopped";
    if (isLocalDisk(member)) {
      await tryToUnmount(name, { run: host.system.run, signal });
      return "stopped";
    }
    let unit: UnitProperties = {};
    const overdue = await this.#limit(
      { unit: name, kind: "stopping" },
      {
        act: async (signal) => void (unit = await this.#stop(member, signal)),
        limitMs: () =>
          maxMs === undefined
            ? this.#limits().stopMs
            : Math.min(maxMs, this.#limits().stopMs ?? maxMs),
        signal,
      },
    );
    if (kind === "mount") {
      const isHeld = host.isLastMountOfDisk(member)
        ? host.isPresent(member)
        : host.system.isMounted(mountPointOf(name));
      return isHeld || overdue ? "held" : "stopped";
    }
    const reason = overdue ??
      (unit.Result === "timeout" ? "its TimeoutStopSec= has passed" : undefined);
    if (reason) {
      this.#logger.warn(KILLED_MESSAGE, { unit: name, reason });
    }
    // KillMode= can leave processes behind, too.
    const survivesKill = (): Promise<boolean> => {
      host.system.kill(instances ?? name);
      return Promise.resolve(host.isPresent(member));
    };
    if (await poll(survivesKill, (isAlive) => !isAlive, { ...EXIT, signal })) return "alive";
    if (kind === "resource" && host.judgeResource(name, unit)) return "held";
    return reason ? "killed" : "stopped";
  }

  async #start(member: Member, signal: AbortSignal): Promise<StartFailure | undefined> {
    const { name, kind } = member;
    const { system } = this.#host;
    const sockets = triggersOf(name, this.#host).filter((one) =>
      !isListed(one) && typeOf(one.name) === "socket"
    );
    const argv = ["systemctl", "start", "--", ...sockets.map(({ name }) => name), name];
    const disk = member.disk && !system.isMounted(mountPointOf(name)) && member.disk;
    const error = await system.run(argv, signal).then(() => undefined, describeError);
    if (disk && !error) system.rememberDisk(disk, { path: mountPointOf(name), isNew: true });
    const isShown = kind === "mount"
      ? system.isMounted(mountPointOf(name))
      : kind === "daemon" && system.hasProcesses(name);
    if (error === undefined && isShown) return undefined;
    const unit = await this.#until(name, isSettled, signal);
    const { ActiveState, Result = "" } = unit;
    if (ActiveState === "active") return undefined;
    // systemd reports success for a unit whose condition has failed.
    const cause = ActiveState === "failed"
      ? `it has failed (${Result})`
      : "it has exited, or one of its conditions is not met";
    return {
      error: withSignal(error ?? cause, unit),
      isLate: ActiveState === "failed" && Result === "timeout",
    };
  }

  /** Returns the final state, if the kernel cannot tell it. systemctl also returns when systemd is executed again. */
  async #stop(member: Member, signal: AbortSignal): Promise<UnitProperties> {
    const { name, kind, instances } = member;
    const { system, gates, units } = this.#host;
    if (kind === "resource" && (gates.has(name, "starting") || isStarting(units.get(name)))) {
      await this.#endStart(name, signal);
    }
    gates.set(name, "starting", false);
    noteLeftovers(name, this.#host);
    const names = [name, ...instances ? [instances.replace("@", "@*")] : []];
    const timeoutAt = monotonicNow() + parseTimeSpan(units.get(name)?.TimeoutStopUSec);
    for (let attempt = 1;; attempt++) {
      const error = await system.run([...STOP, "--", ...names], signal).then(
        () => undefined,
        describeError,
      );
      if (
        !error && kind !== "resource" && !this.#host.isPresent(member) && monotonicNow() < timeoutAt
      ) return {};
      const unit = await this.#until(name, isSettled, signal);
      if (isUnitStopped(unit)) return unit;
      if (attempt < STOP_ATTEMPTS) continue;
      this.#logger.warn("cannot stop a unit", { unit: name, error });
      return unit;
    }
  }

  /**
   * systemd skips the stop action after a start that a stop has interrupted, even if that start still succeeds. The
   * resource would then look released. So the start gets the signals of a stop, but the stop only follows its end.
   */
  async #endStart(name: string, signal: AbortSignal): Promise<void> {
    const { system, gates, units } = this.#host;
    /** Returns the state of a start that still continues after that time. */
    const startAfter = async (
      ms: number,
      hasEnded = (unit: UnitProperties): boolean => !isStarting(unit),
    ): Promise<UnitProperties | undefined> => {
      const ended = await abortAfter(
        { ms, signal },
        (signal) => this.#until(name, hasEnded, signal),
      )
        .catch(() => void signal.throwIfAborted());
      // Silence says nothing about the start. `#limit()` ends this wait.
      const unit = ended ?? await this.#until(name, () => true, signal);
      return isStarting(unit) ? unit : undefined;
    };
    // A start can still be queued. In a shutdown, no unit is settled, because its stop job waits for the master.
    const start = await startAfter(
      LAST_START_MS,
      (unit) => isSettled(unit) || unit.ActiveState === "active",
    );
    if (start === undefined) return;
    gates.write(name, "signalled", `${start.InactiveExitTimestampMonotonic}`);
    await system.run(killCommand(name, { ...units.get(name), ...start }), signal).catch(() => {});
    if (!await startAfter(parseTimeSpan(units.get(name)?.TimeoutStopUSec, UNLIMITED_UNIT_MS))) {
      return;
    }
    system.kill(name);
    await startAfter(EXIT.timeoutMs);
  }

  async #until(
    name: string,
    isReached: (unit: UnitProperties) => boolean,
    signal: AbortSignal,
  ): Promise<UnitProperties> {
    for (;; await delay(POLL_MS, { signal })) {
      const unit = await this.#query(name, signal);
      if (unit && isReached(unit)) return unit;
    }
  }

  async #query(name: string, signal: AbortSignal): Promise<UnitProperties | undefined> {
    const askedAt = monotonicNow();
    const limit = { act: "Asking systemd", timeoutMs: QUERY_TIMEOUT_MS, signal };
    const unit = await abandonAfter((signal) => this.#host.stateOf(name, signal), limit).catch(() =>
      undefined
    );
    signal.throwIfAborted();
    this.#silentSince = unit ? undefined : this.#silentSince ?? askedAt;
    return unit;
  }

  /** Returns why `act` was given up, if it was. A reload can change the configured limit meanwhile. */
  async #limit(
    step: Omit<UnitStep, "forMs">,
    { act, limitMs, signal }: {
      act: (signal: AbortSignal) => Promise<void>;
      limitMs: () => number | undefined;
      signal: AbortSignal;
    },
  ): Promise<string | undefined> {
    const { since } = this.#current = { ...step, since: monotonicNow() };
    const leftMs = (ms = Infinity): number => since + ms - monotonicNow();
    let overdue: string | undefined;
    const watchLimit = async (signal: AbortSignal): Promise<void> => {
      do await delay(Math.max(0, Math.min(1000, leftMs(limitMs()))), { signal }); while (
        leftMs(limitMs()) > 0
      );
      overdue = step.kind === "starting"
        ? "ready-timeout has passed"
        : `it took longer than ${duration(limitMs()!)}`;
    };
    const watchSystemd = async (signal: AbortSignal): Promise<void> => {
      while (overdue === undefined) {
        await delay(QUERY_TIMEOUT_MS, { signal });
        const unit = await this.#query(step.unit, signal);
        if (monotonicNow() - (this.#silentSince ?? Infinity) >= USUAL_STOP_MS) {
          overdue = "systemd does not answer";
        }
        const isLimited = !unit || limitMs() !== undefined ||
          isLimitedBySystemd({ ...this.#host.units.get(step.unit), ...unit });
        if (!isLimited && leftMs(UNLIMITED_UNIT_MS) <= 0) {
          overdue = `it took longer than ${duration(UNLIMITED_UNIT_MS)}`;
        }
      }
    };
    await runTogether([act, watchLimit, watchSystemd], signal).finally(() =>
      this.#current = undefined
    );
    signal.throwIfAborted();
    if (overdue === undefined) this.#silentSince = undefined;
    return overdue;
  }
}
