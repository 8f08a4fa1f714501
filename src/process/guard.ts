import { parseConnectString } from "zookeeper";
import { abortable } from "../async/abortable.ts";
import type { Logger } from "../log/logger.ts";
import { monotonicNow } from "../os/clock.ts";
import { formatSession } from "../relay/session_text.ts";
import { withConnectString, ZooKeeperRelay } from "../relay/zookeeper_relay.ts";
import type { RelayedEnsemble } from "./command_options.ts";
import type { Confinement } from "./confinement.ts";
import {
  type ActivateOrder,
  decodeOrder,
  encodeLine,
  type EndCause,
  type GuardOrder,
  type GuardReport,
  type RunOrder,
} from "./guard_protocol.ts";
import { changesAt, type GuardEvent, type GuardState, nextGuardState } from "./guard_state.ts";
import { GuardedCommand, type LaunchOutcome } from "./guarded_command.ts";
import { type LineWriter, readLines } from "./lines.ts";
import { RotatingLog } from "./rotating_log.ts";
import { killWithRetries, killWorkload, type Workload } from "./workload.ts";
import { type KillResult, WorkloadKiller } from "./workload_killer.ts";

export interface GuardOptions {
  /** The daemon's orders. When this stream ends, the daemon is dead. */
  input: ReadableStream<Uint8Array>;
  /** Receives the reports. */
  output: LineWriter;
  logger: Logger;
  /**
   * Called when the daemon is dead, while the command is being killed. `left` resolves with the number of processes of
   * the workload that are alive, which is 0 unless the search for them failed.
   */
  afterDaemonDeath: (workload: Workload, left: Promise<number | undefined>) => Promise<void>;
  /** The program, with arguments, that does the same if this guard is killed together with the daemon. */
  release?: readonly string[];
  confinement?: Confinement;
}

// A timer of more than 2^31 ms would fire immediately.
const MAX_TIMER_MS = 3_600_000;
const OUTPUT_LIMIT_MS = 1000;
const CLOSE_LIMIT_MS = 5000;

/**
 * Runs one command while the daemon is alive and extends the deadline, and returns when the whole workload is
 * dead. A guard that has no command yet also exits when one of its helper processes dies.
 */
export async function runGuard(options: GuardOptions): Promise<void> {
  await using killer = new WorkloadKiller({ release: options.release });
  const tools = await killer.prepare();
  const id = crypto.randomUUID();
  const workload = { id, cgroup: await killer.arm(id) };
  await using guard = new Guard({
    ...options,
    killer,
    workload,
    command: new GuardedCommand(workload, tools, options.confinement),
  });
  await guard.run();
}

interface Parts extends GuardOptions {
  killer: WorkloadKiller;
  workload: Workload;
  command: GuardedCommand;
}

class Guard implements AsyncDisposable {
  readonly #options: Parts;
  readonly #finished = Promise.withResolvers<void>();
  readonly #left = this.#finished.promise.then(() => this.#leftovers);
  readonly #closing = new AbortController();
  readonly #daemonPid = Deno.ppid;
  #state: GuardState = { kind: "idle" };
  #timer: ReturnType<typeof setTimeout> | undefined;
  #output: Promise<void> = Promise.resolve();
  #relay: ZooKeeperRelay | undefined;
  #leftovers: number | undefined = 0;
  #release: Promise<void> | undefined;

  constructor(options: Parts) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { input, output, workload } = this.#options;
    output.broken.addEventListener("abort", () => this.#daemonGone());
    this.#inBackground(this.#watchHelpers());
    this.#report({ kind: "ready", workloadId: workload.id, cgroup: workload.cgroup });
    this.#inBackground(this.#readOrders(input));
    const left = await this.#left;
    if (this.#release === undefined) return;
    await this.#release;
    // The daemon may have died before it recorded the newest session of the command.
    if (left === 0) {
      await this.#relay?.closeSessions({ timeoutMs: CLOSE_LIMIT_MS, signal: this.#closing.signal });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#timer);
    this.#closing.abort();
    await this.#relay?.[Symbol.asyncDispose]();
    const signal = AbortSignal.timeout(OUTPUT_LIMIT_MS);
    await abortable(this.#output, signal).catch(() => {});
    await abortable(this.#options.output.flushed(), signal).catch(() => {});
  }

  async #readOrders(input: ReadableStream<Uint8Array>): Promise<void> {
    try {
      for await (const line of readLines(input)) this.#handleLine(line);
    } catch (error) {
      this.#options.logger.error("cannot read the daemon's orders", { error: error as Error });
    }
    this.#daemonGone();
  }

  #handleLine(line: string): void {
    this.#handle({ kind: "time-passed" });
    try {
      this.#execute(decodeOrder(line));
    } catch (error) {
      this.#options.logger.error("cannot execute an order", { error: error as Error });
    }
  }

  #execute(order: GuardOrder): void {
    switch (order.kind) {
      case "clock":
        return this.#report({ kind: "clock", id: order.id, now: monotonicNow() });
      case "run":
        if (this.#state.kind !== "idle") throw new Error("A guard runs one command only");
        return this.#run(order);
      case "activate":
        return this.#activate(order);
      case "deadline":
        return this.#handle({ kind: "deadline", deadline: order.deadline ?? Infinity });
      case "signal":
        if (this.#state.kind === "idle") return;
        return this.#options.command.signal(order.signal as Deno.Signal);
      case "stop":
        return this.#handle(order);
    }
  }

  #run(order: RunOrder): void {
    // If this process was frozen, the daemon may be dead and its session released, even if the end of the
    // input was not read yet.
    if (Deno.ppid !== this.#daemonPid) return this.#daemonGone();
    const { stopGraceMs, deadline } = order;
    // The state changes first, which checks the deadline immediately before the start.
    this.#handle({ kind: "run", limit: { deadline: deadline ?? Infinity, stopGraceMs } });
    if (this.#state.kind === "running") this.#inBackground(this.#start(order));
  }

  /** Makes the same checks as a start: the command must never be active without its daemon or a deadline. */
  #activate({ environment, deadline, stopGraceMs }: ActivateOrder): void {
    if (Deno.ppid !== this.#daemonPid) return this.#daemonGone();
    this.#handle({ kind: "activate", limit: { deadline: deadline ?? Infinity, stopGraceMs } });
    if (this.#state.kind !== "running") return;
    this.#inBackground(
      this.#options.command.activate(environment).then(
        () => this.#report({ kind: "activated" }),
        (error) => {
          this.#options.logger.error("cannot activate the command", { error });
          this.#handle({ kind: "stop", graceMs: 0 });
        },
      ),
    );
  }

  /** Ends an idle guard if a helper process exits, because it could no longer start or kill a command. */
  async #watchHelpers(): Promise<void> {
    const { command, killer, workload, logger } = this.#options;
    await Promise.race([command.status, killer.ended]);
    if (this.#state.kind !== "idle") return;
    logger.error("a helper process has exited");
    // A new killer, because the old one may be the process that exited.
    await killWorkload(workload);
    this.#handle({ kind: "helper-gone" });
  }

  #daemonGone(): void {
    this.#handle({ kind: "daemon-gone" });
    const { workload, afterDaemonDeath } = this.#options;
    this.#release ??= afterDaemonDeath(workload, this.#left);
  }

  /** The only function that changes the state. It immediately takes the actions that a new state requires. */
  #handle(event: GuardEvent): void {
    const before = this.#state;
    this.#state = nextGuardState(before, event, monotonicNow());
    if (this.#state.kind !== before.kind) this.#enter(this.#state);
    clearTimeout(this.#timer);
    const waitMs = changesAt(this.#state) - monotonicNow();
    if (waitMs === Infinity) return;
    const wake = () => this.#handle({ kind: "time-passed" });
    this.#timer = setTimeout(wake, Math.min(Math.max(waitMs, 0), MAX_TIMER_MS));
  }

  #enter(state: GuardState): void {
    switch (state.kind) {
      case "terminating":
        this.#signal((command) => command.terminate());
        if (state.cause === "deadline") this.#report({ kind: "expiring" });
        return;
      case "killing":
        this.#signal((command) => command.kill());
        return this.#inBackground(this.#finish(state.cause));
      case "finished":
        if (state.reason === "too-late") {
          this.#refuse("The deadline is within the stop grace period");
        }
        return this.#finished.resolve();
    }
  }

  #signal(act: (command: GuardedCommand) => void): void {
    try {
      act(this.#options.command);
    } catch (error) {
      // The command may have changed its user. The guard must continue.
      this.#options.logger.error("cannot signal the command", { error: error as Error });
    }
  }

  async #start(order: RunOrder): Promise<void> {
    const { command } = this.#options;
    const outcome = await this.#launch(order).catch((error: Error) => error);
    if (outcome instanceof Error) return this.#cannotStart(outcome.message, false);
    if (outcome.kind === "refused") return this.#cannotStart(outcome.problem, true);
    if (outcome.kind === "gone") {
      return this.#cannotStart("Cannot start the command: its process ended", false);
    }
    this.#report({ kind: "started", pid: command.pid });
    this.#output = this.#keepOutput(order, command.output()).catch((error) =>
      this.#options.logger.error("cannot read the command's output", { error })
    );
    await command.status;
    this.#handle({ kind: "exited" });
  }

  async #launch(order: RunOrder): Promise<LaunchOutcome> {
    const { command } = this.#options;
    if (order.relay === undefined) return await command.run(order);
    try {
      this.#relay = this.#openRelay(order.relay);
    } catch (error) {
      command.kill();
      throw error;
    }
    const { connectString } = this.#relay;
    return await command.run({
      ...order,
      command: withConnectString(order.command, connectString),
      environment: { ...order.environment, MASTERD_ZOOKEEPER: connectString },
    });
  }

  #openRelay({ quorum, port, tls }: RelayedEnsemble): ZooKeeperRelay {
    return new ZooKeeperRelay({
      ensemble: parseConnectString(quorum),
      access: { tls },
      port,
      logger: this.#options.logger,
      onSessions: (sessions) => {
        this.#report({ kind: "sessions", sessions: sessions.map(formatSession) });
        return this.#options.output.flushed();
      },
    });
  }

  #refuse(error: string): void {
    this.#report({ kind: "not-started", error, isPermanent: false });
  }

  async #cannotStart(error: string, isPermanent: boolean): Promise<void> {
    await this.#options.command.status;
    // If it was killed meanwhile, "ended" is reported instead.
    if (this.#state.kind === "killing" || this.#state.kind === "finished") return;
    this.#report({ kind: "not-started", error, isPermanent });
    this.#handle({ kind: "not-started" });
  }

  async #keepOutput(order: RunOrder, output: AsyncIterable<Uint8Array>): Promise<void> {
    const { logFile, logMaxBytes: maxBytes, logKept: kept } = order;
    const onStatus = (error: Error | undefined) => {
      if (error === undefined) this.#options.logger.info("writing the command's output again");
      else this.#options.logger.error("cannot write the command's output", { logFile, error });
    };
    await using log = new RotatingLog(logFile, { maxBytes, kept, onStatus });
    for await (const bytes of output) await log.write(bytes);
  }

  /** Reports the end of the command after killing its workload, and continues to kill surviving processes. */
  async #finish(cause: EndCause): Promise<void> {
    const [{ code, signal }, result] = await Promise.all([
      this.#options.command.status,
      this.#killWorkload(),
    ]);
    const { killed, left } = result;
    // Before the report, because the next command may use the same port.
    await this.#relay?.[Symbol.asyncDispose]();
    if (killed > 0) this.#options.logger.info("processes of the command were killed", { killed });
    if (left === undefined) {
      this.#options.logger.error("cannot search for processes of the command");
    }
    this.#report({
      kind: "ended",
      code: signal === null ? code : null,
      signal,
      cause,
      leftovers: left ?? null,
    });
    this.#leftovers = left;
    while (this.#leftovers) {
      this.#options.logger.error("processes survive SIGKILL", { left: this.#leftovers });
      this.#leftovers = (await this.#killWorkload()).left;
    }
    this.#handle({ kind: "ended" });
  }

  #killWorkload(): Promise<KillResult> {
    const { workload, killer, logger } = this.#options;
    return killWithRetries(workload, { killer, logger, signal: this.#closing.signal });
  }

  #report(report: GuardReport): void {
    this.#options.output.write(encodeLine(report));
  }

  #inBackground(work: Promise<void>): void {
    work.catch((error) => this.#finished.reject(error));
  }
}
