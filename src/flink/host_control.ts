import { dirname } from "node:path";
import { withLimit } from "../base/async/abortable.ts";
import { distinctHosts, type Host } from "../hosts/host.ts";
import type { HostCalls, HostCommand } from "../hosts/host_calls.ts";
import type { Installation, Operation } from "../hosts/installation.ts";
import {
  describeFailure,
  type HostFailure,
  quoted,
  runShell,
  spawnShell,
  stopShell,
} from "../hosts/ssh.ts";
import { ownProgram } from "../os/own_program.ts";
import type { FlinkDaemon } from "./daemon.ts";
import type { FlinkVerb } from "./local_control.ts";

/** What systemctl does instead if a unit runs the daemon. */
const UNIT_VERBS: Partial<Record<FlinkVerb, string>> = {
  "start": "start",
  "restart": "restart",
  "terminate": "restart",
  "stop-all": "stop",
};

/** The shell command for the host of a daemon. It prefers an enabled or active unit of this distribution. */
export function flinkCommand(
  verb: FlinkVerb,
  { kind, host, instance }: FlinkDaemon,
  installation: Installation,
): HostCommand {
  const { homeDir, confDir, properties } = installation;
  const direct = [
    ...[
      ...ownProgram(),
      "flink-daemon",
      verb,
      kind,
      "--host",
      host.name,
      "--instance",
      `${instance}`,
    ],
    ...["--flink", homeDir, "--config-dir", confDir, ...properties.flatMap((text) => ["-D", text])],
  ].map(quoted).join(" ");
  if (verb === "kill") return { host, command: direct };
  const unit = `masterd-flink-${kind}@${instance}.service`;
  const hasUnit =
    `[[ $(systemctl show --value --property WorkingDirectory ${unit} 2>/dev/null) -ef ${
      quoted(homeDir)
    } ]] && ` +
    `{ systemctl --quiet is-enabled ${unit} || systemctl --quiet is-active ${unit}; }`;
  const systemctl = `systemctl ${UNIT_VERBS[verb] ?? "restart"} ${unit}`;
  const denial =
    `[ERROR] No permission to control ${unit}: log in as root, or allow sudo systemctl without a password.`;
  const warning = properties.length > 0 && verb.endsWith("start")
    ? `echo '[WARN] -D and -z do not apply to ${unit}.' >&2; `
    : "";
  const withUnit = verb === "check"
    ? `((EUID == 0)) || sudo -n -l ${systemctl} &>/dev/null || { echo ${
      quoted(denial)
    } >&2; false; }`
    : `${warning}echo ${systemctl}; $( ((EUID == 0)) || echo sudo -n) ${systemctl}`;
  return { host, command: `if ${hasUnit}; then ${withUnit}; else ${direct}; fi` };
}

/** Copies the binary to the same path on the hosts that have none. */
export async function provideMasterd(
  daemons: readonly FlinkDaemon[],
  calls: HostCalls,
  operation: Operation,
): Promise<void> {
  const program = ownProgram()[0]!;
  const hosts = distinctHosts(daemons.map(({ host }) => host)).filter(({ isLocal }) => !isLocal);
  await calls.forEach(hosts, async (host, output) => {
    const { failure } = await runShell(host, `[[ -e ${quoted(program)} ]]`, operation);
    if (failure === undefined || failure.isUnreachable) return failure;
    if (!Deno.build.standalone) {
      return { exitCode: 127, reason: `${program} is missing: install masterd on all hosts` };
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
  const file = await Deno.open(path);
  const child = spawnShell(host, script, { ssh, stdin: "piped" });
  // The exit code and the errors of the script explain a broken pipe.
  const copy = () =>
    Promise.all([child.output(), file.readable.pipeTo(child.stdin).catch(() => {})]);
  const [result] =
    await withLimit(copy, { act: "Copying", timeoutMs: ssh.timeoutMs, signal }).catch(() =>
      stopShell(child)
    ) ?? [];
  signal.throwIfAborted();
  if (result?.success) return undefined;
  return describeFailure(host, {
    code: result?.code,
    errors: new TextDecoder().decode(result?.stderr).split("\n"),
    ssh,
  });
}
