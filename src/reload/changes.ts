import { isDeepStrictEqual } from "node:util";
import type { Problem } from "../base/config_error.ts";
import { entryOfKey } from "../config/change_needs.ts";
import { ALL_KEYS, KEYS } from "../config/keys.ts";
import type { GivenSettings } from "../config/setting_resolver.ts";

export type DaemonRole = "master" | "worker";

/** A check that was written for a new command could fail on the old one, and stop it. */
const HEALTH_CHECK = [KEYS.jobmanagerReady.name, KEYS.jobmanagerReadyCaFile.name];

const ONLY_FOR_CLI = [KEYS.sshOpts.name, KEYS.managed.name, KEYS.drillAllowed.name];
/** Prefixes of the keys that a daemon does not use. */
const UNUSED: Readonly<Record<DaemonRole, readonly string[]>> = {
  master: [...ONLY_FOR_CLI, "masterd.taskmanager.", "taskmanager."],
  worker: [
    ...ONLY_FOR_CLI,
    "masterd.jobmanager.",
    "masterd.state.",
    KEYS.notify.name,
    KEYS.failbackDelay.name,
  ],
};

export interface Changes {
  /** The running settings with all changes that need no restart. */
  given: GivenSettings;
  applied: string[];
  needsRestart: string[];
}

/** Compares the settings as they were written, so that a default never follows a value that is not in effect. */
export function planChanges(
  running: GivenSettings,
  wanted: GivenSettings,
  role: DaemonRole,
): Changes {
  const changed = [...new Set([...wanted.known.keys(), ...running.known.keys()])]
    .filter((name) => !UNUSED[role].some((prefix) => name.startsWith(prefix)))
    .filter((name) => !isDeepStrictEqual(valueOf(running, name), valueOf(wanted, name)));
  const hasChanged = ({ name }: { name: string }): boolean => changed.includes(name);
  const withheld = [
    ...[KEYS.jobmanagerCommand, KEYS.jobmanagerUnits].some(hasChanged) ? HEALTH_CHECK : [],
    // A daemon cannot require tokens that it reads only at its next start.
    ...hasChanged(KEYS.tokenFile) ? [KEYS.anonymousRead.name] : [],
  ];
  const { applied = [], needsRestart = [] } = Object.groupBy(
    changed,
    (name) =>
      entryOfKey(name) === "reload" && !withheld.includes(name) ? "applied" : "needsRestart",
  );
  const known = new Map([
    ...running.known.entries().filter(([name]) => !applied.includes(name)),
    ...wanted.known.entries().filter(([name]) => applied.includes(name)),
  ]);
  // A corrected key may still await a restart, whereas a deleted line shows that the setting is not wanted.
  const misspelled = new Map(
    running.misspelled.entries().filter(([name]) =>
      wanted.misspelled.has(name) || wanted.known.has(name)
    ),
  );
  return { given: { ...running, known, misspelled }, applied, needsRestart };
}

/**
 * The settings in use that only a misspelled key would remove, such as the command. Other unknown keys do no new harm,
 * and remain warnings. The role does not matter: a master reports a worker's key sooner than the next heartbeat does.
 */
export function lostToMisspelling(running: GivenSettings, wanted: GivenSettings): string[] {
  return [...wanted.misspelled.keys()].filter((name) =>
    !wanted.known.has(name) && !isDeepStrictEqual(valueOf(running, name), valueOf(wanted, name))
  );
}

/** The same as errors, for those who apply `wanted`. */
export function misspellingProblems(running: GivenSettings, wanted: GivenSettings): Problem[] {
  return lostToMisspelling(running, wanted).map((name) => {
    const { key, place } = wanted.misspelled.get(name)!;
    const message = `unknown key, so ${name} would no longer be set; correct or remove this key`;
    return { ...place, key, message };
  });
}

/** As it is written, or the default. */
export function valueOf(
  { known }: GivenSettings,
  name: string,
): string | readonly string[] | undefined {
  const { items, value } = known.get(name) ?? {};
  const written = items ?? value?.trim();
  if (written) return written;
  // Setting these keys to their defaults has an effect: the stop timeout is no longer added, and units are limited.
  if (name === KEYS.shutdownTimeout.name) return undefined;
  if (name === KEYS.jobmanagerReadyTimeout.name && known.has(KEYS.jobmanagerUnits.name)) {
    return undefined;
  }
  return ALL_KEYS.find((key) => key.name === name)?.default;
}
