import { loadMasters, loadWorkers, loadZooCfg } from "../config/syntax/conf_file.ts";
import type { Configuration } from "../config/configuration.ts";
import { normalHost } from "../net/locality.ts";
import type { Login } from "../config/values/login.ts";
import { loadSshHosts, type SshHost } from "../config/logins.ts";
import { localHostTest, resolveLocalNames } from "../config/local_host.ts";
import { currentUser } from "../os/user_name.ts";

/** A host of the cluster, and how to log in to it. */
export interface Host extends Login {
  /** As written in the configuration. */
  readonly name: string;
  /** Whether it needs no SSH. Another user on this machine does need it. */
  readonly isLocal: boolean;
  /** The same for all spellings of a login, and for all names of the local host. */
  readonly key: string;
}

/** A line of conf/masters. Without high availability, the only master has no line and no port. */
export interface MasterDaemon {
  readonly kind: "master";
  readonly host: Host;
  readonly port?: number;
}

/** A line of conf/workers. The workers of each host are numbered from 0. */
export interface WorkerDaemon {
  readonly kind: "worker";
  readonly host: Host;
  readonly instance: number;
}

/** A server of conf/zoo.cfg. */
export interface ServerDaemon {
  readonly kind: "server";
  readonly host: Host;
  readonly id: number;
}

/** A daemon that the configuration assigns to a host. */
export type ConfiguredDaemon = MasterDaemon | WorkerDaemon | ServerDaemon;

const LOCAL_KEY = "local";

export function localHost(name = Deno.hostname()): Host {
  return { name, isLocal: true, key: LOCAL_KEY };
}

/** Finds out which of the hosts are this machine. The result has the order of `entries`. */
export async function locateHosts(entries: readonly SshHost[]): Promise<Host[]> {
  const isOwnName = localHostTest();
  // Another SSH port at an address of this machine usually leads to a container or a virtual machine.
  const unknown = entries.filter(({ host, sshPort }) => !isOwnName(host) && sshPort === undefined);
  const aliases = await resolveLocalNames(unknown.map(({ host }) => host));
  const isHere = ({ host, sshPort }: SshHost) =>
    isOwnName(host) || sshPort === undefined && aliases.has(host);
  const needsUser = entries.some((entry) => entry.user !== undefined && isHere(entry));
  const ownUser = needsUser ? await currentUser() : undefined;
  return entries.map((entry) => {
    const { host: name, user, sshPort } = entry;
    const isLocal = isHere(entry) && (user === undefined || user === ownUser);
    const key = isLocal ? LOCAL_KEY : `${user ?? ""}@${normalHost(name)}:${sshPort ?? ""}`;
    return { name, user, sshPort, isLocal, key };
  });
}

/** Each host once, under its first name. */
export function distinctHosts(hosts: readonly Host[]): Host[] {
  return [...Map.groupBy(hosts, ({ key }) => key).values()].map(([first]) => first!);
}

/** The masters that start-cluster starts. */
export async function configuredMasters(configuration: Configuration): Promise<MasterDaemon[]> {
  if (configuration.highAvailability.mode.kind !== "none") {
    return await listedMasters(configuration);
  }
  return [{ kind: "master", host: localHost() }];
}

/** The masters in conf/masters, with or without high availability. */
export async function listedMasters(
  { confDir, rest }: Configuration,
): Promise<Required<MasterDaemon>[]> {
  const entries = await loadMasters(confDir, { defaultPort: rest.port });
  return (await locateHosts(entries)).map((host, index) => (
    { kind: "master", host, port: entries[index]!.webuiPort ?? rest.port }
  ));
}

export async function configuredWorkers({ confDir }: { confDir: string }): Promise<WorkerDaemon[]> {
  const counts = new Map<string, number>();
  return (await locateHosts(await loadWorkers(confDir))).map((host) => {
    const instance = counts.get(host.key) ?? 0;
    counts.set(host.key, instance + 1);
    return { kind: "worker", host, instance };
  });
}

/** The servers of conf/zoo.cfg. Their SSH logins come from the lists of hosts. */
export async function configuredServers(
  { confDir, homeDir }: { confDir: string; homeDir: string },
): Promise<ServerDaemon[]> {
  const { servers } = await loadZooCfg(confDir, { homeDir });
  const logins = await loadSshHosts(confDir);
  const hosts = await locateHosts(
    servers.map(({ host }) => ({ ...logins.get(normalHost(host)), host })),
  );
  return hosts.map((host, index) => ({ kind: "server", host, id: servers[index]!.id }));
}
