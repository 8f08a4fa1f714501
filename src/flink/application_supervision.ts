import { ZooKeeper } from "#zookeeper";
import { abandonAfter, aborted } from "../base/async/abortable.ts";
import { AnySignal } from "../base/async/any_signal.ts";
import { delay } from "../base/async/delay.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { type Logger, SILENT_LOGGER } from "../base/log/logger.ts";
import { openZooKeeperServices } from "../coordination/zookeeper.ts";
import { nodeAcl } from "../coordination/zookeeper_access.ts";
import { applicationPath } from "../election/layout.ts";
import type { SessionSource } from "../coordination/services.ts";
import type { RunEnd } from "../supervisor/command_state.ts";
import {
  type Application,
  type ApplicationEnd,
  dismissalPath,
  encodeApplication,
  endedNow,
  type Jars,
  mergedEnd,
  readApplication,
} from "./application.ts";
import type { FlinkKind } from "./distribution.ts";
import type { FlinkInstallation } from "./installation.ts";
import { describeEnd, followJars } from "./job/local_facts.ts";

/** How to run a daemon until its signal aborts. */
export interface FlinkRun {
  /** Absent for a TaskManager, and in a session cluster. */
  application?: Application;
  /** Called after each exit, before the restart. */
  onExit: (end: RunEnd) => void;
  /** Returns when the daemon may start again, or when the signal aborts. */
  beforeRestart: (signal: AbortSignal) => Promise<void>;
}

export interface FollowOptions {
  kind: FlinkKind;
  flink: FlinkInstallation;
  sessions: SessionSource;
  /** Whether to return when the job has ended. A service manager would only start the supervisor again. */
  exitsWithJob?: boolean;
  /** Gets the jars of this host while there is an application. */
  onJars: (jars: Jars | undefined) => void;
  logger: Logger;
}

type Run = (run: FlinkRun, signal: AbortSignal) => Promise<void>;

const INTERVAL_MS = 1000;
const TIMEOUT_MS = 10_000;
const RECONNECT_MS = 3000;
/** Flink's 1443, modulo 256. Crashes and signals give other codes. */
const EXIT_JOB_FAILED = 163;

/** Runs a daemon as the record of the application says, and records the end of the job. */
export async function followApplication(
  run: Run,
  options: FollowOptions,
  signal: AbortSignal,
): Promise<void> {
  const follower = new Follower(options);
  await runTogether(
    [
      (signal) => follower.read(signal),
      (signal) => follower.obey(run, signal),
      (signal) => follower.reportJars(signal),
    ],
    signal,
  );
}

class Follower {
  readonly #options: FollowOptions;
  readonly #record: LatestValue<Application | undefined | "unknown">;

  constructor(options: FollowOptions) {
    this.#options = options;
    // A TaskManager cannot run a job by itself, so it need not wait for ZooKeeper.
    this.#record = new LatestValue(options.kind === "jobmanager" ? "unknown" : undefined);
  }

  async read(signal: AbortSignal): Promise<void> {
    for (;; await delay(INTERVAL_MS, { signal })) this.#record.set(await this.#current(signal));
  }

  /** If ZooKeeper has lost the record of a job, this writes it again as ended, so that no supervisor starts anything. */
  #current(signal: AbortSignal): Promise<Application | undefined> {
    const { flink: { configuration: { zookeeper } }, logger } = this.#options;
    const { namespace } = zookeeper;
    return this.#persist("read whether a job is to run", async (zk, signal) => {
      const found = await readApplication(zk, namespace, { signal });
      const known = this.#record.value;
      if (found || known === "unknown" || known === undefined || known.end && !known.end.isLost) {
        return found?.application;
      }
      if (await zk.exists(dismissalPath(namespace), { signal })) return undefined;
      logger.error("ZooKeeper has lost the record of the application; run masterd doctor", {
        job: known.jobId,
      });
      const end = known.end ??
        { ...endedNow("ended"), isLost: true, restorePoint: known.progress?.checkpoint };
      const lost = { ...known, arguments: undefined, end };
      const acl = nodeAcl(zookeeper);
      await zk.createPath(namespace, { acl, signal });
      await zk.create(applicationPath(namespace), encodeApplication(lost), { acl, signal });
      return lost;
    }, signal);
  }

  async reportJars(signal: AbortSignal): Promise<void> {
    const running = (record: Application | undefined | "unknown") =>
      record === "unknown" || record?.end ? undefined : record;
    while (!signal.aborted) {
      const application = running(this.#record.value);
      await runTogether([
        (signal) => this.#record.until((now) => running(now)?.id !== application?.id, { signal }),
        (signal) =>
          application ? followJars(application, { ...this.#options, signal }) : aborted(signal),
      ], signal);
      this.#options.onJars(undefined);
    }
  }

  async obey(run: Run, signal: AbortSignal): Promise<void> {
    const { kind, exitsWithJob, logger } = this.#options;
    const task = (record: Application | undefined | "unknown") =>
      record === "unknown"
        ? record
        : record?.end
        ? "none"
        : kind === "jobmanager"
        ? record?.id
        : undefined;
    while (!signal.aborted) {
      const record = this.#record.value;
      const changed = (signal: AbortSignal) =>
        this.#record.until((now) => task(now) !== task(record), { signal });
      if (record === "unknown") await changed(signal);
      else if (record?.end === undefined) {
        const application = kind === "jobmanager" ? record : undefined;
        await runTogether(
          [changed, (signal) => this.#runUntilEnd(run, application, signal)],
          signal,
        );
      } else {
        const { outcome, time } = record.end;
        logger.info("the job of the application has ended", { job: record.jobId, outcome, time });
        if (kind === "jobmanager") await this.#recordEnd(record, record.end, signal);
        if (exitsWithJob) return;
        await changed(signal);
      }
    }
  }

  /** It does not return before the signal aborts, so no restart can precede the change of the record. */
  async #runUntilEnd(
    run: Run,
    application: Application | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const ended = new AbortController();
    let hasFailed = false;
    const onExit = (end: RunEnd) => {
      if (application === undefined || end.cause === "not-started") return;
      hasFailed = end.code === EXIT_JOB_FAILED;
      if (hasFailed || end.code === 0) ended.abort();
    };
    // With the arguments in memory, a JobManager that finds no job in ZooKeeper would start it from its origin.
    const beforeRestart = async (signal: AbortSignal): Promise<void> => {
      if (application === undefined || signal.aborted) return;
      const now = await this.#current(signal).catch(() => undefined);
      if (now?.id !== application.id || now.end) await aborted(signal);
      else if (now.arguments === undefined) ended.abort();
    };
    using either = new AnySignal([signal, ended.signal]);
    if (application === undefined || application.arguments) {
      await run({ application, onExit, beforeRestart }, either.signal);
    }
    if (application && !signal.aborted) {
      await this.#recordEnd(application, endedNow(hasFailed ? "failed" : "ended"), signal);
    }
    await aborted(signal);
  }

  async #recordEnd(
    application: Application,
    known: ApplicationEnd,
    signal: AbortSignal,
  ): Promise<void> {
    const { flink } = this.#options;
    const { namespace } = flink.configuration.zookeeper;
    const current = this.#record.value;
    const { progress } = current !== "unknown" && current?.id === application.id
      ? current
      : application;
    const own = await describeEnd({ ...application, progress, end: known }, { flink, signal });
    await this.#persist("record the end of the job", async (zk, signal) => {
      const found = await readApplication(zk, namespace, { signal });
      if (found?.application.id !== application.id) return;
      const { program = application.program, end } = found.application;
      const ended = { ...found.application, program, end: mergedEnd(end, own) };
      await zk.setData(applicationPath(namespace), encodeApplication(ended), {
        version: found.stat.version,
        signal,
      });
    }, signal);
  }

  /** Repeats a request until it succeeds, and logs only the first failure. */
  async #persist<T>(
    act: string,
    request: (zk: ZooKeeper, signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const { sessions, flink } = this.#options;
    const attempt = async (signal: AbortSignal): Promise<T> => {
      const limit = { act: "Connecting", timeoutMs: RECONNECT_MS, signal };
      const zk = await abandonAfter((signal) => sessions.connected(signal), limit).catch(() =>
        signal.throwIfAborted()
      );
      if (zk) return await request(zk, signal);
      // The supervisor's session refuses servers that have lost data, but a new JobManager would accept them.
      await using fresh = openZooKeeperServices(
        { zookeeper: flink.configuration.zookeeper },
        { logger: SILENT_LOGGER },
      );
      return await request(await fresh.zookeeper!.connected(signal), signal);
    };
    for (let isFirst = true;; isFirst = false) {
      try {
        return await abandonAfter(attempt, { act: "The request", timeoutMs: TIMEOUT_MS, signal });
      } catch (error) {
        signal.throwIfAborted();
        if (isFirst) {
          this.#options.logger.warn(`cannot ${act}, retrying`, { error: error as Error });
        }
      }
      await delay(INTERVAL_MS, { signal });
    }
  }
}
