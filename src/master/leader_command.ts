import { isDeepStrictEqual } from "node:util";
import { abortable, aborted } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { backoff } from "../base/async/backoff.ts";
import { delay, sleep } from "../base/async/delay.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { ElectedError } from "../election/failsafe/forced_leadership.ts";
import type { JobmanagerCommand } from "../config/sections/leader_command.ts";
import { RotatingLog } from "../os/log/rotating_log.ts";
import { longestStopGrace } from "../supervisor/lease_reserve.ts";
import type { LeaderAddress, Leadership } from "../election/leadership.ts";
import { type Hook, NO_HOOK, type RunContext } from "../supervisor/command_options.ts";
import type { CommandState } from "../supervisor/command_state.ts";
import { type GuardSystem, HOST } from "../supervisor/guard/guard_system.ts";
import { findForeignListeners, type HealthOptions } from "../supervisor/health/health_checks.ts";
import { HotStandby } from "../supervisor/hot_standby.ts";
import type { Listener } from "../net/listeners.ts";
import { describeProbe, probe } from "../supervisor/health/probe.ts";
import { ProgramSwitch } from "../supervisor/program_switch.ts";
import { type RestartLoopOptions, runWithRestarts } from "../supervisor/restart_loop.ts";
import { type Protection, Supervisor, type Unfinished } from "../supervisor/supervisor.ts";
import { isMount } from "../supervisor/units/presence.ts";
import { UnitGroup } from "../supervisor/units/unit_group.ts";
import type { Lease } from "../supervisor/virtual_ip/guarded_addresses.ts";
import type { Workload } from "../supervisor/workload/workload.ts";
import { leaderEnvironment, masterEnvironment } from "./command_environment.ts";
import { CommandSessions, type CommandSessionsOptions } from "./command_sessions.ts";
import type { CommandReport } from "./policy/defects.ts";
import { DEFECT_RETRY_MS, type Move } from "../election/switchover/planned_move.ts";
import { PlannedStop } from "./planned_stop.ts";
import { untilStopIsOverdue } from "./unreachable_stop.ts";

export interface LeaderCommandOptions extends CommandSessionsOptions {
  command: JobmanagerCommand;
  confDir: string;
  /** tickTime of the servers, which limits the lease. */
  tickTimeMs: number;
  guard: readonly string[];
  logFile: string;
  logKept: number;
  /** Called before the command may run, and when it is gone; throws if it must not run. */
  onWorkload?: (workload: Workload | undefined, kept?: Workload) => void | Promise<void>;
  /** Called when the command exited by itself and will be restarted; must not throw. */
  onRestart?: () => void;
  /** What the previous daemon has left. */
  unfinished?: Unfinished;
  /** See unreachable_stop.ts. Absent without virtual IP addresses. */
  reachability?: {
    isUnreachable: () => boolean;
    hasSuccessor: (leadership: Leadership, signal: AbortSignal) => Promise<boolean>;
  };
  /** One that lets the command run by default. */
  switch?: ProgramSwitch;
  /** The processes of this host by default. */
  system?: GuardSystem;
}

/** The command during one leadership. Disposing of it stops the command, and returns when it is dead. */
export interface StartedCommand extends AsyncDisposable {
  /** Resolves to true when the command is ready for the first time, or to false if it ends before that. */
  readonly ready: Promise<boolean>;
  /** Resolves when the signal has aborted and the command has exited. */
  readonly end: Promise<{ wasKilled?: boolean }>;
}

export interface StartOptions extends Pick<RestartLoopOptions, "pause"> {
  /** The address of this master. */
  address: LeaderAddress;
  /** The shorter lease of a watchdog, which then also waits for the cleanup after the stop. */
  lease?: Lease;
  /** Additional variables for the command. */
  environment?: Readonly<Record<string, string>>;
  /** The timeout of the session that leadership depends on, if it depends on one. */
  sessionTimeoutMs: number | undefined;
  signal: AbortSignal;
}

const KILL_INTERVAL_MS = 1000;
const CLEANUP_PAUSES = { initialMs: 1000, maxMs: 10_000 };

/** The command that is active only while this master leads. */
export class LeaderCommand implements AsyncDisposable {
  readonly state: LatestValue<CommandState> = new LatestValue<CommandState>({ kind: "idle" });
  readonly switch: ProgramSwitch;
  /** Undefined if the program is a command. */
  readonly units: UnitGroup | undefined;
  #options: LeaderCommandOptions;
  readonly #health = new LatestValue<HealthOptions | undefined>(undefined);
  /** The variables of the last leadership. */
  #environment: Readonly<Record<string, string>> = {};
  readonly #supervisor: Supervisor;
  readonly #sessions: CommandSessions;
  #lastFailure: CommandState & { kind: "waiting" } | undefined;
  /** Shown instead of the state of a hot standby. */
  #coolDown: CommandState | undefined;
  #hotStandby: HotStandby | undefined;
  #plannedStop: PlannedStop | undefined;
  #foreignListeners: readonly Listener[] = [];
  #isLeading = false;
  /** A forced leadership has ended, and the ordinary one that follows it gets its resources. */
  #isBetweenTerms = false;
  /** From the start until the disposal of a command whose resources only after-stop releases, and no watchdog. */
  #dependsOnHook = false;
  /** The last command was stopped because of its health checks. */
  #hasFailedChecks = false;
  #wasKilled = false;
  /** The number of reloads in progress. */
  #excuses = 0;

  constructor(options: LeaderCommandOptions) {
    const { command: { argv, stopGraceMs, logMaxBytes, zookeeperPort } } = options;
    const { command: { stopTimeoutMs, stopSignal, beforeStart, afterStop }, unfinished } = options;
    const { quorum, guard, logFile, logKept, logger, system, onWorkload } = options;
    const relay = quorum === undefined || zookeeperPort === undefined
      ? undefined
      : { quorum, port: zookeeperPort, tls: options.access?.tls };
    this.#options = options;
    this.switch = options.switch ?? new ProgramSwitch();
    this.switch.onStop = () => {
      this.#wasKilled = false;
      this.#hotStandby?.stop();
    };
    this.#sessions = new CommandSessions(options);
    this.#supervisor = new Supervisor({
      guard,
      command: {
        argv,
        stopGraceMs,
        stopTimeoutMs,
        stopSignal,
        beforeStart,
        afterStop,
        logMaxBytes,
        relay,
      },
      unfinished: unfinished && withHook(unfinished, afterStop),
      logFile,
      logKept,
      logger,
      system,
      onWorkload: (workload, kept) => {
        if (workload === undefined) this.#sessions.close();
        return onWorkload?.(workload, kept);
      },
      onSessions: (sessions) => this.#sessions.set(sessions),
      beforeStart: (signal) => this.#beforeStart(signal),
      mayKeep: (options) => this.#mayKeep(options),
    });
    const { units } = options.command;
    this.units = units &&
      new UnitGroup(this.#supervisor, {
        units,
        settings: () => this.settings,
        log: new RotatingLog(logFile, { maxBytes: logMaxBytes, kept: logKept }),
        logger,
      });
    this.reconfigure(options.command);
  }

  /** Applies health checks, timeouts and restart rules, also to a running command. */
  reconfigure(command: JobmanagerCommand): void {
    const { ready: target, readyTimeoutMs } = command;
    this.#options = { ...this.#options, command };
    this.#supervisor.reconfigure(command);
    const foreignListeners = this.#health.value?.foreignListeners ?? (() => this.#foreignListeners);
    const health = target &&
      { target, readyTimeoutMs, ...command.health, foreignListeners, probe: this.units?.probe };
    if (!isDeepStrictEqual(health, this.#health.value)) this.#health.set(health);
  }

  /** Rejects if a new or stricter check fails on a command that is ready: a typing error must not stop the service. */
  async tryHealthCheck(
    { ready, health: { timeoutMs } }: JobmanagerCommand,
    signal: AbortSignal,
  ): Promise<void> {
    const [state, old] = [this.state.value, this.#options.command];
    if (ready === undefined || state.kind !== "running" || !state.isReady) return;
    if (isDeepStrictEqual(ready, old.ready) && timeoutMs >= old.health.timeoutMs) return;
    await probe(ready, { environment: this.#environment, timeoutMs, signal }).catch((cause) => {
      throw new Error("The new health check would stop the running command", { cause });
    });
  }

  /** The state, as the HTTP API shows it. */
  get status(): (CommandState | { kind: "stopped" }) & Partial<Protection> & { blocksMove?: true } {
    const isStopped = this.switch.isStopped && this.state.value.kind === "idle";
    return {
      ...isStopped ? { kind: "stopped" } : this.#coolDown ?? this.state.value,
      ...this.#supervisor.protection,
      ...(this.unreleased ?? (this.#dependsOnHook && this.#supervisor.protection?.kept)) &&
        { blocksMove: true },
    };
  }

  /** The failure of after-stop because of which this leader must not give up by itself. */
  get unreleased(): string | undefined {
    const isHeld = this.#dependsOnHook && this.#supervisor.isHookFailing;
    return isHeld ? this.#supervisor.protection?.unfinished : undefined;
  }

  /** The stop of a mount unit counts as a hook, because no guard can enforce it. */
  get afterStop(): { hasHook: boolean; isFailing: boolean } {
    const { argv = NO_HOOK, units = [] } = this.settings.afterStop ?? {};
    return {
      hasHook: argv !== NO_HOOK || units.some(isMount),
      isFailing: this.#supervisor.isHookFailing,
    };
  }

  get settings(): JobmanagerCommand {
    return this.#options.command;
  }

  /** Whether this master runs the command for a leadership, or would if it were not stopped. */
  get isLeading(): boolean {
    return this.#isLeading;
  }

  /** Whether the current stop by an operator has needed SIGKILL. */
  get wasKilled(): boolean {
    return this.#wasKilled;
  }

  /** Runs the health check once, if there is one. */
  async checkHealth(signal: AbortSignal): Promise<void> {
    const { ready, health: { timeoutMs } } = this.settings;
    if (ready) await probe(ready, { environment: this.#environment, timeoutMs, signal });
  }

  /** Until the result is disposed of, a failure of the command is no reason to give up leadership. */
  excuseExit(): Disposable {
    this.#excuses++;
    return { [Symbol.dispose]: () => void this.#excuses-- };
  }

  /** Returns when the command and the hot standby have followed a stop of the switch. */
  async untilStopped(signal: AbortSignal): Promise<void> {
    await this.switch.untilNoRun(signal);
    await this.#hotStandby?.untilStopped(signal);
    await abortable(this.#supervisor.untilSettled(), signal);
  }

  get report(): CommandReport {
    const { unfinished } = this.#supervisor.protection ?? {};
    // Only the next start shows whether a leader can continue with what its last command has left.
    const isKept = this.#isBetweenTerms || this.#isLeading && !this.#supervisor.isRefusing;
    return {
      state: this.state.value,
      isLeading: this.#isLeading,
      isReloading: this.#excuses > 0,
      ...isKept ? { kept: unfinished } : { unfinished },
    };
  }

  /** Repeats the cleanup of the last command until it succeeds. Until then, this master could not start another. */
  async untilClean(signal: AbortSignal): Promise<void> {
    const pauses = backoff(CLEANUP_PAUSES);
    while (await this.#supervisor.cleanUp() !== undefined) {
      await delay(pauses.next().value, { signal });
      // The term that was to get the resources has not started a command.
      this.#isBetweenTerms = false;
    }
  }

  /** Repeats the cleanup of a stopped command once if necessary; returns why it may still be active. */
  cleanUp(): Promise<string | undefined> {
    return this.#supervisor.cleanUp({ needsProof: true });
  }

  /** With hot standbys, keeps one running until the result is disposed of. The signal is that of the master. */
  standBy(address: LeaderAddress, signal: AbortSignal): AsyncDisposable | undefined {
    const { command: { standby }, confDir, logger } = this.#options;
    if (standby !== "hot") return undefined;
    this.#hotStandby ??= new HotStandby(this.#supervisor, {
      environment: { MASTERD_ROLE: "standby", ...masterEnvironment(address, confDir) },
      restart: () => this.#options.command.restart,
      switch: this.switch,
      onState: (state) => this.#show(state),
      logger,
      signal,
    });
    return this.#hotStandby.keepRunning();
  }

  /** Takes charge of the move if an after-stop hook could prevent it. */
  stopForMove(move: Move): boolean {
    if (!this.#isLeading || this.settings.afterStop === undefined) return false;
    if (move.isForDefect && !this.#dependsOnHook) return false;
    this.#plannedStop!.request(move);
    return true;
  }

  /** Like `stopForMove()`, for a leader that wants to give up. Until `proceed` is called, it must keep asking. */
  stopToGiveUp(proceed: Move["proceed"], onStop?: () => void): boolean {
    if (!this.#dependsOnHook) return false;
    if (!this.#plannedStop!.isBusy) {
      onStop?.();
      this.stopForMove({ isForDefect: true, retryMs: DEFECT_RETRY_MS, proceed });
    }
    return true;
  }

  /** For a leader that cannot restart its stopped command: repeats after-stop until it may give up, or the signal aborts. */
  async untilReleased(signal: AbortSignal): Promise<void> {
    const pauses = backoff(CLEANUP_PAUSES);
    while (!signal.aborted && !await this.#tryRelease()) await sleep(pauses.next().value, signal);
  }

  /** Call this when a start is imminent, to make it faster. */
  prepare(): void {
    this.#supervisor.prepare();
  }

  /**
   * Starts or activates the command for this leadership, and restarts it until the signal aborts.
   * A command that an operator has stopped counts as ready, so that the cluster has a leader meanwhile.
   */
  start(leadership: Leadership, options: StartOptions): StartedCommand {
    const context = this.#contextOf(leadership, options);
    this.#environment = context.environment;
    const disposed = new AbortController();
    const ended = new AnySignal([options.signal, disposed.signal]);
    const ready = Promise.withResolvers<boolean>();
    const onReady = () => ready.resolve(true);
    this.#isLeading = true;
    this.#isBetweenTerms = false;
    this.#dependsOnHook = this.settings.afterStop !== undefined && options.lease === undefined;
    this.#plannedStop = new PlannedStop(this.#supervisor, this.#options.logger);
    const run = (signal: AbortSignal) =>
      this.switch.follow({
        run: (signal) => this.#run(context, { ...options, onReady, signal }),
        rest: async (signal) => {
          await this.#hotStandby?.untilStopped(signal);
          this.state.set({ kind: "idle" });
          onReady();
          await this.untilClean(signal);
        },
      }, signal);
    const end = this.#plannedStop.follow(run, ended.signal).then((end) => end ?? {})
      .finally(() => this.#isLeading = false);
    const limiting = this.#limitStops(leadership, end);
    end.then(() => ready.resolve(false), ready.reject);
    // A caller that fails before it waits for `ready` reports its own error.
    ready.promise.catch(() => {});
    return {
      ready: ready.promise,
      end,
      [Symbol.asyncDispose]: async () => {
        // The caller has seen an earlier failure, but no longer waits for `end`.
        const isEnding = this.#isLeading;
        disposed.abort();
        await end.catch((error) => {
          if (!isEnding || error === ended.signal.reason) return;
          this.#options.logger.error("cannot stop the command", { error });
        });
        ended[Symbol.dispose]();
        await limiting;
        // Waits only if an error has ended the steps of the leader, and nothing has ended its term.
        await this.untilReleased(options.signal);
        this.#dependsOnHook = false;
        if (options.lease === undefined && !await this.#keepForElection(leadership)) {
          await this.#untilDead(leadership);
        }
        this.state.set({ kind: "idle" });
      },
    };
  }

  /** The master has given up because of the last failure. The status shows that until `endCoolDown`. */
  showCoolDown(coolDownMs: number): void {
    const { reason, lastEnd, checkError } = this.#lastFailure ?? {};
    if (reason === undefined || lastEnd === undefined) return;
    this.#options.logger.error("gave up running the command", { reason, coolDownMs });
    const failure = { reason, lastEnd, ...(checkError && { checkError }) };
    this.state.set(this.#coolDown = { kind: "cooling-down", coolDownMs, ...failure });
  }

  endCoolDown(): void {
    this.units?.forgetFailure();
    if (this.state.value === this.#coolDown) this.state.set({ kind: "idle" });
    this.#coolDown = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#supervisor[Symbol.asyncDispose]();
    await this.#sessions.closed;
  }

  async #run(
    context: RunContext,
    { pause = sleep, onReady, signal }: StartOptions & { onReady: () => void },
  ): Promise<{ wasKilled?: boolean }> {
    const end = await runWithRestarts(this.units ?? this.#hotStandby ?? this.#supervisor, context, {
      restart: () => this.#options.command.restart,
      health: this.#health,
      pause: async (ms, signal) => {
        if (this.#dependsOnHook) await this.#tryRelease();
        await pause(ms, signal);
      },
      onState: (state) => {
        if (state.kind === "stopping" && state.reason) this.#hasFailedChecks = true;
        if (state.kind === "waiting") this.#lastFailure = state;
        this.#show(state);
        if (state.kind !== "running" || !state.isReady) return;
        this.units?.markReady();
        onReady();
      },
      logger: this.#options.logger,
      signal,
    }).finally(() => this.units?.stop());
    this.#wasKilled = end !== undefined && "wasKilled" in end;
    return this.#wasKilled ? { wasKilled: true } : {};
  }

  /** Repeats after-stop if it keeps this leader from giving up. Returns false if it still does. */
  async #tryRelease(): Promise<boolean> {
    await this.#supervisor.untilSettled();
    if (this.unreleased !== undefined) await this.cleanUp();
    return this.unreleased === undefined;
  }

  /**
   * If the health check still passes, the service runs outside the command, for example in a container. If it has
   * already failed before the stop, it cannot tell a container that has ended from one that hangs.
   */
  async #mayKeep(
    { isMoveCancelled, signal }: { isMoveCancelled: boolean; signal: AbortSignal },
  ): Promise<boolean> {
    // The empty cgroups of units prove their end, unless a hook has more to stop.
    const mayHang = this.#hasFailedChecks && this.settings.afterStop?.argv !== NO_HOOK;
    if (!this.#isLeading && !this.#isBetweenTerms || mayHang) return false;
    if (isMoveCancelled) return true;
    const passes = this.settings.ready !== undefined &&
      await this.checkHealth(signal).then(() => true, () => false);
    if (passes) {
      this.#options.logger.error("the health check passes although the command has ended");
    }
    return !passes;
  }

  /** Returns true if ZooKeeper has elected this forced leader, and the next term takes over what its command has left. */
  async #keepForElection({ handover, lost: signal }: Leadership): Promise<boolean> {
    if (!(handover.reason instanceof ElectedError)) return false;
    if (await this.cleanUp() === undefined) return true;
    this.#isBetweenTerms = true;
    return this.#isBetweenTerms = await this.#supervisor.keepResources({ signal }) ||
      this.#supervisor.isHookFailing;
  }

  /** Limits each stop during this leadership, also the one for a shutdown of the daemon. */
  async #limitStops(leadership: Leadership, end: Promise<unknown>): Promise<void> {
    const { reachability, logger } = this.#options;
    if (reachability === undefined) return;
    const limitMs = () => this.settings.unreachableStopTimeoutMs ?? Infinity;
    const hasSuccessor = (signal: AbortSignal) => reachability.hasSuccessor(leadership, signal);
    const killIfOverdue = async (signal: AbortSignal): Promise<void> => {
      await untilStopIsOverdue({ ...reachability, hasSuccessor, limitMs }, signal);
      signal.throwIfAborted();
      logger.warn("shortening the stop: no address is reachable, and another master can serve");
      await this.#supervisor.kill();
      await aborted(signal);
    };
    const limitEach = async (signal: AbortSignal): Promise<void> => {
      while (!signal.aborted) {
        const stop = await this.state.until(({ kind }) => kind === "stopping", { signal });
        await runTogether([
          killIfOverdue,
          (signal) => this.state.until((state) => state !== stop, { signal }),
        ], signal);
      }
    };
    await runTogether([limitEach, () => Promise.allSettled([end])], new AbortController().signal);
  }

  async #beforeStart(signal: AbortSignal): Promise<void> {
    const { command: { ready, health: { timeoutMs } }, logger } = this.#options;
    this.#hasFailedChecks = false;
    // A program that is restarted must not find its own ephemeral nodes.
    await this.#sessions.closed;
    if (ready === undefined) return;
    this.#foreignListeners = await findForeignListeners(ready, { timeoutMs, signal });
    signal.throwIfAborted();
    if (this.#foreignListeners.length === 0) return;
    logger.warn("another process has the port of the health check; its answers are ignored", {
      check: describeProbe(ready),
    });
  }

  #show(state: CommandState): void {
    if (state.kind === "waiting") this.#options.onRestart?.();
    this.state.set(state);
  }

  #contextOf(
    leadership: Leadership,
    { address, environment, sessionTimeoutMs, lease = leadership }: StartOptions,
  ) {
    const { confDir, command: { afterStop } } = this.#options;
    return {
      environment: { ...leaderEnvironment(leadership, address, confDir), ...environment },
      deadline: () => lease.deadline() - (afterStop?.timeoutMs ?? 0),
      onRenewal: (listener: () => void) => {
        const unsubscribe = lease.onRenewal(listener);
        // The loss moves the deadline, too, and must end a planned stop that is in progress.
        lease.lost.addEventListener("abort", listener);
        return () => {
          unsubscribe();
          lease.lost.removeEventListener("abort", listener);
        };
      },
      maxStopGraceMs: this.#maxStopGraceMs(sessionTimeoutMs),
    };
  }

  /** Servers may grant a shorter session than was configured, and with it a shorter lease. */
  #maxStopGraceMs(sessionTimeoutMs: number | undefined): number | undefined {
    if (sessionTimeoutMs === undefined) return undefined;
    const { command: { stopGraceMs, afterStop }, tickTimeMs, logger } = this.#options;
    const longestMs = Math.max(
      0,
      longestStopGrace({ sessionTimeoutMs, tickTimeMs }) - (afterStop?.timeoutMs ?? 0),
    );
    if (stopGraceMs > longestMs) {
      logger.warn("the stop grace period is reduced to fit into the lease", {
        stopGraceMs,
        longestMs,
        sessionTimeoutMs,
      });
    }
    return longestMs;
  }

  /**
   * Leadership must not be released while a process of the command is alive. If a process survives even
   * SIGKILL, or the search for processes or the after-stop hook fails, this waits until the current deadline of
   * the lease, as long as other masters would wait if this one had died. (The lease itself is still renewed.)
   */
  async #untilDead(leadership: Leadership): Promise<void> {
    const { logger, system = HOST } = this.#options;
    const { lost } = leadership;
    const deadline = leadership.deadline();
    while (!lost.aborted) {
      const reason = await this.cleanUp();
      if (reason === undefined) return;
      const leftMs = deadline - system.now();
      if (leftMs <= 0) {
        return logger.error("releasing leadership although the command may be alive", { reason });
      }
      logger.error("keeping leadership because the command may be alive", { reason });
      await sleep(Math.min(KILL_INTERVAL_MS, leftMs), lost);
    }
  }
}

/** Uses the hook of the current configuration, in which the operator may have corrected or removed it. */
function withHook({ workload, reason }: Unfinished, hook: Hook | undefined): Unfinished {
  // The units to end are those that were started, whatever is listed now.
  const { units } = workload.afterStop ?? {};
  const current = hook ?? (units && { ...workload.afterStop!, argv: NO_HOOK });
  const afterStop = current &&
    {
      environment: {},
      ...workload.afterStop,
      ...current,
      ...(units ?? current.units) && { units },
      cwd: Deno.cwd(),
    };
  return { workload: { ...workload, afterStop }, reason };
}
