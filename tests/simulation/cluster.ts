import { connect, OPEN_ACL, type ZooKeeper } from "zookeeper";
import { withLimit } from "../../src/base/async/abortable.ts";
import type { Peers } from "../../src/election/failsafe/messages.ts";
import { resetRecord } from "../../src/election/failsafe/record.ts";
import { UNFIT } from "../../src/election/latch_order.ts";
import { electionLayout } from "../../src/election/layout.ts";
import type { LeaseTerms } from "../../src/election/lease.ts";
import {
  enterMaintenance,
  leaveMaintenance,
  type MaintenanceOptions,
  readMaintenanceState,
} from "../../src/election/maintenance_change.ts";
import { pauseFailovers, resumeFailovers } from "../../src/election/pause_failovers.ts";
import { prepareSwitchover, switchOver } from "../../src/election/switchover/switch_over.ts";
import { MemoryStorage } from "../support/memory_storage.ts";
import { Ensemble, SERVERS } from "./ensemble.ts";
import { Master, NAMESPACE } from "./master.ts";
import { Actor, Network, type World } from "./world.ts";

export interface Settings extends LeaseTerms {
  isFailsafe: boolean;
  hasTokens: boolean;
  masterCount: number;
  priorities?: Readonly<Record<string, number>>;
  failbackDelayMs?: number;
}

export const HOSTS: readonly string[] = ["a", "b", "c", "d", "e", "f"];
export const layout = electionLayout(NAMESPACE);
/** Two clocks differ by at most 0.1 %. */
const MAX_DRIFT = 0.0005;

/** Masters, ZooKeeper and an operator, and the checks of the guarantees. */
export class Cluster {
  readonly network: Network;
  readonly ensemble: Ensemble;
  readonly storage = new MemoryStorage();
  /** The latest process of each host. */
  readonly masters = new Map<string, Master>();
  /** Until then, messages between masters are delayed and repeated, and old answers are replayed. */
  confusedUntil = 0;
  replayChance = 0.2;
  commandCount = 0;
  counter = 0;
  #epoch = 0n;
  /** The only master that may lead, from the acknowledgement of a pause until the attempt to end it. */
  #pausedWith: string | undefined;
  #isOperating = false;
  /** As after a reload. */
  readonly priorities: Record<string, number>;
  /** Until when each host knows that it could not run the command. */
  readonly unfitUntil: Record<string, number> = {};
  /** From the acknowledgement of a maintenance until the attempt to end it. */
  readonly inMaintenance = new Set<string>();
  /** The target of each failback. */
  readonly failbacks: string[] = [];
  #commandStartedAt = 0;

  constructor(readonly world: World, readonly settings: Settings) {
    this.priorities = { ...settings.priorities };
    this.network = new Network(world);
    this.ensemble = new Ensemble(this.network, settings.tickTimeMs);
  }

  get leader(): Master | undefined {
    return this.masters.values().find(({ isLeading }) => isLeading);
  }

  rankOf(name: string): number {
    return this.world.now < (this.unfitUntil[name] ?? 0) ? UNFIT : this.priorities[name] ?? 0;
  }

  /** Starts a master unless it runs. */
  start(name: string, { isOld = false } = {}): Master {
    const { world, masters } = this;
    if (masters.get(name)?.actor.isDead === false) return masters.get(name)!;
    const clock = { offsetMs: world.between(0, 1e7), rate: 1 + world.pick([-1, 0, 1]) * MAX_DRIFT };
    masters.set(name, new Master(this, name, clock, isOld));
    return masters.get(name)!;
  }

  /** Cuts both directions between a host and others. */
  separate(name: string, others: readonly string[], ms: number): void {
    for (const other of others) {
      this.network.cut(name, other, ms);
      this.network.cut(other, name, ms);
    }
  }

  commandStarted({ name, command, isOld }: Master): void {
    const { world } = this;
    const rival = this.masters.values().find((one) => one.name !== name && one.command?.isActive);
    if (rival) world.violate(`two commands are active, on ${rival.name} and ${name}`);
    if (command!.epoch <= this.#epoch) {
      world.violate(`epoch ${command!.epoch} follows ${this.#epoch}`);
    }
    if ((this.#pausedWith ?? name) !== name) world.violate(`${name} took over during a pause`);
    if (this.inMaintenance.has(name) && !isOld) world.violate(`${name} leads in maintenance`);
    this.#commandStartedAt = world.now;
    this.#epoch = command!.epoch;
    this.commandCount++;
  }

  counterWritten(value: number): void {
    if (value <= this.counter) this.world.violate(`acknowledged state ${this.counter} was lost`);
    this.counter = value;
  }

  peersOf(sender: Actor): Peers {
    const { world } = this;
    const lastAnswers = new Map<string, unknown>();
    return {
      secrets: () => this.settings.hasTokens ? ["the-token-of-the-cluster"] : [],
      send: (participant, request) =>
        new Promise((resolve, reject) => {
          const name = participant.split(":")[0]!;
          if (world.now < this.confusedUntil && world.chance(this.replayChance)) {
            sender.after(1, () => resolve(lastAnswers.get(name)));
          }
          this.#transmit(sender.name, name, ({ services }) => {
            const answer = services?.member?.answer(request);
            const isPromise = answer?.kind === "promised";
            if (isPromise) lastAnswers.set(name, answer);
            this.#transmit(name, sender.name, ({ actor }) => {
              if (actor !== sender) return;
              if (isPromise) resolve(answer);
              else reject(new Error(answer?.kind));
            });
          });
        }),
    };
  }

  pause(): void {
    this.operate("pause", async (zk, signal) => {
      const options = { layout, acl: OPEN_ACL, isForced: false, timeoutMs: 5000, signal };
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

  switchOver(to?: string): void {
    this.operate("switchover", (zk, signal) => this.#switchOver(zk, to, { signal }));
  }

  /** Runs in the process of the leader, with a session of its own. */
  async failBack(
    { actor, isLeading }: Master,
    to: string,
    { onPlan, signal }: { onPlan: () => Promise<void>; signal: AbortSignal },
  ): Promise<string> {
    const ledMs = this.world.now - this.#commandStartedAt;
    if (isLeading && ledMs < this.settings.failbackDelayMs! * (1 - MAX_DRIFT)) {
      this.world.violate(`leadership flaps: a failback after ${ledMs} ms`);
    }
    await using zk = await this.#connect(actor, signal);
    const counted = () => onPlan().then(() => this.failbacks.push(to));
    return await this.#switchOver(zk, to, { onPlan: counted, signal });
  }

  maintenanceOn(name: string, { isForced = false, isConcurrent = false } = {}): void {
    if (isConcurrent) this.#isOperating = false;
    this.operate(`maintenance on ${name}`, async (zk, signal) => {
      const { kind } = await enterMaintenance(zk, { name, since: "", by: "", reason: null }, {
        ...this.#options(signal),
        isForced,
        switchOver: async (to) => {
          const result = await this.#switchOver(zk, to, { signal });
          return result === "switched" ? undefined : result;
        },
      });
      if (kind !== "entered") return kind;
      this.inMaintenance.add(name);
      const { command, isOld } = this.masters.get(name)!;
      if (command?.isActive && !isOld) this.world.violate(`${name} leads in maintenance`);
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
      actor.log(`${act}: ${await withLimit(inSession, limit).catch(String)}`);
      actor.isDead = true;
      this.#isOperating = false;
    });
  }

  #connect(actor: Actor, signal: AbortSignal): Promise<ZooKeeper> {
    const { sessionTimeoutMs } = this.settings;
    const openSocket = this.ensemble.socketsFor(actor);
    return connect(SERVERS.join(), { sessionTimeoutMs, openSocket, signal });
  }

  #options(signal: AbortSignal): MaintenanceOptions {
    return { layout, acl: OPEN_ACL, timeoutMs: this.settings.sessionTimeoutMs, signal };
  }

  async #switchOver(
    zk: ZooKeeper,
    to: string | undefined,
    { onPlan, signal }: { onPlan?: () => Promise<unknown>; signal: AbortSignal },
  ): Promise<string> {
    const check = await prepareSwitchover(zk, { layout, to, signal });
    if (check.kind !== "plan") return check.kind;
    await onPlan?.();
    const options = this.#options(signal);
    const failureTimeouts = { handoverMs: options.timeoutMs, leaderMs: options.timeoutMs };
    return (await switchOver(zk, check.plan, { ...options, failureTimeouts })).kind;
  }

  /** A message reaches whichever process runs on the host when it arrives. */
  #transmit(from: string, to: string, deliver: (receiver: Master) => void): void {
    const { world } = this;
    const longMs = this.settings.sessionTimeoutMs;
    for (const maxMs of world.now < this.confusedUntil ? [longMs / 3, 2 * longMs] : [3]) {
      world.actor.at(this.network.opensAt(from, to) + world.between(0.1, maxMs), () => {
        const receiver = this.masters.get(to);
        receiver?.actor.after(0, () => deliver(receiver));
      });
    }
  }
}
