import type { InstalledPackage } from "../../os/own_program.ts";
import { DEBIAN_ZOOKEEPER } from "../../zookeeper/server/startup/server_choice.ts";
import requireProgram from "../../supervisor/launch/require_program.sh" with { type: "text" };
import { DEBIAN_HOME } from "../daemons/apache_zookeeper.ts";
import type { Host } from "../host.ts";
import { type HostFailure, quoted, runShell, type ShellOptions } from "../ssh.ts";

/** What the daemons of a host need. */
export interface HostNeeds {
  readonly host: Host;
  readonly homeDir: string;
  readonly package?: InstalledPackage;
  /** The systemd units of its daemons, if the units of a package are to run them. */
  readonly units?: readonly string[];
  /** The hosts to which they connect. */
  readonly names: readonly string[];
  readonly ports: readonly { readonly port: number; readonly remedy: string }[];
  /** They must be writable, or possible to create. */
  readonly directories: readonly string[];
  readonly programs: readonly string[];
  /** With `auto`, Apache ZooKeeper is used only if it is installed. */
  readonly server?: { readonly id: number; readonly kind: "apache" | "embedded" | "auto" };
  /** The storage, if it is a directory and the host has a master. */
  readonly storageDir?: string;
}

/** What a host has. */
export interface HostFacts {
  /** The same for all names of a host. */
  readonly identity: string;
  readonly uid: number;
  readonly user: string;
  readonly architecture: string;
  readonly glibc?: string;
  /** How far its clock is at least ahead of the local one; negative if it is behind. */
  readonly clockOffsetMs: number;
  readonly freeBytes: number;
  readonly addresses: readonly string[];
  readonly resolved: ReadonlyMap<string, readonly string[]>;
  readonly usedPorts: readonly number[];
  readonly unwritable: readonly string[];
  readonly missingPrograms: readonly string[];
  readonly hasJava: boolean;
  readonly apache: "installed" | "invalid home" | "absent";
  readonly isInstalled: boolean;
  /** The IDs of the ZooKeeper servers that have data in the installation. */
  readonly serverIds: readonly number[];
}

/** Distinguishes facts from the output of a login profile. */
const MARK = "masterd-fact";

/** Changes nothing, and needs no masterd on the host. */
const SCRIPT = `
fact() { echo "${MARK} $*"; }
existing() { local path=$1; until [[ -e $path ]]; do path=$(dirname -- "$path"); done; echo "$path"; }
${requireProgram}
refuse() { exit 1; }
echo
fact time "$(date +%s)"
fact identity "$(</proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/net) $(uname -n)"
fact uid "$EUID"
fact user "$(id -un 2>/dev/null)"
fact architecture "$(uname -m)"
fact libc "$(getconf GNU_LIBC_VERSION 2>/dev/null)"
fact free "$(stat -f -c '%a %S' -- "$(existing "$home")")"
fact addresses "$(hostname -I 2>/dev/null)"
for name in "\${names[@]}"; do
  fact name "$name" $(timeout 15 getent ahosts "$name" | cut -d ' ' -f 1 | sort -u) &
  lookups+=($!)
done
wait "\${lookups[@]}"
grep -hs ' 0A ' /proc/net/tcp /proc/net/tcp6 | while read -r _ address _; do fact port "\${address#*:}"; done
for directory in "\${directories[@]}"; do
  parent=$(existing "$directory")
  [[ -d $parent && -w $parent ]] || fact unwritable "$directory"
done
for program in "\${programs[@]}"; do (require_program "$program") || fact missing "$program"; done
(require_program "\${JAVA_HOME:+$JAVA_HOME/bin/}java") && fact java yes
library=\${ZOOKEEPER_HOME:-${DEBIAN_HOME}}/lib
[[ $library = ${DEBIAN_HOME}/lib ]] && library=${DEBIAN_ZOOKEEPER}
if [[ -e $library ]]; then fact apache installed; elif [[ -n \${ZOOKEEPER_HOME:-} ]]; then fact apache invalid home; fi
[[ -e $home/bin/config.sh ]] && fact installed yes
for data in "$home"/state/zookeeper-*; do [[ -d $data ]] && fact server "\${data##*-}"; done
true`;

/** Inspects a host in one call. */
export async function readHostFacts(
  { host, homeDir, names, directories, programs }: HostNeeds,
  { ssh, signal }: ShellOptions,
): Promise<HostFacts | HostFailure> {
  const lists = Object.entries({ home: [homeDir], names, directories, programs })
    .map(([name, words]) => `${name}=(${words.map(quoted).join(" ")})`);
  const calledMs = Date.now();
  const { output, failure } = await runShell(host, lists.join("\n") + SCRIPT, { ssh, signal });
  return failure ?? parseFacts(output, { calledMs, answeredMs: Date.now() });
}

export function parseFacts(
  lines: readonly string[],
  { calledMs, answeredMs }: { calledMs: number; answeredMs: number },
): HostFacts {
  const all = (name: string) => {
    const prefix = `${MARK} ${name} `;
    return lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
  };
  const one = (name: string) => all(name)[0] ?? "";
  const words = (text: string): string[] => text.match(/\S+/g) ?? [];
  const timeMs = 1000 * Number(one("time"));
  const [blocks, blockSize] = words(one("free"));
  return {
    identity: one("identity"),
    uid: Number(one("uid")),
    user: one("user") || one("uid"),
    architecture: one("architecture"),
    glibc: words(one("libc"))[1],
    // The host read its clock at some time during the call.
    clockOffsetMs: timeMs - Math.min(Math.max(timeMs, calledMs), answeredMs),
    freeBytes: Number(blocks) * Number(blockSize),
    addresses: words(one("addresses")),
    resolved: new Map(all("name").map(words).map(([name, ...addresses]) => [name!, addresses])),
    usedPorts: all("port").map((port) => parseInt(port, 16)),
    unwritable: all("unwritable"),
    missingPrograms: all("missing"),
    hasJava: one("java") === "yes",
    apache: (["installed", "invalid home"] as const).find((state) => state === one("apache")) ??
      "absent",
    isInstalled: one("installed") === "yes",
    serverIds: all("server").map(Number).filter(Number.isInteger),
  };
}
