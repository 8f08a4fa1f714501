/** Decides from what systemd shows whether the units of the program can fail over safely. */

import { quoted } from "../../base/text/shell_word.ts";
import { dropInPath } from "../../supervisor/units/gate.ts";
import { isMount, mountPointOf } from "../../supervisor/units/presence.ts";
import type { UnitProperties } from "../../supervisor/units/systemctl.ts";

/** The output of facts.sh. */
export interface UnitFacts {
  host: UnitProperties;
  units: readonly UnitProperties[];
}

export interface UnitPlan {
  units: readonly string[];
  hasAfterStop: boolean;
  savedPaths: readonly string[];
  /** `init` was told neither to use a watchdog nor to do without. */
  lacksWatchdogChoice?: boolean;
}

const CONTAINER_CLIENT =
  /[/= ](?:docker|docker-compose|podman|nerdctl|ctr|machinectl|systemd-run) /;

/** Each refusal says what to do. */
export function unitRefusals({ host, units }: UnitFacts, plan: UnitPlan): string[] {
  if (!host.CanKill) {
    return ["units need systemd, cgroup v2 and Linux 5.14; run the program with --command instead"];
  }
  if (!host.HasRoot) return ["units need root; log in as root, or allow sudo without a password"];
  return units.filter(({ Name }) => plan.units.includes(Name!)).flatMap((unit) => {
    const refusal = ofIdentity(unit) ?? (isMount(unit.Name!) ? ofMount : ofService)(unit, plan) ??
      ofDependencies(unit, plan) ?? ofNewUnit(unit);
    return refusal ? [`${unit.Name} ${refusal}`] : [];
  });
}

export function isUnitStopped({ ActiveState: state }: UnitProperties): boolean {
  return state === "inactive" || state === "failed";
}

/** The units in these properties. systemctl quotes names that have a backslash. */
export function namedUnits(...values: (string | undefined)[]): string[] {
  return [...new Set(values.join(" ").replaceAll("\\\\", "\\").match(/[^\s"]+/g))];
}

function ofIdentity({ Name, Id, LoadState, Owner, IsOwn }: UnitProperties): string | undefined {
  if (LoadState === "masked") return `is masked; run systemctl unmask ${quoted(Name!)}`;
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

function ofService(unit: UnitProperties, { hasAfterStop }: UnitPlan): string | undefined {
  const { Type, RemainAfterExit, ExecStart = "", PAMName, ConsistsOf, Wants, Requires } = unit;
  const doesNothing = !ExecStart || /path=\S*\btrue /.test(ExecStart);
  const parts = namedUnits(ConsistsOf, ...doesNothing ? [Wants, Requires] : []).filter((name) =>
    name.endsWith(".service")
  );
  if (Type === "oneshot" && parts.length > 0) {
    return `only groups other units; list its parts instead: ${parts.join(" ")}`;
  }
  if (Type === "oneshot" && RemainAfterExit !== "yes") {
    return "exits after its start; run it from masterd.jobmanager.before-start instead";
  }
  const cause = RemainAfterExit === "yes"
    ? "RemainAfterExit="
    : PAMName
    ? "PAMName="
    : CONTAINER_CLIENT.exec(ExecStart)?.[0].slice(1, -1);
  if (cause && !hasAfterStop) {
    return `uses ${cause}, so its work can outlive its cgroup; end that work with --after-stop COMMAND (masterd.jobmanager.after-stop)`;
  }
}

function ofMount(
  unit: UnitProperties,
  { savedPaths, lacksWatchdogChoice }: UnitPlan,
): string | undefined {
  const { Name, NoAuto, Automount, LazyUnmount, What = "", Options = "" } = unit;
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
  if (lacksWatchdogChoice && (/^(?:\/dev\/|[A-Z]+=)/.test(What) || /\bloop\b/.test(Options))) {
    return "mounts a block device, which a second mount destroys; add --watchdog (without a device, run modprobe softdog), or accept that risk with --no-watchdog";
  }
}

function ofDependencies(
  { Name, NoAutoMounts, Requires, BindsTo, After }: UnitProperties,
  { units }: UnitPlan,
): string | undefined {
  // systemd starts the dependencies of a unit before it tests the condition.
  const unlisted = namedUnits(NoAutoMounts).find((name) => !units.includes(name));
  const later = namedUnits(Requires, BindsTo).find((name) =>
    units.indexOf(name) > units.indexOf(Name!)
  );
  if (unlisted ?? later) return `requires ${unlisted ?? later}; list that before it`;
  const target = namedUnits(After).find((name) => /^(?:multi-user|graphical)\.target$/.test(name));
  if (target) {
    return `has After=${target}, so a shutdown cannot stop the master first; remove that line with systemctl edit --full ${
      quoted(Name!)
    }`;
  }
}

function ofNewUnit(unit: UnitProperties): string | undefined {
  if (unit.IsOwn) return undefined;
  if (unit.UnitFileState === "enabled") {
    return `is enabled; run systemctl disable --now ${quoted(unit.Name!)}`;
  }
  if (!isUnitStopped(unit)) return `is running; run systemctl stop ${quoted(unit.Name!)}`;
}
