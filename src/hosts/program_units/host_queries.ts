/** Lets the code with which a master reads its program units ask any host. */

import { quoted } from "../../base/text/shell_word.ts";
import { readUnitFacts, type UnitFacts } from "../../supervisor/units/checks/facts.ts";
import type { Run } from "../../supervisor/units/systemctl.ts";
import { OperationError } from "../errors.ts";
import type { Host } from "../host.ts";
import type { Operation } from "../installation.ts";
import { runShell } from "../ssh.ts";

/** Undefined if the host is unreachable. */
export function factsOf(
  host: Host,
  units: readonly string[],
  operation: Operation,
): Promise<UnitFacts | undefined> {
  const { installation: { confDir }, signal } = operation;
  return onHost(host, operation, (run) => readUnitFacts(units, { confDir, run, signal }));
}

/** Undefined if the host is unreachable. */
export async function onHost<T>(
  host: Host,
  operation: Operation,
  read: (run: Run) => Promise<T>,
): Promise<T | undefined> {
  let isUnreachable = false;
  const run: Run = async (argv) => {
    // Empty lines separate the units, but do not reach the caller. The prefix also excludes what a login prints.
    const command = `text=$(${
      argv.map(quoted).join(" ")
    }) && printf '%s\\n' "$text" | sed 's/^/|/'`;
    const { output, failure } = await runShell(host, command, operation);
    isUnreachable = failure?.isUnreachable ?? false;
    if (failure) {
      throw new OperationError(`Cannot read the program units of ${host.name}: ${failure.reason}`);
    }
    return output.filter((line) => line.startsWith("|")).map((line) => line.slice(1)).join("\n");
  };
  return await read(run).catch((error) => {
    if (!isUnreachable) throw error;
    return undefined;
  });
}
