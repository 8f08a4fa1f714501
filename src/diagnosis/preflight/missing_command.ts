import type { Problem } from "../../base/config_error.ts";
import { KEYS } from "../../config/keys.ts";
import type { Loaded } from "./installation.ts";

const { name: key } = KEYS.jobmanagerCommand;

/** The advice if no command is configured. */
export const ADD_COMMAND =
  `To run a program on the leader, set for example ${key}: /opt/app/bin/master`;

/** Whether a master has nothing to run. With a host check, something else is meant to run the program. */
export function lacksCommand(
  status: { command: unknown; hostCheck?: unknown } | undefined,
): boolean {
  return status?.command === null && status.hostCheck === undefined;
}

/** Warns if no command is configured. That is valid, but rarely intended. */
export function missingCommand(
  { configuration: { jobmanager, hostCheck }, places }: Loaded,
): Problem[] {
  if (!lacksCommand({ command: jobmanager.command ?? null, hostCheck })) return [];
  const message = `is not set, so the leader runs no program. ${ADD_COMMAND}`;
  const file = [...places.values()].find((place) => place.file !== undefined)?.file;
  return [{ file, key, message }];
}
