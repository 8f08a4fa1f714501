/** Judges the listed disks that this host has mounted. A failure restarts the service, so it needs a proof. */

import { abandonAfter } from "../../base/async/abortable.ts";
import { monotonicNow } from "../../base/clock.ts";
import type { Mount } from "../../os/mounts.ts";
import type { DiskState, UnitSystem } from "./system.ts";
import type { UnitProblem } from "./unit_status.ts";

const STALL_MS = 30_000;
const PROBE_TIMEOUT_MS = 1000;
/** `mount -o remount,ro` changes the file system first, then writes its last data, and then changes the mount. */
const REMOUNT_MS = 4000;
const SHUT_DOWN = "the kernel has shut down its file system";
const READ_ONLY = "the kernel has made its file system read-only after an error";

/** Follows one disk. */
export class DiskHealth {
  readonly #source: string;
  readonly #system: Pick<UnitSystem, "inspectDisk" | "isShutDown">;
  #failure: string | undefined;
  #lastWritable: DiskState | undefined;
  #readOnly: { writes: string; since: number } | undefined;
  /** The devices that have requests in flight. */
  #busy = new Map<string, { completed: number; since: number }>();
  #probe: Promise<boolean> | undefined;

  constructor(source: string, system: Pick<UnitSystem, "inspectDisk" | "isShutDown">) {
    this.#source = source;
    this.#system = system;
  }

  /** Returns why the file system needs a new mount. Never rejects. */
  async findFailure(): Promise<string | undefined> {
    try {
      const state = this.#system.inspectDisk(this.#source);
      if (state === undefined) this.#failure = this.#lastWritable = this.#readOnly = undefined;
      // Without a path it cannot be asked, but a new mount would get the same file system.
      else if (state.mounts.length > 0) this.#failure = await this.#judge(state);
      return this.#failure;
    } catch {
      // Neither a slow disk nor a lack of file descriptors proves anything.
      return undefined;
    }
  }

  /** Call this regularly. */
  noteActivity(): void {
    const devices = this.#system.inspectDisk(this.#source)?.devices ?? [];
    this.#busy = new Map(
      devices.filter(({ inFlight }) => inFlight > 0).map(({ device, completed }) => {
        const before = this.#busy.get(device);
        const since = before?.completed === completed ? before.since : monotonicNow();
        return [device, { completed, since }];
      }),
    );
  }

  findStalls(unit: string): UnitProblem[] {
    const overdue = (): string[] =>
      [...this.#busy].filter(([, { since }]) => monotonicNow() - since >= STALL_MS)
        .map(([device]) => device);
    if (overdue().length > 0) this.noteActivity();
    return overdue().map((device) => ({
      kind: "stalled",
      unit,
      detail: `is on ${device}, which has completed no request for ${STALL_MS / 1000} s`,
    }));
  }

  async #judge(state: DiskState): Promise<string | undefined> {
    const { fileSystemOptions: options } = state.mounts[0]!;
    if (options.includes("shutdown")) return SHUT_DOWN;
    if (options.includes("emergency_ro") || this.#wasMadeReadOnly(state)) return READ_ONLY;
    if (state.visible === undefined) return undefined;
    // A disk that hangs must not collect threads.
    const probe = this.#probe ??= this.#system.isShutDown(state.visible)
      .finally(() => this.#probe = undefined);
    const limit = { act: "Asking the file system", timeoutMs: PROBE_TIMEOUT_MS };
    return await abandonAfter(() => probe, limit) ? SHUT_DOWN : undefined;
  }

  /** The kernel changes only the file system. An operator also changes the mount through which that is done. */
  #wasMadeReadOnly(state: DiskState): boolean {
    const { mounts, errors, devices } = state;
    const [{ type, fileSystemOptions }, before] = [mounts[0]!, this.#lastWritable];
    if (!fileSystemOptions.includes("ro")) {
      // Some updates of Linux 6.1 still show such an ext4 as writable.
      if (state.wasErrorFatal && errors! > (before?.errors ?? Infinity)) return true;
      [this.#lastWritable, this.#readOnly] = [state, undefined];
      return false;
    }
    const isRemounted = ({ id, isReadOnly }: Mount): boolean =>
      isReadOnly && !before?.mounts.some((old) => old.id === id && old.isReadOnly);
    if (mounts.some(isRemounted) || mounts.every(({ isReadOnly }) => isReadOnly)) {
      this.#lastWritable = undefined;
      return false;
    }
    // An unchanged count proves nothing, because ext4 counts the error before it becomes read-only.
    if ((errors ?? 0) > (before?.errors ?? 0)) return true;
    // Some types are always read-only, and xfs reacts to errors only with a shutdown.
    if (before === undefined || type === "xfs") return false;
    const writes = devices.map(({ written }) => written).join();
    if (this.#readOnly?.writes !== writes) this.#readOnly = { writes, since: monotonicNow() };
    return monotonicNow() - this.#readOnly.since >= REMOUNT_MS;
  }
}
