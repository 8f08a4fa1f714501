import type { MemberMemory, MemberStore } from "../../src/election/failsafe/member_store.ts";
import type { Master } from "./master.ts";
import type { Defect } from "./restarts.ts";
import type { Actor } from "./world.ts";

/** A machine with its disk. */
export class Host {
  readonly id: string;
  /** Its latest process. */
  master: Master | undefined;
  defect: Defect | undefined;
  checkFailure: { until: number; hangs: boolean } | undefined;
  isDiskFull = false;
  #memory: MemberMemory = {};

  /** `node` is its place in the network, and `name` the address of its master. */
  constructor(readonly node: string, public name: string, cloneOf?: Host) {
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
