/** The power of a simulated host, a fence agent for it, and the rules that are checked at each of its orders. */
import { delay } from "../../src/base/async/delay.ts";
import type { DeviceOptions, FenceDevice } from "../../src/supervisor/fencing/agent.ts";
import { claimsOf } from "./claims.ts";
import { type Cluster, layout } from "./cluster.ts";
import type { Host } from "./host.ts";
import type { Master } from "./master.ts";

/**
 * - `deaf`: it reports the power, but ignores orders.
 * - `late`: an order takes effect after the agent has given up.
 * - `mute`: an order takes effect, but its reply is lost.
 */
export const DEVICE_FAULTS = ["slow", "dead", "deaf", "late", "mute"] as const;
export const CALL_MS = 500;
export const GIVE_UP_MS = 8000;
export const BOOT_MS = 10_000;

export class Device {
  isOn = true;
  bootCount = 0;
  /** It keeps its boot ID. */
  isContainer = false;
  pausedUntil = 0;
  fault: typeof DEVICE_FAULTS[number] | undefined;
  slowMs = 6000;
  /** It answers only after the agent's own limits. */
  needsPatience = false;
  /** The only one of a PDU, which its outlets share, and the masters that have not got it. */
  session: { isUsed: boolean; refused: string[] } | undefined;
  /** The masters that have no route to it. */
  hiddenFrom: readonly string[] = [];
  /** The device that conf/fence names for this host. */
  configured: Device = this;
  /** Such as `b off`. */
  readonly orders: string[] = [];
  killedCalls = 0;
  /** The master that has found it on, and has switched it off. */
  debtor: Master | undefined;
  /** Whether the claim for which that was ordered still existed. */
  wasRecorded = false;
  #wasFoundOn = false;
  #lastOrder = {};

  constructor(readonly cluster: Cluster, readonly host: Host) {}

  get isSilent(): boolean {
    return this.host.master!.isPoweredOff || this.cluster.world.now < this.pausedUntil;
  }

  /** Like a virtual machine, it keeps what it holds. If its clock stops, too, it still trusts its lease afterwards. */
  pause(ms: number, { stopsClock = false } = {}): void {
    if (this.isSilent) return;
    const machine = this.host.machine!;
    this.pausedUntil = this.cluster.world.now + ms;
    machine.hadToLeave = true;
    for (const actor of machine.actors) {
      actor.freeze(ms);
      if (stopsClock) actor.clock.offsetMs -= ms * actor.clock.rate;
    }
  }

  cutPower(): void {
    if (!this.isOn) return;
    const master = this.host.master!;
    master.actor.log("power off");
    this.isOn = false;
    this.pausedUntil = 0;
    master.powerOff();
    master.holder!.powerOff();
  }

  /** The masters of this cluster may then switch it on. */
  cutPowerForOtherService(): void {
    this.#wasFoundOn ||= this.isOn;
    this.cutPower();
  }

  restorePower(bootMs = BOOT_MS): void {
    if (this.isOn) return;
    const { actor } = this.host.machine!;
    actor.log("power on");
    this.isOn = true;
    this.bootCount++;
    this.debtor = undefined;
    actor.after(bootMs, () => this.cluster.boot(this.host));
  }

  /** An objection that arises after `status` can come too late for the `off` that follows it. */
  open(caller: Master, { isPatient = false }: DeviceOptions): FenceDevice {
    const { configured: device, cluster: { world, ensemble }, host: { name } } = this;
    const paths = claimsOf(this.cluster, name).map(({ path }) => path);
    let found = { isOn: true, hadObjection: true };
    return {
      digest: device.host.name,
      machine: device.host.name,
      status: async (signal) => {
        await device.#connect({ caller, isPatient }, signal);
        found = { isOn: device.isOn, hadObjection: this.#objection(caller) !== undefined };
        device.#wasFoundOn ||= device.isOn && caller.claims!.awaited !== undefined;
        return device.isOn ? "on" : "off";
      },
      switch: async (power, signal) => {
        signal.throwIfAborted();
        const objection = power === "off" && found.hadObjection && this.#objection(caller);
        if (objection) world.violate(`a needless power-off of ${name}: ${objection}`);
        if (power === "off" && found.isOn) this.cluster.routine.checkPowerOff(caller, this.host);
        if (power === "on" && !device.#wasFoundOn) {
          world.violate(`${name} is switched on although it was off`);
        }
        await device.#connect({ caller, isPatient }, signal);
        device.orders.push(`${caller.name} ${power}`);
        await device.#order(() => {
          if (power === "on") return device.restorePower();
          if (device.isOn && found.isOn) {
            device.debtor = caller;
            device.wasRecorded = paths.some((path) => ensemble.peek(path));
          }
          device.cutPower();
        }, signal);
      },
    };
  }

  #objection({ role, cleanAnswers }: Master): string | undefined {
    const { cluster, cluster: { ensemble }, host: { name } } = this;
    if (role.term === undefined) return "its caller is not elected";
    if (!claimsOf(cluster, name).some(({ settledBy }) => !settledBy)) return "it has no claim";
    if (cleanAnswers.get(name) === role.term) return "it has confirmed its cleanup";
    if (ensemble.peek(layout.pause)) return "failovers are paused";
    if (ensemble.peek(layout.program.stop)) return "the program is stopped";
  }

  async #connect(
    { caller, isPatient }: { caller: Master; isPatient: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const isDead = this.fault === "dead" || this.hiddenFrom.includes(caller.name);
    if (isDead || this.needsPatience && !isPatient) await this.#giveUp(signal);
    if (this.session?.isUsed) {
      this.session.refused.push(caller.name);
      throw new Error("the device has another session");
    }
    if (this.session) this.session.isUsed = true;
    await this.#wait(this.fault === "slow" ? this.slowMs : CALL_MS, signal)
      .finally(() => this.session && (this.session.isUsed = false));
  }

  /** An order outlives its agent, but does not overtake a later one. */
  async #order(execute: () => void, signal: AbortSignal): Promise<void> {
    const { fault, cluster: { world } } = this;
    if (fault === "deaf") await this.#giveUp(signal);
    const order = this.#lastOrder = {};
    const ms = fault === "late" ? GIVE_UP_MS + 3000 : 0;
    world.actor.after(ms, () => (ms === 0 || order === this.#lastOrder) && execute());
    if (fault === "late" || fault === "mute") await this.#giveUp(signal);
    await this.#wait(CALL_MS, signal);
  }

  async #giveUp(signal: AbortSignal): Promise<never> {
    await this.#wait(GIVE_UP_MS, signal);
    throw new Error("the device does not answer");
  }

  #wait(ms: number, signal: AbortSignal): Promise<void> {
    return delay(ms, { signal }).finally(() => signal.aborted && this.killedCalls++);
  }
}
