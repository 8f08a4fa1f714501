import { aborted } from "../base/async/abortable.ts";
import { LatestValue } from "../base/async/latest_value.ts";
import { runTogether } from "../base/async/run_together.ts";
import { followLeader } from "../coordination/leader_follower.ts";
import { announce } from "../os/lifetime.ts";
import { reportToServiceManager } from "../os/systemd/service_manager.ts";
import { isProgramUnlocked } from "../os/locked_program.ts";
import { hidesProcesses } from "../os/processes.ts";
import { ServiceWitness } from "./service_witness.ts";
import { OwnFitness } from "./policy/own_fitness.ts";
import { takeoverRefusal } from "./takeover_refusal.ts";
import { statusLine } from "./status_line.ts";
import { programOf } from "../config/sections/leader_command.ts";
import { nameOf } from "../net/virtual_ip.ts";
import type { FailsafeMember } from "../election/failsafe/member.ts";
import {
  isHeld,
  type LeaderAddress,
  leaderAddress,
  type LeaderInformation,
} from "../election/leadership.ts";
import { awaitsNewCommand, type ConfigurationReport } from "../api/configuration_report.ts";
import type { NodeStatus } from "../api/status.ts";
import { watchDeadline } from "../os/alarm.ts";
import type { Confinement } from "../supervisor/launch/confinement.ts";
import { HostWatch } from "./host_watch.ts";
import { takePartInElections } from "./leader_lifecycle.ts";
import type { MasterObserver } from "./master_observer.ts";
import type { CommandMemory } from "./metrics/command_memory.ts";
import { describeNode, StartTime } from "./node_status.ts";
import { Notifications } from "./notify/notifications.ts";
import { watchProgram } from "./program_watch.ts";
import { MasterRole } from "./role.ts";
import { WorkerRegistry } from "./worker_registry.ts";
import type { MasterOptions } from "./options.ts";
import type { Components } from "./components.ts";
import { HostCheck, type HostCheckSettings } from "../supervisor/health/host_check.ts";
import type { AutomaticMoves } from "./policy/automatic_moves.ts";
import { masterEnvironment } from "./command_environment.ts";
import { defectsOf, type DefectText, isCommandReady, type Reports } from "./policy/defects.ts";
import { moveSettings, openMoves, type Placed } from "./policy/open_moves.ts";

interface MasterParts extends MasterOptions, Placed {
  member: FailsafeMember | undefined;
  observer: MasterObserver;
  workers: WorkerRegistry;
  confinement: Confinement;
}

/** Parts that ask the master for its status, and add to it. */
interface Reporters {
  /** Measures the memory of the leader's command. */
  commandMemory: Pick<CommandMemory, "of">;
  notifications: Pick<Notifications, "problem">;
}

/** A master whose ports are bound: its status, and the services that it runs. */
export class BoundMaster {
  readonly address: LeaderAddress;
  readonly role: MasterRole;
  readonly fitness: OwnFitness;
  /** The leader that is published in ZooKeeper. */
  readonly leader = new LatestValue<LeaderInformation | undefined>(undefined);
  readonly witness: ServiceWitness = new ServiceWitness(() =>
    this.#components?.virtualIps?.allMissingSince
  );
  readonly #hidesProcesses = hidesProcesses();
  readonly #options: MasterParts;
  readonly #host: HostWatch;
  readonly #check: HostCheck;
  readonly #moves: AutomaticMoves;
  readonly #start = new StartTime();
  #components: Components | undefined;
  #reporters: Reporters | undefined;
  #programDefect: DefectText | undefined;
  /** A command may create its own files, so a check from before its start says nothing about a leader. */
  #wasCheckedAsLeader = false;

  constructor(options: MasterParts) {
    this.#options = options;
    this.address = options.address;
    this.#host = new HostWatch(options);
    this.role = new MasterRole(() => options.observer.roleChanged?.());
    const { configuration: { highAvailability, jobmanager, confDir }, logger } = options;
    this.#check = new HostCheck({
      settings: () => this.#checkSettings,
      environment: () => masterEnvironment(options.address, confDir),
      logger,
    });
    this.fitness = new OwnFitness({
      settings: () => moveSettings(options),
      defects: () => defectsOf(this.#reports),
      command: () => this.#components?.command,
      nextStart: () => this.#components?.program?.nextStart,
      usesModule: highAvailability.mode.kind === "module",
      logger,
    });
    this.#moves = openMoves(options, {
      role: this.role,
      fitness: this.fitness,
      isCommandReady: programOf(jobmanager.command) === undefined
        ? undefined
        : () => isCommandReady(this.#components?.command?.state.value),
      saveFiles: (signal) => this.#components?.state?.saveFiles(signal),
      retest: (signal) =>
        Promise.all([this.#check.retest(signal), this.#components?.virtualIps?.retest()]),
      logger,
    });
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
    const { configuration, workers } = this.#options;
    const { services, command, state } = this.#components ?? {};
    const standbyDefect = this.#standbyDefect;
    const hostCheck = this.#check.status.value;
    return describeNode({
      ...this.address,
      start: this.#start,
      clusterId: configuration.highAvailability.clusterId,
      role: this.role.phase,
      leader: this.leader.value,
      connection: services?.connection.value ?? { kind: "connecting" },
      workers: workers.list({ limit: maxWorkers }),
      command: command?.status,
      program: programOf(configuration.jobmanager.command),
      virtualIps: configuration.service.virtualIps?.map(nameOf),
      commandMemory: this.#reporters?.commandMemory.of(command?.state.value),
      state: state?.status ?? null,
      stateAccess: state?.access,
      unsavedChanges: state?.unsavedChanges,
      isUnlocked: isProgramUnlocked(),
      virtualIpProblem: this.#components?.virtualIps?.problem,
      virtualIpConflicts: this.#components?.virtualIps?.conflicts,
      missingVirtualIps: this.#components?.virtualIps?.missing,
      lastService: this.witness.lastService,
      hidesProcesses: this.#hidesProcesses,
      execChecks: {
        ready: command?.settings.ready?.kind === "command",
        host: this.#checkSettings?.target.kind === "command",
      },
      refusesTakeover: takeoverRefusal(configuration, {
        host: this.address.host,
        fitness: this.fitness,
        isStopped: command?.switch.isStopped,
      }) !== undefined,
      possibleLeader: this.#options.member?.possibleLeader,
      cannotLead: standbyDefect?.reason,
      cannotLeadAdvice: standbyDefect?.advice,
      hostProblems: this.#host.problems,
      droppedLogLines: this.#options.log?.dropped,
      validationProblem: this.#components?.validation?.failure?.problem,
      notifyProblem: this.#reporters?.notifications.problem,
      unconfirmedLeader: this.#options.member?.unconfirmedLeader,
      policy: { ...this.fitness.status, ...this.#moves.status, ...(hostCheck && { hostCheck }) },
      hasHotStandby: configuration.jobmanager.command?.standby === "hot",
      startsAtBoot: this.#options.serviceManager?.startsAtBoot,
      unitMismatch: this.#options.serviceManager?.unitMismatch,
      hasOutdatedUnit: this.#options.serviceManager?.hasOutdatedUnit,
      rejectedWorkers: workers.rejectedCount,
    });
  }

  /** Adds a file that this leader needs to start its command again. A standby reports that as `cannotLead`. */
  withMissingFile(report: ConfigurationReport | undefined): ConfigurationReport | undefined {
    const isLeader = this.#wasCheckedAsLeader && this.role.name === "leader";
    if (!report || !isLeader || !this.#programDefect || awaitsNewCommand(report)) return report;
    return { ...report, unusable: [...report.unusable ?? [], this.#programDefect.reason] };
  }

  /** The status, and the number of all workers. */
  measure(options: { maxWorkers: number }): { status: NodeStatus; workersCount: number } {
    return { status: this.status(options), workersCount: this.#options.workers.size };
  }

  /** Runs all services of a master, until the signal aborts. */
  async serve(components: Components, reporters: Reporters, signal: AbortSignal): Promise<void> {
    const { logger, ready, election, serviceManager, observer, workers } = this.#options;
    const { services, command, state, heartbeat } = components;
    const { address, role, leader } = this;
    const { connection, zookeeper } = services;
    const evidence = [this.#check, components.virtualIps].flatMap((part) => part?.evidence ?? []);
    const followed = {
      leader,
      connection,
      zookeeper,
      heartbeat,
      command: command?.state,
      evidence,
    };
    const candidate = {
      ...components,
      address,
      role,
      workers,
      observer,
      fitness: this.fitness,
      moves: this.#moves,
      logger,
      ...election,
    };
    this.#components = components;
    this.#reporters = reporters;
    role.enter({ kind: "standby" });
    await runTogether([
      (signal) => takePartInElections(candidate, signal),
      (signal) => followLeader({ services, leader, logger }, signal),
      (signal) => observer.follow(followed, signal),
      (signal) => heartbeat?.follow(signal) ?? aborted(signal),
      (signal) => this.#watchDeadline(signal),
      (signal) => this.#check.run(signal),
      (signal) => this.#moveAfterFailedChecks(signal),
      (signal) => this.#moves.run(signal),
      (signal) => workers.watch(signal),
      (signal) => state?.watch(signal) ?? aborted(signal),
      (signal) => components.virtualIps?.watch(signal) ?? aborted(signal),
      (signal) => components.watchdog?.watch(signal) ?? aborted(signal),
      (signal) => components.program?.run(signal) ?? aborted(signal),
      (signal) => components.validation?.watch(signal) ?? aborted(signal),
      (signal) => this.#watchProgram(signal),
      (signal) => this.#host.run(signal),
      (signal) => announce(ready, leaderAddress(address), signal),
      (signal) =>
        reportToServiceManager(serviceManager, {
          services,
          describe: () => statusLine(this.status()),
          isHealthy: () => this.#isHealthy(),
          serving: this.#options.member?.forced,
        }, signal),
    ], signal);
  }

  /** Reading the deadline ends an expired leadership. After a suspend of the host, its own timer is late. */
  async #watchDeadline(signal: AbortSignal): Promise<void> {
    await watchDeadline(() => this.role.term?.leadership.deadline() ?? Infinity, signal);
  }

  /** Saves the time until the next regular decision. */
  async #moveAfterFailedChecks(signal: AbortSignal): Promise<void> {
    for await (const status of this.#check.status.changes({ signal })) {
      if (status?.kind === "failing") await this.#moves.review();
    }
  }

  #watchProgram(signal: AbortSignal): Promise<void> {
    const { settings, confinement: { user } } = this.#options;
    const onResult = (problem: DefectText | undefined) => {
      this.#programDefect = problem;
      this.#wasCheckedAsLeader = this.role.name === "leader";
    };
    return watchProgram(() => settings().configuration, { user, onResult }, signal);
  }

  get #checkSettings(): HostCheckSettings | undefined {
    const { settings, confinement } = this.#options;
    const { hostCheck } = settings().configuration;
    if (hostCheck?.target.kind !== "command") return hostCheck;
    return { ...hostCheck, target: { ...hostCheck.target, confinement } };
  }

  get #reports(): Reports {
    const { services, command, virtualIps, watchdog, state } = this.#components ?? {};
    return {
      isElected: this.role.term !== undefined,
      command: command?.report,
      hostCheck: this.#check.status.value,
      address: virtualIps?.defect,
      watchdog: watchdog?.problem,
      // Without a command, an address or a watchdog, a takeover needs no disk.
      runDirectory: (command ?? virtualIps ?? watchdog) && this.#host.defect,
      requiredFile: this.#programDefect,
      storage: state?.defect,
      lease: services?.leaseProblem,
    };
  }

  /** Why this standby is not ready, apart from its connection. Failsafe mode can hold back a master that is fit. */
  get #standbyDefect(): Partial<DefectText> | undefined {
    if (this.role.name !== "standby") return undefined;
    const { worst } = this.fitness;
    return worst && worst.level !== "recovering"
      ? worst
      : { reason: this.#options.member?.problem };
  }

  /** After the deadline, leadership must be reported lost; otherwise, this process is not working correctly. */
  #isHealthy(): boolean {
    const { leadership } = this.role.term ?? {};
    return leadership === undefined || leadership.lost.aborted || isHeld(leadership);
  }
}
