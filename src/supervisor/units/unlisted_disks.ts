/**
 * Finds the disks that a listed unit pulls in although they are not listed, as after a drop-in file has added
 * RequiresMountsFor=. Setup refuses that. But systemd mounts them with the unit, and nothing else would unmount them.
 * @module
 */

import { blockSourceOf } from "./disk_identity.ts";
import type { Member, Survey } from "./members.ts";
import { namedUnits, showUnits, type UnitProperties } from "./systemctl.ts";
import { isBootTarget, isMount } from "./unit_name.ts";
import type { UnlistedDisk } from "./unit_status.ts";
import type { UnitSystem } from "./system.ts";

/** What this needs of host_units.ts. */
interface HostUnits {
  readonly listed: readonly string[];
  readonly members: readonly Member[];
  readonly system: UnitSystem;
  isPresent(member: Member): boolean;
  isDiskOfHost(source: string, options: { own: string; signal: AbortSignal }): Promise<boolean>;
  readMountUnit(name: string, signal: AbortSignal): Promise<UnitProperties>;
}

export class UnlistedDisks {
  /** The mounts that were examined, and are none of these disks. */
  others: readonly string[];
  readonly #host: HostUnits;
  /** The mounts that a listed unit pulls in through other units, with that unit. */
  #indirect: ReadonlyMap<string, string> = new Map();
  #isCurrent = true;

  constructor(host: HostUnits, others: readonly string[]) {
    this.#host = host;
    this.others = others;
  }

  /** Call this when units or fstab have changed. The next survey examines each mount again. */
  reset(indirect: ReadonlyMap<string, string>): void {
    [this.#indirect, this.others, this.#isCurrent] = [indirect, [], false];
  }

  /** Asks systemd only about new mounts. A disk stays in the result while it is mounted, even if no unit needs it. */
  async find(survey: Survey, signal: AbortSignal): Promise<Member[]> {
    const host = this.#host;
    const known = host.members.filter(({ unlisted }) => unlisted);
    const anchors = new Map([
      ...known.filter((one) => host.isPresent(one)).map(({ name, anchor }) =>
        [name, anchor] as const
      ),
      ...this.#indirect,
      // The first listed unit wins.
      ...host.listed.toReversed().flatMap((anchor) => {
        const { Requires, BindsTo, Wants } = survey.units.get(anchor)!;
        return namedUnits(Requires, BindsTo, Wants).map((name) => [name, anchor] as const);
      }),
    ]);
    const found: Member[] = [];
    // The name of a mount sorts before those below it.
    for (const [name, anchor] of [...anchors].sort(([a], [b]) => a.length - b.length)) {
      if (!isMount(name) || name === "-.mount" || host.listed.includes(name)) continue;
      if (this.others.includes(name)) continue;
      const old = known.find((one) => one.name === name);
      const disk = old && this.#isCurrent
        ? old.disk
        : await this.#examine(name, { old, survey, signal });
      if (disk === undefined) this.others = [...this.others, name];
      else {
        const unlisted = disk === old?.disk ? old.unlisted : {};
        found.push({ name, anchor, kind: "mount", disk, unlisted });
      }
    }
    this.#isCurrent = true;
    return found;
  }

  /** The source of the mount, if it is a block device that the boot does not mount. */
  async #examine(
    name: string,
    { old, survey, signal }: { old?: Member; survey: Survey; signal: AbortSignal },
  ): Promise<string | undefined> {
    const host = this.#host;
    const file = await host.readMountUnit(name, signal);
    if (file.What === undefined) return old && host.isPresent(old) ? old.disk : undefined;
    const source = blockSourceOf(file);
    // A unit file needs no noauto to stay unmounted at boot.
    const isAutomatic = file.SourcePath !== undefined && !/\bnoauto\b/.test(file.Options ?? "");
    if (source === undefined || isAutomatic) return undefined;
    const show = (units: string[], names: string): Promise<UnitProperties[]> =>
      showUnits(units, { names, run: host.system.run, signal });
    const [{ RequiredBy, WantedBy } = {}] = await show([name], "RequiredBy,WantedBy");
    const users = namedUnits(RequiredBy, WantedBy)
      .filter((user) => !survey.members.some((member) => member.name === user));
    const isMountedAtBoot = users.some(isBootTarget) || users.length > 0 &&
        (await show(users, "UnitFileState")).some(({ UnitFileState }) =>
          UnitFileState === "enabled"
        );
    return isMountedAtBoot || await host.isDiskOfHost(source, { own: name, signal })
      ? undefined
      : source;
  }
}

/** Undefined if the device cannot be read now. */
export async function readUuid(
  source: string,
  { system }: HostUnits,
  signal: AbortSignal,
): Promise<string | undefined> {
  const [, named] = /^\/dev\/disk\/by-uuid\/(.+)/.exec(source) ?? [];
  if (named !== undefined || system.isDeviceMissing(source)) return named;
  const argv = ["blkid", "--probe", "--output", "value", "--match-tag", "UUID", "--", source];
  return await system.run(argv, signal).then((text) => text.trim() || undefined, () => undefined);
}

/**
 * Whether another master has the same file system. `others` has the list of each one. A master that is silent, or does
 * not know its UUID, as at its start, changes nothing.
 */
export function isSharedDisk(
  { name, unlisted: { uuid, isShared } = {} }: Member,
  others: readonly (readonly UnlistedDisk[])[],
): boolean | undefined {
  if (uuid === undefined) return undefined;
  if (others.flat().some((disk) => disk.uuid === uuid)) return true;
  const allDiffer = others.length > 0 &&
    others.every((disks) => disks.some(({ unit }) => unit === name));
  return allDiffer ? false : isShared;
}
