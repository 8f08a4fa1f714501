/**
 * The rule that tells the disks of the service from those of the host, for setup and for a running master. It follows
 * the dependencies that systemd shows, whichever file, link, generator or implicit rule has added them. A mount belongs
 * to the service if a member pulls it in, unless the boot would mount it without the service.
 * @module
 */

import { isBelow } from "../../os/mounts.ts";
import { blockSourceOf } from "./disk_identity.ts";
import { connectionTemplate, dependentUnits, PULLED_IN, type Survey } from "./members.ts";
import {
  isUnitStopped,
  namedUnits,
  parseUnitProperties,
  type Run,
  showUnits,
  type UnitProperties,
} from "./systemctl.ts";
import { isMount, mountPointOf, standInOf, typeOf } from "./unit_name.ts";

/** A mount that is not listed, and that only the service would mount. */
export interface PulledMount {
  name: string;
  /** The member that pulls it in, perhaps through other units. */
  member: string;
  /** The listed unit to which that member belongs. */
  anchor: string;
  /** Its block device or image file. A network file system has none. */
  disk?: string;
  isNoAuto: boolean;
}

export interface HostQueries {
  run: Run;
  /** Where the file system of a block device is mounted now. */
  pathsOf(source: string): readonly string[] | Promise<readonly string[]>;
  signal: AbortSignal;
}

/** Not TriggeredBy: the boot starts an automount, a socket or a timer, but not the unit behind it. */
const STARTED_BY = ["RequiredBy", "WantedBy", "BoundBy", "UpheldBy"];
const PROPERTIES = [
  ...PULLED_IN,
  ...STARTED_BY,
  "Names,Accept,ActiveState,FragmentPath,DropInPaths,Transient,What,Options,Type",
].join();
/** Each boot that starts a master has these. To know that saves questions about hundreds of units. */
const ALWAYS_BOOTED = [
  "-.mount",
  "local-fs.target",
  "sysinit.target",
  "basic.target",
  "multi-user.target",
];
/**
 * `systemctl cat` would fail if a drop-in file has been deleted since the last daemon-reload. An empty line must
 * separate the files, even if one lacks its last line break.
 */
export const PRINT_UNIT_FILES =
  'cat -- "$0" && for file; do echo; echo; [ ! -e "$file" ] || cat -- "$file" || exit; done';

/** Remembers the answers of systemd, so each survey needs a new one. */
export class Dependencies {
  readonly #listed: readonly string[];
  readonly #survey: Survey;
  readonly #queries: HostQueries;
  readonly #units = new Map<string, UnitProperties>();
  #ofService: ReadonlySet<string> | undefined;

  constructor(listed: readonly string[], survey: Survey, queries: HostQueries) {
    this.#listed = listed;
    this.#survey = survey;
    this.#queries = queries;
  }

  /** The other units that the members themselves pull in. This needs no question to systemd. */
  get directlyPulled(): string[] {
    const { members, units } = this.#survey;
    const all = new Set(members.flatMap(({ name }) => pulledInBy(units.get(name)!)));
    return [...all.difference(new Set(members.map(({ name }) => name)))];
  }

  /** Each follows the mounts that it needs. If several members pull one in, it belongs to the first listed unit. */
  async findPulledMounts(): Promise<PulledMount[]> {
    const { members, units } = this.#survey;
    const seen = new Set([...ALWAYS_BOOTED, ...members.map(({ name }) => name)]);
    const found: PulledMount[] = [];
    const follow = async (
      unit: UnitProperties,
      origin: Pick<PulledMount, "member" | "anchor">,
    ): Promise<void> => {
      const names = pulledInBy(unit).filter((name) => !seen.has(name));
      await this.#load(names);
      for (const name of names) {
        if (seen.has(name)) continue;
        seen.add(name);
        if (await this.#endsSearch(name)) continue;
        await follow(this.#units.get(name)!, origin);
        const mount = isMount(name) && await this.#describe(name, found);
        if (mount) found.push({ name, ...origin, ...mount });
      }
    };
    await this.#load(this.directlyPulled.filter((name) => !seen.has(name)));
    for (const anchor of this.#listed) {
      for (const { name } of members.filter((member) => member.anchor === anchor)) {
        await follow(units.get(name)!, { member: name, anchor });
      }
    }
    return found;
  }

  /** Whether a chain of dependencies leads from the default target to this unit, and avoids the service. */
  async isStartedByBoot(name: string): Promise<boolean> {
    const seen = new Set(this.#ofService ??= dependentUnits(this.#listed, this.#survey.units));
    for (let names = [name];;) {
      names = names.filter((one) => !seen.has(one));
      if (names.length === 0) return false;
      if (names.some((one) => ALWAYS_BOOTED.includes(one))) return true;
      names.forEach((one) => seen.add(one));
      const units = await this.#load(names);
      if (units.some(({ Names }) => namedUnits(Names).includes("default.target"))) return true;
      names = namedUnits(...units.flatMap((unit) => STARTED_BY.map((property) => unit[property])));
    }
  }

  /** The block device or image file of a listed mount. */
  async sourceOf(name: string): Promise<string | undefined> {
    return blockSourceOf(await this.#definitionOf(this.#survey.units.get(name)!));
  }

  /** Undefined if the device of this mount also has a file system of the host, as a subvolume of btrfs can. */
  async unlessOfHost(source: string | undefined, mount: string): Promise<string | undefined> {
    for (const path of source === undefined ? [] : await this.#queries.pathsOf(source)) {
      if (path === "/") return undefined;
      if ([mount, ...this.#listed].map(mountPointOf).includes(path)) continue;
      // By its path, because systemd shortens long names.
      const [other] = await this.#load([path]);
      const isOfHost = await this.isStartedByBoot(other!.Id!) &&
        blockSourceOf(await this.#definitionOf(other!)) !== undefined;
      if (isOfHost) return undefined;
    }
    return source;
  }

  /**
   * What the host's own timers and failure handlers start is not caused by the service. But the service can use a
   * socket, path or automount of the host, so the search continues behind those.
   */
  async #endsSearch(name: string): Promise<boolean> {
    const { OnFailure, OnSuccess } = this.#units.get(name)!;
    const mayEnd = ["mount", "target", "timer"].includes(typeOf(name)) ||
      typeOf(name) === "service" && Boolean(OnFailure || OnSuccess);
    return mayEnd && await this.isStartedByBoot(name);
  }

  /** Undefined for a further mount of one of the host's devices. */
  async #describe(
    name: string,
    earlier: readonly PulledMount[],
  ): Promise<Pick<PulledMount, "disk" | "isNoAuto"> | undefined> {
    const definition = await this.#definitionOf(this.#units.get(name)!);
    const { What = "", Options = "" } = definition;
    const options = Options.split(",");
    const isNoAuto = options.includes("noauto");
    if (options.includes("bind") || options.includes("rbind")) {
      // It keeps the disk that it shows.
      const origin = earlier.findLast((one) => isBelow(What, mountPointOf(one.name)));
      return { disk: origin?.disk, isNoAuto };
    }
    const disk = blockSourceOf(definition);
    return disk === await this.unlessOfHost(disk, name) ? { disk, isNoAuto } : undefined;
  }

  /** While a unit is mounted, systemd shows the source that the kernel names, which for a bind mount is the whole device. */
  async #definitionOf(unit: UnitProperties): Promise<UnitProperties> {
    if (isUnitStopped(unit)) return unit;
    return hasUnitFile(unit) ? { ...unit, ...await readMountFile(unit, this.#queries) } : {};
  }

  async #load(names: readonly string[]): Promise<UnitProperties[]> {
    const missing = names.filter((name) => !this.#units.has(name));
    if (missing.length > 0) {
      const found = await showUnits(missing, { ...this.#queries, names: PROPERTIES });
      found.forEach((unit, index) => this.#units.set(missing[index]!, unit).set(unit.Id!, unit));
    }
    return names.map((name) => this.#units.get(name)!);
  }
}

/** The settings of a mount unit. Empty for a mount that somebody has made by hand. */
export async function readMountFile(
  unit: UnitProperties,
  { run, signal }: { run: Run; signal: AbortSignal },
): Promise<UnitProperties> {
  if (!hasUnitFile(unit)) return {};
  const files = [unit.FragmentPath!, ...namedUnits(unit.DropInPaths)];
  const text = await run(["sh", "-c", PRINT_UNIT_FILES, ...files], signal);
  return Object.assign({}, ...parseUnitProperties(text));
}

function hasUnitFile({ FragmentPath, Transient }: UnitProperties): boolean {
  return Boolean(FragmentPath) && Transient !== "yes";
}

/** The services of single connections come and go, so the stand-in of their template is examined instead. */
function pulledInBy(unit: UnitProperties): string[] {
  const template = connectionTemplate(unit);
  const properties = template ? { ...unit, Triggers: standInOf(template) } : unit;
  return namedUnits(...PULLED_IN.map((name) => properties[name]));
}
