import { dirname } from "node:path";
import {
  covers,
  MAX_PATHS,
  type UnappliedChange,
  type Uncompared,
} from "../../api/configuration_report.ts";
import { listed, listedInFull } from "../../base/text/phrases.ts";
import {
  actingLeader,
  answering,
  type ClusterSnapshot,
  type MasterSnapshot,
  type TickTime,
} from "../snapshot.ts";
import { applyCommands, restartCommands } from "./remedies.ts";
import { type Rule, rule, some } from "./finding.ts";
import { withoutMaintenance } from "./maintenance_rules.ts";
import { needsStop } from "../../config/change_needs.ts";

const REMEDIES: Readonly<Partial<Record<UnappliedChange["needs"], string>>> = {
  "correction":
    "Run `masterd check-config` on that host and fix the errors, or the next start fails",
  "spelling": "Run `masterd check-config` on that host and correct or remove the unknown key, " +
    "or the next start loses the setting",
  "move":
    "Restart nothing: the change needs a move of the data. Undo it, or follow the steps that " +
    "`masterd apply` prints",
  "stop": "Undo the change, or run `masterd apply --stop`, which interrupts the service",
  "reload": "Run `masterd apply`",
  "program-reload": "Run `masterd program reload` or `masterd program restart`; " +
    "if the program rereads or writes the file itself, list it in masterd.drift.ignore",
};

const WHY_UNCOMPARED: Readonly<Record<Uncompared["reason"], [fact: string, remedy: string]>> = {
  "missing": ["missing", "Correct the path in masterd.drift.paths, or create it"],
  "secret": [
    "secret",
    "Secrets are never compared: let all users read the path if it has none, or remove it from masterd.drift.paths",
  ],
  "unreadable": [
    "not readable",
    "Let the user of the master read it, or list it in masterd.drift.ignore",
  ],
  "too-large": [
    `beyond the limit of ${MAX_PATHS} files`,
    "List smaller directories in masterd.drift.paths, or those that do not matter in masterd.drift.ignore",
  ],
  "hanging": ["no answer from a disk", "Check the file systems of these paths"],
};

/** Whether a failover or a restart would change the service. Daemons that report nothing are not compared. */
export const DRIFT_RULES: readonly Rule[] = [
  rule({
    name: "configuration-differs",
    traits: ["exits-0", "rollout", "always-notified"],
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(differences(snapshot)),
    sentence: (found) => `The masters are configured differently: ${describe(found)}`,
    advice: (found) =>
      [
        ...found.every(isListedPath) ? [] : [
          "Run `masterd apply` on the host with the right configuration. If the -D options differ, " +
          "restart those masters with the same ones",
        ],
        ...found.some(isListedPath)
          ? [
            "Copy the right files of masterd.drift.paths to the other hosts yourself, and let the " +
            "program read them if they change on the leader",
          ]
          : [],
        "If the difference is intended, list the key or file in masterd.drift.ignore",
      ].join(". "),
  }),
  rule({
    name: "files-not-compared",
    traits: ["exits-0", "rollout"],
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(uncomparedPaths(snapshot)),
    sentence: (paths) => {
      const groups = Map.groupBy(paths, ({ name, reason }) => `${reason} ${name}`).values();
      const found = groups.map((all) => ({
        name: all[0]!.name,
        where: `on ${listedInFull(all.map(({ daemon }) => daemon))} (${
          WHY_UNCOMPARED[all[0]!.reason][0]
        })`,
      }));
      return `The masters cannot compare all of masterd.drift.paths: ${describe([...found])}`;
    },
    advice: (paths) =>
      [...new Set(paths.map(({ reason }) => WHY_UNCOMPARED[reason][1]))].join(". "),
  }),
  rule({
    name: "configuration-not-applied",
    // The cluster would look healthy without a misspelled setting.
    obstructsRestart: (snapshot) =>
      unappliedChanges(withoutMaintenance(snapshot))
        .some((change) => change.needs === "spelling" || needsStop(change)) || undefined,
    traits: ["exits-0", "rollout", "always-notified"],
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => some(unappliedChanges(snapshot)),
    sentence: (changes, snapshot) => {
      const found = [...Map.groupBy(changes, ({ name }) => name)].map(([name, all]) => (
        { name, where: `on ${listedInFull([...new Set(all.map(({ daemon }) => daemon))])}` }
      ));
      const invalid = some(invalidDaemons(snapshot));
      const risk = invalid ? `is invalid on ${listedInFull(invalid)}, and ` : "";
      const misspelled = some(misspelledKeys(snapshot));
      const typo = misspelled ? `misspells ${listed(misspelled)}, and ` : "";
      return `The configuration on disk ${risk}${typo}differs from the one in use: ${
        describe(found)
      }`;
    },
    advice: (changes, snapshot) => {
      const needed = new Set(changes.map(({ needs }) => needs));
      if (needed.has("correction")) return REMEDIES.correction;
      if (needed.has("spelling")) return REMEDIES.spelling;
      if (needed.has("move")) return REMEDIES.move;
      if (needed.has("stop")) return REMEDIES.stop;
      if (needed.has("servers")) return `Run ${applyCommands(snapshot, { withServers: true })}`;
      if (needed.has("restart")) return `Run ${applyCommands(snapshot)}`;
      const isRefused = needed.has("program-reload") &&
        answering(snapshot).some(({ status }) => status.validationProblem);
      const remedies = [...needed].map((needs) => REMEDIES[needs]);
      return [
        ...isRefused ? ["First correct the files that fail their validation"] : [],
        ...remedies,
      ].join(". ");
    },
  }),
];

/** Tolerated, because a rolling restart is the repair. */
export const TICKS_TOO_LONG: Rule = rule({
  name: "ticks-too-long",
  severity: "warning",
  isTolerated: true,
  when: ({ tickConflict }) => tickConflict,
  sentence: ({ servers, masters }) =>
    `A leader could rely on its lease for too long: ZooKeeper has ticks of ${
      describeTicks(servers)
    }, ` +
    `but masters assume ${describeTicks(masters)}`,
  advice: ({ servers }, snapshot) =>
    `Set masterd.zookeeper.tick-time to ${Math.max(...servers.map(({ ms }) => ms))} ms${
      "jobManagers" in snapshot
        ? `, deploy it to all hosts, and run ${restartCommands(snapshot)}`
        : `, and run ${applyCommands(snapshot)}`
    }. Or restart these servers with a shorter tickTime. ` +
    "If they only have a raised minSessionTimeout, add conf to their 4lw.commands.whitelist",
});

function describeTicks(all: readonly TickTime[]): string {
  return [...Map.groupBy(all, ({ ms }) => ms)]
    .map(([ms, group]) => `${ms} ms on ${listedInFull(group.map(({ name }) => name))}`).join(", ");
}

/** The daemons that could not start with the configuration on their disk. */
export function invalidDaemons(snapshot: ClusterSnapshot): string[] {
  const invalid = unappliedChanges(snapshot).filter(({ needs }) => needs === "correction");
  return [...new Set(invalid.map(({ daemon }) => daemon))];
}

/** The keys in use that a restart would lose, because they are misspelled on a daemon's disk. */
export function misspelledKeys(snapshot: ClusterSnapshot): string[] {
  const misspelled = unappliedChanges(snapshot).filter(({ needs }) => needs === "spelling");
  return [...new Set(misspelled.map(({ name }) => name))];
}

/** The keys and files in which these masters differ. */
export function differingNames(masters: Reporting["masters"]): string[] {
  return differences({ masters }).map(({ name }) => name);
}

interface Reporting {
  masters: readonly Pick<MasterSnapshot, "name" | "configuration">[];
}

interface Difference {
  name: string;
  where: string;
}

function describe(found: readonly Difference[]): string {
  return [...Map.groupBy(found, ({ where }) => where)]
    .map(([where, all]) => `${listed(all.map(({ name }) => name))} ${where}`).join("; ");
}

/** In one order, so that all views have the same sentence. */
function reports({ masters }: Reporting) {
  return masters.flatMap(({ name, configuration }) =>
    configuration ? [{ daemon: name, ...configuration }] : []
  )
    .sort((one, other) => one.daemon < other.daemon ? -1 : 1);
}

function differences(snapshot: Reporting): Difference[] {
  const all = reports(snapshot);
  const ignored = all.flatMap(({ ignored }) => ignored);
  const keyed = all.flatMap(({ daemon, keyedDigests }) =>
    keyedDigests ? { daemon, ...keyedDigests } : []
  );
  return [...Map.groupBy(keyed, ({ keyId }) => keyId).values()]
    .flatMap((group) => [...compareDigests(group), ...comparePaths(group)])
    .filter(({ name }) => !covers(ignored, name));
}

function compareDigests(
  all: readonly { daemon: string; items: readonly { name: string; digest: string }[] }[],
): Difference[] {
  const names = new Set(all.flatMap(({ items }) => items.map(({ name }) => name)));
  return [...names].flatMap((name) => {
    const groups = Map.groupBy(all, ({ items }) => items.find((one) => one.name === name)?.digest);
    // A key without a digest has its default, whereas such a file is unknown.
    if (name.startsWith("conf/")) groups.delete(undefined);
    return differenceOf(name, groups);
  });
}

/** A master without a digest of a path has no say, unless it has read the directory that should contain it. */
function comparePaths(
  all: readonly { daemon: string; paths?: readonly { name: string; digest: string | null }[] }[],
): Difference[] {
  const masters = all.map(({ daemon, paths = [] }) => (
    { daemon, digests: new Map(paths.map(({ name, digest }) => [name, digest])) }
  ));
  const found = [...new Set(masters.flatMap(({ digests }) => [...digests.keys()]))].sort()
    .flatMap((name) => {
      const groups = Map.groupBy(masters, ({ digests }) => {
        if (digests.has(name)) return digests.get(name);
        return digests.get(dirname(name)) ? "absent" : null;
      });
      groups.delete(null);
      return differenceOf(name, groups);
    });
  // A directory that one host lacks is one difference.
  const names = new Set(found.map(({ name }) => name));
  return found.filter(({ name }) => !names.has(dirname(name)));
}

function differenceOf(
  name: string,
  groups: ReadonlyMap<unknown, readonly { daemon: string }[]>,
): Difference[] {
  const sides = [...groups.values()].map((group) =>
    listedInFull(group.map(({ daemon }) => daemon))
  );
  return sides.length > 1 ? [{ name, where: `on ${sides.join(" versus ")}` }] : [];
}

function isListedPath({ name }: Difference): boolean {
  return name.startsWith("/");
}

/** A path that only some hosts lack is reported as a difference. */
function uncomparedPaths(snapshot: Reporting): (Uncompared & { daemon: string })[] {
  const all = reports(snapshot).flatMap(({ daemon, uncompared = [] }) =>
    uncompared.map((path) => ({ ...path, daemon }))
  );
  const differing = all.length > 0 ? differingNames(snapshot.masters) : [];
  return all.filter(({ name, reason }) => reason !== "missing" || !differing.includes(name));
}

function unappliedChanges(snapshot: ClusterSnapshot): (UnappliedChange & { daemon: string })[] {
  const workers = (actingLeader(snapshot)?.status.workers ?? [])
    .map(({ host, unapplied = [] }) => ({ daemon: `the worker ${host}`, unapplied }));
  return [...reports(snapshot), ...workers].flatMap(({ daemon, unapplied }) =>
    unapplied.map((change) => ({ ...change, daemon }))
  );
}
