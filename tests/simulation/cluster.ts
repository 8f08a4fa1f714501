import { connect, OPEN_ACL, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { CONNECT_TIMEOUT_MS } from "../../src/coordination/command_session.ts";
import { abandonAfter } from "../../src/base/async/abortable.ts";
import { resetRecord } from "../../src/election/failsafe/record.ts";
import { electionLayout } from "../../src/election/layout.ts";
import type { LeaseTerms } from "../../src/election/lease.ts";
import {
  enterMaintenance,
  leaveMaintenance,
  type MaintenanceOptions,
  readMaintenanceState,
} from "../../src/election/maintenance_change.ts";
import { pauseFailovers, resumeFailovers } from "../../src/election/pause_failovers.ts";
import {
  isUnanswered,
  prepareSwitchover,
  switchOver,
} from "../../src/election/switchover/switch_over.ts";
import type { VirtualIp } from "../../src/net/virtual_ip.ts";
import type { FenceEvent } from "../../src/supervisor/fencing/status.ts";
import { MemoryStorage } from "../support/memory_storage.ts";
import { IPS } from "./addresses.ts";
import type { ClaimSettings } from "./claims.ts";
import { Ensemble, SERVERS } from "./ensemble.ts";
import { type Election, Host } from "./host.ts";
import { Master, NAMESPACE } from "./master.ts";
import { PeerNetwork } from "./peer_network.ts";
import { RoutineJudge } from "./routine_judge.ts";
import { SavedFiles } from "./saved_files.ts";
import { ProgramOperator } from "./stopped_program.ts";
import { makeDeterministic } from "./storage.ts";
import { Actor, Network, type World } from "./world.ts";
import type { MoveCause } from "../../src/election/fitness.ts";

export interface Settings extends LeaseTerms {
  isFailsafe: boolean;
  hasTokens: boolean;
  masterCount: number;
  /** How long before the end of its lease a leader begins to stop; by default, the default grace period. */
  reserveMs?: number;
  maxSessionTimeoutMs?: number;
  priorities?: Readonly<Record<string, number>>;
  failbackDelayMs?: number;
  coolDownMs?: number;
  /** The masters neither write nor read records of terms. Other rules must not depend on them. */
  trustsExpiry?: boolean;
  /** The masters remember neither their election nor the state. Other rules must not depend on that. */
  isForgetful?: boolean;
  /** The commands write no entries. */
  isStateless?: boolean;
  hasFiles?: boolean;
  /** A second saved path, which precedes the one that changes. */
  hasConstantFile?: boolean;
  hasHostCheck?: boolean;
  /** Whether a leader must be able to read the storage. */
  requiresState?: boolean;
  addressCount?: number;
  /** Whether the command exits unless its host has the first address when it has loaded. */
  bindsAddress?: boolean;
  /** The time from the start of the command until it answers. */
  loadMs?: number;
  /** What mounts the shared disk, if there is one. `nothing`: the program has units, which a kill ends. */
  disk?: "units" | "hooks" | "hooks without a command" | "nothing";
  /** Needs a `disk`. With `late`, the lease reserves no time for the reset. */
  watchdog?: "in time" | "late";
  /** The lease reserves only the kill of units: of those that it ends, or with a late reset of all. */
  hasShortReserve?: boolean;
  /** Needs a `disk`. */
  claims?: ClaimSettings;
}

export const HOSTS: readonly string[] = ["a", "b", "c", "d", "e", "f"];
export const layout = electionLayout(NAMESPACE);
/** Two clocks differ by at most 0.1 %. */
const MAX_DRIFT = 0.0005;

/** Masters, ZooKeeper and an operator, and the checks of the guarantees. */
export class Cluster {
  readonly network: Network;
  readonly ensemble: Ensemble;
  /** What the files of the hosts name at first. */
  readonly election: Election;
  readonly routine: RoutineJudge;
  readonly files: SavedFiles | undefined;
  readonly ips: readonly VirtualIp[];
  readonly storage = new MemoryStorage();
  readonly peers: PeerNetwork = new PeerNetwork(this);
  readonly program: ProgramOperator = new ProgramOperator(this);
  /** All that may still run, also those that were replaced; the youngest first. */
  hosts: Host[] = [];
  /** The latest process at each address. */
  readonly masters = new Map<string, Master>();
  /** conf/masters, as it is deployed. */
  configured: readonly string[];
  /** From a loss of ZooKeeper's data until the operator has stopped all masters. */
  lostDataAt: number | undefined;
  /** The entry of the state that leaders increment. */
  counterName = "counter";
  #hostCount = 0;
  commandCount = 0;
  counter = 0;
  #epoch = 0n;
  /** The only master that may lead, from the acknowledgement of a pause until the attempt to end it. */
  #pausedWith: string | undefined;
  #isOperating = false;
  /** As after a reload. */
  readonly priorities: Record<string, number>;
  /** Replaces `settings.claims` at the next start of a master. */
  readonly claimsByHost: Record<string, ClaimSettings> = {};
  /** Until when each host knows that it could not run the command. */
  readonly unfitUntil: Record<string, number> = {};
  /** From the acknowledgement of a maintenance until the attempt to end it. */
  readonly inMaintenance = new Set<string>();
  /** The target of each failback. */
  readonly failbacks: string[] = [];
  readonly fenceEvents: FenceEvent[] = [];
  /** Gets each master that starts its command for a new term. With it, no second copy is excused. */
  onTakeover: ((master: Master) => void) | undefined;
  #commandStartedAt = 0;

  constructor(readonly world: World, readonly settings: Settings) {
    this.priorities = { ...settings.priorities };
    this.configured = HOSTS.slice(0, settings.masterCount);
    this.network = new Network(world);
    this.ensemble = new Ensemble(this.network, settings.tickTimeMs, settings.maxSessionTimeoutMs);
    this.election = { namespace: NAMESPACE, ensemble: this.ensemble };
    this.routine = new RoutineJudge(this);
    this.ips = IPS.slice(0, settings.addressCount ?? 0);
    makeDeterministic(world);
    this.files = settings.hasFiles ? new SavedFiles(this) : undefined;
  }

  /** The latest process of each host. */
  get processes(): Master[] {
    return this.hosts.flatMap(({ master }) => master ?? []);
  }

  /** The names of all hosts in the network. */
  get nodes(): string[] {
    return this.hosts.map(({ node }) => node);
  }

  get leader(): Master | undefined {
    return this.processes.find(({ isLeading }) => isLeading);
  }

  isUnfit(name: string): boolean {
    return this.world.now < (this.unfitUntil[name] ?? 0);
  }

  /** Starts the master of the youngest host with this name, unless it runs. */
  start(name: string, options: { isForeign?: boolean } = {}): Master {
    return this.boot(this.hosts.find((host) => host.name === name) ?? this.addHost(name), options);
  }

  boot(host: Host, { isForeign = false } = {}): Master {
    const { world } = this;
    if (host.master?.actor.isDead === false) return host.master;
    const clock = { offsetMs: world.between(0, 1e7), rate: 1 + world.pick([-1, 0, 1]) * MAX_DRIFT };
    const master = host.master = new Master(this, host, clock, isForeign);
    if (this.hosts.find(({ name }) => name === host.name) === host) {
      this.masters.set(host.name, master);
    }
    return master;
  }

  /** A host with an empty disk, or a clone. It gets the address even if another host still uses it. */
  addHost(name: string, { cloneOf }: { cloneOf?: Host } = {}): Host {
    const isUsed = this.masters.has(name) || this.nodes.includes(name);
    const node = isUsed ? `${name}'${++this.#hostCount}` : name;
    const host = new Host(node, name, { world: this.world, cloneOf });
    this.hosts.unshift(host);
    return host;
  }

  /** An address that no host has had. */
  newName(): string {
    return `n${++this.#hostCount}`;
  }

  /** Takes effect at the next start of its master. */
  rename(host: Host, name: string): void {
    this.configured = this.configured.map((old) => old === host.name ? name : old);
    host.name = name;
  }

  /** The host is powered off, and never returns. */
  remove(host: Host): void {
    host.master?.powerOff();
    this.hosts = this.hosts.filter((one) => one !== host);
    const { master } = this.hosts.find(({ name }) => name === host.name) ?? {};
    if (master?.name === host.name) this.masters.set(host.name, master);
  }

  /** Restoring ZooKeeper takes longer than a lease, which could not survive it otherwise. */
  loseData(ms: number, options: Parameters<Ensemble["loseData"]>[1]): void {
    this.ensemble.loseData(ms + this.settings.sessionTimeoutMs, options);
    this.lostDataAt ??= this.world.now;
    this.#pausedWith = undefined;
    this.inMaintenance.clear();
    this.failbacks.length = 0;
    this.world.actor.after(this.settings.sessionTimeoutMs, () => {
      this.#pausedWith = undefined;
      this.inMaintenance.clear();
    });
  }

  /** The operator has stopped all masters, and has imported the state. */
  dataRecovered(): void {
    this.lostDataAt = undefined;
    this.program.isStopped = false;
    this.counterName += "x";
    this.counter = 0;
    this.#epoch = 0n;
  }

  /** Cuts both directions between a host and others. */
  separate(name: string, others: readonly string[], ms: number): void {
    for (const other of others) {
      this.network.cut(name, other, ms);
      this.network.cut(other, name, ms);
    }
  }

  /** Delays the replies of ZooKeeper to a host by a share of the session timeout. */
  slowDown(node: string, { ms = Infinity, share = this.world.between(0.05, 0.4) } = {}): void {
    const delayMs = share * this.settings.sessionTimeoutMs;
    if (ms > 0) this.world.actor.log(`replies to ${node} take ${Math.round(delayMs)} ms`);
    for (const server of SERVERS) this.network.slowDown(server, node, { ms, delayMs });
  }

  /**
   * The one documented exception: ZooKeeper has forgotten a leader, and the new one is not its member, and cannot
   * ask it. The old one is stopped instead of reporting a violation.
   */
  elected(master: Master): void {
    // Its command may be between two runs.
    const rival = this.#rivalOf(master) ??
      this.processes.find((one) => one !== master && !one.actor.isDead && one.member?.isLeading);
    if (rival === undefined || this.lostDataAt === undefined || this.onTakeover) return;
    if (this.peers.isMemberOf(rival, master) || this.peers.canAsk(master, rival, this.lostDataAt)) {
      return;
    }
    rival.actor.log(`outside the guarantee: forgotten by ZooKeeper, hidden from ${master.name}`);
    rival.powerOff();
  }

  commandStarted(master: Master, { isRestart = false } = {}): void {
    const { world } = this;
    const { name, command, isForeign } = master;
    const rival = this.#rivalOf(master);
    if (rival) {
      world.violate(`two commands are active, on ${rival.host.node} and ${master.host.node}`);
    }
    // It has no new epoch, and cannot read what operators have ordered.
    if (master.leadership?.isForced) return;
    this.program.check(master);
    if (isRestart) return;
    this.onTakeover?.(master);
    if (this.lostDataAt === undefined && command!.epoch <= this.#epoch) {
      world.violate(`epoch ${command!.epoch} follows ${this.#epoch}`);
    }
    if ((this.#pausedWith ?? name) !== name) world.violate(`${name} took over during a pause`);
    if (this.inMaintenance.has(name) && !isForeign) world.violate(`${name} leads in maintenance`);
    this.#commandStartedAt = master.restarts.restingSince ?? world.now;
    this.#epoch = command!.epoch;
    this.commandCount++;
  }

  counterWritten(value: number): void {
    if (this.lostDataAt !== undefined) return;
    if (value <= this.counter) this.world.violate(`acknowledged state ${this.counter} was lost`);
    this.counter = value;
  }

  pause({ isForced = false } = {}): void {
    this.operate("pause", async (zk, signal) => {
      const options = { layout, acl: OPEN_ACL, isForced, timeoutMs: 5000, signal };
      const outcome = await pauseFailovers(zk, { since: "", by: "", reason: null }, options);
      if (outcome.kind === "paused" && outcome.isNew) {
        this.#pausedWith = outcome.leader?.details?.host;
      }
      return outcome.kind;
    });
  }

  resume(): void {
    this.operate("resume", async (zk, signal) => {
      this.#pausedWith = undefined;
      return await resumeFailovers(zk, { layout, signal }) ? "resumed" : "not paused";
    });
  }

  switchOver(to?: string, { isForced = false } = {}): void {
    this.operate("switchover", (zk, signal) => {
      if (isForced) { for (const { name } of this.processes) this.files?.force(name); }
      return this.#switchOver(zk, to, { isForced, signal });
    });
  }

  /** Runs in the process of the leader, with a session of its own. */
  async switchOverFrom(
    { actor }: Master,
    to: string,
    options: { cause?: MoveCause; onPlan: () => Promise<unknown>; signal: AbortSignal },
  ): Promise<string> {
    await using zk = await abandonAfter((signal) => this.#connect(actor, signal), {
      act: "Connecting",
      timeoutMs: CONNECT_TIMEOUT_MS,
      signal: options.signal,
    });
    return await this.#switchOver(zk, to, options);
  }

  async failBack(
    master: Master,
    to: string,
    { onPlan, signal }: { onPlan: () => Promise<void>; signal: AbortSignal },
  ): Promise<string> {
    const ledMs = this.world.now - this.#commandStartedAt;
    if (master.isLeading && ledMs < this.settings.failbackDelayMs! * (1 - MAX_DRIFT)) {
      this.world.violate(`leadership flaps: a failback after ${ledMs} ms`);
    }
    const counted = () => onPlan().then(() => this.failbacks.push(to));
    return await this.switchOverFrom(master, to, { onPlan: counted, signal });
  }

  maintenanceOn(name: string, { isForced = false, isConcurrent = false } = {}): void {
    if (isConcurrent) this.#isOperating = false;
    this.operate(`maintenance on ${name}`, async (zk, signal) => {
      if (isForced) this.files?.force(name);
      const { kind } = await enterMaintenance(
        zk,
        { name, since: "", by: "", reason: null },
        {
          ...this.#options(signal),
          isForced,
          switchOver: async (to) => {
            const result = await this.#switchOver(zk, to, { isForced, signal });
            return result === "switched" ? undefined : result;
          },
        },
      );
      if (kind !== "entered") return kind;
      this.inMaintenance.add(name);
      const { command, isForeign } = this.masters.get(name) ?? {};
      if (command?.isActive && !isForeign && this.lostDataAt === undefined) {
        this.world.violate(`${name} leads in maintenance`);
      }
      return kind;
    });
  }

  maintenanceOff(name: string): void {
    this.operate(`maintenance off ${name}`, async (zk, signal) => {
      this.inMaintenance.delete(name);
      await leaveMaintenance(zk, name, this.#options(signal));
      return "done";
    });
  }

  /** The hosts in the order in which they will lead; undefined if the operator is busy. */
  async readQueue(): Promise<string[] | undefined> {
    let hosts: string[] | undefined;
    this.operate("queue", async (zk, signal) => {
      const { queue } = await readMaintenanceState(zk, this.#options(signal));
      hosts = queue.map(({ participant }) => participant.split(":")[0]!);
      return hosts.join();
    });
    await this.world.run(2 * this.settings.sessionTimeoutMs, () => !this.#isOperating);
    return hosts;
  }

  resetFailsafe({ isForced = false } = {}): void {
    this.files?.forgetNotes();
    this.operate(
      "reset-failsafe",
      async (zk, signal) => (await resetRecord(zk, { layout, isForced, signal })).kind,
    );
  }

  /** Runs a command of the operator in its own session, unless another one is running. */
  operate(act: string, command: (zk: ZooKeeper, signal: AbortSignal) => Promise<string>): void {
    if (this.#isOperating) return;
    this.#isOperating = true;
    const actor = new Actor(this.world, "operator");
    const { sessionTimeoutMs } = this.settings;
    const inSession = async (signal: AbortSignal) => {
      await using zk = await this.#connect(actor, signal);
      return await command(zk, signal);
    };
    actor.after(0, async () => {
      const limit = { act, timeoutMs: 2 * sessionTimeoutMs };
      actor.log(`${act}: ${await abandonAfter(inSession, limit).catch(String)}`);
      actor.isDead = true;
      this.#isOperating = false;
    });
  }

  /** Runs a command of the operator against any election, and lets time pass until it has ended. */
  async runCommand(
    act: string,
    { ensemble }: Election,
    command: (zk: ZooKeeper, signal: AbortSignal) => Promise<string>,
  ): Promise<string> {
    const actor = new Actor(this.world, "operator");
    const timeoutMs = 20 * this.settings.sessionTimeoutMs;
    let outcome: string | undefined;
    const inSession = async (signal: AbortSignal): Promise<string> => {
      await using zk = await this.#connect(actor, signal, ensemble);
      return await retryOnConnectionLoss(() => command(zk, signal), { signal });
    };
    actor.after(0, async () => {
      outcome = await abandonAfter(inSession, { act, timeoutMs }).catch(String);
      actor.log(`${act}: ${outcome}`);
      actor.isDead = true;
    });
    await this.world.run(2 * timeoutMs, () => outcome !== undefined);
    return outcome!;
  }

  /** Runs in the process of this actor, with a session of its own. Returns whether it has succeeded. */
  tryWrite(
    actor: Actor,
    write: (zk: ZooKeeper, signal: AbortSignal) => Promise<unknown>,
  ): Promise<boolean> {
    return abandonAfter(async (signal) => {
      await using zk = await this.#connect(actor, signal);
      await write(zk, signal);
    }, { act: "The write", timeoutMs: 2000 }).then(() => true, () => false);
  }

  #connect(actor: Actor, signal: AbortSignal, ensemble = this.ensemble): Promise<ZooKeeper> {
    const { sessionTimeoutMs } = this.settings;
    const openSocket = ensemble.socketsFor(actor);
    return connect(SERVERS.join(), { sessionTimeoutMs, openSocket, signal });
  }

  #options(signal: AbortSignal): MaintenanceOptions {
    return { layout, acl: OPEN_ACL, timeoutMs: this.settings.sessionTimeoutMs, signal };
  }

  async #switchOver(
    zk: ZooKeeper,
    to: string | undefined,
    { onPlan, isForced, cause, signal }: {
      cause?: MoveCause;
      onPlan?: () => Promise<unknown>;
      isForced?: boolean;
      signal: AbortSignal;
    },
  ): Promise<string> {
    const check = await prepareSwitchover(zk, { layout, to, signal });
    if (check.kind !== "plan") return check.kind;
    await onPlan?.();
    const { sessionTimeoutMs, loadMs = 0 } = this.settings;
    const options = { ...this.#options(signal), timeoutMs: sessionTimeoutMs + loadMs };
    const failureTimeouts = { handoverMs: options.timeoutMs, leaderMs: options.timeoutMs };
    const outcome = await switchOver(zk, check.plan, {
      ...options,
      isForced,
      cause,
      failureTimeouts,
    });
    if (onPlan && outcome.kind === "failed" && isUnanswered(outcome)) throw new Error(outcome.why);
    return outcome.kind;
  }

  #rivalOf(master: Master): Master | undefined {
    return this.processes.find((one) => one !== master && one.command?.isActive);
  }
}
