import { closeSession, parseConnectString, type SessionCredentials } from "#zookeeper";
import { sleep } from "../base/async/delay.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import type { Logger } from "../base/log/logger.ts";
import { monotonicNow } from "../base/clock.ts";
import { duration } from "../base/text/phrases.ts";
import { openZooKeeperServices } from "../coordination/zookeeper.ts";
import { nodeAcl } from "../coordination/zookeeper_access.ts";
import { ownProgram } from "../os/own_program.ts";
import { trySignal } from "../os/processes.ts";
import type { RunContext } from "../supervisor/command_options.ts";
import type { CommandState, RunEnd } from "../supervisor/command_state.ts";
import { takeOverSessionFile } from "../supervisor/release/release_session.ts";
import type { SessionFile } from "../supervisor/release/session_file.ts";
import { runWithRestarts } from "../supervisor/restart_loop.ts";
import { Supervisor } from "../supervisor/supervisor.ts";
import type { Workload } from "../supervisor/workload/workload.ts";
import { accessOptions } from "../zookeeper/access/options.ts";
import { accessOf } from "../zookeeper/access/settings.ts";
import { formatSessionId } from "../zookeeper/relay/session_text.ts";
import type { Application } from "./application.ts";
import { type FlinkRun, followApplication } from "./application_supervision.ts";
import { Crashes } from "./crashes.ts";
import { daemonName, type FlinkDaemon } from "./daemon.ts";
import { findDamagedResult } from "./damaged_results.ts";
import { FLINK_DAEMONS } from "./distribution.ts";
import type { FlinkInstallation } from "./installation.ts";
import { evictLostLeaders } from "./jobmanager_eviction.ts";
import { JobManagerLease } from "./jobmanager_lease.ts";
import { watchJobManager } from "./jobmanager_watch.ts";
import { Launch } from "./launch.ts";
import { originOf } from "./origin.ts";
import { publishReport, type SupervisorReport } from "./supervisor_report.ts";
import { killWhenDropped } from "./taskmanager_watch.ts";

export interface SupervisionOptions {
  flink: FlinkInstallation;
  sessionFile: string;
  startsAtBoot?: boolean;
  exitsWithJob?: boolean;
  logger: Logger;
  /** Called when the supervisor runs. Flink is still starting then. */
  onStarted: () => Promise<void>;
}

const RESTART = {
  // A starting JVM takes the CPU from the recovery of jobs on the same host.
  initialDelayMs: 2000,
  maxDelayMs: 30_000,
  attempts: Infinity,
  stableAfterMs: 10_000,
};
/** As in Flink's scripts. */
const STOP_TIMEOUT_MS = 10_000;
const CLOSE_TIMEOUT_MS = 10_000;
const EVICTED = "killed after the loss of its lease";
const LOG_MAX_BYTES = 100 * 1024 * 1024;

/** Runs a JobManager or TaskManager, and restarts it whenever it exits, until the signal aborts or its application ends. */
export async function superviseFlink(
  daemon: FlinkDaemon,
  options: SupervisionOptions,
  signal: AbortSignal,
): Promise<void> {
  const { flink: { configuration }, sessionFile, logger } = options;
  const { zookeeper } = configuration;
  await using file = await takeOverSessionFile(sessionFile, { logger, signal });
  await using process = new FlinkProcess(daemon, { ...options, file });
  const { lease } = process;
  await using services = openZooKeeperServices(
    { zookeeper },
    {
      logger,
      onSession: (session) => process.recordOwnSession(session),
      urgentTimeoutMs: () => lease?.urgentTimeoutMs(zookeeper.sessionTimeoutMs),
    },
  );
  const deletions = new LatestValue(0);
  await options.onStarted();
  const supervise = (signal: AbortSignal) =>
    followApplication(
      (run, signal) => process.run(run, signal),
      {
        ...options,
        kind: daemon.kind,
        sessions: services.zookeeper!,
        onJars: (jars) => process.report.set({ ...process.report.value, jars }),
      },
      signal,
    );
  const watching = {
    ...options,
    services,
    report: process.report,
    kill: (reason: string) => process.kill(reason),
  };
  await runTogether([
    daemon.kind === "jobmanager" && configuration.notify
      ? async (signal) =>
        (await import("./notifications.ts")).notifyDuring(supervise, watching, signal)
      : supervise,
    (signal) =>
      publishReport(process.report, {
        sessions: services.zookeeper!,
        zookeeper,
        onDeleted: () => deletions.set(deletions.value + 1),
        logger,
        signal,
      }),
    ...lease ? [(signal: AbortSignal) => lease.keep(services.zookeeper!, signal)] : [],
    ...daemon.kind === "jobmanager"
      ? [
        // Also without a lease of its own: a leader that has one is frozen at its end.
        (signal: AbortSignal) =>
          evictLostLeaders({
            sessions: services.zookeeper!,
            namespace: zookeeper.namespace,
            isOwn: (session) => process.report.value.sessions.includes(session),
            logger,
          }, signal),
        (signal: AbortSignal) =>
          watchJobManager(daemon, {
            ...watching,
            deletions,
            isFrozen: () => process.isFrozen(),
          }, signal),
      ]
      : [(signal: AbortSignal) => killWhenDropped(watching, signal)],
  ], signal);
}

/** The runs of one Flink daemon, and their ZooKeeper sessions. */
class FlinkProcess implements AsyncDisposable {
  readonly report: LatestValue<SupervisorReport>;
  readonly lease: JobManagerLease | undefined;
  readonly #options: SupervisionOptions & { file: SessionFile };
  readonly #launch: Launch;
  readonly #crashes: Crashes;
  readonly #supervisor: Supervisor;
  /** Whether the lease has named a session of a run that may be alive. */
  readonly #hasPublishedRun = new LatestValue(false);
  #ownSessions: readonly SessionCredentials[] = [];
  #sessions: readonly SessionCredentials[] = [];
  #workload: Workload | undefined;
  #closing = Promise.resolve();
  #killReason: string | undefined;
  #application: Application | undefined;

  constructor(daemon: FlinkDaemon, options: SupervisionOptions & { file: SessionFile }) {
    const { flink: { homeDir, configuration: { env, zookeeper } }, sessionFile, logger } = options;
    const { kind } = daemon;
    const { namespace, sasl } = zookeeper;
    this.#options = options;
    this.report = new LatestValue<SupervisorReport>({
      kind,
      name: daemonName(daemon),
      pid: null,
      restarts: 0,
      lastExit: null,
      sessions: [],
      resourceId: null,
      startsAtBoot: options.startsAtBoot,
      origin: originOf(options.flink, daemon.host.name),
    });
    const launch = this.#launch = new Launch(daemon, options);
    const { leaseMs } = launch;
    this.lease = leaseMs === undefined ? undefined : new JobManagerLease({
      name: daemonName(daemon),
      leaseMs,
      namespace,
      acl: nodeAcl(zookeeper),
      killJobManager: (signal) => this.#killEvicted(signal),
      onEnded: () => this.#freeze(),
      onResumed: (gapMs) => this.#resumed(gapMs),
      logger,
    });
    this.#crashes = new Crashes(this.report, {
      logger,
      findDamagedResult: (signal) =>
        findDamagedResult(options.flink, { application: this.#application, signal }),
    });
    const currentArgv = () =>
      launch.argv({ application: this.#application, resourceId: this.report.value.resourceId });
    const currentRelay = () => launch.relay(this.#application);
    this.#supervisor = new Supervisor({
      guard: [...ownProgram(), "guard", "--session-file", sessionFile, ...sasl ? ["--sasl"] : []],
      command: {
        get argv() {
          return currentArgv();
        },
        cwd: homeDir,
        stopGraceMs: 0,
        stopTimeoutMs: STOP_TIMEOUT_MS,
        logMaxBytes: LOG_MAX_BYTES,
        get relay() {
          return currentRelay();
        },
      },
      logFile: launch.outputFile,
      logKept: env.logMax,
      logger,
      beforeStart: async (signal) => {
        await this.#closing;
        const files = { logFile: launch.logFile(this.#application), outputFile: launch.outputFile };
        await this.#crashes.beforeStart(files, { signal });
      },
      onSessions: (sessions, hasLease) => {
        this.#publishLease(hasLease ? sessions : []);
        this.#sessionsChanged(sessions);
      },
      onWorkload: (workload) => {
        const isNew = workload?.id !== this.#workload?.id;
        this.#workload = workload;
        if (workload === undefined) {
          this.#hasPublishedRun.set(false);
          return void (this.#closing = this.#closeSessions());
        }
        // Only the record of a new command must succeed.
        return isNew ? this.#write() : this.#tryWrite();
      },
    });
  }

  async run({ application, onExit, beforeRestart }: FlinkRun, signal: AbortSignal): Promise<void> {
    this.#application = application;
    const { logger } = this.#options;
    const { environment } = this.#launch;
    const { lease } = this;
    if (lease && !this.#launch.relay(application)?.hasLease) {
      logger.warn(
        "the JobManager has no lease, because the application has settings for ZooKeeper",
      );
    }
    // Flink has its own election, so the end of the lease does not end the run.
    const context: RunContext = {
      environment,
      deadline: () => Infinity,
      relayDeadline: lease && (() => lease.deadline()),
      onConnected: lease && ((sessionIds) => lease.connected = sessionIds),
      onRenewal: (listener) => lease?.onRenewal(listener) ?? (() => {}),
    };
    const restart = (signal: AbortSignal) =>
      runWithRestarts(this.#supervisor, context, {
        restart: () => RESTART,
        pause: (ms, signal) => sleep(ms, signal).then(() => beforeRestart(signal)),
        onState: (state) => {
          this.#stateChanged(state, signal);
          if (state.kind === "waiting") onExit(state.lastEnd);
        },
        logger,
        signal,
      });
    await runTogether([restart, (signal) => this.#crashes.follow(signal)], signal);
  }

  isFrozen(): boolean {
    return this.#hasPublishedRun.value && this.lease!.hasEnded();
  }

  kill(reason: string): void {
    this.#interrupted(reason);
    this.#killReason = reason;
    this.#supervisor.signal("SIGKILL");
  }

  /** If the supervisor dies, its guard closes this session, too, and the report disappears. */
  recordOwnSession(session: SessionCredentials): void {
    this.#ownSessions = [session];
    this.#sessionsChanged(this.#sessions);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#supervisor[Symbol.asyncDispose]();
    await this.#closing;
    if (this.#workload !== undefined) return;
    await this.#launch.cleanUp().catch((error) =>
      this.#options.logger.warn("cannot remove the temporary files", { error })
    );
  }

  #stateChanged(state: CommandState, signal: AbortSignal): void {
    const { kind, name } = this.report.value;
    if (state.kind === "starting" && kind === "taskmanager") {
      // Flink lists a dead TaskManager for a while, so each run needs another ID.
      const configured = this.#options.flink.values.get("taskmanager.resource-id");
      this.#update({ resourceId: configured ?? `${name}-${crypto.randomUUID().slice(0, 6)}` });
    }
    if (state.kind === "running") this.#update({ pid: state.pid });
    if (state.kind === "idle") this.#update({ pid: null, resourceId: null });
    if (state.kind !== "waiting") return;
    if (state.lastEnd.cause.startsWith("guard-")) {
      this.#interrupted("killed after a failure of its guard");
    }
    this.#update({
      pid: null,
      resourceId: null,
      restarts: state.restarts,
      lastExit: `${this.#killReason ?? describeEnd(state.lastEnd)} at ${timeText()}`,
    });
    // An eviction is no fault of the JobManager, and a crash loop would block switchovers and revert an upgrade.
    const hasHung = this.#killReason !== undefined && this.#killReason !== EVICTED;
    this.#crashes.ended(state.lastEnd, { hasHung, signal });
    this.#killReason = undefined;
  }

  /** Must only be called when all processes of the run are dead. */
  async #closeSessions(): Promise<void> {
    const { flink: { configuration: { zookeeper } }, logger } = this.#options;
    const { servers } = parseConnectString(zookeeper.quorum);
    const { title } = FLINK_DAEMONS[this.report.value.kind];
    const { signal } = new AbortController();
    const options = { ...accessOptions(zookeeper), timeoutMs: CLOSE_TIMEOUT_MS, signal };
    await Promise.all(this.#sessions.map((session) =>
      closeSession(servers, session, options).then(
        () => logger.info(`closed the ZooKeeper session of the ${title}`),
        (error) =>
          logger.warn(`cannot close the session of the ${title}, it will expire`, { error }),
      )
    ));
    this.#update({ leaseMs: undefined });
    this.#sessionsChanged([]);
  }

  /** The guard does the same, unless it is frozen itself. */
  #freeze(): void {
    const { pid } = this.report.value;
    if (pid === null || !this.isFrozen()) return;
    trySignal(-pid, "SIGSTOP");
    this.#options.logger.warn("the JobManager is frozen until ZooKeeper renews its lease");
  }

  #resumed(gapMs: number): void {
    if (!this.isFrozen()) return;
    this.#options.logger.warn("the JobManager continues", { frozenMs: Math.round(gapMs) });
    this.#interrupted(`frozen for ${duration(gapMs)} without a lease`, { isFreeze: true });
  }

  #interrupted(how: string, { isFreeze = false } = {}): void {
    if (this.report.value.kind !== "jobmanager") return;
    const gapMs = monotonicNow() - (this.lease?.deadline() ?? Infinity);
    const toMs = Date.now();
    const fromMs = gapMs > 0 && gapMs < Infinity ? toMs - Math.round(gapMs) : toMs;
    this.#update({ interruption: { what: `${how} at ${timeText()}`, fromMs, toMs, isFreeze } });
  }

  async #killEvicted(signal: AbortSignal): Promise<void> {
    if (!this.#hasPublishedRun.value) return;
    this.#options.logger.error("killing the JobManager, because its lease is lost");
    this.kill(EVICTED);
    await this.#hasPublishedRun.until((isAlive) => !isAlive, { signal });
  }

  /** The sessions of a dead run stay published until the next run has one, because closing them can fail. */
  #publishLease(sessions: readonly SessionCredentials[]): void {
    if (sessions.length > 0) this.#hasPublishedRun.set(true);
    this.lease?.sessions.set(sessions.map(({ id }) => formatSessionId(id)));
    this.#update({ leaseMs: sessions.length > 0 ? this.#launch.leaseMs : undefined });
  }

  #sessionsChanged(sessions: readonly SessionCredentials[]): void {
    this.#sessions = sessions;
    this.#update({ sessions: sessions.map(({ id }) => formatSessionId(id)) });
    void this.#tryWrite();
  }

  #update(change: Partial<SupervisorReport>): void {
    this.report.set({ ...this.report.value, ...change });
  }

  #tryWrite(): Promise<void> {
    const { logger } = this.#options;
    return this.#write().catch((error) => logger.warn("cannot write the session file", { error }));
  }

  #write(): Promise<void> {
    const { file, flink: { configuration: { zookeeper } } } = this.#options;
    return file.write({
      quorum: zookeeper.quorum,
      access: accessOf(zookeeper),
      sessions: [...this.#ownSessions, ...this.#sessions],
      workloads: this.#workload ? [this.#workload] : [],
    });
  }
}

function timeText(): string {
  return new Date().toISOString().replace(/\.\d+/, "");
}

function describeEnd(end: RunEnd): string {
  if (end.cause === "not-started") return end.error;
  return end.signal ?? (end.code === null ? end.cause : `exit code ${end.code}`);
}
