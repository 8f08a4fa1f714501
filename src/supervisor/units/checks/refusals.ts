/** Decides from what systemd shows whether the units of the program can fail over safely. */

import { basename } from "node:path";
import { unescape } from "node:querystring";
import { sudoRemedy } from "../../../base/text/sudo_remedy.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import { isBelow } from "../../../os/mounts.ts";
import type { Argv } from "../../command_options.ts";
import { DROP_IN, dropInPath, protectableMembers } from "../drop_in.ts";
import { isDiskCheck, isListed, type Member } from "../members.ts";
import { isUnitStopped, namedUnits, type UnitProperties } from "../systemctl.ts";
import { fstabField, isMount, isOcfUnit, isVital, mountPointOf, shownName } from "../unit_name.ts";
import type { UnitFacts } from "./facts.ts";

export interface UnitPlan {
  units: readonly string[];
  afterStop?: Argv;
  /** The resource of masterd.jobmanager.drbd. */
  drbd?: string;
  savedPaths: readonly string[];
  /** The configuration has no watchdog and no fence agent, and does not accept a disk without them. */
  lacksWatchdogChoice?: boolean;
}

export interface Refusal {
  unit: string;
  /** Continues a sentence that begins with the unit, and says what to do. */
  detail: string;
  /** The host already runs this list. Setup then only warns, because a refusal must not stop a running service. */
  isTolerated?: boolean;
  /** It is also tolerated if only other hosts run this listed unit so far, as when a host is replaced. */
  toleratedWith?: string;
}

const CONTAINER_CLIENT =
  /[/=\s](docker|docker-compose|podman|podman-compose|nerdctl|ctr|machinectl|systemd-run)\s/;
const IN_OWN_CGROUP = /\bpodman .*--cgroups[= ](?:split|disabled)\b/;
/** At the start of a command, also in a script. Mounts without a disk of their own are left out. */
const MOUNT_CALL =
  /(?:argv\[\]=|\s-c |[&|;] )(?:\S*\/)?mount (?![|;>]|[^;&|]*(?:bind|-[BR]\b|remount|--make-|tmpfs|-t (?:proc|sysfs)))/;
const HOOK_KEY = "(masterd.jobmanager.after-stop)";
const WATCHDOG_CHOICE = "mounts a block device, which a second mount destroys; " +
  "add --watchdog (masterd.jobmanager.watchdog; without a device, load softdog at each boot: docs/fencing.md#load-a-driver), " +
  "or --fence AGENT (masterd.jobmanager.fence-agent) except with DRBD, " +
  "or accept that risk with --no-watchdog (masterd.jobmanager.allow-unfenced-disks: true)";

export function hostRefusal({ host }: UnitFacts): string | undefined {
  if (!host.CanKill) {
    return "program units need systemd, cgroup v2 and Linux 5.14; run the program with --command instead";
  }
  if (!host.HasRoot) {
    return `program units need root; ${sudoRemedy(host.SudoError)}`;
  }
}

/** The risks that setup accepts, and that no change of a unit ends. */
export function unitWarnings({ members, units }: UnitFacts): string[] {
  return members.filter(({ name }) => isMount(name) && units.get(name)?.Type === "zfs").map((
    { name },
  ) =>
    `${name} is on ZFS, so masterd does not check its pool, free it by force, or wait until another host has released it; ` +
    "use a watchdog or fencing (docs/disks.md#zfs)"
  );
}

export function unitRefusals(facts: UnitFacts, plan: UnitPlan): Refusal[] {
  return [...memberRefusals(facts, plan), ...diskRefusals(facts, plan)];
}

/** These do not stop a cluster that already runs the unit: a refusal would not make its disk any safer. */
function diskRefusals({ members, units, pulledMounts }: UnitFacts, plan: UnitPlan): Refusal[] {
  const refusal = (name: string, anchor: string, detail: string): Refusal => ({
    unit: shownName(name),
    detail: name === anchor ? detail : `belongs to ${anchor}, and ${detail}`,
    isTolerated: Boolean(units.get(anchor)!.IsOwn),
    toleratedWith: anchor,
  });
  // systemd starts the dependencies of a unit before it tests the condition, so a standby can mount them, too.
  const unlisted = pulledMounts.filter(({ disk, isNoAuto }) => disk || isNoAuto).map((
    { name, member, anchor },
  ) =>
    refusal(
      member,
      anchor,
      `pulls in ${name}, which would stay mounted after a move; give that mount the option noauto and list it before ${anchor}, ` +
        "or let the boot mount it if each host has its own",
    )
  );
  const unguarded = members.filter(({ disk }) => disk && plan.lacksWatchdogChoice)
    .map(({ name }) => refusal(name, name, WATCHDOG_CHOICE));
  return [...unlisted, ...unguarded];
}

function memberRefusals(facts: UnitFacts, plan: UnitPlan): Refusal[] {
  return protectableMembers(facts).flatMap((member): Refusal[] => {
    const { name, anchor } = member;
    const unit = facts.units.get(name)!;
    const isTolerated = Boolean(facts.units.get(anchor)!.IsOwn);
    const strict = isListed(member) &&
      (ofIdentity(unit) ??
        (isMount(name) ? ofMount(unit, plan) : ofService(unit, { ...plan, member })) ??
        ofDependencies(unit, plan));
    if (strict) return [{ unit: name, detail: strict }];
    const detail = ofBindMounts(name, facts, plan) ?? ofVitalUnits(name, facts) ??
      ofIdentity(unit) ?? ofContainers(unit, plan) ?? ofOwnMount(unit, { ...plan, member }) ??
      ofControl(unit, member) ?? ofReplication(unit, plan) ??
      (isTolerated ? undefined : ofNewUnit(unit, member));
    if (detail === undefined) return [];
    return [{
      unit: shownName(name),
      detail: isListed(member) ? detail : `belongs to ${anchor}, and ${detail}`,
      isTolerated,
    }];
  });
}

function ofVitalUnits(name: string, { vital }: UnitFacts): string | undefined {
  if (isVital(name)) return "must run on every host; remove it from the list";
  const [dependent] = [...vital].find(([, anchor]) => anchor === name) ?? [];
  return dependent &&
    `is needed by ${dependent}, which masterd never stops; remove that dependency, which systemctl list-dependencies --reverse --all ${
      quoted(name)
    } shows`;
}

/** systemd can skip ExecStop= after the client was killed, and a stop that waits for a container outlasts the lease. */
function ofContainers(
  { ExecStart = "" }: UnitProperties,
  { afterStop }: UnitPlan,
): string | undefined {
  const command = ExecStart.split("\n").find((line) =>
    CONTAINER_CLIENT.test(line) && !IN_OWN_CGROUP.test(line)
  );
  if (command === undefined) return undefined;
  const client = CONTAINER_CLIENT.exec(command)![1]!;
  const engine = /docker|podman|nerdctl/.exec(client)?.[0];
  const onlyStopsUnit = afterStop && basename(afterStop[0]) === "systemctl" &&
    afterStop.includes("stop");
  if (afterStop && !(engine && onlyStopsUnit)) return undefined;
  if (!engine) {
    return `uses ${client}, so its work can outlive its cgroup; end that work with --after-stop COMMAND ${HOOK_KEY}`;
  }
  const container = /--name[= ]([\w.-]+)(?= )/.exec(command)?.[1] ?? "NAME";
  const compose = /\b(?:docker|podman|nerdctl)[ -]compose\b/.exec(command)?.[0];
  const hook = compose
    ? `${compose} -f FILE down --timeout 0`
    : `${engine} rm --force ${engine === "podman" ? "--ignore --time 0 " : ""}${container}`;
  return `uses ${client}, so its containers can outlive its cgroup and systemctl stop; kill them with --after-stop '${hook}' ${HOOK_KEY}` +
    (engine === "podman" ? ", or run them with --cgroups=split" : "");
}

/** Nothing waits for the stop actions of a daemon, so a failed unmount there would hold no move back. */
function ofOwnMount(
  { ExecStartPre = "", ExecStart = "" }: UnitProperties,
  { afterStop, member }: UnitPlan & { member: Member },
): string | undefined {
  if (afterStop || member.kind !== "daemon") return undefined;
  if (!MOUNT_CALL.test(ExecStartPre) && !MOUNT_CALL.test(ExecStart)) return undefined;
  return "calls mount, so two hosts can have that file system; list its mount unit instead (docs/disks.md), " +
    `or unmount it with --after-stop COMMAND ${HOOK_KEY}`;
}

/** The boot of a standby skips the listed mount, and binds the empty directory below it. */
function ofBindMounts(name: string, { host }: UnitFacts, { units }: UnitPlan): string | undefined {
  if (!isMount(name)) return undefined;
  // findmnt writes \x20 where fstab has \040.
  const decoded = (text: string): string =>
    unescape(text.replaceAll("%", "%25").replaceAll("\\x", "%"));
  const field = (text: string): string => fstabField(decoded(text));
  const startsIt = (option: string): boolean =>
    /^(?:auto$|x-systemd\.(?:automount|wanted-by|required-by))/.test(option);
  const remedies = (host.FstabBinds?.split("\n") ?? []).flatMap((line) => {
    const [source = "", target = "", text = "", unit = ""] = line.split(" ");
    const options = text.split(",");
    const isManual = options.includes("noauto") && !options.some(startsIt);
    if (isManual || units.includes(unit) || !isBelow(decoded(source), mountPointOf(name))) {
      return [];
    }
    const kept = options.filter((one) => !startsIt(one) && one !== "noauto" && one !== "nofail");
    const right = [source, target, "none", [...kept, "noauto"].join(), "0", "0"].map(field).join(
      " ",
    );
    return [`change its line to '${right}', and list ${unit} after ${name}`];
  });
  if (remedies.length === 0) return undefined;
  return `has a bind mount in /etc/fstab that would show an empty directory after a failover; ${
    remedies.join("; ")
  }`;
}

function ofReplication(unit: UnitProperties, { drbd }: UnitPlan): string | undefined {
  const { BypassesDrbd, UnfencedDrbd } = unit;
  if (BypassesDrbd) {
    return `has a source that can resolve to the backing device of ${BypassesDrbd}, where writes are not replicated; ` +
      `name the device that drbdadm sh-dev ${BypassesDrbd} prints, and run systemctl daemon-reload`;
  }
  // Without fencing or a quorum, DRBD lets a stale replica be promoted.
  if (!UnfencedDrbd || UnfencedDrbd === drbd) return undefined;
  const remedy = drbd ? "" : `add --drbd ${UnfencedDrbd} (masterd.jobmanager.drbd), or `;
  return `is on the DRBD resource ${UnfencedDrbd}, so a failover to a stale replica can lose data; ${remedy}give that resource fencing or a quorum of its own`;
}

/** Whether masterd alone decides when the unit runs. */
function ofControl(unit: UnitProperties, member: Member): string | undefined {
  const { RefuseManualStop, ResetsConditions = "", FstabOptions } = unit;
  const later = ResetsConditions.split("\n").find((path) => basename(path) > DROP_IN);
  if (later) {
    return `has its conditions reset by ${later}, so it can start on a standby; rename that file to sort before ${DROP_IN}`;
  }
  if (RefuseManualStop === "yes" && (isListed(member) || member.kind !== "daemon")) {
    return `has RefuseManualStop=; turn that off with systemctl edit ${quoted(member.name)}`;
  }
  if (
    FstabOptions &&
    (!/\bnoauto\b/.test(FstabOptions) || FstabOptions.includes("x-systemd.automount"))
  ) {
    return "would be mounted at the next boot; give it noauto and no x-systemd.automount in /etc/fstab";
  }
}

function ofIdentity({ Name, Id, LoadState, Owner, IsOwn }: UnitProperties): string | undefined {
  if (LoadState === "masked") return `is masked; run systemctl unmask ${quoted(Name!)}`;
  // Setup installs the template, and a master reports that it lacks it.
  if (LoadState === "not-found" && isOcfUnit(Name!)) return undefined;
  if (LoadState !== "loaded") {
    return `is missing or invalid; ${
      isMount(Name!) ? "add it to /etc/fstab with noauto" : "install it"
    }, and run systemctl daemon-reload`;
  }
  if (Id !== Name) return `is an alias; list ${Id} instead`;
  if (Owner && !IsOwn) {
    return `is listed by the cluster of ${Owner}; remove it there, or delete ${
      dropInPath(Name!)
    } if that cluster is gone`;
  }
}

function ofService(
  unit: UnitProperties,
  { afterStop, member }: UnitPlan & { member: Member },
): string | undefined {
  const { Type, RemainAfterExit, ExecStart = "", PAMName, ConsistsOf, Wants, Requires } = unit;
  const doesNothing = !ExecStart ||
    ExecStart.split("\n").every((line) => /^\{ path=\S*\btrue /.test(line));
  const parts = namedUnits(ConsistsOf, Wants, Requires).filter((name) => name.endsWith(".service"));
  if (Type === "oneshot" && doesNothing && member.kind !== "resource" && parts.length > 0) {
    return `only groups other units; list its parts instead: ${parts.join(" ")}`;
  }
  if (Type === "oneshot" && RemainAfterExit !== "yes") {
    return "exits after its start; list its timer instead, or run it from masterd.jobmanager.before-start";
  }
  // Containers have a refusal of their own.
  const remains = RemainAfterExit === "yes" && member.kind !== "resource" &&
    !CONTAINER_CLIENT.test(ExecStart);
  const cause = remains ? "RemainAfterExit=" : PAMName && "PAMName=";
  if (cause && !afterStop) {
    const means = remains && Type === "oneshot" ? "ExecStop=, or with " : "";
    return `uses ${cause}, so its work can outlive its cgroup; end that work with ${means}--after-stop COMMAND ${HOOK_KEY}`;
  }
}

function ofMount(
  unit: UnitProperties,
  { savedPaths }: UnitPlan,
): string | undefined {
  const { Name, NoAuto, Automount, LazyUnmount } = unit;
  const reload = "and run systemctl daemon-reload";
  if (Automount === "loaded") {
    return `has an automount; remove x-systemd.automount or that unit, ${reload}`;
  }
  if (!NoAuto) return `lacks the option noauto; add it, ${reload}`;
  if (LazyUnmount === "yes") {
    return `has LazyUnmount=, which hides a file system that is in use; remove it, ${reload}`;
  }
  const saved = savedPaths.find((path) => `${path}/`.startsWith(`${mountPointOf(Name!)}/`));
  if (saved) {
    return `is not mounted when ${saved} is saved and restored; remove that path from masterd.jobmanager.files`;
  }
}

function ofDependencies(
  { Name, Requires, BindsTo, After, Triggers }: UnitProperties,
  { units }: UnitPlan,
): string | undefined {
  const later = namedUnits(Requires, BindsTo).find((name) =>
    units.indexOf(name) > units.indexOf(Name!)
  );
  if (later) return `requires ${later}; list that before it`;
  const service = namedUnits(Triggers).find((name) =>
    units.slice(0, units.indexOf(Name!)).includes(name)
  );
  if (service && Name!.endsWith(".socket")) {
    return `cannot start after ${service}; list it before that`;
  }
  const target = namedUnits(After).find((name) => /^(?:multi-user|graphical)\.target$/.test(name));
  if (target) {
    return `has After=${target}, so a shutdown cannot stop the master first; remove that line with systemctl edit --full ${
      quoted(Name!)
    }`;
  }
}

function ofNewUnit(unit: UnitProperties, member: Member): string | undefined {
  if (unit.IsOwn || isDiskCheck(member.name)) return undefined;
  if (isListed(member) && unit.UnitFileState === "enabled") {
    return `is enabled; run systemctl disable --now ${quoted(unit.Name!)}`;
  }
  if (!isUnitStopped(unit)) return `is running; run systemctl stop ${quoted(unit.Name!)}`;
}
