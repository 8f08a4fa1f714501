import { duration, listed } from "../../cluster/text.ts";
import { isIPv4, isIPv6 } from "../../config/ip_address.ts";
import { isLoopback } from "../../config/locality.ts";
import type { Host } from "../host.ts";
import { type HostFailure, quoted } from "../ssh.ts";
import type { HostFacts, HostNeeds } from "./host_facts.ts";
import { TOOLS } from "./host_needs.ts";

export type InspectedHost = HostNeeds & HostFacts;

/** A problem and how to fix it. With an error, the cluster cannot start. */
export interface HostFinding {
  readonly severity: "error" | "warning" | "note";
  readonly message: string;
}

type Findings = Generator<HostFinding>;

const MIN_GLIBC = "2.27";
const MAX_CLOCK_OFFSET_MS = 5000;
const MB = 1024 * 1024;
/** The binary, and the first log file of Apache ZooKeeper. */
const MIN_FREE_BYTES = 200 * MB;
const LOW_FREE_BYTES = 1024 * MB;

const error = (message: string): HostFinding => ({ severity: "error", message });
const warning = (message: string): HostFinding => ({ severity: "warning", message });

/** Compares what a host has with what it needs, and with the other hosts. */
export function checkHost(host: InspectedHost, all: readonly InspectedHost[]): HostFinding[] {
  return [
    ...checkSystem(host),
    ...checkResources(host),
    // Units do not run as the user who logs in.
    ...host.units ? [] : checkUser(host, all),
    ...checkZooKeeper(host),
    ...checkNames(host, all),
  ];
}

/** Explains how to get access to a host whose call failed. */
export function accessFinding(
  { name, user, sshPort }: Host,
  { reason, isUnreachable }: HostFailure,
): HostFinding {
  if (!isUnreachable) return error(reason);
  const login = `${sshPort ? `-p ${sshPort} ` : ""}${user ? `${user}@` : ""}${name}`;
  return error(
    `${reason.replace(/\.$/, "")}. \`ssh ${login} true\` must work without a question; ` +
      `\`ssh-copy-id ${login}\` sets up the keys`,
  );
}

function* checkSystem(host: InspectedHost): Findings {
  const { architecture, glibc, clockOffsetMs } = host;
  if (architecture !== Deno.build.arch && !host.package) {
    yield error(
      `this masterd runs on ${Deno.build.arch}, not on ${architecture}; use another host`,
    );
  }
  if (glibc === undefined || glibc.localeCompare(MIN_GLIBC, "en", { numeric: true }) < 0) {
    yield error(
      `masterd needs glibc ${MIN_GLIBC}, found ${glibc ?? "none"}; use Debian 10, RHEL 8 or newer`,
    );
  }
  if (Math.abs(clockOffsetMs) > MAX_CLOCK_OFFSET_MS) {
    yield warning(
      `the clock is ${duration(clockOffsetMs)} ${
        clockOffsetMs > 0 ? "ahead of" : "behind"
      } this host, ` +
        "so logs and history will be out of order; run on both: timedatectl set-ntp true",
    );
  }
}

function* checkResources(host: InspectedHost): Findings {
  const { ports, usedPorts, freeBytes, homeDir, missingPrograms, isInstalled } = host;
  for (const { port, remedy } of ports.filter(({ port }) => usedPorts.includes(port))) {
    const hint = isInstalled ? " (bin/stop-cluster.sh, if it is this cluster)" : "";
    yield error(`port ${port} is in use; stop its program${hint}, or ${remedy}`);
  }
  if (freeBytes < LOW_FREE_BYTES) {
    const message = `only ${
      Math.floor(freeBytes / MB)
    } MB are free for ${homeDir}; free at least 1 GB`;
    yield freeBytes < MIN_FREE_BYTES ? error(message) : warning(message);
  }
  for (const program of missingPrograms) {
    const remedy = TOOLS.has(program)
      ? `run as root: apt-get install ${TOOLS.get(program)}`
      : host.package
      ? "install it there"
      : `install it there, or put it into ${homeDir}/bin, which is copied to all hosts`;
    yield error(`${program} is missing or not executable; ${remedy}`);
  }
}

function* checkUser(
  { uid, user, unwritable, storageDir }: InspectedHost,
  all: readonly InspectedHost[],
): Findings {
  const topmost = unwritable.filter((path) =>
    !unwritable.some((other) => path.startsWith(`${other}/`))
  );
  for (const path of topmost) {
    yield error(
      `the user ${user} cannot write to ${path}; run as root: install -d -o ${user} ${
        quoted(path)
      }`,
    );
  }
  if (uid === 0) yield warning("your commands will run as root; prefer an unprivileged user");
  const first = all.find((other) => other.storageDir !== undefined);
  if (storageDir !== undefined && first !== undefined && first.uid !== uid) {
    yield warning(
      `the user has UID ${uid}, but ${first.uid} on ${first.host.name}, so a new leader may be unable to read ` +
        `${storageDir}; use the same UID on all hosts, or omit --storage-dir`,
    );
  }
}

function* checkZooKeeper({ server, apache, hasJava, serverIds, homeDir }: InspectedHost): Findings {
  if (server?.kind === "apache" || server?.kind === "auto" && apache !== "absent") {
    if (apache === "absent") {
      yield error(
        "Apache ZooKeeper is missing; run as root: apt-get install zookeeper, or export ZOOKEEPER_HOME in ~/.profile",
      );
    }
    if (apache === "invalid home") {
      yield error("ZOOKEEPER_HOME has no directory lib; set it to an unpacked ZooKeeper release");
    }
    if (!hasJava) {
      yield error(
        "Java is missing; run as root: apt-get install default-jre-headless, or export JAVA_HOME in ~/.profile",
      );
    }
  }
  for (const id of serverIds.filter((id) => id !== server?.id)) {
    yield warning(
      `the new configuration does not use the ZooKeeper data in ${homeDir}/state/zookeeper-${id}; ` +
        "to keep its state, name the same hosts in the same order as before",
    );
  }
}

function* checkNames(viewer: InspectedHost, all: readonly InspectedHost[]): Findings {
  const twin = all.find(({ identity }) => identity === viewer.identity)!;
  if (twin !== viewer) {
    yield error(`this is the same host as ${twin.host.name}; use one name and user for it`);
  }
  for (const name of viewer.names) {
    const target = all.find(({ host }) => host.name === name);
    const addresses = addressesOf(name, viewer);
    const remedy = `write "${target?.addresses[0] ?? "ADDRESS"} ${name}" into /etc/hosts`;
    if (isLoopback(name)) {
      if (all.length > 1) {
        yield error(`${name} is a different machine on each host; use a host name`);
      }
    } else if (addresses.length === 0) {
      yield error(`cannot resolve ${name}; add it to DNS, or ${remedy}`);
    } else if (addresses.some(isLoopback) && target?.identity === viewer.identity) {
      const message =
        `its own name resolves to ${addresses.find(isLoopback)}; masterd and ZooKeeper listen ` +
        "on all addresses, and your command should, too";
      yield { severity: "note", message };
    } else if (target !== undefined && !addresses.some((one) => target.addresses.includes(one))) {
      const message = `${name} resolves to ${
        listed(addresses)
      }, which is not an address of that host`;
      if (isWrongAddress(addresses, all)) yield error(`${message}; ${remedy}`);
      else if (target.addresses.length > 0) {
        yield warning(`${message}; unless NAT forwards it, ${remedy}`);
      }
    }
  }
}

/** Whether addresses that the named host does not have lead to another host of the cluster, or to the caller itself. */
function isWrongAddress(addresses: readonly string[], all: readonly InspectedHost[]): boolean {
  return addresses.some((address) =>
    isLoopback(address) || all.some((host) => host.addresses.includes(address))
  );
}

function addressesOf(name: string, { resolved }: InspectedHost): readonly string[] {
  return isIPv4(name) || isIPv6(name) ? [name] : resolved.get(name) ?? [];
}
