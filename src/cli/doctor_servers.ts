/**
 * What doctor finds out on the hosts: their names and ports, and the next start of their ZooKeeper servers. Masters test
 * that start themselves, unless the server has a user of its own.
 * @module
 */
import { localHostTest } from "../config/local_host.ts";
import { loadZooCfg } from "../config/syntax/conf_file.ts";
import { staleNotes } from "../diagnosis/collect/doctor_collector.ts";
import type { ClusterSnapshot } from "../diagnosis/snapshot.ts";
import { listed } from "../base/text/phrases.ts";
import { HOST_LIMIT_MS } from "../hosts/closed_ports.ts";
import { repeatHostChecks } from "../hosts/repeated_checks.ts";
import { configuredServers, type ServerDaemon } from "../hosts/host.ts";
import type { masterdCommand } from "../hosts/installation.ts";
import { askHost } from "../hosts/servers/host_steps.ts";
import { normalHost } from "../net/locality.ts";
import { usedServerIds } from "../zookeeper_daemon/next_start.ts";
import { findDirectories } from "./configuration_files.ts";
import { operationFor } from "./host_operation.ts";
import { checkLocalServers, type LocalCall } from "./local_servers.ts";

type ServerFacts = Pick<
  ClusterSnapshot,
  | "serverProblems"
  | "remoteServerProblems"
  | "localServerNotes"
  | "omissions"
  | "closedPorts"
  | "nameProblems"
>;
type Call = LocalCall & { commandOf?: typeof masterdCommand };
type Answer = { problem?: string; note?: string };

/** Begins with the checks that do not depend on the snapshot, while that is being collected. */
export async function checkServers(
  collecting: Promise<ClusterSnapshot>,
  call: Call,
): Promise<ServerFacts> {
  const { context, configuration, signal } = call;
  const operation = operationFor(context, { configuration, signal });
  const [cluster, local, repeated, answers] = await Promise.all(
    [
      collecting,
      checkLocalServers(call),
      repeatHostChecks(collecting, { ...operation, configuration, hasOwnMasters: !context.flink }),
      collecting.then((cluster) => inspectRemoteServers(cluster, call)),
    ],
  );
  const { closedPorts, nameProblems, unchecked, untestedPorts } = repeated;
  const [reason] = unchecked.values();
  return {
    serverProblems: local.serverProblems,
    closedPorts,
    nameProblems,
    remoteServerProblems: [
      ...answers.flatMap(({ problem }) => problem ?? []),
      ...repeated.serverProblems,
    ],
    localServerNotes: local.localServerNotes,
    omissions: [
      ...local.omissions ?? [],
      ...answers.flatMap(({ host, note }) => unchecked.has(host.name) ? [] : note ?? []),
      ...reason === undefined ? [] : [
        `to test the names, ports and ZooKeeper servers there, run masterd doctor on ${
          listed([...unchecked.keys()].sort())
        } (${reason.replace(/\.$/, "")})`,
      ],
      ...untestedPorts.length === 0 ? [] : [
        `the connections from ${
          listed(untestedPorts)
        } were not checked (their test gave no result); run masterd doctor again`,
      ],
      ...staleNotes(cluster),
    ],
  };
}

async function inspectRemoteServers(
  cluster: ClusterSnapshot,
  call: Call,
): Promise<(Answer & Pick<ServerDaemon, "host">)[]> {
  const servers = await untestedServers(cluster, call);
  return await Promise.all(
    servers.map(async (server) => ({
      host: server.host,
      ...await inspectRemoteServer(server, call),
    })),
  );
}

/** None while a server is down: that has a finding, which must not wait for SSH. */
async function untestedServers(
  { servers = [], masters }: ClusterSnapshot,
  { context, configuration: { zookeeper } }: Call,
): Promise<ServerDaemon[]> {
  if (servers.length < 2 || servers.some(({ state }) => state.kind !== "serving")) return [];
  const directories = findDirectories(context);
  // The ensemble may belong to another installation, and other checks report an invalid file.
  const zooCfg = await loadZooCfg(directories.confDir, directories).catch(() => undefined);
  if (zooCfg?.servers.length !== servers.length) return [];
  const isLocal = localHostTest();
  const isUntested = (name: string) =>
    !isLocal(name) &&
    !masters.some(({ host, configuration }) =>
      normalHost(host) === normalHost(name) &&
      (!zooCfg.isSecure || configuration?.serverProblems?.length)
    );
  const ids = usedServerIds(zooCfg, { zookeeper, isLocal: isUntested });
  if (ids.length === 0) return [];
  const daemons = await configuredServers(directories).catch(() => []);
  return daemons.filter(({ id, host }) => ids.includes(id) && !host.isLocal);
}

async function inspectRemoteServer(
  server: ServerDaemon,
  { context, configuration, commandOf, signal }: Call,
): Promise<Answer> {
  const { id, host: { name } } = server;
  try {
    const operation = operationFor(context, { configuration, signal });
    const ssh = { ...operation.ssh, timeoutMs: HOST_LIMIT_MS };
    const { problem } = await askHost(server, ["inspect"], { ...operation, ssh, commandOf });
    return { problem: problem && `server ${id}: ${problem} (on ${name})` };
  } catch (error) {
    signal.throwIfAborted();
    const reason = (error as Error).message.replace(/\.$/, "");
    return {
      note:
        `to test the next start of ZooKeeper server ${id}, run masterd doctor on ${name} (${reason})`,
    };
  }
}
