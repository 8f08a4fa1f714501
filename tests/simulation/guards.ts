/** The guards of a simulated master: their real state machine and cleanup, without processes. */
import { sleep } from "../../src/base/async/delay.ts";
import type { Logger } from "../../src/base/log/logger.ts";
import { LeaderCommand, type LeaderCommandOptions } from "../../src/master/leader_command.ts";
import { RotatingLog } from "../../src/os/log/rotating_log.ts";
import type {
  GuardOrder,
  GuardReport,
  RunOrder,
} from "../../src/supervisor/guard/guard_protocol.ts";
import {
  changesAt,
  type GuardEvent,
  type GuardState,
  nextGuardState,
} from "../../src/supervisor/guard/guard_state.ts";
import { type GuardSystem, HOST } from "../../src/supervisor/guard/guard_system.ts";
import { Gates } from "../../src/supervisor/units/gate.ts";
import { cleanUpWorkload } from "../../src/supervisor/workload/hooks.ts";
import type { Remains, Workload } from "../../src/supervisor/workload/workload.ts";
import { CLOCK_AHEAD_MS, type FakeGuard, FakeSystem } from "../support/fakes/guard.ts";
import { RESTART } from "./restarts.ts";
import type { Systemd } from "./systemd.ts";
import { Actor } from "./world.ts";
import type { LeaderSettings } from "../../src/config/sections/leader_command.ts";
import type { UnitLimits } from "../../src/supervisor/command_options.ts";

export const AFTER_STOP_MS = 2000;
export const STOP_TIMEOUT_MS = 90_000;
const HOOK_MS = 50;

/** A command that ignores SIGTERM, under the real state machine of its guard. */
export class Command {
  state: GuardState = { kind: "idle" };
  #wakesAt = Infinity;

  constructor(readonly guard: Actor, readonly epoch: bigint, readonly onEnd: () => void) {}

  get isActive(): boolean {
    return this.state.kind === "running" || this.state.kind === "terminating";
  }

  handle(event: GuardEvent): void {
    const { guard, state: before } = this;
    this.state = nextGuardState(before, event, guard.now);
    if (this.state.kind !== before.kind) {
      guard.log(`command of epoch ${this.epoch}: ${this.state.kind}`);
      if (!this.isActive) this.onEnd();
    }
    const at = changesAt(this.state);
    if (at >= this.#wakesAt) return;
    this.#wakesAt = at;
    // The guard's timer and the kill take a moment.
    guard.after((at - guard.now) / guard.clock.rate + guard.world.between(1, 20), () => {
      if (this.#wakesAt === at) this.#wakesAt = Infinity;
      this.handle({ kind: "time-passed" });
    });
  }
}

export class Guards extends FakeSystem {
  override limits = HOST.limits;
  /** It outlives the daemon. */
  readonly actor: Actor;
  afterStop: GuardSystem["afterStop"];
  beforeStart: () => "succeeded" | "failed" | "timed-out" = () => "succeeded";
  onCommand: (command: Command) => void = () => {};
  /** The latest one that has got a command. */
  #latest:
    | { guard: FakeGuard; command: Command; cleaning?: Promise<Remains | undefined> }
    | undefined;

  constructor(readonly daemon: Actor, readonly unitSystem: Systemd, readonly logger: Logger) {
    super();
    const { world, name, clock } = daemon;
    this.actor = new Actor(world, name, { ...clock, offsetMs: clock.offsetMs + CLOCK_AHEAD_MS });
    this.onOrder = (order, guard) => this.actor.after(1, () => this.#execute(order, guard));
    world.replace(RotatingLog.prototype, "write", () => Promise.resolve());
  }

  /** The real program of a daemon with these guards: units, or else a command with both hooks. */
  open(
    { units, unitLimits = {}, hasOnlyHooks, ...settings }: Partial<LeaderSettings> & {
      units?: readonly string[];
      unitLimits?: UnitLimits;
      hasOnlyHooks?: boolean;
    },
    options: Partial<LeaderCommandOptions> = {},
  ): LeaderCommand {
    const command = {
      kind: "command",
      argv: ["serve"],
      standby: "cold",
      stopSignal: "SIGTERM",
      reloadSignal: "SIGHUP",
    } as const;
    const hook = { argv: ["hook"], timeoutMs: AFTER_STOP_MS } as const;
    return new LeaderCommand({
      command: {
        logMaxBytes: 1,
        ...{
          stopGraceMs: 1000,
          stopTimeoutMs: STOP_TIMEOUT_MS,
          readyTimeoutMs: 60_000,
          coolDownMs: 60_000,
        },
        health: { intervalMs: 5000, timeoutMs: 5000, failures: 3 },
        restart: RESTART,
        ...units
          ? { kind: "units", units, unitLimits, cleanup: { units, timeoutMs: AFTER_STOP_MS } }
          : { ...hasOnlyHooks ? { kind: "hooks" } : command, beforeStart: hook, cleanup: hook },
        ...settings,
      },
      ...{
        confDir: "/conf",
        tickTimeMs: 250,
        guard: [],
        logFile: "",
        logKept: 0,
        logger: this.logger,
        system: this,
      },
      ...options,
    });
  }

  /** Cleans up the session file of a dead daemon, like `releaseSession()`. */
  async release(
    workloads: readonly Workload[],
  ): Promise<Remains & { workload: Workload } | undefined> {
    const latest = this.#latest;
    latest?.command.handle({ kind: "daemon-gone" });
    for (const workload of workloads) {
      const remains = await (workload.id === `${latest?.guard.pid}` && latest?.cleaning ||
        this.#cleanUp(workload, true));
      if (remains) return { ...remains, workload };
    }
  }

  #execute(order: GuardOrder, guard: FakeGuard): void {
    if (order.kind === "run") return this.daemon.isDead ? undefined : this.#run(order, guard);
    if (this.#latest?.guard !== guard) return;
    const { command } = this.#latest;
    if (order.kind === "deadline") {
      command.handle({ ...order, deadline: order.deadline ?? Infinity });
    }
    if (order.kind !== "stop") return;
    command.handle(order);
    command.handle({ kind: "exited" });
  }

  #run(order: RunOrder, guard: FakeGuard): void {
    const ended = new AbortController();
    const command = new Command(
      this.actor,
      BigInt(order.environment.MASTERD_EPOCH!),
      () => this.actor.after(0, () => ended.abort()),
    );
    command.handle({ kind: "run", limit: { ...order, deadline: order.deadline ?? Infinity } });
    if (!command.isActive) {
      return this.#report(guard, {
        kind: "not-started",
        error: "too late",
        isPermanent: false,
        isLate: true,
      });
    }
    new Gates(order.afterStop?.units ?? [], this.unitSystem).prepare();
    this.onCommand(command);
    const latest = this.#latest = { guard, command };
    this.#latest.cleaning = this.#oversee(order, { ...latest, ended: ended.signal })
      .finally(() => this.#latest = undefined);
  }

  async #oversee(
    { beforeStart, afterStop }: RunOrder,
    { guard, command, ended }: { guard: FakeGuard; command: Command; ended: AbortSignal },
  ): Promise<Remains | undefined> {
    const outcome = beforeStart ? this.beforeStart() : "succeeded";
    if (beforeStart) await sleep(outcome === "timed-out" ? beforeStart.timeoutMs : HOOK_MS, ended);
    const isRefused = outcome !== "succeeded" && command.isActive;
    if (isRefused) command.handle({ kind: "exited" });
    if (command.isActive) this.#report(guard, { kind: "started", pid: 42 });
    await sleep(Infinity, ended);
    const { cause } = command.state as GuardState & { kind: "killing" };
    const remains = await this.#cleanUp(
      { id: `${guard.pid}`, afterStop },
      cause === "deadline" || this.daemon.isDead,
    );
    this.#report(guard, {
      ...isRefused
        ? { kind: "not-started", error: `before-start has ${outcome}`, isPermanent: false }
        : { kind: "ended", code: 1, signal: null, cause, leftovers: 0 },
      remains: remains?.reason,
      beforeStart: remains && isRefused && outcome === "failed" ? outcome : undefined,
    });
    return remains;
  }

  async #cleanUp(workload: Workload, isForced: boolean): Promise<Remains | undefined> {
    const { onKillWorkload: kill, afterStop, unitSystem, logger } = this;
    return (await cleanUpWorkload(workload, { kill, afterStop, unitSystem, isForced, logger }))
      .remains;
  }

  #report(guard: FakeGuard, report: GuardReport): void {
    this.daemon.after(1, () => {
      guard.report(report);
      if (report.kind !== "started") guard.end();
    });
  }
}
