import type { InstalledPackage } from "../../os/own_program.ts";
import { DEBIAN_ZOOKEEPER } from "../../zookeeper_daemon/server_choice.ts";
import requireProgram from "../../supervisor/launch/require_program.sh" with { type: "text" };
import { DEBIAN_HOME } from "../../zookeeper_daemon/apache_choice.ts";
import type { Host } from "../host.ts";
import { type HostFailure, runShell, type ShellOptions } from "../ssh.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import factsScript from "./host_facts.sh" with { type: "text" };
import nameScript from "./name_facts.sh" with { type: "text" };
import neighborScript from "./neighbor_facts.sh" with { type: "text" };
import type { VirtualIp } from "../../net/virtual_ip.ts";
import type { Resolved } from "../../config/setting_resolver.ts";
import { ipmiDirectoryOf, sysfsDirectoryOf } from "../../supervisor/watchdog/device.ts";
import type { WatchdogSettings } from "../../supervisor/watchdog/timing.ts";
import type { HostPort } from "../../config/values/host_port.ts";
import { AGENT_DIRECTORIES } from "../../supervisor/fencing/agent_metadata.ts";

/** What the daemons of a host need. */
export interface HostNeeds {
  readonly host: Host;
  readonly homeDir: string;
  readonly package?: InstalledPackage;
  /** Whether its daemons are to run as the user of a package. */
  readonly usesUnits?: boolean;
  /** Whether no command runs here as the user of the daemons, because of masterd.jobmanager.user. */
  readonly changesUser?: boolean;
  /** Whether no command is meant to run here: on a witness, or if a host check is all that is configured. */
  readonly needsNoCommand?: boolean;
  /** Whether it belongs to a running cluster, whose doctor reports its warnings. */
  readonly isMember?: boolean;
  /** Whether that member gets no further daemon, so that only its names and connections matter. */
  readonly isUnchanged?: boolean;
  /** The hosts to which they connect. */
  readonly names: readonly string[];
  /** The ports on which they listen, 0 for any free one, and the hosts that connect to each. */
  readonly ports: readonly {
    port: number;
    remedy?: string;
    clients: readonly Host[];
    /** Whether its clients are the other ZooKeeper servers. */
    isForServers?: boolean;
    /** Whether a daemon of the running cluster has it already. */
    isOwn?: boolean;
  }[];
  /** The port on which clients reach the program while this host leads. */
  readonly servicePort?: number;
  /** It is only that of the health check. */
  readonly isPortGuessed?: boolean;
  /** Where its ZooKeeper server writes. */
  readonly dataDirs?: readonly string[];
  /** The ZooKeeper servers that they use, if the cluster has none of its own. */
  readonly existingServers?: readonly HostPort[];
  /** They must be writable, or possible to create. */
  readonly directories: readonly string[];
  readonly programs: readonly string[];
  /** Scripts and configuration files that the deployment does not copy. */
  readonly files?: readonly string[];
  readonly virtualIps?: readonly VirtualIp[];
  readonly fenceAgent?: string;
  readonly watchdog?: WatchdogSettings & { readonly masterCount: number };
  /** With `auto`, Apache ZooKeeper is used only if it is installed. */
  readonly server?: {
    readonly id: number;
    readonly kind: "apache" | "embedded" | "auto";
    readonly isInEnsemble?: boolean;
    readonly isSecure?: boolean;
    /** Whether it gets its key only now, so that --no-secure is a choice. */
    readonly mayStayOpen?: boolean;
    /** Whether this masterd brings Apache ZooKeeper with it. */
    readonly isShipped?: boolean;
    /** Who runs it in the sandbox of a system unit. Absent if that is the owner of the installation. */
    readonly user?: string;
  };
  /** The storage, if it is a directory and the host has a master. */
  readonly storageDir?: string;
}

/** What a host has. */
export type HostFacts = Resolved<ReturnType<typeof parseFacts>>;

/** The part of them that shows whether hosts find each other. */
export type NameFacts = Pick<HostFacts, "identity" | "addresses" | "resolved">;

/** What an operator may have put into a data directory before the first start. */
export const NO_DATA: readonly string[] = ["myid", "lost+found"];

/** Distinguishes facts from the output of a login profile. */
const MARK = "masterd-fact";
const CONSTANTS = { mark: [MARK], debian_home: [DEBIAN_HOME], debian_library: [DEBIAN_ZOOKEEPER] };

/** Inspects a host in one call. */
export async function readHostFacts(
  {
    host,
    homeDir,
    names,
    directories,
    programs,
    files = [],
    virtualIps = [],
    watchdog,
    fenceAgent,
    dataDirs = [],
    server,
  }: HostNeeds,
  { ssh, signal }: ShellOptions,
): Promise<HostFacts | HostFailure> {
  const lists = {
    home: [homeDir],
    names,
    directories,
    programs,
    files,
    fence: [fenceAgent ?? "", AGENT_DIRECTORIES],
    "data_dirs": dataDirs,
    "no_data": NO_DATA,
    server: server && server.kind !== "embedded" ? [server.kind, server.user ?? ""] : [],
    watchdog: watchdog
      ? [watchdog.path, sysfsDirectoryOf(watchdog.path), ipmiDirectoryOf(watchdog.path) ?? ""]
      : [],
    "virtual_ips": virtualIps.map(({ address, device = "" }) => `${address} ${device}`),
  };
  const script = requireProgram + nameScript + factsScript + neighborScript;
  return await readFacts(host, script, { lists, ssh, signal });
}

export function readNameFacts(
  { host, names }: Pick<HostNeeds, "host" | "names">,
  { ssh, signal }: ShellOptions,
): Promise<NameFacts | HostFailure> {
  return readFacts(host, `${nameScript}true`, { lists: { names }, ssh, signal });
}

/** The script gets each of `lists` as an array. */
async function readFacts(
  host: Host,
  script: string,
  { lists, ...options }: ShellOptions & { lists: Record<string, readonly string[]> },
): Promise<HostFacts | HostFailure> {
  const arrays = Object.entries({ ...CONSTANTS, ...lists })
    .map(([name, words]) => `${name}=(${words.map(quoted).join(" ")})`);
  const command = [...arrays, withoutComments(script)].join("\n");
  const calledMs = Date.now();
  const { output, failure } = await runShell(host, command, options);
  return failure ?? parseFacts(output, { calledMs, answeredMs: Date.now() });
}

export function parseFacts(
  lines: readonly string[],
  { calledMs, answeredMs }: { calledMs: number; answeredMs: number },
) {
  const all = (name: string) => {
    const prefix = `${MARK} ${name} `;
    return lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
  };
  const one = (name: string) => all(name)[0] ?? "";
  const words = (text: string): string[] => text.match(/\S+/g) ?? [];
  const files = (name: string): Map<string, string> =>
    new Map(all(name).map((line) => [words(line)[0]!, line.replace(/^\S+ /, "")]));
  const timeMs = 1000 * Number(one("time"));
  const [blocks, blockSize] = words(one("free"));
  return {
    /** The same for all names of a host. */
    identity: one("identity"),
    uid: Number(one("uid")),
    user: one("user") || one("uid"),
    architecture: one("architecture"),
    glibc: words(one("libc"))[1],
    /** How far its clock, read at some time during the call, is at least ahead; negative if it is behind. */
    clockOffsetMs: timeMs - Math.min(Math.max(timeMs, calledMs), answeredMs),
    freeBytes: Number(blocks) * Number(blockSize),
    addresses: words(one("addresses")),
    // A host without IPv4 gets such addresses as ::ffff:127.0.1.1.
    resolved: new Map(
      all("name").map((line) => words(line.replace(/ ::ffff:(?=\d+\.)/gi, " ")))
        .map(([name, ...addresses]) => [name!, [...new Set(addresses)]]),
    ),
    usedPorts: all("port").map((port) => parseInt(port, 16)),
    unwritable: all("unwritable"),
    /** Why sudo has refused, if it was needed. */
    sudoError: all("sudo-error").at(0),
    /** The directories of ZooKeeper that are on a network file system. */
    remoteData: all("remote-data"),
    /** The directory of user units, if this user would get those, and it is on a network file system. */
    remoteUnits: all("remote-units"),
    missingPrograms: all("missing"),
    missingFiles: all("missing-file"),
    /** What `ip` shows about the interfaces, and about the virtual IP addresses. */
    network: all("network").join("\n"),
    /** `exists`, `writable`, and the attributes in /sys. */
    watchdogFacts: Object.fromEntries<string | undefined>(
      all("watchdog").map(words).map(([name, ...value]) => [name!, value.join(" ")]),
    ),
    missingAgent: all("missing-agent").at(0),
    /** As systemd-detect-virt prints it: `none` on a physical host. */
    virtualization: all("virtualization").at(0),
    hasSystemd: one("systemd") === "yes",
    hasZooKeeperHome: one("zookeeper-home") === "yes",
    hasJava: one("java") === "yes",
    apache:
      (["installed", "old", "invalid home"] as const).find((state) => state === one("apache")) ??
        "absent" as const,
    /** According to the name of its jar. */
    apacheVersion: /zookeeper-(\d+(?:\.\d+)+)[^/]*$/.exec(one("jar"))?.[1],
    serverUser: one("server-user"),
    /** The files of JAVA_HOME or ZOOKEEPER_HOME that the sandbox of the server hides. */
    hidden: files("hidden"),
    /** Those that its user cannot use. */
    denied: files("denied"),
    /** A parent of the installation that not all users can enter. */
    privateParent: all("private-parent").at(0),
    /** The file that a login shell reads. */
    profile: one("profile"),
    isInstalled: one("installed") === "yes",
    /** The directories of its planned server that are not empty, or that this user cannot read. */
    usedData: all("used-data"),
    /** The IDs of the ZooKeeper servers that have data in the installation. */
    storedData: all("stored").map((line) => ({
      path: line.slice(line.indexOf(" ") + 1),
      isEmbedded: line.startsWith("embedded "),
    })),
    serverIds: all("server").map(Number).filter(Number.isInteger),
  };
}
