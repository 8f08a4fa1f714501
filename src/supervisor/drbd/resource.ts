/** The DRBD 8.4 resource of this host. Its state comes from /proc and /run, which need no process and no disk. */

import { abandonAfter } from "../../base/async/abortable.ts";
import { poll } from "../../base/async/delay.ts";
import { describeError } from "../../base/log/logger.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { exists, ifExists, replaceFile } from "../../os/files.ts";
import { readKernelFile } from "../../os/libc.ts";
import { withoutComments } from "../launch/shell.ts";
import type { Member } from "../units/members.ts";
import { outputOf, type Run } from "../units/systemctl.ts";
import handler from "./fence_peer.sh" with { type: "text" };
import { findPlaces, type MountPlace } from "./mounts.ts";
import type { Generations, ReplicaState } from "./rule.ts";
import { drbdUnit, readSetup, RUN_DIRECTORY, type Setup } from "./setup.ts";

export interface Resource {
  readonly name: string;
  state(): ReplicaState;
  /** Also installs the handler, so only the daemon may call it. Until then, the resource seems to be down. */
  inspect(signal: AbortSignal): Promise<Setup>;
  /** Rejects without a disk. */
  generations(signal: AbortSignal): Promise<Generations>;
  promote(options: { isForced: boolean; signal: AbortSignal }): Promise<void>;
  demote(signal: AbortSignal): Promise<void>;
  resume(signal: AbortSignal): Promise<void>;
  /** The handlers that wait for an answer. */
  requests(): string[];
  answer(request: string, isGranted: boolean): void;
  /** It outlasts the daemon, but not a reboot. */
  hasProof: boolean;
}

export interface ResourceSystem {
  runDirectory: string;
  run: Run;
  readStates(): string | undefined;
}

const LINUX: ResourceSystem = {
  runDirectory: RUN_DIRECTORY,
  run: outputOf,
  readStates: () => readKernelFile("/proc/drbd"),
};

const DOWN: ReplicaState = {
  role: "Secondary",
  peerRole: "Unknown",
  connection: "Unconfigured",
  disk: "Diskless",
  peerDisk: "DUnknown",
};
/** A promotion can wait for the timeout of the connection, and then for the handler. */
const TIMEOUT_MS = 60_000;
const DEMOTION = { timeoutMs: 5000, intervalMs: 200 };
/** Further attempts would disturb an operator who repairs the disk. */
const LATE_STARTS = 3;

/** The state of one device in the text of /proc/drbd. */
export function parseState(text: string, minor: string): ReplicaState {
  const block = text.split(/^(?= *\d+: cs:)/m).find((one) => one.trim().startsWith(`${minor}: `));
  const [, connection, role, peerRole, disk, peerDisk, io] =
    /cs:(\w+) ro:(\w+)\/(\w+) ds:(\w+)\/(\w+) . (.)/.exec(block ?? "") ?? [];
  if (connection === undefined) return DOWN;
  const percent = /sync'ed: *([\d.]+)%/.exec(block!)?.[1];
  const outOfSyncKib = Number(/ oos:(\d+)/.exec(block!)?.[1]);
  return {
    ...{ role: role!, peerRole: peerRole!, connection, disk: disk!, peerDisk: peerDisk! },
    // The flag outlasts a demotion.
    ...io === "s" && role === "Primary" && { isSuspended: true },
    ...percent && { syncedPercent: Number(percent) },
    ...outOfSyncKib > 0 && { outOfSyncKib },
  };
}

/** `text` is the output of `drbdsetup get-gi`. The last bit of each identifier is a flag. */
export function parseGenerations(text: string): Generations {
  const [current, left] = (/^([\dA-F]{16}):([\dA-F]{16}):/m.exec(text) ?? []).slice(1)
    .map((hex) => (BigInt(`0x${hex}`) & ~1n).toString(16).toUpperCase());
  if (current === undefined) throw new Error("DRBD shows no generation of the data");
  return { current, ...left !== "0" && { left } };
}

export class HostResource implements Resource {
  readonly #system: ResourceSystem;
  readonly #directory: string;
  #lateStarts = 0;

  constructor(readonly name: string, system = LINUX) {
    this.#system = system;
    this.#directory = `${system.runDirectory}/${name}`;
  }

  state(): ReplicaState {
    const minor = this.#minor;
    return minor === undefined ? DOWN : parseState(this.#system.readStates() ?? "", minor);
  }

  async inspect(signal: AbortSignal): Promise<Setup> {
    Deno.mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    const variables = `directory=${quoted(this.#directory)} master=${Deno.pid}`;
    replaceFile(`${this.#directory}/fence-peer`, `${variables}\n${withoutComments(handler)}\n`);
    const setup = await readSetup(this.name, { run: this.#run, signal });
    if (setup.minor !== undefined && setup.minor !== this.#minor) {
      replaceFile(`${this.#directory}/minor`, setup.minor);
    }
    if (setup.hasFailedStart) await this.#repeatStart(setup, signal);
    return setup;
  }

  async generations(signal: AbortSignal): Promise<Generations> {
    return parseGenerations(await this.#run(["drbdsetup", "get-gi", this.#minor!], signal));
  }

  placesOf(members: readonly Member[]): MountPlace[] {
    const minor = this.#minor;
    return minor === undefined ? [] : findPlaces(members, `drbd${minor}`);
  }

  async promote({ isForced, signal }: { isForced: boolean; signal: AbortSignal }): Promise<void> {
    await this.#run(["drbdsetup", "primary", this.#minor!, ...isForced ? ["--force"] : []], signal);
  }

  /** Repeats its attempt, because udev opens the device for a moment after each change. */
  async demote(signal: AbortSignal): Promise<void> {
    let problem: unknown = "DRBD does not answer";
    const attempt = async (): Promise<boolean> => {
      if (this.state().role !== "Primary") return true;
      // Unlike drbdadm, this needs no valid configuration.
      await this.#run(["drbdsetup", "secondary", this.#minor!], signal).catch((error) => {
        if (!signal.aborted) problem = error;
      });
      return this.state().role !== "Primary";
    };
    if (await poll(attempt, Boolean, { ...DEMOTION, signal }).catch(() => false)) return;
    throw new Error(`${this.name} is still primary: ${describeError(problem)}`);
  }

  async resume(signal: AbortSignal): Promise<void> {
    await this.#run(["drbdsetup", "resume-io", this.#minor!], signal);
  }

  requests(): string[] {
    const entries = ifExists(() => [...Deno.readDirSync(this.#directory)]) ?? [];
    return entries.map(({ name }) => name).filter((name) => /^request\.\w+$/.test(name));
  }

  answer(request: string, isGranted: boolean): void {
    const path = `${this.#directory}/${request}`;
    ifExists(() => isGranted ? Deno.renameSync(path, `${path}.granted`) : Deno.removeSync(path));
  }

  get hasProof(): boolean {
    return exists(`${this.#directory}/in-sync`);
  }

  set hasProof(hasProof: boolean) {
    const path = `${this.#directory}/in-sync`;
    try {
      if (hasProof) Deno.writeTextFileSync(path, "");
      else Deno.removeSync(path);
    } catch {
      // A full /run must not stop the master. The status shows that the proof is missing.
    }
  }

  /**
   * The unit of drbd-utils tries once at boot, possibly before a logical volume exists. Once the resource is up, that
   * failure is forgotten, so that an operator can take it down. `setup` already reports a resource that stays down.
   */
  async #repeatStart({ minor, hasBackingDevice }: Setup, signal: AbortSignal): Promise<void> {
    const systemctl = (...args: string[]): Promise<unknown> =>
      this.#run(["systemctl", ...args], signal).catch(() => signal.throwIfAborted());
    if (minor !== undefined) await systemctl("reset-failed", drbdUnit(this.name, "service"));
    else if (hasBackingDevice && this.#lateStarts++ < LATE_STARTS) {
      await systemctl("start", drbdUnit(this.name, "target"));
    }
  }

  /** In a file, so that the cleanup after a crash knows it. */
  get #minor(): string | undefined {
    return ifExists(() => Deno.readTextFileSync(`${this.#directory}/minor`));
  }

  readonly #run: Run = (argv, signal) =>
    abandonAfter((signal) => this.#system.run(argv, signal), {
      act: `Calling DRBD for ${this.name}`,
      timeoutMs: TIMEOUT_MS,
      signal,
    });
}
