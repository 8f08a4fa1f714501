import { EXIT_PROCESSES_LEFT } from "../base/exit_codes.ts";
import { poll } from "../base/async/delay.ts";
import { type MasterRole, nameOf } from "../diagnosis/snapshot.ts";
import type { Maintenance } from "../election/maintenance.ts";
import type { ClusterDaemons } from "./cluster_control.ts";
import type { ClusterMonitor, EnsembleState } from "./cluster_monitor.ts";
import { OperationError } from "./errors.ts";
import {
  type ConfiguredDaemon,
  distinctHosts,
  type Host,
  type MasterDaemon,
  type ServerDaemon,
} from "./host.ts";
import { callHost, HostCalls } from "./host_calls.ts";
import { checkInstallation, daemonCommand, type Operation } from "./installation.ts";
import { isInMaintenance } from "./maintenance.ts";
import type { HostFailure } from "./ssh.ts";
import { scriptPath } from "../os/own_program.ts";
import { FORCE_RISKS } from "../base/text/force_risks.ts";

/** How daemons are restarted on their hosts. */
export interface Restarter {
  /** Fails if the host could not start its daemons again. */
  check(host: Host): Promise<HostFailure | undefined>;
  restart(daemon: ConfiguredDaemon): Promise<HostFailure | undefined>;
}

/** What to restart. */
export interface RestartPlan extends ClusterDaemons {
  /** Restarts an unhealthy cluster, without the daemons that are unavailable. */
  readonly isForced: boolean;
  readonly skipsValidation?: boolean;
  /** The restarted masters will require a token that the running workers do not send. */
  readonly hasWorkersFirst?: boolean;
  /** Restarts only these. The other daemons of the plan must be healthy all the same. */
  readonly only?: readonly ConfiguredDaemon[];
  /** The time for a cluster that has just been changed to become healthy. */
  readonly settleMs?: number;
  /** The time for each daemon to recover. */
  readonly timeoutMs: number;
}

export interface RollingRestartOptions extends RestartPlan, Omit<Operation, "installation"> {
  readonly cluster: ClusterMonitor;
  readonly restarter: Restarter;
}

const POLL_INTERVAL_MS = 200;

/** Restarts daemons with the scripts in bin. */
export function scriptRestarter(operation: Operation): Restarter {
  const call = (verb: "start" | "stop", daemon: ConfiguredDaemon) =>
    callHost(daemonCommand(verb, daemon, operation.installation), operation);
  return {
    check: (host) => checkInstallation(host, operation),
    async restart(daemon) {
      const failure = await call("stop", daemon);
      // With this code the daemon has stopped, and only its start repeats the failed hook.
      if (failure && failure.exitCode !== EXIT_PROCESSES_LEFT) return failure;
      return await call("start", daemon);
    },
  };
}

/** Restarts the daemons of a cluster one at a time. Each step throws an OperationError at the first failure. */
export class RollingRestart {
  readonly #options: RollingRestartOptions;
  readonly #hostChecks: HostCalls;
  readonly #restarted: ConfiguredDaemon[] = [];
  #maintenance: readonly Maintenance[] = [];
  /** The daemon that may be stopped. */
  #current: ConfiguredDaemon | undefined;

  constructor(options: RollingRestartOptions) {
    this.#options = options;
    this.#hostChecks = new HostCalls(options);
  }

  /** The daemons that were restarted or may have been stopped, in this order. */
  get touched(): ConfiguredDaemon[] {
    return [...this.#restarted, ...(this.#current ? [this.#current] : [])];
  }

  /** Checks that the restart can be completed, and changes nothing but cool-downs. */
  async check(): Promise<void> {
    const { isForced, masters, workers, servers, cluster } = this.#options;
    this.#maintenance = await cluster.maintenance();
    if (!isForced && this.#selected([...masters, ...workers]).length > 0) {
      await this.#checkMasters();
    }
    if (!isForced && servers !== undefined) await this.#checkServers(servers);
    await this.#checkHosts();
    if (this.#options.skipsValidation || this.#selected(masters).length === 0) return;
    this.#rejectProblems(
      await cluster.validate(),
      "No daemon was restarted, because the program might not start again. Fix the cause, or use --no-validate.",
    );
  }

  async run(): Promise<void> {
    const { servers, hasWorkersFirst, cluster, output } = this.#options;
    await using _mark = await cluster.markOperation({ restartsServers: servers !== undefined });
    if (servers !== undefined) await this.#restartServers(servers);
    await using _ = await cluster.suspendFailback();
    if (hasWorkersFirst) await this.#restartWorkers();
    await this.#restartMasters();
    if (!hasWorkersFirst) await this.#restartWorkers();
    output.print(`Restarted: ${this.#restarted.length} daemons.`);
  }

  /** After `run()` has failed or was interrupted: prints the leader, the restarted daemons, and how to continue. */
  async printProgress(): Promise<void> {
    const { masters, servers, cluster, output } = this.#options;
    const leader = masters[(await cluster.roles()).indexOf("leader")];
    const restarted = this.#restarted.map(daemonName).join(", ") || "nothing";
    const stopped = this.#current ? ` Possibly stopped: ${daemonName(this.#current)}.` : "";
    output.printError(
      `Leader: ${leader ? addressOf(leader) : "unknown"}. Restarted: ${restarted}.${stopped}`,
    );
    const scripts = [...servers ? ["start-zookeeper-quorum.sh"] : [], "start-cluster.sh"]
      .map((name) => scriptPath(name)).join(" and ");
    output.printError(
      `To continue, start stopped daemons with ${scripts}, then repeat the rolling restart.`,
    );
  }

  /**
   * Restarts the daemons that a failed restart has touched, in a cluster that may be unhealthy. It continues after
   * failures, but gives up neither the leader nor the quorum. Returns the daemons that were not restarted.
   */
  async recover(touched: readonly ConfiguredDaemon[]): Promise<ConfiguredDaemon[]> {
    const { masters, cluster, output } = this.#options;
    const leader = masters[(await cluster.roles()).indexOf("leader")];
    const rank = (daemon: ConfiguredDaemon) =>
      ["server", "master", "leader", "worker"].indexOf(daemon === leader ? "leader" : daemon.kind);
    // Reversed, because the last one is probably down.
    for (const daemon of touched.toReversed().sort((a, b) => rank(a) - rank(b))) {
      try {
        if (daemon.kind === "server") await this.#recoverServer(daemon);
        else if (daemon.kind === "master") await this.#recoverMaster(daemon);
        else await this.#restart(daemon);
        this.#finish(daemon);
      } catch (error) {
        if (!(error instanceof OperationError)) throw error;
        output.printError(`[ERROR] ${error.message}`);
      }
    }
    return touched.filter((daemon) => !this.#restarted.includes(daemon));
  }

  async #recoverServer(server: ServerDaemon): Promise<void> {
    const { servers = [], cluster } = this.#options;
    const ensemble = await cluster.ensemble();
    if (ensemble.servers.get(server.id)?.isServing) {
      this.#rejectProblems(
        ensembleProblems(ensemble, servers),
        `The quorum may need ${daemonName(server)}.`,
      );
    }
    await this.#restart(server);
    await this.#until(
      `${daemonName(server)} did not recover`,
      async () => ensembleProblems(await cluster.ensemble(), [server]).length === 0,
    );
  }

  async #recoverMaster(master: MasterDaemon): Promise<void> {
    const hasOthers = this.#options.masters.length > 1;
    if (hasOthers && await this.#settledRole(master) === "leader") await this.#switchOver(master);
    await this.#restart(master);
    await this.#untilActive(master);
  }

  async #checkMasters(): Promise<void> {
    const { masters, settleMs } = this.#options;
    if (this.#selected(masters).length > 0 && this.#inService(masters).length < 2) {
      const others = masters.length > 1 ? " that is not in maintenance" : "";
      throw new OperationError(
        `There is only one master${others}, so the cluster has no leader while it restarts. ` +
          `Use --force to restart it, which also risks ${FORCE_RISKS}.`,
      );
    }
    // The restart may be the repair, and would end them anyway.
    await this.#options.cluster.endCoolDowns();
    this.#rejectProblems(
      await this.#options.cluster.problems(settleMs),
      "The cluster is not healthy. Fix it first (masterd doctor says how; masterd start-cluster starts stopped daemons), " +
        `or use --force, which risks an outage, ${FORCE_RISKS}.`,
    );
  }

  async #checkServers(servers: readonly ServerDaemon[]): Promise<void> {
    if (servers.length < 2) {
      throw new OperationError(
        "There is only one ZooKeeper server, so ZooKeeper is down while it restarts. " +
          `Use --force to restart it, which also risks ${FORCE_RISKS}.`,
      );
    }
    this.#rejectProblems(
      ensembleProblems(await this.#options.cluster.ensemble(), servers),
      "Not all ZooKeeper servers are serving. Fix this first (masterd start-zookeeper-quorum), " +
        `or use --force, which risks an outage, ${FORCE_RISKS}.`,
    );
    const risk = await this.#options.cluster.closedPortRisk?.(servers);
    this.#rejectProblems(
      risk ? [risk] : [],
      `No daemon was restarted. Open that in the firewall, or use --force, which risks an outage, ${FORCE_RISKS}.`,
    );
  }

  /** A forced restart skips unreachable hosts, but stops no daemons on a host that could not start them again. */
  async #checkHosts(): Promise<void> {
    const { masters, workers, servers = [], isForced, restarter } = this.#options;
    const checks = this.#hostChecks;
    const hosts = distinctHosts(
      this.#inService(this.#selected([...masters, ...workers, ...servers])).map(({ host }) => host),
    );
    await checks.forEach(hosts, (host) => restarter.check(host));
    if (checks.exitCode === 0) return;
    checks.printSummary();
    const failures = hosts.flatMap((host) => checks.failureOf(host) ?? []);
    if (isForced && failures.every(({ isUnreachable }) => isUnreachable)) return;
    throw new OperationError("No daemon was restarted, because not all hosts are ready.", {
      exitCode: checks.exitCode,
    });
  }

  /** Followers first. The states are read again before each step, because each restart can change the leader. */
  async #restartServers(servers: readonly ServerDaemon[]): Promise<void> {
    const { cluster, isForced } = this.#options;
    const { servers: initial } = await cluster.ensemble();
    let remaining = this.#selected(servers).filter((server) => {
      const { name = "unknown", isServing = false } = initial.get(server.id) ?? {};
      return !this.#skip(server, { state: name, isAvailable: isServing });
    });
    while (remaining.length > 0) {
      const { hasQuorum, servers: states } = await cluster.ensemble();
      if (!hasQuorum && !isForced) {
        throw new OperationError("The ZooKeeper servers have no quorum.");
      }
      const next = remaining.find(({ id }) => states.get(id)?.name !== "leader") ?? remaining[0]!;
      await this.#restart(next, states.get(next.id)?.name);
      await this.#until(
        `${daemonName(next)} did not recover`,
        async () =>
          ensembleProblems(await cluster.ensemble(), isForced ? [next] : servers).length === 0,
      );
      this.#finish(next);
      remaining = remaining.filter((server) => server !== next);
    }
  }

  /** Standbys first, then the leader after a switchover. The roles are read again before each step. */
  async #restartMasters(): Promise<void> {
    const { masters, cluster } = this.#options;
    let roles = await cluster.roles();
    const roleOf = (master: MasterDaemon) => roles[masters.indexOf(master)];
    let remaining = this.#selected(masters).filter((master) =>
      !this.#skip(master, {
        state: roleOf(master) ?? "unknown",
        isAvailable: isActive(roleOf(master)),
      })
    );
    for (let switchovers = 0; remaining.length > 0;) {
      const next = await this.#until(
        "None of the remaining masters became leader or standby",
        async () => {
          roles = await cluster.roles();
          return remaining.find((master) => roleOf(master) === "standby") ??
            remaining.find((master) => roleOf(master) === "leader");
        },
      );
      const mayStop = roleOf(next) === "standby" ||
        this.#options.isForced && !this.#inService(masters).map(roleOf).includes("standby");
      if (mayStop) {
        await this.#restartMaster(next, roleOf(next));
        remaining = remaining.filter((master) => master !== next);
      } else if (++switchovers <= masters.length) await this.#switchOver(next);
      else {
        throw new OperationError(
          "Leadership keeps returning to masters that are not restarted yet.",
        );
      }
    }
  }

  async #restartMaster(master: MasterDaemon, role: MasterRole | undefined): Promise<void> {
    await this.#restart(master, role);
    await this.#untilActive(master);
    this.#finish(master);
    await this.#untilHealthy(master);
  }

  async #untilActive(master: MasterDaemon): Promise<void> {
    await this.#until(
      `${daemonName(master)} did not become leader or standby in a cluster with one leader`,
      async () => isActive(await this.#settledRole(master)),
    );
  }

  async #switchOver(leader: MasterDaemon): Promise<void> {
    const { cluster, timeoutMs, isForced, skipsValidation, output } = this.#options;
    output.print(`Handing leadership over from ${addressOf(leader)}.`);
    const { isDone, message } = await cluster.switchOver(timeoutMs, { isForced, skipsValidation });
    this.#rejectProblems(isDone ? [] : [message], "The switchover failed.");
    output.print(message);
    await this.#until(
      "No other master became the only leader",
      async () => await this.#settledRole(leader) === "standby",
    );
  }

  /** The role of a master, if there is exactly one leader. */
  async #settledRole(master: MasterDaemon): Promise<MasterRole | undefined> {
    const roles = await this.#options.cluster.roles();
    const hasOneLeader = roles.filter((role) => role === "leader").length === 1;
    return hasOneLeader ? roles[this.#options.masters.indexOf(master)] : undefined;
  }

  async #restartWorkers(): Promise<void> {
    for (const worker of this.#selected(this.#options.workers)) {
      if (this.#skip(worker, { isAvailable: true })) continue;
      await this.#restart(worker);
      this.#finish(worker);
      await this.#untilHealthy(worker);
    }
  }

  #selected<Daemon extends ConfiguredDaemon>(daemons: readonly Daemon[]): Daemon[] {
    const names = this.#options.only?.map(daemonName);
    return daemons.filter((daemon) => names?.includes(daemonName(daemon)) ?? true);
  }

  #inService<Daemon extends ConfiguredDaemon>(daemons: readonly Daemon[]): Daemon[] {
    return daemons.filter((daemon) => !isInMaintenance(daemon, this.#maintenance));
  }

  /** Says so and returns true if the daemon is in maintenance, or a forced restart leaves it out. */
  #skip(
    daemon: ConfiguredDaemon,
    { state, isAvailable }: { state?: string; isAvailable: boolean },
  ): boolean {
    const { isForced, output } = this.#options;
    if (isInMaintenance(daemon, this.#maintenance)) {
      output.print(`Skipped: ${daemonName(daemon)} (in maintenance).`);
      return true;
    }
    if (!isForced || isAvailable && !this.#hostChecks.failureOf(daemon.host)) return false;
    output.printError(`[WARN] Skipped: ${daemonName(daemon)}${state ? ` (${state})` : ""}.`);
    return true;
  }

  async #restart(daemon: ConfiguredDaemon, state?: string): Promise<void> {
    const { restarter, output, signal } = this.#options;
    signal.throwIfAborted();
    this.#current = daemon;
    output.print(`Restarting ${daemonName(daemon)}${state ? ` (${state})` : ""}.`);
    const failure = await restarter.restart(daemon);
    if (failure === undefined) return;
    output.printError(`${daemon.host.name}: ${failure.reason}`);
    throw new OperationError(`Failed to restart ${daemonName(daemon)}.`, {
      exitCode: failure.exitCode,
    });
  }

  #finish(daemon: ConfiguredDaemon): void {
    this.#restarted.push(daemon);
    this.#current = undefined;
  }

  async #untilHealthy(restarted: ConfiguredDaemon): Promise<void> {
    const { cluster, isForced, timeoutMs } = this.#options;
    if (isForced) return;
    this.#rejectProblems(
      await cluster.problems(timeoutMs),
      `The cluster is not healthy ${timeoutMs / 1000} seconds after the restart of ${
        daemonName(restarted)
      }.`,
    );
  }

  async #until<T>(failure: string, read: () => Promise<T | false | undefined>): Promise<T> {
    const { cluster, timeoutMs, signal } = this.#options;
    await using clock = cluster.openClock?.();
    const value = await poll(read, Boolean, {
      timeoutMs,
      now: clock?.now,
      intervalMs: POLL_INTERVAL_MS,
      signal,
    });
    if (!value) throw new OperationError(`${failure} within ${timeoutMs / 1000} seconds.`);
    return value;
  }

  #rejectProblems(problems: readonly string[], message: string): void {
    for (const problem of problems) this.#options.output.printError(`masterd: ${problem}`);
    if (problems.length > 0) throw new OperationError(message);
  }
}

/** `master host1:8081`, `worker 1 on host1` or `ZooKeeper server 1 on host1`. */
export function daemonName(daemon: ConfiguredDaemon): string {
  switch (daemon.kind) {
    case "master":
      return `master ${addressOf(daemon)}`;
    case "worker":
      return `worker ${daemon.instance + 1} on ${daemon.host.name}`;
    case "server":
      return `ZooKeeper server ${daemon.id} on ${daemon.host.name}`;
  }
}

function addressOf({ host, port }: MasterDaemon): string {
  return nameOf({ host: host.name, port });
}

function isActive(role: MasterRole | undefined): boolean {
  return role === "leader" || role === "standby";
}

export function ensembleProblems(
  { hasQuorum, servers }: EnsembleState,
  required: readonly ServerDaemon[],
): string[] {
  const problems = required.filter(({ id }) => !servers.get(id)?.isServing)
    .map((server) => `${daemonName(server)} is ${servers.get(server.id)?.name ?? "unknown"}`);
  return hasQuorum ? problems : [...problems, "ZooKeeper has no quorum"];
}
