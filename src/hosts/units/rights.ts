/**
 * Checks that the operator may control the system units of daemons. An operation that lacks this right on one host
 * would otherwise stop half of the cluster.
 * @module
 */
import { EXIT_FAILED } from "../../base/exit_codes.ts";
import { sudoRemedy } from "../../base/text/sudo_remedy.ts";
import { OperationError } from "../errors.ts";
import { distinctHosts, type Host } from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import type { Operation } from "../installation.ts";
import { type HostFailure, runShell, type ShellResult } from "../ssh.ts";
import { unitScript } from "./daemon_units.ts";

const DENIED = "masterd-denied ";
/** The word in the name of a unit, for the daemons of masterd and of Flink. */
const UNIT_WORDS = {
  master: "jobmanager",
  worker: "taskmanager",
  server: "zookeeper",
  jobmanager: "jobmanager",
  taskmanager: "taskmanager",
};

interface Request extends Operation {
  readonly verb: "stop" | "restart";
  readonly daemons: readonly { host: Host; kind: keyof typeof UNIT_WORDS }[];
}

/** Fails if the daemons of this host cannot be controlled. */
export async function checkRights(host: Host, request: Request): Promise<HostFailure | undefined> {
  const { denial, failure } = await askForRights(host, request);
  return denial ? { exitCode: EXIT_FAILED, reason: denial } : failure;
}

/** Throws if a host denies the right. One that is down must not prevent a stop: `calls` reports and skips it. */
export async function requireRights(
  request: Request,
  calls = new HostCalls(request),
): Promise<void> {
  const denials: string[] = [];
  await calls.forEach(
    distinctHosts(request.daemons.map(({ host }) => host)),
    async (host, output) => {
      const { denial, failure, errors } = await askForRights(host, request);
      if (denial) denials.push(`  ${host.name}: ${denial}`);
      if (!failure?.isUnreachable) return undefined;
      for (const line of errors) output.printError(line);
      return failure;
    },
  );
  if (denials.length === 0) return;
  throw new OperationError(["No daemon was stopped.", ...denials.sort()].join("\n"));
}

async function askForRights(
  host: Host,
  { verb, daemons, ...operation }: Request,
): Promise<ShellResult & { denial?: string }> {
  const { homeDir, confDir } = operation.installation;
  const patterns = daemons.filter((daemon) => daemon.host.key === host.key)
    .map(({ kind }) => `masterd*-${UNIT_WORDS[kind]}[-@.]*`);
  const script = unitScript("denied_calls", [verb, homeDir, confDir, ...new Set(patterns)]);
  const result = await runShell(host, script, operation);
  const [call, error] =
    result.output.find((line) => line.startsWith(DENIED))?.slice(DENIED.length).split("\t") ?? [];
  return {
    ...result,
    denial: call &&
      `No permission for \`${call}\`: ${sudoRemedy(error, "sudo systemctl")}.`,
  };
}
