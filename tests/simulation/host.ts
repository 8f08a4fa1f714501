import type { MemberMemory, MemberStore } from "../../src/election/failsafe/member_store.ts";
import { Kernel } from "./addresses.ts";
import type { Device } from "./fence_device.ts";
import type { Machine } from "./holder.ts";
import type { Master } from "./master.ts";
import type { Defect } from "./restarts.ts";
import type { StorageOutage } from "./storage.ts";
import type { Actor, World } from "./world.ts";

/** A machine with its disk. */
export class Host {
  readonly id: string;
  readonly kernel: Kernel;
  /** Its latest process. */
  master: Master | undefined;
  machine: Machine | undefined;
  device: Device | undefined;
  defect: Defect | undefined;
  checkFailure: { until: number; hangs: boolean; isUnderLoad: boolean } | undefined;
  storageOutage: StorageOutage | undefined;
  isDiskFull = false;
  #memory: MemberMemory = {};

  /** `node` is its place in the network, and `name` the address of its master. */
  constructor(
    readonly node: string,
    public name: string,
    { world, cloneOf }: { world: World; cloneOf?: Host },
  ) {
    this.kernel = new Kernel(world);
    this.id = cloneOf?.id ?? crypto.randomUUID();
  }

  /** A write takes a moment, and is lost if the process dies first. */
  storeOf(actor: Actor): MemberStore {
    return {
      read: () => this.#memory,
      write: (memory) =>
        new Promise((resolve, reject) =>
          actor.after(5, () => {
            if (this.isDiskFull) return reject(new Error("The disk is full"));
            this.#memory = memory;
            resolve();
          })
        ),
    };
  }
}
