import type { HostProblem } from "../../api/status.ts";
import { listedInFull } from "../../base/text/phrases.ts";
import { answering, type ClusterSnapshot } from "../snapshot.ts";
import { failsafeLeader } from "./failsafe_rules.ts";
import { eachOnce, type Rule, rule, some } from "./finding.ts";
import { serverRestart } from "./remedies.ts";

/** A problem, and the master that has reported it. */
type Reported = HostProblem & { master: string; host: string; isUnfit: boolean };

const NAMES: Readonly<Record<HostProblem["resource"], string>> = {
  "run-directory": "the run directory",
  "log-directory": "the log directory",
  "temporary-directory": "the temporary directory",
  "zookeeper-directory": "ZooKeeper's data directory",
  "log-file": "the log file",
  "standard-error": "standard error",
  "name-service": "the lookup of",
};

const CONDITIONS: Readonly<Record<HostProblem["condition"], string>> = {
  "full": "is full",
  "almost-full": "is almost full",
  "read-only": "is read-only",
  "hung": "hangs",
  "failing": "cannot be written",
  "stale": "",
};

const CONSEQUENCES: Readonly<Partial<Record<HostProblem["resource"], string>>> = {
  "run-directory": "that master cannot start its program",
  "log-directory": "log lines are dropped",
  "log-file": "log lines are dropped",
  "standard-error": "log lines are dropped",
};

/** Comes before the findings about ZooKeeper, which only describe what a server with such a disk does. */
export const ZOOKEEPER_DISK: Rule = rule({
  name: "zookeeper-disk",
  severity: "critical",
  when: (snapshot) => reported(snapshot, stopsZooKeeper),
  onlyWarns: (_, snapshot) =>
    snapshot.election.kind === "seen" || failsafeLeader(snapshot, "active") !== undefined,
  sentence: (problems) =>
    `${describe(problems)}; a ZooKeeper server that cannot write stops serving`,
  advice: (problems, snapshot) =>
    `${repairs(problems)}, but delete no file of ZooKeeper. Then restart the ZooKeeper server on ${
      hostsOf(problems)
    } (${serverRestart(snapshot)})`,
  explains: ["connection-limit", "connections-exhausted"],
});

/** Comes before the findings about ZooKeeper: a master without any address of it is not connected. */
export const NAME_SERVICE: Rule = rule({
  name: "name-service",
  severity: "warning",
  isTolerated: true,
  when: (snapshot) => reported(snapshot, ({ resource }) => resource === "name-service"),
  sentence: (problems) => {
    const hosts = Map.groupBy(problems, ({ host }) => host);
    const facts = [...hosts].map(([host, [first, ...more]]) =>
      `on ${host}, the lookup of ${first!.name} ${first!.detail}` +
      (more.length > 0 ? ` (also ${listedInFull(more.map(({ name }) => name))})` : "")
    );
    const isStale = problems.every(({ condition }) => condition === "stale");
    return `The name service does not work: ${facts.join("; ")}` +
      (isStale ? "; the masters use the last addresses that they got" : "");
  },
  advice: (problems) =>
    `Check the name servers in /etc/resolv.conf with \`getent hosts ${problems[0]!.name}\` on ` +
    `${
      hostsOf(problems)
    }, or write the names into /etc/hosts. A daemon that starts now has no addresses`,
});

/** What masters report about the disks and logs of their hosts. */
export const HOST_PROBLEM_RULES: readonly Rule[] = [
  rule({
    name: "run-directory",
    severity: "warning",
    kind: "master-not-ready",
    // A leader with this problem should be replaced, so it must not prevent a switchover.
    when: (snapshot) => reported(snapshot, (one) => stopsMaster(one) && one.isUnfit),
    sentence: (problems) =>
      `${describe(problems)}; ${
        listedInFull(problems.map(({ master }) => master))
      } cannot take over`,
    advice: (problems) => `${repairs(problems)}; the master notices that by itself`,
  }),
  rule({
    name: "host-trouble",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) =>
      reported(
        snapshot,
        (one) =>
          one.resource !== "name-service" && !stopsZooKeeper(one) &&
          !(stopsMaster(one) && one.isUnfit),
      ),
    sentence: (problems) => {
      const effects = problems.flatMap(({ resource, condition }) =>
        condition === "almost-full" ? [] : CONSEQUENCES[resource] ?? []
      );
      return [describe(problems), ...new Set(effects)].join("; ");
    },
    advice: (problems) =>
      repairs(problems) +
      (problems.some(stopsMaster)
        ? ". The program keeps running, but moves to another host if it must be restarted"
        : ""),
    explains: ["disk-full"],
  }),
];

/** Whether the finding `run-directory` already says why a standby cannot lead. */
export function hasUnusableRunDirectory(problems: readonly HostProblem[] = []): boolean {
  return problems.some(stopsMaster);
}

function stopsMaster({ resource }: HostProblem): boolean {
  return resource === "run-directory";
}

export function stopsZooKeeper({ resource, condition }: HostProblem): boolean {
  return resource === "zookeeper-directory" && condition !== "almost-full";
}

function reported(
  snapshot: ClusterSnapshot,
  isWanted: (problem: Reported) => boolean,
): readonly Reported[] | undefined {
  const all = answering(snapshot).flatMap(({ name: master, host, status }) =>
    (status.hostProblems ?? []).map((problem) => ({
      ...problem,
      master,
      host,
      isUnfit: status.role === "standby" && status.cannotLead !== undefined,
    }))
  );
  return some(all.filter(isWanted));
}

/** Directories of one host with the same problem are usually on one disk. They share a clause, so that all hosts fit. */
function describe(problems: readonly Reported[]): string {
  const hosts = [...Map.groupBy(problems, ({ master }) => master)].map(([master, ofHost]) => {
    const groups = Map.groupBy(ofHost, ({ condition }) => condition);
    const clauses = [...groups.values()].map(([first, ...more]) => {
      const { condition, detail } = first!;
      const why = condition === "full" || condition === "read-only" ? "" : ` (${detail})`;
      const others = new Set(more.map(({ resource }) => NAMES[resource]));
      others.delete(NAMES[first!.resource]);
      const also = others.size > 0 ? `, like ${listedInFull([...others])}` : "";
      return `${subject(first!)} ${CONDITIONS[condition]}${why}${also}`;
    });
    return `the host of ${master}, ${clauses.join(", and ")}`;
  });
  return `On ${hosts.join("; on ")}`;
}

function subject({ resource, name }: HostProblem): string {
  return `${NAMES[resource]} ${name}`.trim();
}

function hostsOf(problems: readonly Reported[]): string {
  return listedInFull([...new Set(problems.map(({ host }) => host))]);
}

/** One for each host, because its directories with a problem are usually on one disk. */
function repairs(problems: readonly Reported[]): string {
  const byHost = Map.groupBy(problems, ({ host }) => host);
  return eachOnce([...byHost.values()].map(([first]) => repair(first!)));
}

function repair({ resource, condition, host, name }: Reported): string {
  if (resource === "standard-error") {
    return `Repair what receives the daemon's output on ${host}, such as systemd-journald or a log driver`;
  }
  if (condition.endsWith("full")) {
    return `Free space on ${host} (\`df ${name}\`, \`df -i ${name}\`)`;
  }
  const mount = `\`findmnt -T ${name}\``;
  if (condition === "failing") {
    return `Check the owner and mode of ${name} on ${host}, and \`dmesg\``;
  }
  return condition === "hung"
    ? `Repair the disk or file server of ${name} on ${host} (\`dmesg\`)`
    : `Look for disk errors on ${host} (\`dmesg\`), repair the file system (${mount}), and mount it writable`;
}
