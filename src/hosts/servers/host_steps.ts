/**
 * Asks the hosts of ZooKeeper servers about their next start, with `masterd zookeeper-start`.
 * @module
 */
import { parseObject } from "../../base/json_document.ts";
import { tryParse } from "../../base/schema.ts";
import { OperationError } from "../errors.ts";
import type { ServerDaemon } from "../host.ts";
import { masterdCommand, type Operation } from "../installation.ts";
import { daemonName } from "../rolling_restart.ts";
import { printableLine, runShell } from "../ssh.ts";
import { StartReport } from "./start_report.ts";

/** Throws if the host cannot tell. */
export async function askHost(
  server: ServerDaemon,
  args: readonly string[],
  { commandOf = masterdCommand, ...operation }: Omit<Operation, "output"> & {
    commandOf?: typeof masterdCommand;
  },
): Promise<StartReport> {
  const { installation } = operation;
  const properties = installation.properties.flatMap((text) => ["-D", text]);
  const command = commandOf([
    "zookeeper-start",
    ...args,
    "--peer-id",
    `${server.id}`,
    ...properties,
  ], installation);
  const { output, failure } = await runShell(server.host, command, operation);
  // A login profile may print something, too.
  const reply = failure
    ? undefined
    : /\{"(?:origin|problem)".*\}$|\{\}$/m.exec(output.join("\n"))?.[0];
  const report = reply && tryParse(StartReport, parseObject(new TextEncoder().encode(reply)));
  if (report) return { ...report, problem: report.problem && printableLine(report.problem) };
  const reason = failure?.reason ?? "it gave no answer.";
  throw new OperationError(`Cannot check ${daemonName(server)}: ${reason}`, {
    exitCode: failure?.isUnreachable ? failure.exitCode : undefined,
  });
}

/** Throws if a server is known not to start again. A user without enough rights cannot tell. */
export async function rejectFailingStarts(
  servers: readonly ServerDaemon[],
  operation: Operation,
): Promise<void> {
  for (const server of servers) {
    const report = await askHost(server, ["check"], operation).catch((error) => {
      if (!(error instanceof OperationError)) throw error;
    });
    if (!report?.problem) continue;
    throw new OperationError(
      `${daemonName(server)} was not stopped, because it would not start again: ${report.problem}.`,
    );
  }
}
