/**
 * Keeps a cluster out of the directory that another cluster has on the same witness. Deployments use the same path on
 * all hosts, so they would replace the key and the zoo.cfg of that cluster's server.
 * @module
 */
import { join } from "node:path";
import { sha256 } from "../base/checksum.ts";
import { decodeText } from "../base/text/text_file.ts";
import { listed } from "../base/text/phrases.ts";
import { printable } from "../base/text/printable.ts";
import { loadMasters, loadWitnesses } from "../config/syntax/conf_file.ts";
import { cleanConfText } from "../config/syntax/conf_text.ts";
import { parseMasters } from "../config/syntax/masters.ts";
import { KEY_FILE } from "../config/zoo_cfg/secure_settings.ts";
import { hostKey, isLoopback } from "../net/locality.ts";
import type { Host } from "./host.ts";

/** Distinguishes the answer from the output of a login profile. */
const MARK = "masterd-occupant";
/** Each cluster has its own, and keeps them when all its masters get new names. */
const SECRETS = ["tokens", KEY_FILE];

export const OWN_DIRECTORY_ADVICE =
  "install this cluster in a directory with another name, or delete that one if its cluster is retired";

/** Whether conf/witnesses lists a host. */
export async function witnessTest(confDir: string): Promise<(host: Host) => boolean> {
  // check-config reports an invalid list.
  const keys = (await loadWitnesses(confDir).catch(() => [])).map(({ host }) => hostKey(host));
  return ({ name, isLocal }) => !isLocal && keys.includes(hostKey(name));
}

/** A shell command that describes the cluster whose configuration is in `directory`, a shell word. */
export function occupantCommand(directory: string): string {
  return `(cd -- ${directory} && echo &&
    echo "${MARK} masters $(base64 -w 0 masters)" &&
    for file in ${
      SECRETS.join(" ")
    }; do echo "${MARK} secret $(sha256sum "$file")"; done) 2>/dev/null || true`;
}

/** Names the cluster that `occupantCommand()` has printed; undefined if there is none, or it is the one in `confDir`. */
export async function otherCluster(
  output: readonly string[],
  confDir: string,
): Promise<string | undefined> {
  const valuesOf = (name: string): string[] =>
    output.filter((line) => line.startsWith(`${MARK} ${name} `)).map((line) => line.split(" ")[2]!);
  const hosts = hostsIn(valuesOf("masters")[0] ?? "");
  // A package comes with the example configuration.
  if (hosts.every(isLoopback)) return undefined;
  const own = (await loadMasters(confDir).catch(() => [])).map(({ host }) => hostKey(host));
  if (own.length === 0 || hosts.some((host) => own.includes(hostKey(host)))) return undefined;
  for (const name of SECRETS) {
    const bytes = await Deno.readFile(join(confDir, name)).catch(() => undefined);
    const sum = bytes && sha256(bytes);
    if (sum && valuesOf("secret").includes(sum)) return undefined;
  }
  return printable(`the cluster of ${listed([...new Set(hosts)])}`);
}

/** No cluster runs with an invalid list, and a deployment must be able to repair it. */
function hostsIn(encoded: string): string[] {
  try {
    const bytes = Uint8Array.from(atob(encoded), (character) => character.charCodeAt(0));
    return parseMasters(cleanConfText(decodeText(bytes)), "masters").map(({ host }) => host);
  } catch {
    return [];
  }
}
