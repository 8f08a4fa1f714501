/** Replaces the guards, systemd, the disk and DRBD for a master that runs in the process of a test. */
import { HostResource } from "../../../src/supervisor/drbd/resource.ts";
import type { ReplicaState } from "../../../src/supervisor/drbd/rule.ts";
import { HOST } from "../../../src/supervisor/guard/guard_system.ts";
import { PRINT_UNIT_FILES } from "../../../src/supervisor/units/dependencies.ts";
import { Gates } from "../../../src/supervisor/units/gate.ts";
import { memberOf } from "../../../src/supervisor/units/members.ts";
import { LINUX, type UnitSystem } from "../../../src/supervisor/units/system.ts";
import { FakeSystem, obey } from "./guard.ts";

export const MOUNT = { unit: "srv.mount", device: "/dev/masterd-test" } as const;

/** A host whose only unit is `MOUNT`. Until it is disposed of, all code of this process sees it. */
export class FakeHost implements Disposable {
  /** Such as `promote`, `start` and `stop`. */
  readonly events: string[] = [];
  isMounted = false;
  isOnReplica = true;
  replica: ReplicaState = {
    connection: "Connected",
    role: "Secondary",
    peerRole: "Secondary",
    disk: "UpToDate",
    peerDisk: "UpToDate",
  };
  readonly #restore = new DisposableStack();

  constructor() {
    const runDirectory = Deno.makeTempDirSync({ prefix: "masterd_test_" });
    this.#restore.defer(() => Deno.removeSync(runDirectory, { recursive: true }));
    this.#replace(LINUX, this.#unitSystem(runDirectory));
    // As after an earlier daemon, so that the disk is known before systemd has answered.
    const gates = new Gates([MOUNT.unit], LINUX);
    gates.writeMembers([{ ...memberOf(MOUNT.unit), disk: MOUNT.device }]);
    this.#replaceGuards(gates);
    this.#replaceDrbd();
  }

  [Symbol.dispose](): void {
    this.#restore.dispose();
  }

  #unitSystem(runDirectory: string): UnitSystem {
    return {
      runDirectory,
      run: (argv) => Promise.try(() => this.#answer(argv)),
      canKill: () => true,
      ownUnit: () => "masterd.service",
      loadMark: () => "",
      hasProcesses: () => false,
      kill: () => {},
      processesOf: () => [],
      signal: () => true,
      isAlive: () => false,
      cgroupOf: () => undefined,
      isMounted: () => this.isMounted,
      mountAt: () => this.isMounted ? { type: "ext4", source: MOUNT.device } : undefined,
      findDisk: (device) => this.isMounted ? { device, paths: ["/srv"] } : undefined,
      rememberDisk: () => {},
      findCopy: () => undefined,
      findWrongMount: () => undefined,
      isDeviceMissing: () => false,
      inspectDisk: () => undefined,
      isShutDown: () => Promise.resolve(false),
      releaseDisk: () => Promise.resolve(void this.#answer(["systemctl", "stop"])),
      protectedUnits: () => Promise.resolve([MOUNT.unit]),
    };
  }

  #answer([program, verb, script]: readonly string[]): string {
    if (script === PRINT_UNIT_FILES) return `What=${MOUNT.device}\nOptions=noauto`;
    if (program !== "systemctl") throw new Error(`This host has no ${program}`);
    if (verb === "start" || verb === "stop") {
      this.events.push(verb);
      this.isMounted = verb === "start";
      return "";
    }
    return [
      `Id=${MOUNT.unit}`,
      "LoadState=loaded",
      `ActiveState=${this.isMounted ? "active" : "inactive"}`,
      `FragmentPath=/lib/${MOUNT.unit}`,
      `What=${MOUNT.device}`,
      "Options=noauto",
    ].join("\n");
  }

  #replaceGuards(gates: Gates): void {
    const guards = new FakeSystem();
    guards.onOrder = (order, guard) => {
      if (order.kind === "run") gates.prepare();
      obey(order, guard);
    };
    this.#replace(HOST, { spawn: () => guards.spawn(), killWorkload: guards.onKillWorkload });
  }

  #replaceDrbd(): void {
    const become = (role: string, event: string): Promise<void> => {
      if (this.replica.role !== role) this.events.push(event);
      this.replica = { ...this.replica, role };
      return Promise.resolve();
    };
    this.#replace<Omit<HostResource, "name">>(HostResource.prototype, {
      state: () => this.replica,
      inspect: () => Promise.resolve({ problems: [], isUnsafe: false }),
      generations: () => Promise.resolve({ current: "A0" }),
      placesOf: (members) =>
        members.map(({ name: unit, disk }) => ({ unit, disk, isOnReplica: this.isOnReplica })),
      promote: () => become("Primary", "promote"),
      demote: () => become("Secondary", "demote"),
      requests: () => [],
      hasProof: false,
    });
  }

  #replace<T extends object>(owner: T, properties: Partial<T>): void {
    for (const [name, descriptor] of Object.entries(Object.getOwnPropertyDescriptors(properties))) {
      const original = Object.getOwnPropertyDescriptor(owner, name)!;
      Object.defineProperty(owner, name, descriptor);
      this.#restore.defer(() => void Object.defineProperty(owner, name, original));
    }
  }
}
