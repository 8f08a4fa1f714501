/** Finds the units that move with the listed ones, how each of them ends, and their order. */

import { isBelow } from "../../os/mounts.ts";
import {
  namedUnits,
  type Run,
  showUnits,
  STATE,
  unitCondition,
  type UnitProperties,
} from "./systemctl.ts";
import {
  isBootTarget,
  isLogin,
  isMount,
  isOcfUnit,
  isStandIn,
  isVital,
  mountPointOf,
  standInOf,
  templateOf,
  typeOf,
} from "./unit_name.ts";

/**
 * - `daemon`: it ends with its processes.
 * - `resource`: a oneshot service, such as a volume group, that only its stop action releases.
 * - `trigger`: a socket, timer or path, which only systemd can stop.
 */
export const MEMBER_KINDS = ["daemon", "resource", "mount", "trigger"] as const;

/** A listed unit, or one that systemd would stop with it. This is all that a cleanup knows without systemd. */
export interface Member {
  name: string;
  kind: typeof MEMBER_KINDS[number];
  /** The last listed unit that it depends on, whose gate it shares. A listed unit is its own anchor. */
  anchor: string;
  /** systemd may run commands of it after its gate is gone. */
  hasStopAction?: boolean;
  /** It has no drop-in file, so only systemd can keep it from starting again. */
  isUnprotected?: boolean;
  /** The template whose services end with it: those of the connections of a socket, or all that a stand-in represents. */
  instances?: string;
  /** The source of this mount, if that is a block device without any of the host's own file systems. */
  disk?: string;
  /** Set for a disk that a member pulls in (dependencies.ts). `isShared` is absent until another master has told. */
  unlisted?: { uuid?: string; isShared?: boolean };
}

export interface Survey {
  /** They stop in the reverse order. */
  members: readonly Member[];
  units: ReadonlyMap<string, UnitProperties>;
  /** The vital units other than logins that depend on a listed one, with its name. */
  vital: ReadonlyMap<string, string>;
}

/** The properties that name the units which a unit starts, immediately or on some occasion. */
export const PULLED_IN = [
  "Requires",
  "Wants",
  "BindsTo",
  "Upholds",
  "Triggers",
  "OnFailure",
  "OnSuccess",
];
const STOPPED_WITH_IT = ["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"];
const STOPPING_IT = ["Requires", "Requisite", "BindsTo", "PartOf", "StopPropagatedFrom"];
const PROPERTIES = [
  ...new Set([STATE, ...STOPPED_WITH_IT, ...STOPPING_IT, ...PULLED_IN]),
  "WantedBy,After,Before,TriggeredBy,Accept,LoadState,UnitFileState,Transient,RefuseManualStop",
  "FragmentPath,DropInPaths,NeedDaemonReload,Type,RemainAfterExit,ExecStartPre,ExecStart,ExecStop,ExecStopPost,EnvironmentFiles",
  "PAMName,CanReload,TimeoutStartUSec,TimeoutStopUSec,TimeoutUSec,What,Options,LazyUnmount",
  "KillMode,KillSignal",
].join();
/** An unlisted mount is followed, but never stopped, because a planned move must not remove it. */
const STOPPED_TYPES = ["service", "scope", "target", "socket", "timer", "path"];

/**
 * Asks systemd until no further unit turns up. `suspects` are examined, too: systemd knows only of the dependent units
 * that it has loaded. With all members among them, one call is usually enough.
 */
export async function surveyUnits(
  listed: readonly string[],
  { suspects, ...call }: { suspects: readonly string[]; run: Run; signal: AbortSignal },
): Promise<Survey> {
  const units = new Map<string, UnitProperties>();
  for (let names = [...new Set([...listed, ...suspects])];;) {
    const found = await showUnits(names, { names: PROPERTIES, ...call });
    names.forEach((name, index) => units.set(name, found[index]!));
    const { anchors, vital } = findAnchors(listed, units);
    names = namedUnits(
      ...[...anchors].flatMap(([name, anchor]) => [
        ...neighborsOf(units.get(name)!),
        ...name === anchor ? [] : targetsWanting(units.get(name)),
      ]),
    ).filter((name) => !units.has(name) && !isVital(name));
    if (names.length > 0) continue;
    const members = [...anchors].filter(([name]) =>
      listed.includes(name) || STOPPED_TYPES.includes(typeOf(name))
    )
      .map(([name, anchor]) => memberOf(name, { anchor, unit: units.get(name) }))
      .map((member, _, all) => withInstances(member, all));
    return { members: ordered(members, { listed, units }), units, vital };
  }
}

/** Without its properties, a service counts as a daemon, unless it is an OCF resource. */
export function memberOf(
  name: string,
  { anchor = name, unit = {} }: { anchor?: string; unit?: UnitProperties } = {},
): Member {
  if (isMount(name)) return { name, anchor, kind: "mount" };
  if (isTrigger(name)) {
    return { name, anchor, kind: "trigger", instances: connectionTemplate({ ...unit, Id: name }) };
  }
  // Setup plans with such a unit before it installs the template.
  if (isOcfUnit(name) && unit.LoadState !== "loaded") {
    return { name, anchor, kind: "resource", hasStopAction: true };
  }
  const hasStopAction = Boolean(
    unit.ExecStopPost || unit.RemainAfterExit === "yes" && unit.ExecStop,
  );
  const isResource = hasStopAction && unit.Type === "oneshot" && unit.RemainAfterExit === "yes";
  return { name, anchor, kind: isResource ? "resource" : "daemon", hasStopAction };
}

/** The template of the services that this socket starts for its connections. */
export function connectionTemplate({ Id = "", Accept }: UnitProperties): string | undefined {
  return Accept === "yes" ? Id.replace(/(?:@.*)?\.socket$/, "@.service") : undefined;
}

/** The members, and the mounts and other units that depend on them although masterd does not stop them. */
export function dependentUnits(listed: readonly string[], units: Survey["units"]): Set<string> {
  return new Set(findAnchors(listed, units).anchors.keys());
}

/** Lets the stand-in of a template end instances that no survey has seen. Its drop-in file must suit them all. */
function withInstances(member: Member, members: readonly Member[]): Member {
  if (!isStandIn(member.name) || member.kind !== "daemon") return member;
  const known = members.filter(({ name }) => standInOf(name) === member.name);
  return {
    ...member,
    hasStopAction: known.some(({ hasStopAction }) => hasStopAction),
    // A kill would interrupt the release of a resource.
    instances: known.some(({ kind }) => kind === "resource") ? undefined : templateOf(member.name),
  };
}

/** Why closing its gate and killing its cgroup may not end this member. Continues a sentence that begins with its name. */
export function whyNeedsCleanup(member: Member): string | undefined {
  const { name, kind, hasStopAction, isUnprotected } = member;
  if (isLocalDisk(member)) return undefined;
  if (kind === "mount" || kind === "trigger") return `is a ${typeOf(name)} unit`;
  if (kind === "resource" || hasStopAction) return "has a stop action";
  return isUnprotected ? "has no drop-in file" : undefined;
}

/** An unlisted disk of which each host has its own. It is unmounted if that is quick, and nothing waits for it. */
export function isLocalDisk({ unlisted }: Member): boolean {
  return unlisted?.isShared === false;
}

/** An unlisted disk stops after all members of its anchor, but before the mounts that have its mount point. */
export function withUnlisted(members: readonly Member[], disks: readonly Member[]): Member[] {
  const all = [...members];
  for (const disk of disks) {
    const first = all.findIndex(({ anchor, unlisted }) => anchor === disk.anchor && !unlisted);
    const parent = all.findLastIndex(({ name }) =>
      isMount(name) && isBelow(mountPointOf(disk.name), mountPointOf(name))
    );
    all.splice(Math.max(first, parent + 1), 0, disk);
  }
  return all;
}

export function isListed({ name, anchor }: Member): boolean {
  return name === anchor;
}

/** The check of a listed mount's file system. */
export function isDiskCheck(name: string): boolean {
  return name.startsWith("systemd-fsck@");
}

/**
 * Whether the boot would start this unlisted member, so that the leader must. A target that is not active stands for
 * another occasion, such as a shutdown or a restore.
 */
export function startsAtBoot(member: Member, { members, units }: Survey): boolean {
  return !isListed(member) && !member.unlisted && targetsWanting(units.get(member.name))
    .filter((name) => !members.some((other) => other.name === name))
    .some((name) => isBootTarget(name) || unitCondition(units.get(name) ?? {}) !== "ended");
}

/** The sockets and timers that start this service on demand. A path does not, so it excuses no exit of a listed service. */
export function triggersOf(service: string, { members, units }: Omit<Survey, "vital">): Member[] {
  return members.filter(({ name }) =>
    typeOf(name) !== "path" && namedUnits(units.get(name)?.Triggers).includes(service)
  );
}

function isTrigger(name: string): boolean {
  return ["socket", "timer", "path"].includes(typeOf(name));
}

/** On a standby, a socket or path would trigger its skipped service until it fails. A timer only tries again later. */
function followsItsService(name: string): boolean {
  return ["socket", "path"].includes(typeOf(name));
}

function targetsWanting({ WantedBy }: UnitProperties = {}): string[] {
  return namedUnits(WantedBy).filter((name) => typeOf(name) === "target");
}

/** The units that may belong to this one. */
function neighborsOf(unit: UnitProperties): string[] {
  return [
    ...stoppedWith(unit),
    ...namedUnits(unit.TriggeredBy).filter(followsItsService),
    ...namedUnits(unit.Requires).filter(isDiskCheck),
  ];
}

/** The services of single connections come and go, so `Member.instances` stands for them. */
function stoppedWith(unit: UnitProperties): string[] {
  const { Id = "", Accept, Triggers } = unit;
  const all = namedUnits(
    ...STOPPED_WITH_IT.map((name) => unit[name]),
    isTrigger(Id) ? Triggers : "",
  );
  return isDiskCheck(Id)
    ? []
    : all.filter((name) => Accept !== "yes" || !namedUnits(Triggers).includes(name));
}

function findAnchors(
  listed: readonly string[],
  units: ReadonlyMap<string, UnitProperties>,
): { anchors: Map<string, string>; vital: Map<string, string> } {
  const anchors = new Map(listed.map((name) => [name, name]));
  const vital = new Map<string, string>();
  // If one instance is listed, the others may belong to the host or to another cluster.
  const excluded = [...listed, ...listed.map(standInOf)];
  const others = [...units].filter(([name, { Id, LoadState }]) =>
    Id === name && LoadState === "loaded" && !excluded.includes(name)
  );
  const follow = (name: string, anchor: string): void => {
    const unit = units.get(name)!;
    for (const other of stoppedWith(unit).filter(isVital)) vital.set(other, anchor);
    for (const [other, properties] of others) {
      if (anchors.has(other) || !belongsTo(properties, unit)) continue;
      if (isVital(other)) vital.set(other, anchor);
      else {
        anchors.set(other, anchor);
        follow(other, anchor);
      }
    }
  };
  for (const name of listed.toReversed()) follow(name, name);
  for (const [name, { RequiredBy }] of others.filter(([name]) => isDiskCheck(name))) {
    const mount = listed.find((one) => namedUnits(units.get(one)!.Requires).includes(name));
    // Otherwise the device has a file system of the host, which needs its check at boot.
    if (mount && namedUnits(RequiredBy).every((one) => listed.includes(one))) {
      anchors.set(name, mount);
    }
  }
  return { anchors, vital: new Map([...vital].filter(([name]) => !isLogin(name))) };
}

function belongsTo(other: UnitProperties, unit: UnitProperties): boolean {
  const [otherId, id] = [other.Id!, unit.Id!];
  if (
    stoppedWith(unit).includes(otherId) ||
    namedUnits(...STOPPING_IT.map((name) => other[name])).includes(id)
  ) return true;
  if (!followsItsService(otherId) || !namedUnits(other.Triggers).includes(id)) return false;
  // Packages such as MariaDB's ship a disabled socket as an alternative, which would change how the service listens.
  return other.UnitFileState !== "disabled" || other.ActiveState === "active" ||
    namedUnits(unit.Wants, unit.Requires, unit.BindsTo).includes(otherId);
}

/**
 * The listed units keep their order, and the others follow systemd's. Where that leaves a choice, they stop first,
 * while the service still works. A trigger stops just before its service, which it would otherwise start again.
 * A path stops first, because it soon reaches its trigger limit at a closed gate. A stand-in stops after the known instances.
 */
function ordered(
  members: readonly Member[],
  { listed, units }: { listed: readonly string[]; units: Survey["units"] },
): Member[] {
  const has = (one: Member, property: string, other: Member): boolean =>
    namedUnits(units.get(one.name)![property]).includes(other.name);
  const order: Member[] = [];
  const seen = new Set<Member>();
  const unlisted = members.filter((one) => !isListed(one)).sort((one, other) =>
    one.name < other.name ? -1 : 1
  );
  const visit = (member: Member): void => {
    if (seen.has(member)) return;
    seen.add(member);
    unlisted.filter((other) =>
      has(member, "After", other) || has(other, "Before", member) ||
      other.name === standInOf(member.name)
    ).forEach(
      visit,
    );
    order.push(member);
    unlisted.filter((other) => has(member, "Triggers", other) && other.anchor === member.name)
      .forEach(visit);
  };
  [...listed.map((name) => members.find((one) => one.name === name)!), ...unlisted].forEach(visit);
  const placeOf = (one: Member): number =>
    typeOf(one.name) === "path" ? order.length : Math.max(
      order.indexOf(one),
      order.findLastIndex((other) => has(one, "Triggers", other)) + 0.5,
    );
  return order.toSorted((one, other) => placeOf(one) - placeOf(other));
}
