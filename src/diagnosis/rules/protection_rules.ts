import { answering, type ClusterSnapshot } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";
import { listedInFull } from "../../base/text/phrases.ts";
import { formatHostPort } from "../../config/values/host_port.ts";
import { findMaintenance } from "../../election/maintenance.ts";
import { isCutOff } from "./unreachable_masters.ts";
import { movingCommand } from "./remedies.ts";
import { runsUnits } from "./command.ts";
import { programWords } from "../../supervisor/program_words.ts";
import { withoutUndoAdvice } from "../../supervisor/units/undo_advice.ts";

/** Whether the command could be active on two hosts. */
export const PROTECTION_RULES: readonly Rule[] = [
  rule({
    name: "command-not-stopped",
    severity: "critical",
    includesMaintenance: true,
    isLong: true,
    when: (snapshot) => {
      const active = some([...reasons(snapshot, "unfinished"), ...silentFailures(snapshot)]);
      const blocked = blockedMove(snapshot);
      return active || blocked ? { active, blocked } : undefined;
    },
    sentence: ({ active, blocked }, snapshot) =>
      [
        active &&
        `The ${programWords(runsUnits(snapshot)).last} may still be active on ${
          listedInFull(active)
        }`,
        blocked,
      ].filter(
        Boolean,
      ).join(". "),
    advice: ({ blocked }, snapshot) =>
      runsUnits(snapshot)
        ? "Release that on its host now. For a mount, `fuser -vm DEVICE` as root lists the processes that use it; " +
          "for another unit, read `journalctl -u UNIT`. That master keeps trying, and needs no restart"
        : blocked
        ? "For a mount, `fuser -vm DEVICE` as root lists the processes that use it; the master's log has the output " +
          "of the hook. That master keeps repeating the hook, and needs no restart"
        : "Stop it on that host now; the master's log has the output of the hook. " +
          "That master keeps trying, and returns to the election when it succeeds",
    explains: ["command-failing", "cooling-down"],
    leaves: (_, snapshot) =>
      answering(snapshot).some(({ status: { command } }) =>
          command?.reason !== undefined && command.unfinished === undefined && !command.blocksMove
        )
        ? ["command-failing", "cooling-down"]
        : [],
  }),
  rule({
    name: "unit-on-standby",
    severity: "critical",
    includesMaintenance: true,
    when: (snapshot) => some(strayUnits(snapshot)),
    sentence: (units) =>
      `A unit that only the leader may run is active without masterd: ${
        listedInFull(units.map(({ name, host }) => `${name} on ${host}`))
      }`,
    advice: (units) => {
      // The disk can be mounted at another path than that of its unit.
      const commands = new Set(
        units.flatMap(({ device }) => device ? `\`umount --all-targets ${device}\`` : []),
      );
      const unmount = commands.size > 0
        ? `, and run ${listedInFull([...commands])} if the disk is still mounted`
        : "";
      return `Stop it on that host now, with systemctl stop${unmount}. Two hosts may be using the same data`;
    },
  }),
  rule({
    name: "resources-kept",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(reasons(snapshot, "kept").map(withoutUndoAdvice)),
    isLong: true,
    sentence: (masters, snapshot) => {
      const { was, its } = programWords(runsUnits(snapshot));
      return `The ${was} restarted without releasing ${its} resources on ${listedInFull(masters)}`;
    },
    advice: () =>
      "Fix the cause on that host, such as a process that keeps a mount busy, because a failover would leave " +
      "the resources there. This warning ends when the cleanup succeeds at the next stop or restart of the program",
  }),
  rule({
    name: "command-untracked",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(reasons(snapshot, "untracked")),
    sentence: (masters) => `The command could survive a crash on ${listedInFull(masters)}`,
    advice: () =>
      "Run masters with daemon units, which give them a cgroup, " +
      "and use masterd.jobmanager.user instead of sudo or su",
  }),
];

/** How the masters find the processes of the command, in one line or none. */
export function protectionLines(snapshot: ClusterSnapshot): string[] {
  const byKind = Map.groupBy(answering(snapshot), ({ status }) => status.command?.protection);
  byKind.delete(undefined);
  const parts = [...byKind].map(([kind, all]) =>
    `${kind} on ${listedInFull(all.map(({ name }) => name))}`
  );
  return parts.length === 0 ? [] : [`process protection: ${parts.join("; ")}`];
}

/** If the service is down on a leader that cannot hand it over. Includes the remedy, because the status shows no advice. */
function blockedMove(snapshot: ClusterSnapshot): string | undefined {
  const leader = answering(snapshot).find(({ status: { command, fitness } }) =>
    command?.blocksMove === true && command.kind !== "stopped" &&
    (command.unfinished !== undefined || fitness?.level === "down")
  );
  const condition = leader?.status.units
    ? "its units are released: unmount or stop what is left"
    : "its after-stop hook succeeds: unmount or stop what the hook leaves";
  return leader && `${leader.name} keeps leadership until ${condition} ` +
      `there, or run ${
        movingCommand("switchover --force", snapshot)
      } and then \`masterd program start --force\`, which risks a second mount and the loss of unsaved files`;
}

function reasons(snapshot: ClusterSnapshot, field: "unfinished" | "kept" | "untracked"): string[] {
  return answering(snapshot).flatMap(({ name, status: { command } }) =>
    command?.[field] !== undefined ? [`${name} (${command[field]})`] : []
  );
}

/** Maintenance excuses the silence of a master, which must not end the report of its failed cleanup while it runs. */
function silentFailures(
  { masters, election: { maintenance, history } }: ClusterSnapshot,
): string[] {
  return masters.filter((master) =>
    isCutOff(master) && findMaintenance(maintenance, master.name) &&
    history?.find((entry) => formatHostPort(entry) === master.name)?.afterStop === "failed"
  ).map(({ name }) => `${name} (it does not answer, and its last recorded cleanup has failed)`);
}

function strayUnits(
  snapshot: ClusterSnapshot,
): { name: string; host: string; device?: string }[] {
  return answering(snapshot).flatMap((
    { host, status: { units = [], unitProblems = [], heldDisks } },
  ) => [
    ...units.filter(({ state }) => state === "stray").map(({ name }) => ({
      name,
      host,
      device: heldDisks?.find(({ unit }) => unit === name)?.device,
    })),
    ...unitProblems.filter(({ kind }) => kind === "stray").map(({ unit }) => ({
      name: unit,
      host,
    })),
  ]);
}
