import { OperationError } from "../errors.ts";
import type { Host } from "../host.ts";
import { HostCalls, type HostNote, mergeNotes } from "../host_calls.ts";
import { masterdCommand, type Operation } from "../installation.ts";
import { runShell } from "../ssh.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { DAEMONS_RUNNING, installOptions, NEEDS_RESTART } from "./install.ts";
import { findUnits } from "./unit.ts";
import { listed } from "../../base/text/phrases.ts";
import { SKIP_FENCE_CHECK } from "../../diagnosis/preflight/fencing.ts";

/** An operation on the units of all hosts. */
export interface UnitOperation extends Operation {
  readonly listHosts: () => readonly Host[] | Promise<readonly Host[]>;
  /** The shell command that runs the masterd of a host. */
  readonly commandOf?: typeof masterdCommand;
}

/** Runs install-units or remove-units on each host. `pending` are the units whose daemons need a restart. */
async function changeUnits(
  args: readonly string[],
  operation: UnitOperation & { skipsDevices?: boolean },
): Promise<{ exitCode: number; pending: string[] }> {
  const { listHosts, installation, commandOf = masterdCommand } = operation;
  const calls = new HostCalls(operation);
  const pending: string[] = [];
  const running: Host[] = [];
  const hosts = await listHosts();
  const notes: Record<"print" | "printError", HostNote[]> = { print: [], printError: [] };
  const printNotes = (): void => {
    for (const method of ["print", "printError"] as const) {
      const sorted = notes[method].toSorted((a, b) =>
        hosts.indexOf(a.host) - hosts.indexOf(b.host)
      );
      for (const line of mergeNotes(sorted)) operation.output[method](line);
    }
  };
  await calls.forEach(hosts, async (host, output) => {
    // With the name, a removal leaves the program units to this command, which is logged in to the other hosts.
    const name = host.isLocal && args[0] !== "remove-units"
      ? ""
      : `export MASTERD_DAEMON_HOST=${quoted(host.name)}; `;
    const skip = operation.skipsDevices || installation.environment[SKIP_FENCE_CHECK]
      ? `export ${SKIP_FENCE_CHECK}=1; `
      : "";
    const script = name + skip + commandOf([...args, "--local"], installation);
    const { failure } = await runShell(host, script, {
      ...operation,
      onLine(line, stream) {
        if (line.endsWith(NEEDS_RESTART)) pending.push(line.split(" ")[0]!);
        const method = stream === "output" ? "print" : "printError";
        const isNote = stream === "output" || /^(\[WARN\]|masterd: warning:)/.test(line);

        if (line.includes(DAEMONS_RUNNING)) running.push(host);
        else if (!operation.output.isBrief || !isNote) output[method](line);
        else if (!line.endsWith(NEEDS_RESTART)) notes[method].push({ host, text: inCommon(line) });
      },
    });
    return failure;
  }).finally(printNotes);
  if (
    running.length > 0 && hosts.every((host) => running.includes(host) || !calls.failureOf(host))
  ) {
    const names = hosts.filter((host) => running.includes(host)).map(({ name }) => name);
    throw new OperationError(
      `${DAEMONS_RUNNING} on ${listed(names)}. Run masterd stop-cluster, and repeat this command.`,
    );
  }
  if (calls.exitCode !== 0) calls.printSummary();
  return { exitCode: calls.exitCode, pending };
}

/** Removes from a line of `install-units --local` what differs from host to host. */
function inCommon(line: string): string {
  return line.replace(/^Enabled the (\w+) unit \S+ for (\S+) on \S+$/, "enabled $1 units for $2")
    .replace(/^On \S+, (.*)\.$/, "$1");
}

/** Installs the units on all hosts, and returns those whose daemons need a restart. */
export async function requireUnits(
  options: readonly string[],
  operation: UnitOperation,
): Promise<string[]> {
  const { exitCode, pending } = await changeUnits(["install-units", ...options], operation);
  if (exitCode === 0) return pending;
  throw new OperationError(
    "No daemon was started or stopped, because not all hosts have their daemon units. Fix that, and repeat the command.",
    { exitCode },
  );
}

/** If this host has units, new hosts and daemons get them, too. A failure must not prevent their start. */
export async function completeUnits(operation: UnitOperation): Promise<void> {
  const options = installOptions(await findUnits(operation.installation));
  const lenient = { ...operation, skipsDevices: true };
  if (options && (await changeUnits(["install-units", ...options], lenient)).exitCode !== 0) {
    operation.output.printError(
      "[WARN] The daemon units of these hosts may be missing or outdated.",
    );
  }
}

/** Removes the units of all hosts, and returns the exit code. */
export async function removeAllUnits(
  { keepsServers }: { keepsServers: boolean },
  operation: UnitOperation,
): Promise<number> {
  const { output } = operation;
  const args = ["remove-units", ...keepsServers ? ["--keep-zookeeper"] : []];
  const { exitCode } = await changeUnits(args, operation);
  if (exitCode !== 0) {
    output.printError(
      "The hosts that have failed start their daemons at the next boot. When all are reachable, " +
        "run masterd stop-cluster, and repeat this command.",
    );
  } else if (keepsServers) {
    output.print(
      "ZooKeeper keeps its units, and needs this installation. When no service uses it any more, " +
        "run masterd stop-zookeeper-quorum and masterd remove-units.",
    );
  }
  return exitCode;
}
