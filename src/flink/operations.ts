import { failureText, isSameName } from "../diagnosis/text.ts";
import { OperationError } from "../hosts/errors.ts";
import { distinctHosts } from "../hosts/host.ts";
import { callHost, HostCalls } from "../hosts/host_calls.ts";
import type { Operation } from "../hosts/installation.ts";
import { completeUnits, type UnitOperation } from "../hosts/units/cluster_units.ts";
import { monotonicNow } from "../os/clock.ts";
import { daemonName, type FlinkDaemon } from "./daemon.ts";
import { diagnoseFlink } from "./diagnosis.ts";
import { flinkCommand, masterdForFlink, provideMasterd } from "./host_control.ts";
import type { FlinkVerb } from "./local_control.ts";
import { type FlinkJob, isActive } from "./rest_api.ts";
import type { FlinkCollector, FlinkSnapshot, JobManagerSnapshot } from "./snapshot.ts";

export interface FlinkOperationOptions extends Operation {
  cluster: FlinkCollector;
  daemons: readonly FlinkDaemon[];
  /** The time in which the cluster must recover from each step. */
  timeoutMs: number;
  /** Whether to accept an unhealthy cluster, and jobs that may lose their state. */
  isForced: boolean;
}

export interface FlinkFailover {
  from: string;
  to: string;
  /** From the last answer of the old leader until all jobs ran again. */
  gapMs: number;
}

/** The cluster was changed, but has not recovered. Refusals exit with 1. */
const EXIT_NOT_COMPLETED = 75;
const MEASURING_INTERVAL_MS = 100;

/** Starts, stops and restarts the daemons of a Flink cluster. Failures are OperationErrors. */
export class FlinkOperations {
  readonly #options: FlinkOperationOptions;
  /** The jobs that must run again after each step. */
  #jobs: readonly FlinkJob[] = [];

  constructor(options: FlinkOperationOptions) {
    this.#options = options;
  }

  get unitOperation(): UnitOperation {
    const listHosts = () => distinctHosts(this.#options.daemons.map(({ host }) => host));
    return { ...this.#options, listHosts, commandOf: masterdForFlink };
  }

  /** Starts the daemons that are not running, and returns the exit code. */
  async start(prepareUnits = completeUnits): Promise<number> {
    const { daemons } = this.#options;
    const calls = new HostCalls(this.#options);
    await provideMasterd(daemons, calls, this.#options);
    await prepareUnits(this.unitOperation);
    await this.#call("start", daemons.filter(({ host }) => !calls.failureOf(host)), calls);
    calls.printSummary();
    return calls.exitCode;
  }

  /** Stops the TaskManagers last, because jobs can fail for good if a leader sees them go. Returns the exit code. */
  async stop(): Promise<number> {
    const { cluster, daemons } = this.#options;
    const leader = (await cluster.collect()).jobManagers.find(({ isPublished }) => isPublished);
    const leaderHost = daemons.find((daemon) => daemonName(daemon) === leader?.name)?.host;
    const { standbys = [], leaders = [], workers = [] } = Object.groupBy(
      daemons,
      ({ kind, host }) => {
        if (kind === "taskmanager") return "workers";
        return host.key === leaderHost?.key ? "leaders" : "standbys";
      },
    );
    const calls = new HostCalls(this.#options);
    await provideMasterd(daemons, calls, this.#options);
    for (const group of [standbys, leaders, workers]) await this.#call("stop-all", group, calls);
    calls.printSummary();
    return calls.exitCode;
  }

  /** Flink cannot resign, so the leader is restarted, after the standbys that are ahead of the target. */
  async failOver(verb: "terminate" | "kill", { to }: { to?: string } = {}): Promise<FlinkFailover> {
    const before = await this.#requireSafe();
    const leader = leaderOf(before);
    const standbys = before.jobManagers.filter(({ role }) => role === "standby");
    const target = standbys.find(({ name }) => to === undefined || isSameName(name, to));
    if (leader === undefined) throw refusal("No JobManager leads");
    if (target === undefined) {
      throw refusal(to ? `${to} is not a standby` : "There is no standby that could take over");
    }
    const ahead = standbys.filter((other) =>
      to && other !== target && (other.position ?? 0) < (target.position ?? Infinity)
    );
    const daemon = this.#supervised(leader);
    for (const other of ahead.map((standby) => this.#supervised(standby))) {
      await this.#restart("terminate", other);
    }
    const { after, gapMs } = await this.#replaceLeader(verb, { daemon, before });
    const { name } = leaderOf(after)!;
    if (to && name !== target.name) throw incomplete(`${name} leads instead of ${to}`);
    await this.#awaitReplaced(daemon, before);
    return { from: leader.name, to: name, gapMs };
  }

  /** Restarts the standbys, the leader, and then the TaskManagers, one at a time. */
  async rollingRestart(): Promise<void> {
    const { daemons, isForced, cluster: { flink: { values } } } = this.#options;
    const leader = leaderOf(await this.#requireSafe());
    const strategy = values.get("restart-strategy.type") ?? values.get("restart-strategy") ?? "";
    if (/^(?:none|off|disable)$/i.test(strategy) && this.#jobs.length > 0 && !isForced) {
      throw refusal(
        `With the restart strategy ${strategy}, jobs fail when a TaskManager stops (--force accepts that)`,
      );
    }
    const checks = new HostCalls(this.#options);
    await this.#call("check", daemons, checks);
    const usable = daemons.filter(({ host }) => !checks.failureOf(host));
    if (checks.exitCode !== 0) checks.printSummary();
    if (checks.exitCode !== 0 && (!isForced || usable.length === 0)) {
      throw refusal("Not all daemons can be restarted");
    }
    const rank = (daemon: FlinkDaemon) =>
      daemon.kind === "taskmanager" ? 2 : Number(daemonName(daemon) === leader?.name);
    for (const daemon of usable.toSorted((one, other) => rank(one) - rank(other))) {
      await this.#restart("restart", daemon);
    }
    this.#options.output.print(`Restarted ${usable.length} of ${daemons.length} daemons.`);
  }

  /** Watches during the call, because the moment of the signal on another host is not known. */
  async #replaceLeader(
    verb: FlinkVerb,
    { daemon, before }: { daemon: FlinkDaemon; before: FlinkSnapshot },
  ): Promise<{ after: FlinkSnapshot; gapMs: number }> {
    const failed = new AbortController();
    const calling = this.#require(verb, daemon).catch((error) => failed.abort(error));
    let servedAt = monotonicNow();
    try {
      const after = await this.#await((now) => {
        failed.signal.throwIfAborted();
        if (now.leader?.leaderSessionId !== before.leader?.leaderSessionId) {
          return this.#jobObstacle(now);
        }
        if (this.#jobObstacle(now) === undefined) servedAt = monotonicNow();
        return `${daemonName(daemon)} still leads`;
      }, MEASURING_INTERVAL_MS);
      return { after, gapMs: monotonicNow() - servedAt };
    } finally {
      await calling;
    }
  }

  async #requireSafe(): Promise<FlinkSnapshot> {
    const { cluster, isForced } = this.#options;
    const snapshot = await cluster.collect();
    this.#jobs =
      snapshot.jobs?.filter(({ state, tasks }) => state === "RUNNING" && tasks.running > 0) ?? [];
    const [obstacle] = diagnoseFlink(snapshot).obstacles;
    if (snapshot.election.kind !== "seen") {
      throw new OperationError(`${obstacle?.sentence}.`, { exitCode: 69 });
    }
    if (isForced) return snapshot;
    if (obstacle) throw refusal(`The cluster is not healthy: ${obstacle.sentence}`);
    for (const job of this.#jobs) {
      const hasCheckpoint = await cluster.restApi(leaderOf(snapshot)!).hasCheckpoint(job).catch(
        (error) => {
          throw refusal(`Cannot read the checkpoints of job ${job.name}: ${failureText(error)}`);
        },
      );
      if (!hasCheckpoint) {
        throw refusal(
          `Job ${job.name} has no checkpoint and would lose its state (switchover and rolling-restart accept that with --force)`,
        );
      }
    }
    return snapshot;
  }

  #supervised({ name, supervisor }: JobManagerSnapshot): FlinkDaemon {
    const daemon = this.#options.daemons.find((daemon) => daemonName(daemon) === name);
    if (daemon && supervisor) return daemon;
    throw refusal(
      `masterd start-cluster did not start JobManager ${name}, so nothing would restart it`,
    );
  }

  async #restart(verb: FlinkVerb, daemon: FlinkDaemon): Promise<void> {
    const before = await this.#options.cluster.collect();
    await this.#require(verb, daemon);
    await this.#awaitReplaced(daemon, before);
  }

  async #awaitReplaced(daemon: FlinkDaemon, before: FlinkSnapshot): Promise<void> {
    const name = daemonName(daemon);
    const readyPid = ({ jobManagers, taskManagers }: FlinkSnapshot) =>
      [
        ...jobManagers.filter(({ role }) => role === "leader" || role === "standby"),
        ...taskManagers.filter(({ state }) => state === "registered"),
      ].find((other) => other.name === name)?.supervisor?.pid;
    await this.#await((now) => {
      const obstacle = this.#options.isForced ? undefined : diagnoseFlink(now).obstacles[0];
      const isReplaced = readyPid(now) && readyPid(now) !== readyPid(before);
      return obstacle?.sentence ?? (isReplaced ? this.#jobObstacle(now) : `${name} is not ready`);
    });
  }

  #jobObstacle({ jobs }: FlinkSnapshot): string | undefined {
    if (jobs === undefined) return "No leader answers";
    for (const before of this.#jobs) {
      const job = jobs.find(({ id }) => id === before.id);
      if (job?.state === "FAILED" && !this.#options.isForced) {
        throw incomplete(`Job ${job.name} has failed`);
      }
      // The next leader will not know a job that has ended.
      if (job && !isActive(job)) this.#jobs = this.#jobs.filter((other) => other !== before);
      else if (
        job?.state !== "RUNNING" || job.tasks.running + job.tasks.finished < before.tasks.running
      ) {
        return `Job ${before.name} does not run again`;
      }
    }
  }

  async #await(
    obstacleOf: (snapshot: FlinkSnapshot) => string | undefined,
    intervalMs?: number,
  ): Promise<FlinkSnapshot> {
    const { cluster, timeoutMs, output } = this.#options;
    const last = await cluster.until((snapshot) => {
      const obstacle = obstacleOf(snapshot);
      output.progress(obstacle ? `waiting: ${obstacle}` : "");
      return obstacle === undefined;
    }, { timeoutMs, intervalMs });
    const obstacle = obstacleOf(last);
    if (obstacle) {
      throw incomplete(`The cluster has not recovered within ${timeoutMs / 1000} s: ${obstacle}`);
    }
    return last;
  }

  async #require(verb: FlinkVerb, daemon: FlinkDaemon): Promise<void> {
    const command = flinkCommand(verb, daemon, this.#options.installation);
    const failure = await callHost(command, this.#options);
    if (failure) {
      throw incomplete(
        `Cannot ${verb} ${daemonName(daemon)}: ${failure.reason.replace(/\.$/, "")}`,
      );
    }
  }

  #call(verb: FlinkVerb, daemons: readonly FlinkDaemon[], calls: HostCalls): Promise<void> {
    return calls.run(
      daemons.map((daemon) => flinkCommand(verb, daemon, this.#options.installation)),
    );
  }
}

/** The leader, if it answers. */
export function leaderOf({ jobManagers }: FlinkSnapshot): JobManagerSnapshot | undefined {
  return jobManagers.find(({ role }) => role === "leader");
}

function refusal(reason: string): OperationError {
  return new OperationError(`${reason}. Nothing was changed.`);
}

function incomplete(reason: string): OperationError {
  return new OperationError(`${reason}.`, { exitCode: EXIT_NOT_COMPLETED });
}
