/** Finds the directory of another service on a host, by the arguments of its running master. */
import { Buffer } from "node:buffer";
import { quoted } from "../../base/text/shell_word.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import { confDirOf, DAEMON_COMMANDS } from "../daemons/discovery.ts";
import { parseProcesses, processSearch } from "../daemons/process_table.ts";
import type { Host } from "../host.ts";
import { runShell, type ShellOptions } from "../ssh.ts";
import directoryScript from "./service_directory.sh" with { type: "text" };

export interface ServiceDirectory {
  readonly host: Host;
  readonly confDir: string;
  /** The masterd that an operator would run for it. */
  readonly program: string;
  readonly hasOwnServers: boolean;
}

/** Undefined if the host has no master with this web port, or its directory belongs to another user. */
export async function findDirectory(
  { host, port }: { host: Host; port: number },
  { ssh, signal }: ShellOptions,
): Promise<ServiceDirectory | undefined> {
  const search = processSearch([DAEMON_COMMANDS.standalonesession]).map(quoted).join(" bash ");
  const script =
    `printf '\\nmasterd-processes '; LC_ALL=C timeout 20 bash --norc -pc ${search} | base64 -w 0`;
  const { output } = await runShell(host, script, { ssh, signal });
  const table = Buffer.from(valueIn(output, "masterd-processes") ?? "", "base64").toString();
  const directories = parseProcesses(table)
    .filter(({ argv }) => argv[argv.indexOf("--webui-port") + 1] === `${port}`)
    // Deployments link conf to that of a version.
    .flatMap((process) => confDirOf(process)?.replace(/\/versions\/[^/]+\/conf$/, "/conf") ?? []);
  for (const confDir of new Set(directories)) {
    const inspection = `set -- ${quoted(confDir)}\n${withoutComments(directoryScript)}`.trim();
    const { output } = await runShell(host, inspection, { ssh, signal });
    const [, servers, program] = /^(\d+) (.+)$/.exec(valueIn(output, "masterd-service") ?? "") ??
      [];
    if (program !== undefined) return { host, confDir, program, hasOwnServers: servers !== "0" };
  }
}

/** A login profile may print something, too. */
function valueIn(lines: readonly string[], label: string): string | undefined {
  return lines.findLast((line) => line.startsWith(`${label} `))?.slice(label.length + 1);
}
