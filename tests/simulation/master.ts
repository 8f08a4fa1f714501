import { Buffer } from "node:buffer";
import { delay } from "../../src/base/async/delay.ts";
import type { Configuration } from "../../src/config/configuration.ts";
import { leaderWaitMs } from "../../src/config/stop_needs.ts";
import { longestStopGrace } from "../../src/supervisor/lease_reserve.ts";
import { FailsafeMember } from "../../src/election/failsafe/member.ts";
import type { Leadership } from "../../src/election/leadership.ts";
import type { HighAvailabilityServices } from "../../src/coordination/services.ts";
import { openZooKeeperServices } from "../../src/coordination/zookeeper.ts";
import { createLogger, type Logger } from "../../src/base/log/logger.ts";
import type { Claims } from "../../src/master/claims/claims.ts";
import type { StartedCommand } from "../../src/master/leader_command.ts";
import type { ClusterMemory } from "../../src/master/memory/cluster_memory.ts";
import { takePartInElections } from "../../src/master/leader_lifecycle.ts";
import { followProgram } from "../../src/master/program/service.ts";
import type { ProgramFollower } from "../../src/election/program/follower.ts";
import type { AutomaticMoves } from "../../src/master/policy/automatic_moves.ts";
import type { OwnFitness } from "../../src/master/policy/own_fitness.ts";
import type { StateService } from "../../src/master/state/state_service.ts";
import type { VirtualIps } from "../../src/supervisor/virtual_ip/virtual_ips.ts";
import type { Watchdog } from "../../src/supervisor/watchdog/watchdog.ts";
import { MasterRole, type Term } from "../../src/master/role.ts";
import type { Route } from "../../src/net/http/server/router.ts";
import type { HostCheck } from "../../src/supervisor/health/host_check.ts";
import { isStateError } from "../../src/state/errors.ts";
import { StateStore } from "../../src/state/state_store.ts";
import { IPS, openVirtualIps } from "./addresses.ts";
import { startClaims } from "./claims.ts";
import type { Cluster } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import { openFitness, reviewAfterFailures } from "./fitness.ts";
import type { WatchedCommand } from "./guard_process.ts";
import { Command } from "./guards.ts";
import { Holder } from "./holder.ts";
import type { Election, Host } from "./host.ts";
import { openHostCheck } from "./host_checks.ts";
import { openMemory } from "./memory.ts";
import { Restarts } from "./restarts.ts";
import { openFollower } from "./stopped_program.ts";
import { openStateService } from "./storage.ts";
import { openWatchdog } from "./watchdog_device.ts";
import { SimulatedWeb } from "./web.ts";
import { Actor, type Clock } from "./world.ts";
import { LatestValue } from "../../src/base/async/latest_value.ts";

export const NAMESPACE = "/flink/simulated";
export const CLUSTER_ID = "/simulated";
export const PORT = 8081;
export const SHUTDOWN = { shutdownTimeoutMs: 30_000 };

/** One process of a master: the real client, election and life cycle of a leader, without sockets and child processes. */
export class Master {
  readonly actor: Actor;
  /** Its address; the host may get another one later. */
  readonly name: string;
  /** conf/masters, as last loaded. */
  configured: readonly string[] = [];
  /** Otherwise its host refuses connections after its end. */
  isPoweredOff = false;
  /** The routes of another program that has got its port after its end. */
  stranger: readonly Route[] | undefined;
  sessionId = 0n;
  /** As its file was at its start. */
  readonly election: Election;
  member: FailsafeMember | undefined;
  memory: ClusterMemory | undefined;
  services: HighAvailabilityServices | undefined;
  /** The latest ones. */
  leadership: Leadership | undefined;
  command: WatchedCommand | undefined;
  state: StateService | undefined;
  virtualIps: VirtualIps | undefined;
  program: ProgramFollower | undefined;
  check: HostCheck | undefined;
  claims: Claims | undefined;
  watchdog: Watchdog | undefined;
  /** The term of this master in which each host has last answered that it holds nothing. */
  readonly cleanAnswers = new Map<string, Term | undefined>();
  readonly fitness: OwnFitness;
  readonly moves: AutomaticMoves;
  readonly restarts: Restarts;
  /** Replaces `restarts` in a cluster with a shared disk. */
  readonly holder: Holder | undefined;
  readonly role = new MasterRole(() => {});
  readonly web: SimulatedWeb = new SimulatedWeb(this);
  readonly #stopping = new AbortController();
  readonly #logger: Logger;
  readonly #masterCount = new LatestValue(0);
  #alwaysConfigured: Set<string> | undefined;
  /** As in its session file. */
  #terms: readonly string[] = [];

  /** A foreign master only campaigns: it knows nothing of failsafe mode, claims, priorities and maintenance. */
  constructor(
    readonly cluster: Cluster,
    readonly host: Host,
    clock: Clock,
    readonly isForeign: boolean,
  ) {
    const name = this.name = host.name;
    this.actor = new Actor(cluster.world, host.node, clock);
    this.election = host.election ?? cluster.election;
    this.reload();
    const write = (line: string) => this.actor.log(line.slice(line.indexOf(" - ") + 3, -1));
    this.#logger = createLogger(name, { write });
    this.restarts = new Restarts(this, this.#logger);
    this.holder = cluster.settings.disk && new Holder(this, this.#logger);
    ({ fitness: this.fitness, moves: this.moves } = openFitness(this, this.#logger));
    this.actor.after(0, () => this.#run().catch((error) => this.#failed(error)));
  }

  get isLeading(): boolean {
    return this.command?.state.kind === "running" && this.isPublished;
  }

  get isPublished(): boolean {
    return this.role.phase.kind === "leading";
  }

  get isStopping(): boolean {
    return this.#stopping.signal.aborted && !this.actor.isDead;
  }

  get isCoolingDown(): boolean {
    return this.fitness.defects.some(({ reason }) => reason.startsWith("it gave up"));
  }

  /** The ZooKeeper server to which it is connected. */
  get server(): string | undefined {
    const connection = this.services?.connection.value;
    return connection?.kind === "connected" ? connection.server.split(":")[0] : undefined;
  }

  get stopGraceMs(): number {
    const { settings } = this.cluster;
    return Math.min(
      settings.reserveMs ?? settings.sessionTimeoutMs / 4,
      longestStopGrace(settings),
    );
  }

  get zookeeper(): Configuration["zookeeper"] {
    return {
      ...this.cluster.settings,
      quorum: SERVERS.join(),
      servers: [],
      root: "/flink",
      namespace: this.election.namespace,
      server: "auto",
      connectionTimeoutMs: 15_000,
      acl: "open",
      authorization: [],
      tolerateSuspendedConnections: true,
    };
  }

  /** Whether this address was in its conf/masters all the time. */
  knows(name: string): boolean {
    return this.#alwaysConfigured?.has(name) ?? false;
  }

  reload(): void {
    this.actor.after(0, () => {
      this.configured = [...this.cluster.configured];
      const names = new Set(this.configured);
      this.#alwaysConfigured = names.intersection(this.#alwaysConfigured ?? names);
      this.#masterCount.set(this.configured.length);
      this.memory?.refresh();
    });
  }

  stop(): void {
    this.actor.after(0, () => this.#stopping.abort());
  }

  powerOff(): void {
    if (!this.actor.isDead) this.host.kernel.remove(IPS);
    this.isPoweredOff = true;
    this.actor.isDead = true;
    this.command?.handle({ kind: "daemon-gone" });
  }

  /** The guard kills the command, and then closes the session. */
  kill(): void {
    const [{ network }, { ensemble }] = [this.cluster, this.election];
    const { isPoweredOff } = this;
    this.powerOff();
    this.isPoweredOff = isPoweredOff;
    const close = (): void =>
      network.stream(this.host.node, SERVERS[0]!, ensemble.actor)(() =>
        ensemble.release(this.sessionId, this.#terms)
      );
    if (this.holder) this.holder.afterCrash(close);
    else close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    this.actor.log(`started as ${this.name}${this.isForeign ? ", as a foreign master" : ""}`);
    const command = this.holder && await this.holder.open();
    const services = this.services = this.#openServices();
    const { cluster, fitness, moves, isForeign } = this;
    if (services.terms && cluster.settings.trustsExpiry) {
      services.terms.begin = () => Promise.resolve();
    }
    const logger = this.#logger;
    const check = this.check = !isForeign && cluster.settings.hasHostCheck
      ? openHostCheck(this, logger)
      : undefined;
    const state = this.state = this.#openState();
    const virtualIps = this.virtualIps = openVirtualIps(this, logger);
    const program = this.program = isForeign ? undefined : openFollower(this, logger);
    const claims = this.claims = isForeign ? undefined : await startClaims(this, logger);
    const watchdog = this.watchdog = cluster.settings.watchdog && await openWatchdog(this, logger);
    const running = [
      watchdog?.watch(signal),
      claims?.run(signal),
      check?.run(signal),
      moves.run(signal),
      check && reviewAfterFailures(check, moves, signal),
      // The check of files starts real processes.
      cluster.files ? undefined : state?.watch(signal),
      virtualIps?.watch(signal),
      program && followProgram(program, { source: services.zookeeper!, logger }, signal),
    ];
    for (const part of running) part?.catch((error) => signal.aborted || this.#failed(error));
    await takePartInElections({
      candidacy: { stopMs: () => watchdog?.reserveMs ?? this.stopGraceMs },
      services,
      claims,
      program,
      state,
      virtualIps,
      watchdog,
      fitness,
      moves,
      address: { host: this.name, webuiPort: PORT, rpcPort: 1 },
      role: this.role,
      observer: { elected: () => this.cluster.elected(this) },
      workers: { open() {}, close() {} },
      command: command ?? {
        standBy: () => new AsyncDisposableStack(),
        prepare() {},
        start: (leadership, options) =>
          this.restarts.start(
            leadership,
            options,
            (signal) => this.#startCommand(leadership, signal),
          ),
      },
      logger: this.#logger,
    }, signal).catch((error) => error === signal.reason || this.#failed(error));
    watchdog?.[Symbol.dispose]();
    if (claims) await claims[Symbol.asyncDispose]();
    if (command) await command[Symbol.asyncDispose]();
    await state?.[Symbol.asyncDispose]();
    await services[Symbol.asyncDispose]();
    this.actor.isDead = true;
  }

  #openState(): StateService | undefined {
    const { files, settings: { requiresState } } = this.cluster;
    if (files) return files.open(this, this.#logger);
    return requiresState ? openStateService(this, { required: ["jobs"] }, this.#logger) : undefined;
  }

  #openServices(): HighAvailabilityServices {
    const [{ settings }, { ensemble }] = [this.cluster, this.election];
    const member = this.member = this.isForeign ? undefined : new FailsafeMember({
      participant: `${this.name}:${PORT}`,
      hostId: this.host.id,
      cluster: this.election.namespace,
      isEnabled: settings.isFailsafe,
      sessionTimeoutMs: settings.sessionTimeoutMs,
      peers: this.cluster.peers.of(this),
      store: this.host.storeOf(this.actor),
      logger: this.#logger,
    });
    const gate = this.memory = member && !settings.isForgetful
      ? openMemory(this, this.#logger)
      : undefined;
    return openZooKeeperServices(
      { zookeeper: this.zookeeper },
      {
        logger: this.#logger,
        gate,
        startedAt: new Date(0),
        openSocket: ensemble.socketsFor(this.actor),
        onSession: ({ id }) => this.sessionId = id,
        onTerms: (paths) => this.#terms = paths,
        fitness: this.isForeign ? undefined : this.fitness,
        stop: member && { signal: this.#stopping.signal, waitMs: () => leaderWaitMs(SHUTDOWN) },
        master: member && { member, masterCount: this.#masterCount },
      },
    );
  }

  #startCommand(leadership: Leadership, signal: AbortSignal): StartedCommand {
    const { actor, cluster, stopGraceMs } = this;
    const { promise: end, resolve } = Promise.withResolvers<Awaited<StartedCommand["end"]>>();
    const onEnd = () => actor.after(1, () => resolve({}));
    const guard = new Actor(cluster.world, actor.name, actor.clock);
    const command = this.command = new Command(guard, leadership.epoch, onEnd);
    const renew = () => command.handle({ kind: "deadline", deadline: leadership.deadline() });
    const stop = () => command.handle({ kind: "stop", graceMs: stopGraceMs });
    const isRestart = this.leadership === leadership;
    this.leadership = leadership;
    command.handle({ kind: "run", limit: { deadline: leadership.deadline(), stopGraceMs } });
    if (command.isActive) cluster.commandStarted(this, { isRestart });
    const unsubscribe = leadership.onRenewal(renew);
    signal.addEventListener("abort", stop);
    void end.then(() => {
      unsubscribe();
      signal.removeEventListener("abort", stop);
    });
    if (signal.aborted) stop();
    if (!isRestart && !leadership.isForced && !cluster.settings.isStateless) {
      this.#useState(leadership).catch((error) => this.#failed(error));
    }
    return {
      ready: Promise.resolve(command.isActive),
      end,
      async [Symbol.asyncDispose]() {
        stop();
        await end;
      },
    };
  }

  /** Increments a counter in the state, which must never fall below what was acknowledged. */
  async #useState(leadership: Leadership): Promise<void> {
    const { cluster } = this;
    const { epoch, lost: signal } = leadership;
    while (!signal.aborted) {
      const { zk, path } = leadership.latchCheck!;
      await using store = new StateStore({
        zk,
        writeCheck: { path, epoch, lost: signal, isCaughtUp: true },
        namespace: this.election.namespace,
        storage: cluster.storage,
        historyLength: 1,
        logger: this.#logger,
      });
      try {
        const next = await readCounter(store, cluster.counterName, signal) + 1;
        await store.put(cluster.counterName, contentOf(next), { signal });
        cluster.counterWritten(next);
      } catch (error) {
        const isOutage = isStateError(error, "unavailable", "unknown-outcome", "not-leading");
        if (!isOutage && !signal.aborted && cluster.lostDataAt === undefined) throw error;
      }
      await delay(3 * cluster.settings.sessionTimeoutMs, { signal }).catch(() => {});
    }
  }

  #failed(error: unknown): void {
    this.cluster.world.violate(`${this.name} failed: ${error}`);
  }
}

async function readCounter(
  { reader }: StateStore,
  name: string,
  signal: AbortSignal,
): Promise<number> {
  try {
    const { content } = await reader.get(name, { signal });
    return Number(Buffer.concat(await Array.fromAsync(content)).toString());
  } catch (error) {
    if (isStateError(error, "not-found")) return 0;
    throw error;
  }
}

async function* contentOf(counter: number): AsyncGenerator<Uint8Array> {
  yield Buffer.from(String(counter));
}
