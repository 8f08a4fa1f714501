import { answering, type ClusterSnapshot } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";
import { listed } from "../../base/text/phrases.ts";
import { movingCommand } from "./remedies.ts";

/** Whether the command could be active on two hosts. */
export const PROTECTION_RULES: readonly Rule[] = [
  rule({
    name: "command-not-stopped",
    severity: "critical",
    when: (snapshot) => {
      const [active, blocked] = [some(reasons(snapshot, "unfinished")), blockedMove(snapshot)];
      return active || blocked ? { active, blocked } : undefined;
    },
    sentence: ({ active, blocked }) =>
      [active && `The last command may still be active on ${listed(active)}`, blocked].filter(
        Boolean,
      ).join(". "),
    advice: ({ blocked }) =>
      blocked
        ? "For a mount, `fuser -vm PATH` as root lists the processes that use it; the master's log has the output " +
          "of the hook. That master keeps repeating the hook, and needs no restart"
        : "Stop it on that host now; the master's log has the output of the hook. " +
          "That master keeps trying, and returns to the election when it succeeds",
    explains: ["command-failing", "cooling-down"],
  }),
  rule({
    name: "unit-on-standby",
    severity: "critical",
    when: (snapshot) =>
      some(
        answering(snapshot).flatMap(({ host, status: { units = [] } }) =>
          units.filter(({ state }) => state === "stray").map(({ name }) => ({ name, host }))
        ),
      ),
    sentence: (units) =>
      `A unit that only the leader may run is active without masterd: ${
        listed(units.map(({ name, host }) => `${name} on ${host}`))
      }`,
    advice: () =>
      "Stop it on that host now, with systemctl stop. Two hosts may be using the same data",
  }),
  rule({
    name: "resources-kept",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(reasons(snapshot, "kept")),
    sentence: (masters) =>
      `The command was restarted without releasing its resources on ${listed(masters)}`,
    advice: () =>
      "Fix the cause on that host, such as a process that keeps a mount busy, because a failover would leave " +
      "the resources there. This warning ends when the hook succeeds at the next stop or restart of the command",
  }),
  rule({
    name: "command-untracked",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(reasons(snapshot, "untracked")),
    sentence: (masters) => `The command could survive a crash on ${listed(masters)}`,
    advice: () =>
      "Run masters with the systemd units, which give them a cgroup, " +
      "and use masterd.jobmanager.user instead of sudo or su",
  }),
];

/** How the masters find the processes of the command, in one line or none. */
export function protectionLines(snapshot: ClusterSnapshot): string[] {
  const byKind = Map.groupBy(answering(snapshot), ({ status }) => status.command?.protection);
  byKind.delete(undefined);
  const parts = [...byKind].map(([kind, all]) =>
    `${kind} on ${listed(all.map(({ name }) => name))}`
  );
  return parts.length === 0 ? [] : [`process protection: ${parts.join("; ")}`];
}

/** If the service is down on a leader that cannot hand it over. Includes the remedy, because the status shows no advice. */
function blockedMove(snapshot: ClusterSnapshot): string | undefined {
  const leader = answering(snapshot).find(({ status: { command, fitness } }) =>
    command?.blocksMove === true && command.kind !== "stopped" &&
    (command.unfinished !== undefined || fitness?.level === "down")
  );
  return leader &&
    `${leader.name} keeps leadership until its after-stop hook succeeds: unmount or stop what the hook leaves ` +
      `there, or run ${
        movingCommand("switchover --force", snapshot)
      }, which risks a second mount and the loss of unsaved files`;
}

function reasons(snapshot: ClusterSnapshot, field: "unfinished" | "kept" | "untracked"): string[] {
  return answering(snapshot).flatMap(({ name, status: { command } }) =>
    typeof command?.[field] === "string" ? [`${name} (${command[field]})`] : []
  );
}
