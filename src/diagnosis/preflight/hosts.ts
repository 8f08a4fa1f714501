import type { Problem } from "../../base/config_error.ts";
import { displayName } from "../../config/syntax/conf_file.ts";
import { formatHost, formatHostPort } from "../../config/values/host_port.ts";
import { findProperty } from "../../config/zoo_cfg/java_properties.ts";
import { KEYS } from "../../config/keys.ts";
import { hostKey, isLoopback } from "../../net/locality.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { type Installation, problemAt } from "./installation.ts";

/** Whether a host name or address belongs to this machine. */
export type LocalHostTest = (host: string) => boolean;

const MAX_NAMED = 3;

/**
 * Finds addresses that work on one host but not between several: listen addresses that only local
 * programs can reach, and `localhost` where the other hosts need a name.
 */
export function checkHosts(installation: Installation, isLocal: LocalHostTest): Problem[] {
  const others = otherHosts(installation, isLocal);
  if (others.length === 0) return [];
  const names = listed(others);
  return [
    ...loopbackListeners(installation, names),
    ...loopbackNames(installation, names),
    ...loopbackMasters(installation, names),
    ...loopbackQuorum(installation, names),
    ...(installation.zooCfg === undefined ? [] : loopbackServers(installation.zooCfg, names)),
  ];
}

/** Finds witnesses that run more or less than a ZooKeeper server. */
export function checkWitnesses(
  { loaded, masters, workers, witnesses = [], zooCfg }: Installation,
): Problem[] {
  const file = displayName(loaded.configuration.confDir, "witnesses");
  return witnesses.flatMap(({ host, line }) => {
    const isIn = (lines: readonly { host: string }[] = []) =>
      lines.some((one) => hostKey(one.host) === hostKey(host));
    const message = isIn(masters) || isIn(workers)
      ? `${host} is no witness, because it has a master or a worker; remove this line`
      : !isIn(zooCfg?.servers) && `${host} has no server in zoo.cfg; add one, or remove this line`;
    return message ? [{ file, line, value: host, message }] : [];
  });
}

/** Whether masters run on several hosts, and therefore need storage that all of them can reach. */
export function hasMastersOnSeveralHosts({ masters }: Installation): boolean {
  return new Set(masters.map(({ host }) => hostKey(host))).size > 1;
}

/**
 * The hosts beside the first one, if the files name several. All names of this machine count as one:
 * `localhost` in conf/workers and the name of the same host in conf/masters are one host.
 */
function otherHosts({ masters, workers, zooCfg }: Installation, isLocal: LocalHostTest): string[] {
  const hosts = new Map<string, string>();
  for (const { host } of [...masters, ...workers, ...(zooCfg?.servers ?? [])]) {
    const key = isLocal(host) ? LOCALHOST : hostKey(host);
    if (!hosts.has(key)) hosts.set(key, host);
  }
  if (hosts.size < 2) return [];
  hosts.delete(LOCALHOST);
  return [...hosts.values()];
}

const LOCALHOST = "localhost";

function loopbackListeners({ loaded }: Installation, others: string): Problem[] {
  const { jobmanager, rest, http } = loaded.configuration;
  const webAddress = http.publicUrl === undefined ? rest.bindAddress : undefined;
  const listeners = [
    { key: KEYS.bindHost, address: jobmanager.bindHost, users: "workers" },
    { key: KEYS.restBindAddress, address: webAddress, users: "clients and other masters" },
  ];
  return listeners.flatMap(({ key, address, users }) => {
    if (address === undefined || !isLoopback(address)) return [];
    const message = `${users} on other hosts (${others}) cannot connect to ${address}; remove ` +
      `this line to listen on all interfaces`;
    return [problemAt(loaded, key, { value: address, message })];
  });
}

/** Host names that daemons of one host send to those of other hosts. */
function loopbackNames({ loaded }: Installation, others: string): Problem[] {
  const { highAvailability: { mode }, jobmanager, taskmanager } = loaded.configuration;
  const names = [
    {
      key: KEYS.taskmanagerHost,
      host: taskmanager.host,
      effect: `every worker (${others}) would register under the same name`,
      advice: "remove this line to use the name of each host",
    },
    {
      key: KEYS.rpcAddress,
      // With high availability workers learn the address of the leader from the election.
      host: mode.kind === "none" ? jobmanager.rpcAddress : undefined,
      effect: `workers on other hosts (${others}) would look for the master on their own machine`,
      advice: "write the name of the master's host",
    },
  ];
  return names.flatMap(({ key, host, effect, advice }) => {
    if (host === undefined || !isLoopback(host)) return [];
    return [problemAt(loaded, key, { value: host, message: `${effect}; ${advice}` })];
  });
}

function loopbackMasters({ masters, mastersFile }: Installation, others: string): Problem[] {
  return masters.filter(({ host }) => isLoopback(host)).map(({ host, webuiPort, line }) => {
    const example = webuiPort === undefined
      ? "master1.example.com"
      : formatHostPort({ host: "master1.example.com", port: webuiPort });
    const message =
      `${formatHost(host)} means a different machine on each host (${others}); write ` +
      `the name that the other hosts use, for example ${example}`;
    return { file: mastersFile, line, value: host, message };
  });
}

/** With `localhost`, each host uses its own ZooKeeper, and may elect its own leader. */
function loopbackQuorum({ loaded, zooCfg }: Installation, others: string): Problem[] {
  const { highAvailability: { mode }, zookeeper: { servers } } = loaded.configuration;
  if (mode.kind !== "zookeeper" || servers.length === 0) return [];
  // With a member of one ensemble on every host, each host may use its own.
  const serverHosts = new Set(zooCfg?.servers.map(({ host }) => hostKey(host)));
  if (serverHosts.size > 1 || !servers.every(({ host }) => isLoopback(host))) return [];
  const example = servers.map(({ port }) => `zk1.example.com:${port}`)[0];
  const message = `every host (${others}) would use the ZooKeeper server on its own machine, and ` +
    `each of these would elect its own leader; write names that all hosts reach, for example ${example}`;
  return [problemAt(loaded, KEYS.quorum, { message })];
}

function loopbackServers(zooCfg: ZooCfg, others: string): Problem[] {
  const { file, clientAddress, servers } = zooCfg;
  const problems: Problem[] = [];
  if (clientAddress !== undefined && isLoopback(clientAddress)) {
    const key = "clientPortAddress";
    const line = findProperty(zooCfg, key)?.line;
    const message = `masters and workers on other hosts (${others}) cannot connect to ` +
      `${clientAddress}; remove this line to listen on all interfaces`;
    problems.push({ file, line, key, value: clientAddress, message });
  }
  const hasOthers = servers.some(({ host }) => !isLoopback(host));
  for (const { id, host, line, client } of servers) {
    const key = `server.${id}`;
    if (hasOthers && isLoopback(host)) {
      const message =
        `the servers on other hosts cannot reach ${formatHost(host)}; write the name ` +
        "that they use for this host";
      problems.push({ file, line, key, value: host, message });
    }
    if (client?.host !== undefined && isLoopback(client.host)) {
      const message = `masters and workers on other hosts (${others}) cannot connect to ` +
        `${formatHost(client.host)}; write only the port: ;${client.port}`;
      problems.push({ file, line, key, value: client.host, message });
    }
  }
  return problems;
}

function listed(hosts: readonly string[]): string {
  const more = hosts.length - MAX_NAMED;
  return hosts.slice(0, MAX_NAMED).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
