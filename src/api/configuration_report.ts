import * as v from "valibot";
import { documented, orAbsent, Printable, validItems } from "../base/schema.ts";
import { NEEDS } from "../config/change_needs.ts";

const MAX_NAMES = 200;
/** How many files and directories of `masterd.drift.paths` a master compares. */
export const MAX_PATHS = 500;

/** A key or a file that has changed on the disk of a daemon, and what applies or fixes it. */
export type UnappliedChange = v.InferOutput<typeof UnappliedChange>;
const UnappliedChange = v.object({
  name: Printable,
  needs: v.picklist(["correction", "spelling", ...NEEDS, "program-reload"]),
});

const Unapplied = documented(validItems(UnappliedChange, MAX_NAMES), {
  name: "Unapplied",
  description: "Keys and files whose change on disk is not in effect; of a worker, only the first",
});

/** Only the first, and with a short name: the status of a leader must have room for thousands of workers. */
export const WorkerChanges = documented(
  validItems(
    v.object({ ...UnappliedChange.entries, name: v.pipe(v.string(), v.regex(/^[\w./-]{1,80}$/)) }),
    1,
  ),
  { sent: Unapplied },
);
const Sentences = validItems(Printable, MAX_NAMES);

/** A path of `masterd.drift.paths` that a master cannot compare. */
export type Uncompared = v.InferOutput<typeof Uncompared>;
const Uncompared = v.object({
  name: Printable,
  reason: v.picklist(["missing", "secret", "unreadable", "too-large", "hanging"]),
});

/** What a master says about the configuration on its disk. */
export type ConfigurationReport = v.InferOutput<typeof ConfigurationReport>;
export const ConfigurationReport = v.object({
  keyedDigests: orAbsent(
    v.object({
      keyId: documented(Printable, "Only digests with the same key are comparable"),
      items: validItems(v.object({ name: Printable, digest: Printable }), MAX_NAMES),
      // Not among the items, of which a peer may take an absent one for a key with its default.
      paths: orAbsent(
        validItems(v.object({ name: Printable, digest: v.nullable(Printable) }), MAX_PATHS),
        "Of masterd.drift.paths; a digest is null if the file is secret, or was not read",
      ),
    }),
    "Of the settings and files of the service; absent without the key from ZooKeeper, or if the configuration is invalid",
  ),
  /** The keys and files that may differ between masters. */
  ignored: validItems(Printable, MAX_NAMES),
  unapplied: Unapplied,
  uncompared: orAbsent(
    validItems(Uncompared, MAX_NAMES),
    "What it cannot compare of masterd.drift.paths; absent if there is nothing",
  ),
  unusable: orAbsent(
    Sentences,
    "For each file, why the next start or connection of this master would fail",
  ),
  expiring: orAbsent(Sentences, "A sentence for each certificate that expires soon"),
  serverProblems: orAbsent(
    Sentences,
    "Why a ZooKeeper server of its host would not start again; absent if all would",
  ),
  tickTimeMs: orAbsent(
    v.pipe(v.number(), v.integer(), v.minValue(1)),
    "The masterd.zookeeper.tick-time that this master uses",
  ),
  isStale: orAbsent(
    v.boolean(),
    "True if a test has not ended in time, so that a part of this report is from an earlier one",
  ),
});

/** Whether a restart changes the command or its hooks, so that their present faults may end with it. */
export function awaitsNewCommand(report: ConfigurationReport | undefined): boolean {
  return report?.unapplied.some(({ name, needs }) =>
    (needs === "restart" || needs === "stop") && name.startsWith("masterd.jobmanager.")
  ) ?? false;
}

/** Whether a list names this key or file, or a directory that contains it. */
export function covers(list: readonly string[], name: string): boolean {
  return list.some((item) => name === item || name.startsWith(`${item}/`));
}
