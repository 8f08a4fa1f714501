import { delay } from "../../async/delay.ts";
import type { Configuration } from "../../config/configuration.ts";
import type { LoadedConfiguration } from "../../config/read_configuration.ts";
import { formatHostPort } from "../../config/host_port.ts";
import { localHostTest } from "../../daemon/local_host.ts";
import { collectStatus } from "../cluster_status.ts";
import { ClusterCollector } from "./cluster_collector.ts";
import { diagnose } from "../diagnosis/diagnosis.ts";
import { checkHost, type HostOptions } from "../checks/host.ts";
import { stateOf } from "../ensemble/server_state.ts";
import type { ClusterSnapshot, Election, Refusal, ServerSnapshot } from "../snapshot.ts";
import { failureText } from "../text.ts";
import type { OpenStorage } from "../checks/storage.ts";
import { checkZooKeeper, type ZooKeeperCheck } from "../checks/zookeeper.ts";

export interface FullOptions extends Omit<HostOptions, "masters"> {
  openStorage: OpenStorage;
  signal: AbortSignal;
}

const SERVER_LIMIT_MS = 3000;
/** Enough for a failover in progress to finish. */
const SECOND_TRY_MS = 1000;

/** Findings that also occur briefly during a failover. */
const TRANSIENT: ReadonlySet<string> = new Set([
  ...["no-leader", "zombie-latch", "leader-silent", "rivals", "leader-unreadable"],
]);

/**
 * Collects everything for `masterd doctor`: also the ZooKeeper servers, permissions, clocks, the
 * storage and this host. Repeats that once if a failover may have caused the findings.
 */
export async function collectEverything(
  loaded: LoadedConfiguration,
  options: FullOptions,
): Promise<ClusterSnapshot> {
  const first = await collectOnce(loaded, options);
  if (!diagnose(first).some(({ name }) => TRANSIENT.has(name))) return first;
  await delay(SECOND_TRY_MS, options);
  return await collectOnce(loaded, options);
}

async function collectOnce(
  loaded: LoadedConfiguration,
  options: FullOptions,
): Promise<ClusterSnapshot> {
  const { signal } = options;
  const { configuration } = loaded;
  const [snapshot, check, servers] = await Promise.all([
    collectCluster(configuration, signal),
    checkZooKeeper(configuration, options),
    askServers(configuration, signal),
  ]);
  const isLocal = localHostTest();
  const masters = snapshot.masters.map((master) => ({ ...master, isLocal: isLocal(master.host) }));
  const clocks = [
    check.clock,
    ...masters.map(({ answer }) => answer.kind === "master" ? answer.clock : undefined),
  ];
  return {
    ...snapshot,
    election: withCheck(snapshot.election, check),
    masters,
    ...(servers === undefined ? {} : { servers }),
    clocks: clocks.filter((clock) => clock !== undefined),
    ...(check.storage === undefined ? {} : { storage: check.storage }),
    host: await checkHost(loaded, { ...options, masters }),
  };
}

async function collectCluster(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<ClusterSnapshot> {
  await using cluster = await ClusterCollector.open(configuration, { signal });
  return (await collectStatus(cluster, { signal })).snapshot;
}

function withCheck(
  election: Election,
  { refusals, isRefused, mismatch }: ZooKeeperCheck,
): Election {
  if (election.kind === "unreachable" && mismatch !== undefined) {
    return { ...election, cause: failureText(mismatch), mismatch: mismatch.kind };
  }
  if (election.kind === "unreachable") return isRefused ? { ...election, isRefused } : election;
  const all = new Map<string, Refusal>();
  for (const refusal of [...election.refusals ?? [], ...refusals]) {
    all.set(`${refusal.act} ${refusal.path}`, refusal);
  }
  return { ...election, refusals: [...all.values()] };
}

async function askServers(
  { highAvailability: { mode }, zookeeper: { servers, tls } }: Configuration,
  signal: AbortSignal,
): Promise<ServerSnapshot[] | undefined> {
  if (mode.kind !== "zookeeper") return undefined;
  return await Promise.all(servers.map(async (server) => {
    const state = await stateOf(server, { limitMs: SERVER_LIMIT_MS, tls, signal });
    return { name: formatHostPort(server), state };
  }));
}
