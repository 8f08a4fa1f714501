import { ADD_COMMAND, lacksCommand } from "../preflight/missing_command.ts";
import {
  answering,
  type ClusterSnapshot,
  leaderName,
  type MasterSnapshot,
  publishedLeader,
  withEpoch,
} from "../snapshot.ts";
import { judgeFailover } from "../failover.ts";
import { describePause } from "../text.ts";
import { stateProblem } from "./command.ts";
import { type Rule, rule, some } from "./finding.ts";
import { maintenanceLine, withoutMaintenance } from "./maintenance_rules.ts";
import { blindStandbys, sharingNote } from "./standby_state.ts";
import { counted, listedInFull } from "../../base/text/phrases.ts";
import { inOtherElections, missingMasters } from "./unreachable_masters.ts";

/** Findings about the state storage, and about this host. */
export const HOST_RULES: readonly Rule[] = [
  rule({
    name: "web-ui-port-taken",
    severity: "critical",
    kind: "master-foreign",
    onlyWarns: hasLeader,
    when: ({ host, masters: all }) => {
      const divided = inOtherElections({ masters: all });
      const masters = all.filter(({ name }) => !divided.includes(name));
      const here = (host?.takenPorts ?? []).filter(({ master }) => !divided.includes(master));
      const elsewhere = masters.flatMap(({ name, isListed, answer }) =>
        isListed && answer.kind === "foreign" && !here.some(({ master }) => master === name)
          ? [`that of master ${name} (${answer.fact})`]
          : []
      );
      const user = "by a program on this host that is not a master or hangs";
      const own = here.map(({ master, port }) => `port ${port} of master ${master}, ${user}`);
      return some([...own, ...elsewhere]);
    },
    sentence: (taken) => `Other programs use web UI ports: ${listedInFull(taken)}`,
    advice: () =>
      "Stop that program (`ss -ltnp` shows it), or give the master another port in " +
      "conf/masters; then start the master",
    explains: ["masters-missing"],
    leaves: (_, snapshot) =>
      unlessAllMissing(snapshot, ({ name, answer }) =>
        answer.kind === "foreign" ||
        Boolean(snapshot.host?.takenPorts.some(({ master }) => master === name))),
  }),
  rule({
    name: "port-range-full",
    severity: "critical",
    onlyWarns: hasLeader,
    when: ({ host }) => some(host?.fullRanges ?? []),
    sentence: (full) =>
      listedInFull(
        full.map(({ key, range, free, needed }) =>
          `${key} (${range}) has ${
            free === 0 ? "no free port" : `only ${free} free`
          } on this host, ` +
          `but ${counted(needed, "master")} must still start`
        ),
      ),
    advice: () =>
      "Widen the range, or stop the programs that use its ports (`ss -ltnp` shows them); " +
      "then start the master",
    explains: ["masters-missing"],
    leaves: (_, snapshot) => unlessAllMissing(snapshot, ({ isLocal }) => isLocal === true),
  }),
  rule({
    name: "state-degraded",
    traits: ["isolation"],
    severity: "critical",
    when: (snapshot) =>
      some(answering(snapshot).filter(({ status }) => stateProblem(status) !== undefined)),
    // A storage that fails is critical, whether the leader or doctor finds that out.
    onlyWarns: (masters) => masters.every(({ status }) => status.state?.lastError === undefined),
    sentence: (masters) =>
      listedInFull(
        masters.map(({ name, status }) =>
          `${name} reports a problem with its state: ${stateProblem(status)}`
        ),
      ),
    advice: (masters) =>
      masters.some(({ status: { state } }) => state?.files && state.lastError)
        ? "Fix this now: switchovers are refused, and a failover goes back to the last save"
        : masters.some(({ status }) => status.state?.lastError)
        ? "Repair the storage; the leader notices that by itself. `masterd state fsck` checks the entries"
        : "Run `masterd state fsck` to list the broken entries. Write each one again with " +
          "`masterd state put NAME FILE`, or delete it",
  }),
  rule({
    name: "storage-unreachable",
    severity: "critical",
    when: ({ storage }) => storage?.problem?.kind === "unreachable" ? storage : undefined,
    sentence: ({ url, problem }) => `The storage ${url} is unreachable from here: ${problem!.text}`,
    advice: () =>
      "The leader keeps running, but cannot write state, and the next leader cannot read it: " +
      "make the storage available, or correct high-availability.storageDir",
  }),
  rule({
    name: "wrong-storage",
    severity: "critical",
    when: ({ storage }) => storage?.problem?.kind === "wrong" ? storage.problem.text : undefined,
    sentence: (text) => text,
    advice: (_, { storage }) =>
      "Compare high-availability.storageDir on all hosts, and " +
      (/^(?!file:)\w+:/.test(storage!.url)
        ? "correct it or the settings of that storage"
        : "check that it is mounted"),
  }),
  rule({
    name: "storage-failing",
    severity: "critical",
    when: ({ storage }) => storage?.problem?.kind === "failing" ? storage : undefined,
    sentence: ({ url, problem }) => `The storage ${url} fails: ${problem!.text}`,
    advice: () => "Free space, or correct the permissions; then check it with `masterd state fsck`",
  }),
  rule({
    name: "state-unreadable",
    severity: "warning",
    when: (snapshot) => blindStandbys(snapshot, { isNeeded: true }),
    sentence: ({ names, problem }) => `${names} cannot read the state of the leader: ${problem}`,
    advice: () =>
      "Fix this before the leader fails: its successor could not use the state, and would not lead at all if " +
      "masterd.state.required names an entry",
  }),
];

/** What only doctor knows comes last, so that it does not displace the verdict of the other views. */
export const LAST_RULES: readonly Rule[] = [
  rule({
    name: "disk-full",
    severity: "warning",
    when: ({ host }) => some(host?.fullDisks ?? []),
    sentence: (disks) =>
      "This host is running out of disk space: " +
      listedInFull(disks.map(({ path, freeMiB }) => `${freeMiB} MiB free at ${path}`)),
    advice: () => "Free space: a master that cannot write its session file does not start",
  }),
  rule({
    name: "doubtful-configuration",
    severity: "warning",
    when: ({ host }) => some(host?.warnings ?? []),
    sentence: (warnings) =>
      `The configuration of this host has ${counted(warnings.length, "warning")}: ` +
      listedInFull(warnings),
    advice: () => "Run `masterd check-config` to see all of them",
  }),
  rule({
    name: "missing-protection",
    severity: "warning",
    when: ({ host }) => some(host?.unprotected ?? []),
    sentence: (settings) =>
      `The configuration enables protection that masterd does not provide: ${
        listedInFull(settings)
      }`,
    advice: () => "Protect the cluster by other means, then remove these lines",
  }),
  rule({
    name: "well",
    severity: "ok",
    includesMaintenance: true,
    when: judgeFailover,
    sentence: ({ state, masters: { length: count }, sentence }, snapshot) => {
      const leader = { name: leaderName(snapshot) ?? "nobody", ...publishedLeader(snapshot) };
      const leads = `${withEpoch(leader)} leads${
        runsNoCommand(snapshot) ? " but runs no command" : ""
      }`;
      const limit = snapshot.omissions?.length ? " as far as it was checked (see the notes)" : "";
      const fact = state === "ready"
        ? `All is well${limit}: ${leads}, and ${
          count === 1 ? "one standby" : `${count} standbys`
        } can take over`
        : `${leads}. ${sentence}`;
      const { maintenance = [] } = snapshot.election;
      const others = maintenance.filter((entry) => !fact.includes(describePause(entry)));
      return [fact, ...others.map(maintenanceLine)].join("; ");
    },
    advice: ({ advice }, all) => {
      const snapshot = withoutMaintenance(all);
      const notes = runsNoCommand(snapshot)
        ? [ADD_COMMAND]
        : [sharingNote(snapshot), lockingNote(snapshot), priorityNote(snapshot)];
      return [advice, ...notes].filter(Boolean).join(". ") || undefined;
    },
  }),
];

/** For `leaves`: a master may be missing for another reason than its port. */
function unlessAllMissing(
  snapshot: ClusterSnapshot,
  isExplained: (master: MasterSnapshot) => boolean,
): string[] {
  return missingMasters(snapshot).every(isExplained) ? [] : ["masters-missing"];
}

/** Only a note, because an ordinary user cannot raise the limit. */
function lockingNote(snapshot: ClusterSnapshot): string | undefined {
  const masters = some(answering(snapshot).filter(({ status }) => status.isUnlocked));
  return masters &&
    `${
      listedInFull(masters.map(({ name }) => name))
    } cannot lock masterd in memory, so a stalled disk can cause a ` +
      "failover; raise the limit of locked memory (ulimit -l, LimitMEMLOCK=) to 128 MiB before the next start";
}

function priorityNote(snapshot: ClusterSnapshot): string | undefined {
  const masters = some(answering(snapshot).filter(({ status }) => status.lacksPriority));
  return masters &&
    `${
      listedInFull(masters.map(({ name }) => name))
    } cannot raise the CPU priority of masterd, so a very busy program can cause a ` +
      "failover; use the current system units, or raise the limit (ulimit -e, LimitNICE=) to 40 before the next start";
}

/** While another master leads, a master that cannot start is as severe as any missing one. */
function hasLeader(_: unknown, snapshot: ClusterSnapshot): boolean {
  return leaderName(snapshot) !== undefined;
}

function runsNoCommand(snapshot: ClusterSnapshot): boolean {
  const leader = leaderName(snapshot);
  return answering(snapshot).some(({ name, status }) => name === leader && lacksCommand(status));
}
