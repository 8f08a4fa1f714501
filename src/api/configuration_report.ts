import * as v from "valibot";
import { orAbsent, Printable, validItems } from "../base/schema.ts";

const MAX_NAMES = 200;

/** A key or a file that has changed on the disk of a daemon, and what applies or fixes it. */
export type UnappliedChange = v.InferOutput<typeof UnappliedChange>;
const UnappliedChange = v.object({
  name: Printable,
  needs: v.picklist(["correction", "spelling", "restart", "reload", "program-reload"]),
});

/** Only the first, and with a short name: the status of a leader must have room for thousands of workers. */
export const WorkerChanges = validItems(
  v.object({ ...UnappliedChange.entries, name: v.pipe(v.string(), v.regex(/^[\w./-]{1,80}$/)) }),
  1,
);

/** What a master says about the configuration on its disk. */
export type ConfigurationReport = v.InferOutput<typeof ConfigurationReport>;
export const ConfigurationReport = v.object({
  /** Release 0.2.0 has digests without a key here. It requires the field, and compares nothing with null. */
  digests: v.fallback(v.null(), null),
  /** Absent without the key from ZooKeeper, and if the configuration is invalid. */
  keyedDigests: orAbsent(v.object({
    /** Only digests with the same key can be compared. */
    keyId: Printable,
    /** Of the settings that do not have their default, and of the files that they name. */
    items: validItems(v.object({ name: Printable, digest: Printable }), MAX_NAMES),
  })),
  /** The keys and files that may differ between masters. */
  ignored: validItems(Printable, MAX_NAMES),
  unapplied: validItems(UnappliedChange, MAX_NAMES),
  /** Why the next start or connection would fail, for each file. Absent in replies of 0.2.0, like the next field. */
  unusable: orAbsent(validItems(Printable, MAX_NAMES)),
  /** A sentence for each certificate that expires soon. */
  expiring: orAbsent(validItems(Printable, MAX_NAMES)),
  /** Why a ZooKeeper server of its host would not start again. */
  serverProblems: orAbsent(validItems(Printable, MAX_NAMES)),
  /** The tick time with which the running master calculates its lease. Absent before 0.6.0. */
  tickTimeMs: orAbsent(v.pipe(v.number(), v.integer(), v.minValue(1))),
  /** Set if a test has not ended in time, so that a part of this report is from an earlier one. */
  isStale: orAbsent(v.boolean()),
});

/** Whether a restart changes the command or its hooks, so that their present faults may end with it. */
export function awaitsNewCommand(report: ConfigurationReport | undefined): boolean {
  return report?.unapplied.some(({ name, needs }) =>
    needs === "restart" && name.startsWith("masterd.jobmanager.")
  ) ?? false;
}

/** Whether a list names this key or file, or a directory that contains it. */
export function covers(list: readonly string[], name: string): boolean {
  return list.some((item) => name === item || name.startsWith(`${item}/`));
}
