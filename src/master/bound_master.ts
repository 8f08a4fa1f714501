import { aborted } from "../base/async/abortable.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { followLeader } from "../coordination/leader_follower.ts";
import { announce } from "../os/lifetime.ts";
import { reportToServiceManager } from "../os/systemd/service_manager.ts";
import { Standing, type StandingOptions } from "./standing.ts";
import { statusLine } from "./status_line.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import {
  isHeld,
  type LeaderAddress,
  leaderAddress,
  type LeaderInformation,
} from "../election/leadership.ts";
import type { NodeStatus } from "../api/status.ts";
import { watchDeadline } from "../os/alarm.ts";
import type { Confinement } from "../supervisor/launch/confinement.ts";
import { HostWatch } from "./host_watch.ts";
import { takePartInElections } from "./leader_lifecycle.ts";
import type { MasterObserver } from "./master_observer.ts";
import type { CommandMemory } from "./metrics/command_memory.ts";
import { describeNode, StartTime } from "./node_status.ts";
import { Notifications } from "./notify/notifications.ts";
import { type Obstacle, watchProgram } from "./program_watch.ts";
import { MasterRole } from "./role.ts";
import { WorkerRegistry } from "./worker_registry.ts";
import type { MasterOptions } from "./options.ts";
import type { Components } from "./components.ts";

interface MasterParts extends MasterOptions, Pick<StandingOptions, "settings"> {
  address: LeaderAddress;
  member: FailsafeMember | undefined;
  observer: MasterObserver;
  workers: WorkerRegistry;
  confinement: Confinement;
  /** Measures the memory of the leader's command. */
  commandMemory: Pick<CommandMemory, "of">;
  notifications: Pick<Notifications, "problem">;
}

/** A master whose ports are bound: its status, and the services that it runs. */
export class BoundMaster {
  readonly address: LeaderAddress;
  readonly role: MasterRole;
  readonly standing: Standing;
  /** The leader that is published in ZooKeeper. */
  readonly leader = new LatestValue<LeaderInformation | undefined>(undefined);
  readonly #options: MasterParts;
  readonly #host: HostWatch;
  readonly #start = new StartTime();
  #components: Components | undefined;
  #electionProblem: string | undefined;
  #programProblem: Obstacle | undefined;

  constructor(options: MasterParts) {
    this.#options = options;
    this.address = options.address;
    this.#host = new HostWatch(options);
    this.role = new MasterRole(() => options.observer.roleChanged?.());
    const isFit = () =>
      this.#hostProblem() === undefined &&
      this.#components?.command?.state.value.kind !== "waiting";
    const isCommandDown = () => {
      const state = this.#components?.command?.state.value;
      if (state === undefined || state.kind === "running" && state.isReady) return false;
      // A command that keeps exiting, perhaps because of the host, could otherwise keep the leader here forever.
      return !("lastEnd" in state && state.lastEnd?.cause === "exit");
    };
    this.standing = new Standing({ ...options, role: this.role, isFit, isCommandDown });
  }

  get startedAt(): Date {
    return this.#start.at;
  }

  /** Undefined while this master is starting. */
  get components(): Components | undefined {
    return this.#components;
  }

  /** The status of this master, with all its workers or the first `maxWorkers`. */
  status({ maxWorkers }: { maxWorkers?: number } = {}): NodeStatus {
    const { configuration, workers, commandMemory } = this.#options;
    const { services, command, state } = this.#components ?? {};
    const cannotLead = this.#cannotLead();
    return describeNode({
      ...this.address,
      start: this.#start,
      clusterId: configuration.highAvailability.clusterId,
      role: this.role.state,
      leader: this.leader.value,
      connection: services?.connection.value ?? { kind: "connecting" },
      workers: workers.list({ limit: maxWorkers }),
      command: command?.status,
      program: configuration.jobmanager.command?.argv[0],
      virtualIps: configuration.service.virtualIps?.map(({ address }) => address),
      commandMemory: commandMemory.of(command?.state.value),
      state: state?.status ?? null,
      stateAccess: state?.access,
      virtualIpProblem: this.#components?.virtualIps?.problem,
      virtualIpConflicts: this.#components?.virtualIps?.conflicts,
      cannotLead,
      cannotLeadAdvice: [this.#obstacle, this.standing.checkFailure].find((one) =>
        one?.reason === cannotLead
      )?.advice,
      hostProblems: this.#host.problems,
      droppedLogLines: this.#options.log?.dropped,
      notifyProblem: this.#options.notifications.problem,
      unconfirmedLeader: this.#options.member?.unconfirmedLeader,
      standing: this.standing.status,
      hasHotStandby: configuration.jobmanager.command?.standby === "hot",
      startsAtBoot: this.#options.serviceManager?.startsAtBoot,
      rejectedWorkers: workers.rejectedCount,
    });
  }

  /** The status, and the number of all workers. */
  measure(options: { maxWorkers: number }): { status: NodeStatus; workersCount: number } {
    return { status: this.status(options), workersCount: this.#options.workers.size };
  }

  /** Runs all services of a master, until the signal aborts. */
  async serve(components: Components, signal: AbortSignal): Promise<void> {
    const { logger, ready, election, serviceManager, observer, workers } = this.#options;
    const { services, command, state, heartbeat } = components;
    const { address, role, leader } = this;
    const { connection, zookeeper } = services;
    const followed = { leader, connection, zookeeper, heartbeat, command: command?.state };
    const onProblem = (problem: string | undefined) => this.#electionProblem = problem;
    const candidate = {
      ...components,
      address,
      role,
      workers,
      observer,
      onProblem,
      logger,
      ...election,
    };
    this.#components = components;
    role.change({ kind: "started" });
    await runTogether([
      (signal) => takePartInElections(candidate, signal),
      (signal) => followLeader({ services, leader, logger }, signal),
      (signal) => observer.follow(followed, signal),
      (signal) => heartbeat?.follow(signal) ?? aborted(signal),
      (signal) => this.#watchDeadline(signal),
      (signal) => this.standing.run(signal),
      (signal) => workers.watch(signal),
      (signal) => state?.watch(signal) ?? aborted(signal),
      (signal) => components.virtualIps?.watch(signal) ?? aborted(signal),
      (signal) => components.program?.run(signal) ?? aborted(signal),
      (signal) => this.#watchProgram(signal),
      (signal) => this.#host.run(signal),
      (signal) => announce(ready, leaderAddress(address), signal),
      (signal) =>
        reportToServiceManager(serviceManager, {
          services,
          describe: () => statusLine(this.status()),
          isHealthy: () => this.#isHealthy(),
        }, signal),
    ], signal);
  }

  /** Reading the deadline ends an expired leadership. After a suspend of the host, its own timer is late. */
  async #watchDeadline(signal: AbortSignal): Promise<void> {
    await watchDeadline(() => {
      const { state } = this.role;
      return state.kind === "leading" ? state.leadership.deadline() : Infinity;
    }, signal);
  }

  #watchProgram(signal: AbortSignal): Promise<void> {
    const { settings, confinement: { user } } = this.#options;
    const onResult = (problem: Obstacle | undefined) => this.#programProblem = problem;
    return watchProgram(() => settings().configuration, { user, onResult }, signal);
  }

  /** Without a command or an address, a takeover needs no disk. */
  get #obstacle(): Obstacle | undefined {
    const { command, virtualIps } = this.#components ?? {};
    return ((command ?? virtualIps) && this.#host.obstacle) ?? this.#programProblem;
  }

  /** Why this standby could not take over, even with a connection to ZooKeeper. */
  #cannotLead(): string | undefined {
    if (this.role.name !== "standby") return undefined;
    const { services, command } = this.#components ?? {};
    return this.standing.problem ?? this.#obstacle?.reason ?? this.#electionProblem ??
      command?.problem ?? services?.leaseProblem ?? this.#options.member?.problem ??
      this.#hostProblem() ?? this.standing.checkFailure?.reason;
  }

  /** Why the command could not run here after an election. */
  #hostProblem(): string | undefined {
    const { state, virtualIps } = this.#components ?? {};
    // Without required entries or files, a leader runs its command although the state is degraded.
    const { required, files } = this.#options.configuration.state;
    const needsState = (required.length > 0 || files !== undefined) && state?.access?.isNeeded;
    const { kind, problem } = state?.access?.files ?? {};
    const filesProblem = kind === "unrestorable" ? problem : undefined;
    return this.#obstacle?.reason ??
      virtualIps?.fatalProblem ?? filesProblem ?? (needsState ? state?.access?.problem : undefined);
  }

  /** After the deadline, leadership must be reported lost; otherwise, this process is not working correctly. */
  #isHealthy(): boolean {
    const { state } = this.role;
    if (state.kind !== "leading") return true;
    return state.leadership.lost.aborted || isHeld(state.leadership);
  }
}
