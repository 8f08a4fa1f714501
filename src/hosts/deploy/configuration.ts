import { OperationError } from "../errors.ts";
import type { Host } from "../host.ts";
import { HostCalls } from "../host_calls.ts";
import { type Operation, requireInstallation } from "../installation.ts";
import { pipeToShell, quoted } from "../ssh.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import receiveScript from "./receive_configuration.sh" with { type: "text" };

/** Copies the configuration directory to hosts whose program comes from a package. Returns the exit code. */
export async function deployConfiguration(
  hosts: readonly Host[],
  operation: Operation,
): Promise<number> {
  const { installation, signal } = operation;
  const { confDir } = installation;
  // The checksum of gzip detects an incomplete transfer.
  const args = ["-czf", "-", "-C", confDir, "."];
  const { success, stdout, stderr } = await new Deno.Command("tar", { args, signal }).output();
  if (!success) {
    throw new OperationError(`Cannot read ${confDir}: ${new TextDecoder().decode(stderr).trim()}`);
  }
  const script = `${requireInstallation(installation)}; conf=${quoted(confDir)}; ` +
    `$(mkdir -p "$conf" 2>/dev/null && [[ -w $conf ]] || echo sudo -n) ` +
    `bash -c ${quoted(withoutComments(receiveScript))} masterd "$conf"`;
  const calls = new HostCalls(operation);
  await calls.forEach(
    hosts,
    (host) => pipeToShell(host, script, { ...operation, input: new Blob([stdout]).stream() }),
  );
  calls.printSummary((_, failure) => failure?.reason ?? `copied ${confDir}`);
  return calls.exitCode;
}
