import type { Configuration } from "../../config/configuration.ts";
import { loadSshHosts, type SshHost } from "../../config/logins.ts";
import { hasConfFile } from "../../config/syntax/conf_file.ts";
import { formatHost } from "../../config/values/host_port.ts";
import { normalHost } from "../../net/locality.ts";
import { clusterHosts } from "../deploy/deploy.ts";
import { OperationError } from "../errors.ts";
import {
  configuredServers,
  configuredWorkers,
  type Host,
  listedMasters,
  locateHosts,
  type ServerDaemon,
} from "../host.ts";
import { findHostName } from "../host_names.ts";
import type { Operation } from "../installation.ts";
import { quoted } from "../../base/text/shell_word.ts";

/** What the configuration says about a host that is to be removed. */
export interface Removal {
  readonly configuration: Configuration;
  readonly host: Host;
  /** Whether it has a line in conf/masters or conf/workers. */
  readonly isListed: boolean;
  /** Its ZooKeeper server, which stays. */
  readonly server?: ServerDaemon & { readonly canBeReplaced: boolean };
  /** The other hosts of the cluster. */
  readonly others: readonly Host[];
  /** Whether the operator updates the configuration of all hosts but this one. */
  readonly isLocalOnly?: boolean;
}

/** Throws if the removal would stop all masters, or a daemon that stays listed. */
export async function planRemoval(
  operand: SshHost,
  configuration: Configuration,
  { installation, signal }: Pick<Operation, "installation" | "signal">,
): Promise<Removal> {
  const { confDir } = installation;
  const line = (await loadSshHosts(confDir)).get(normalHost(operand.host));
  const { user = line?.user, sshPort = line?.sshPort } = operand;
  const host = (await locateHosts([{ host: line?.host ?? operand.host, user, sshPort }]))[0]!;
  const isNamed = ({ name }: Host): boolean => normalHost(name) === normalHost(host.name);
  const daemons = [...await listedMasters(configuration), ...await configuredWorkers(installation)];
  const staying = daemons.filter(({ host }) => !isNamed(host));
  if (!staying.some(({ kind }) => kind === "master")) {
    throw new OperationError(
      `${host.name} has the last master. Add another one first, or retire the service with ` +
        "masterd stop-cluster and masterd remove-units.",
    );
  }
  // Another SSH port may lead to another machine.
  const twin = await findOn(host, staying.filter(({ host }) => host.sshPort === sshPort), signal);
  if (twin !== undefined) {
    throw new OperationError(
      `${host.name} is the same host as ${twin.host.name} in conf/${twin.kind}s. Use one name for it.`,
    );
  }
  const servers = await hasConfFile(confDir, "zoo.cfg")
    ? await configuredServers(installation)
    : [];
  const server = await findOn(host, servers, signal);
  return {
    configuration,
    host,
    isListed: staying.length < daemons.length,
    server: server && { ...server, canBeReplaced: servers.length >= 3 },
    others: (await clusterHosts(configuration, installation))
      .filter((other) => !isNamed(other) && other.key !== server?.host.key),
  };
}

/** The lines that say how to free the host of its ZooKeeper server; none if it has no server. */
export function witnessNote({ host: { name }, server }: Removal): string[] {
  if (server === undefined) return [];
  const fact = `${name} stays as a witness, because it has ZooKeeper server ${server.id}.`;
  const command = `masterd add-host NEW --replace ${quoted(name)} --all`;
  const advice = server.canBeReplaced
    ? `To move that server to another host: ${command}`
    : `The service needs that server. To move it, first add hosts with masterd add-host until there are three servers, and then run: ${command}`;
  return [`${fact} ${advice}`];
}

/** The first daemon on the host, under any of its names. */
async function findOn<Daemon extends { host: Host }>(
  { name, key }: Host,
  daemons: readonly Daemon[],
  signal: AbortSignal,
): Promise<Daemon | undefined> {
  const names = daemons.map(({ host }) => formatHost(host.name).toLowerCase());
  const found = await findHostName(formatHost(name).toLowerCase(), names, signal);
  return daemons.find(({ host }, index) => host.key === key || names[index] === found);
}
