import { dirname } from "node:path";
import { EXIT_CONFIGURATION, EXIT_NO_PROGRAM } from "../base/exit_codes.ts";
import { distinctHosts, type Host, type ServerDaemon } from "../hosts/host.ts";
import { callHost, HostCalls, type HostCommand } from "../hosts/host_calls.ts";
import type { Installation, Operation } from "../hosts/installation.ts";
import { type HostFailure, pipeToShell, runShell } from "../hosts/ssh.ts";
import { quoted } from "../base/text/shell_word.ts";
import type { UnitOperation } from "../hosts/units/cluster_units.ts";
import { requireRights } from "../hosts/units/rights.ts";
import { ownProgram } from "../os/own_program.ts";
import type { FlinkDaemon } from "./daemon.ts";
import type { FlinkVerb } from "./local_control.ts";
import { UNIT_FUNCTIONS, unitCall } from "../hosts/units/daemon_units.ts";

/** What systemctl does instead if a unit runs the daemon. */
const UNIT_VERBS: Partial<Record<FlinkVerb, string>> = {
  "start": "start",
  "restart": "restart",
  "terminate": "restart",
  "stop-all": "stop",
};

/** The shell command that runs the masterd of a host for this distribution. */
export function masterdForFlink(
  args: readonly string[],
  { homeDir, confDir }: Installation,
): string {
  return [...ownProgram(), ...args, "--flink", homeDir, "--config-dir", confDir].map(quoted).join(
    " ",
  );
}

/** The shell command for the host of a daemon. It prefers an enabled or active unit that the user has written. */
export function flinkCommand(
  verb: FlinkVerb,
  { kind, host, instance }: FlinkDaemon,
  installation: Installation,
): HostCommand {
  const { homeDir, properties } = installation;
  const direct = daemonCall(verb, { kind, host, instance }, installation);
  if (verb === "kill") return { host, command: direct };
  const unit = `masterd-flink-${kind}@${instance}.service`;
  const args = [UNIT_VERBS[verb] ?? "restart", unit];
  if (properties.length > 0 && verb.endsWith("start")) {
    args.push(`-D and -z do not apply to ${unit}.`);
  }
  const hasUnit = unitCall("is_in_use", [unit, homeDir]);
  const control = unitCall(verb === "check" ? "require_sudo_rule" : "control_unit", args);
  // The supervisor of the unit would refuse the file only after its stop.
  const load = masterdForFlink(["flink-daemon", "own-keys", "all"], installation);
  const withUnit = verb === "stop-all"
    ? control
    : `${load} >/dev/null; (($? != ${EXIT_CONFIGURATION})) || exit ${EXIT_CONFIGURATION}; ${control}`;
  return {
    host,
    precondition: UNIT_FUNCTIONS,
    command: `if ${hasUnit}; then ${withUnit}; else ${direct}; fi`,
  };
}

/** For the units on the hosts of these daemons. */
export function unitOperation(
  daemons: readonly { host: Host }[],
  operation: Operation,
): UnitOperation {
  const listHosts = () => distinctHosts(daemons.map(({ host }) => host));
  return { ...operation, listHosts, commandOf: masterdForFlink };
}

/** Starts or stops ZooKeeper servers on their hosts, and returns the exit code. */
export async function controlServers(
  verb: "start" | "stop",
  servers: readonly ServerDaemon[],
  operation: Operation,
): Promise<number> {
  const { installation } = operation;
  const calls = new HostCalls(operation);
  await provideMasterd(servers, calls, operation);
  if (verb === "stop") await requireRights({ ...operation, verb, daemons: servers }, calls);
  await calls.run(
    servers.filter(({ host }) => !calls.failureOf(host)).map(({ host, id }) => ({
      host,
      command: daemonCall(verb, { kind: "zookeeper", host, instance: id }, installation),
    })),
  );
  calls.printSummary();
  return calls.exitCode;
}

export function restartServer(
  { host, id }: ServerDaemon,
  operation: Operation,
): Promise<HostFailure | undefined> {
  const calls = ["stop", "start"].map((verb) =>
    daemonCall(verb, { kind: "zookeeper", host, instance: id }, operation.installation)
  );
  return callHost({ host, command: calls.join(" && ") }, operation);
}

function daemonCall(
  verb: string,
  { kind, host, instance }: Omit<FlinkDaemon, "kind"> & { kind: string },
  installation: Installation,
): string {
  return masterdForFlink([
    ...["flink-daemon", verb, kind, "--host", host.name, "--instance", `${instance}`],
    ...installation.properties.flatMap((text) => ["-D", text]),
  ], installation);
}

/** Copies the binary to the same path on the hosts that have none. */
export async function provideMasterd(
  daemons: readonly { host: Host }[],
  calls: HostCalls,
  operation: Operation,
): Promise<void> {
  const program = ownProgram()[0]!;
  const hosts = distinctHosts(daemons.map(({ host }) => host)).filter(({ isLocal }) => !isLocal);
  await calls.forEach(hosts, async (host, output) => {
    const { failure } = await runShell(host, `[[ -e ${quoted(program)} ]]`, operation);
    if (failure === undefined || failure.isUnreachable) return failure;
    if (!Deno.build.standalone) {
      return {
        exitCode: EXIT_NO_PROGRAM,
        reason: `${program} is missing: install masterd on all hosts`,
      };
    }
    output.print(`Copying masterd to ${program}.`);
    return await copyProgram(program, host, operation);
  });
}

async function copyProgram(
  path: string,
  host: Host,
  { ssh, signal }: Operation,
): Promise<HostFailure | undefined> {
  const { size } = await Deno.stat(path);
  // A broken connection looks like the end of the input, so the size is compared.
  const script =
    `mkdir -p ${quoted(dirname(path))} && copy=$(mktemp ${quoted(`${path}.XXXXXX`)}) || exit; ` +
    `trap 'rm -f "$copy"' EXIT; cat >"$copy" && (($(wc -c <"$copy") == ${size})) && ` +
    `chmod 755 "$copy" && mv "$copy" ${quoted(path)}`;
  return await pipeToShell(host, script, { input: (await Deno.open(path)).readable, ssh, signal });
}
