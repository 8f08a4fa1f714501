import type { Expectation } from "../../../state/entry.ts";
import { isStateError, StateError } from "../../../state/errors.ts";
import { checkName } from "../../../state/state_reader.ts";
import { exitCodeOf } from "../../exit_code.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import type { Options } from "../../options.ts";
import { LeaderCalls } from "./leader_calls.ts";
import { stateCommand, type StateCommandContext, versionOption } from "./state_command.ts";
import { requireWritten } from "./write_outcome.ts";
import { UsageError } from "../../errors.ts";

export interface RemoveRequest {
  names: readonly string[];
  expect: Expectation | undefined;
}

interface Failure {
  name: string;
  error: StateError;
}

/** Deletes entries. Failures are reported on standard error. */
export const rm = stateCommand({ read: requestOf, act: removeEntries });

function requestOf(options: Options): RemoveRequest {
  const { operands: names } = options;
  names.forEach(checkName);
  const version = versionOption(options, "if-match");
  if (version !== undefined && names.length > 1) {
    throw new UsageError("--if-match can be used with one name only");
  }
  return { names, expect: version === undefined ? undefined : { version } };
}

export async function removeEntries(
  { names, expect }: RemoveRequest,
  run: StateCommandContext,
): Promise<number> {
  const { context, isJson } = run;
  const removed: string[] = [];
  const failures: Failure[] = [];
  for (const name of names) {
    try {
      await remove(name, expect, run);
      removed.push(name);
      if (!isJson) context.print(`${name}: removed`);
    } catch (error) {
      // Continue with the other entries if the problem affects only this one.
      if (!isStateError(error, "not-found", "version-mismatch", "broken")) throw error;
      failures.push({ name, error });
      context.printError(`masterd: ${error.message}`);
    }
  }
  if (isJson) context.print(toJson(removed, failures));
  return failures.length === 0 ? EXIT_OK : exitCodeOf(failures[0]!.error);
}

function toJson(removed: readonly string[], failures: readonly Failure[]): string {
  const failed = failures.map(({ name, error: { kind, message, version } }) => ({
    name,
    kind,
    error: message,
    version: version === undefined ? undefined : String(version),
  }));
  return JSON.stringify({ removed, failed });
}

async function remove(
  name: string,
  expect: Expectation | undefined,
  run: StateCommandContext,
): Promise<void> {
  const { access, context, signal } = run;
  const calls = new LeaderCalls({ access, signal });
  try {
    await calls.call((client, { signal }) => client.delete(name, { expect, signal }));
  } catch (error) {
    if (!isStateError(error, "unknown-outcome")) throw error;
    const { leaderSessionId } = calls;
    const readResult = async (options: { signal: AbortSignal }) =>
      (await access.versions(name, options)).length === 0 ? "gone" : undefined;
    const write = { name, verb: "deleted", check: "ls", cause: error };
    await requireWritten({ leaderSessionId, readResult }, write, run);
    context.printError(`${error.message}; read back: ${name} is removed`);
  }
}
