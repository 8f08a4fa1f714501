/**
 * Each deployment leaves its number and the name of its source on the hosts that it reaches, and on that source. A host
 * that was down can so tell that it would undo a later one. The file is not part of a version, so that upgrades and
 * rollbacks keep it.
 * @module
 */
import { listed } from "../../base/text/phrases.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { OperationError } from "../errors.ts";
import { type Host, localHost } from "../host.ts";
import type { HostCalls } from "../host_calls.ts";
import { type Operation, requireInstallation } from "../installation.ts";
import { runShell } from "../ssh.ts";

export interface Serial {
  readonly number: number;
  readonly source: string;
}

/** What a deployment has found on a host. */
export interface HostSerial {
  readonly name: string;
  readonly serial: Serial | undefined;
  readonly wouldChange: boolean;
}

export const SERIAL_FILE = ".deployment";

/** Skips the output of login profiles. Undefined if the host has no valid file. */
export function parseSerial(text: string): Serial | undefined {
  const [, number, source] = /deployment (\d{1,15}) from ([!-~]{1,255})$/m.exec(text) ?? [];
  return source === undefined ? undefined : { number: Number(number), source };
}

/** `directory` is a word of the shell. */
export function readSerialCommand(directory: string): string {
  return `head -c 300 ${directory}/${SERIAL_FILE} 2>/dev/null || true`;
}

/** `directory` is a word of the shell, and `prefix` may give the rights to write there. */
export function writeSerialCommand(
  { number, source }: Serial,
  { directory, prefix = "" }: { directory: string; prefix?: string },
): string {
  const script = 'new=$(mktemp "$1.XXXXXX") && echo "$2" >"$new" && chmod 644 "$new" && ' +
    'sync "$new" && mv -fT "$new" "$1"';
  const line = quoted(`deployment ${number} from ${source}`);
  return `${prefix} bash -pc ${quoted(script)} masterd ${directory}/${SERIAL_FILE} ${line}`;
}

export async function readOwnSerial(directory: string): Promise<Serial | undefined> {
  return parseSerial(await Deno.readTextFile(`${directory}/${SERIAL_FILE}`).catch(() => ""));
}

/** Reads the serials of hosts. `calls` records those that fail, or have no installation. */
export async function fetchSerials(
  hosts: readonly Host[],
  { directory, calls, ...operation }: Operation & { directory: string; calls: HostCalls },
): Promise<HostSerial[]> {
  const steps = [requireInstallation(operation.installation), readSerialCommand(quoted(directory))];
  const found: HostSerial[] = [];
  await calls.forEach(hosts, async (host) => {
    const { output, failure } = await runShell(host, steps.join("; "), operation);
    found.push({ name: host.name, serial: parseSerial(output.join("\n")), wouldChange: true });
    return failure;
  });
  return found;
}

/** Runs a `writeSerialCommand()` here. A read-only installation can be deployed, too. */
export async function writeOwnSerial(command: string, operation: Operation): Promise<void> {
  const { failure } = await runShell(localHost(), command, operation);
  if (failure === undefined) return;
  operation.output.printError(
    `[WARN] Cannot record the deployment on this host: ${failure.reason}`,
  );
}

/** The serial of a new deployment. Unless it is forced, throws if it would overwrite one that this host has missed. */
export function nextSerial(
  hosts: readonly HostSerial[],
  { own, isForced, source = Deno.hostname() }: {
    own?: Serial;
    isForced?: boolean;
    source?: string;
  },
): Serial {
  const newer = newerHosts(hosts, { own, source });
  if (newer.length > 0 && !isForced) {
    throw new OperationError(
      `There is a newer deployment on ${listed(newer)}, which this host has missed. ` +
        `Nothing was changed. Run masterd deploy-cluster on ${
          newer[0]
        }, or overwrite it with masterd deploy-cluster --force.`,
    );
  }
  const numbers = [own, ...hosts.map(({ serial }) => serial)].map((one) => one?.number ?? 0);
  return { number: Math.max(...numbers) + 1, source };
}

/** The names of the hosts with a deployment that this one has missed, the newest first. */
export function newerHosts(
  hosts: readonly HostSerial[],
  { own, source = Deno.hostname() }: { own?: Serial; source?: string },
): string[] {
  const isMissed = (other: Serial) =>
    own === undefined
      ? other.source !== source
      : other.number > own.number || other.number === own.number && other.source !== own.source;
  return hosts.filter(({ serial, wouldChange }) => wouldChange && serial && isMissed(serial))
    .sort((one, other) => other.serial!.number - one.serial!.number).map(({ name }) => name);
}
