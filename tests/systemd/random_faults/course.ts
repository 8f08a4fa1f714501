import { setTimeout as sleep } from "node:timers/promises";
import type { Cluster } from "./cluster.ts";
import { expectFailover, expectService, leaderWithPromise, tryPromise } from "./expectations.ts";
import { FAULT_STEPS } from "./faults.ts";
import { switchOver } from "./operations.ts";
import { describeStep, possibleRepairs, type Step, STEPS } from "./plan.ts";
import { timeOfDay } from "./record.ts";
import {
  canServe,
  type Condition,
  conditionsAfter,
  has,
  hasQuorum,
  hostsUp,
  isMasterUp,
} from "./situation.ts";
import { type Need, NEEDS } from "../../../src/config/change_needs.ts";
import { editSetting } from "./settings.ts";

/** The leader removes a member this long after the end of its session. */
const MEMBER_REMOVAL_MS = 30_000;

/** The course of a run: the drawn steps, the repair of what is left, and three fixed trials. */
export class Course {
  readonly #cluster: Cluster;
  /** Operations that still run while the next faults strike. */
  #overlapping: Promise<unknown>[] = [];
  #harmedAt = 0;
  readonly #edited = new Set<Need>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async take(step: Step, number: number): Promise<void> {
    const cluster = this.#cluster;
    if (!(step.name in FAULT_STEPS) || ["replace", "relapses"].includes(step.name)) {
      await this.#awaitOperations();
    }
    this.#announce(`step ${number}: ${describeStep(step)}`);
    const canAim = this.#overlapping.length === 0 && hasQuorum(cluster) &&
      isMasterUp(cluster, step.host);
    if (step.hitsLeader && canAim) await switchOver(cluster, step.host);
    await this.#apply(step);
    // The next step meets an operation in different phases.
    if (step.pause === "none") return await sleep(number % 5 * 300);
    await this.#awaitOperations();
    const expiryMs = Math.max(8000, cluster.limits.failoverMs + 2000);
    if (step.pause === "long") await expectService(cluster);
    await sleep(step.pause === "long" ? expiryMs + MEMBER_REMOVAL_MS + 2000 : expiryMs);
    await expectService(cluster);
    await this.#awaitFencedHosts();
    if (!step.isUnattended) await tryPromise(cluster, this.#harmedAt);
    if (!step.isUnattended && number % 2 === 1) await this.#killPromisedLeader();
    if (step.edit) await this.#edit(step.edit);
  }

  /** A short run would otherwise leave out classes. */
  async editRemainingClasses(): Promise<void> {
    for (const need of NEEDS) {
      for (const host of this.#cluster.setup.masters) {
        if (!this.#edited.has(need)) await this.#edit({ need, host });
      }
      if (!this.#edited.has(need)) {
        throw new Error(`No host can deploy a change of the class ${need}`);
      }
    }
  }

  async restore(): Promise<void> {
    const cluster = this.#cluster;
    await this.#awaitOperations();
    while (cluster.conditions.length > 0) {
      const repair = { ...possibleRepairs(cluster)[0]!, isRepair: true };
      this.#announce(`finally: ${describeStep(repair)}`);
      await this.#apply(repair);
    }
    await expectService(cluster);
    await cluster.awaitHealth();
    await tryPromise(cluster, this.#harmedAt);
    await cluster.awaitHealth();
    const isMet = await this.#killPromisedLeader();
    const subject = "the promise of a failover in a healthy cluster";
    await cluster.expect(subject, 0, () => isMet);
    await cluster.awaitHealth();
    await cluster.awaitAllClear();
  }

  /** systemd must restart the standby before its last promise ends. A busy machine needs a longer failover time. */
  async crashStandbyDuringOutage(): Promise<void> {
    const cluster = this.#cluster;
    const { record, setup, limits } = cluster;
    const outageMs = Math.max(8000, limits.failoverMs + 2000);
    this.#announce("finally: crash of a standby without ZooKeeper");
    await sleep(5000);
    const { host: leader, instance } = record.last("answer")!;
    this.#hold([1, 2, 3].map((host) => ({ name: "cut_zookeeper", host })));
    for (const host of [1, 2]) await cluster.insist(`bin/zookeeper.sh stop ${host}`, { host });
    await sleep(outageMs);
    await STEPS.crash.take(cluster, leader % setup.masters.length + 1);
    await sleep(outageMs);
    const since = Date.now();
    await cluster.expect(
      "the same command after the crash of a standby",
      limits.effectMs,
      () => cluster.isServedSince(since) && record.last("answer")?.instance === instance,
    );
  }

  async bootEachPair(): Promise<void> {
    const cluster = this.#cluster;
    for (const missing of [1, 2, 3]) {
      this.#announce(`finally: power failure, and a start without host${missing}`);
      this.#hold([1, 2, 3].map((host) => ({ name: "power_off", host })));
      await cluster.machines.switchAllOff();
      for (const host of [1, 2, 3]) {
        if (host !== missing) await this.#apply({ name: "power_off", host, isRepair: true });
      }
      await expectService(cluster);
    }
  }

  async #apply(step: Condition & { isRepair: boolean }): Promise<void> {
    const cluster = this.#cluster;
    const { name, host, isRepair } = step;
    const kind = STEPS[name];
    const after = conditionsAfter(cluster, step, kind);
    if (isRepair) {
      await kind.repair!(cluster, host);
    } else {
      this.#hold([...cluster.conditions, { name, host }]);
      if (kind.canOverlap) this.#overlapping.push(kind.take(cluster, host));
      else await kind.take(cluster, host);
      if (name !== "switchover") this.#harmedAt = Date.now();
    }
    this.#hold(after);
  }

  /** Returns whether status has promised a failover. The plan does not know of this power failure, so it is repaired at once. */
  async #killPromisedLeader(): Promise<boolean> {
    const cluster = this.#cluster;
    const host = await leaderWithPromise(cluster, this.#harmedAt);
    if (host === undefined || has(cluster, STEPS.power_off.ends!, host)) return false;
    this.#announce(`power failure of the leader, host${host}, after the promise of a failover`);
    await this.#apply({ name: "power_off", host, isRepair: false });
    await expectFailover(cluster, host);
    await this.#apply({ name: "power_off", host, isRepair: true });
    await cluster.awaitServer([host]);
    await expectService(cluster);
    return true;
  }

  async #edit({ need, host }: { need: Need; host: number }): Promise<void> {
    this.#announce(`edit of the class ${need} on host${host}`);
    if (await editSetting(this.#cluster, need, host)) this.#edited.add(need);
  }

  /** The plan counts on these hosts. */
  async #awaitFencedHosts(): Promise<void> {
    const cluster = this.#cluster;
    const areBack = (): boolean =>
      !hostsUp(cluster).some((host) => cluster.machines.isFenced(host));
    if (areBack() || !canServe(cluster)) return;
    await cluster.expect("the power of a fenced host", cluster.limits.serviceMs, areBack);
  }

  async #awaitOperations(): Promise<void> {
    await Promise.all(this.#overlapping.splice(0));
  }

  #hold(conditions: Condition[]): void {
    this.#cluster.record.add("conditions", { conditions });
  }

  #announce(text: string): void {
    console.log(timeOfDay(Date.now()), text);
    this.#cluster.record.add("step", { text });
  }
}
