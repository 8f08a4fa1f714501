import { abandonAfter, abortable } from "../../../base/async/abortable.ts";
import { EXIT_SSH_FAILED } from "../../../base/exit_codes.ts";
import { ownProgram, programDirOf } from "../../../os/own_program.ts";
import type { Host } from "../../../hosts/host.ts";
import { lastWords, spawnShell, type SshSettings, stopShell } from "../../../hosts/ssh.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import { readLines } from "../../../base/text/lines.ts";
import type { Directories } from "../../configuration_files.ts";
import { printable } from "../../../base/text/printable.ts";
import type { Selection } from "./local_logs.ts";
import { type LogLine, parseLogLine } from "./log_line.ts";

export interface RemoteHost {
  readonly host: Host;
  readonly ssh: SshSettings;
  /** The directories of the installation, which are the same on all hosts. */
  readonly directories: Directories;
}

/** Reads the logs of another host by calling masterd there. Throws the reason if that fails. */
export async function readRemoteLogs(
  remote: RemoteHost,
  selection: Selection,
  { show, signal }: { show: (line: LogLine) => void; signal: AbortSignal },
): Promise<void> {
  const { host, ssh } = remote;
  // Standard input stays open until the call ends, see remoteScript().
  const child = await spawnShell(host, remoteScript(remote, selection), {
    ssh,
    stdin: "piped",
    signal,
  });
  const read = async () => {
    const errors = new Response(child.stderr).text();
    let said = "";
    for await (const json of readLines(child.stdout)) {
      const line = parseLogLine(json, host.name);
      if (line !== undefined) show(line);
      else said = json.trim() || said;
    }
    const { success, code } = await child.status;
    if (success) return;
    if (code === EXIT_SSH_FAILED) ssh.onFailure?.();
    const reason = lastWords({ code, output: [said], errors: (await errors).split("\n") }) ||
      `ssh exited with code ${code}`;
    throw new Error(
      printable(reason.replace(/^masterd: (?:Cannot read the logs of localhost: )?/, "")),
    );
  };
  try {
    if (selection.isFollowing) await abortable(read(), signal);
    else await abandonAfter(read, { act: "The call", timeoutMs: ssh.timeoutMs, signal });
  } finally {
    // The shell may have exited already.
    await child.stdin.close().catch(() => {});
    await stopShell(child);
  }
}

/**
 * Runs `masterd logs` until the connection ends. ssh does not stop a remote program that writes nothing, but its
 * standard input ends.
 */
function remoteScript(
  { directories }: RemoteHost,
  { lines, isFollowing, isFlink }: Selection,
): string {
  const { homeDir, confDir } = directories;
  const options = `--json --lines ${lines} ${isFollowing ? "--follow" : ""}` +
    (isFlink ? ` --flink ${quoted(homeDir)}` : "");
  const program = isFlink ? ownProgram()[0]! : `${programDirOf(directories)}/masterd`;
  return `program=${quoted(program)}
[ -e "$program" ] || program=${isFlink ? "masterd" : quoted(`${homeDir}/tools/masterd.sh`)}
exec 3<&0
MASTERD_HOME=${quoted(homeDir)} "$program" logs ${options} --config-dir ${
  quoted(confDir)
} localhost </dev/null 3<&- &
pid=$!
{ cat <&3; kill "$pid"; } >/dev/null 2>&1 &
wait "$pid"`;
}
