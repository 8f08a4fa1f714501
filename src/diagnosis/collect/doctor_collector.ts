import { poll } from "../../base/async/delay.ts";
import type { Configuration } from "../../config/configuration.ts";
import type { LoadedConfiguration } from "../../config/read_configuration.ts";
import { localHostTest } from "../../config/local_host.ts";
import { loadZooCfg } from "../../config/syntax/conf_file.ts";
import { collectStatus } from "../cluster_status.ts";
import { ClusterCollector } from "./cluster_collector.ts";
import { checkHost } from "../checks/host.ts";
import type { ClusterSnapshot, Election, Refusal } from "../snapshot.ts";
import { failureText } from "../text.ts";
import type { OpenStorage } from "../checks/storage.ts";
import { findTickConflict } from "../checks/ticks.ts";
import { checkZooKeeper, type ZooKeeperCheck } from "../checks/zookeeper.ts";
import type { PreflightOptions } from "../preflight/preflight.ts";

const STALE_LIMIT_MS = 5000;
const STALE_INTERVAL_MS = 200;

/** Completes the result of `collectCluster()` for `masterd doctor`: with permissions, ZooKeeper's clock, the storage and this host. */
export async function collectEverything(
  loaded: LoadedConfiguration,
  options: PreflightOptions & {
    collecting: Promise<ClusterSnapshot>;
    openStorage: OpenStorage;
    signal: AbortSignal;
  },
): Promise<ClusterSnapshot> {
  const { collecting, signal } = options;
  const { configuration } = loaded;
  const [snapshot, first] = await Promise.all([
    collecting,
    checkZooKeeper(configuration, options),
  ]);
  // If the election is not seen either, a finding says why.
  const isMissing = ({ failure }: ZooKeeperCheck): boolean =>
    failure !== undefined && snapshot.election.kind === "seen";
  const check = isMissing(first) ? await checkZooKeeper(configuration, options) : first;
  const isLocal = localHostTest();
  const masters = snapshot.masters.map((master) => ({ ...master, isLocal: isLocal(master.host) }));
  // The check of this host reports an invalid file.
  const zooCfg = await loadZooCfg(configuration.confDir, options).catch(() => undefined);
  const omissions: string[] = [];
  const omit = (note: string): void => void omissions.push(note);
  if (isMissing(check)) {
    omit(
      "ZooKeeper's permissions, clock and records, and the storage, were not fully checked " +
        `(${check.failure}); run masterd doctor again`,
    );
  }
  const [tickConflict, host] = await Promise.all([
    findTickConflict(snapshot, { ...configuration, settings: zooCfg?.settings, omit, signal }),
    checkHost(loaded, masters, { ...options, omit }),
  ]);
  return {
    ...snapshot,
    election: withCheck(snapshot.election, check),
    masters,
    clocks: [...check.clock ? [check.clock] : [], ...snapshot.clocks ?? []],
    storage: check.storage,
    replacements: check.replacements,
    omissions: [...check.omissions ?? [], ...omissions],
    tickConflict,
    host,
  };
}

/** What ZooKeeper and the masters report. */
export async function collectCluster(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<ClusterSnapshot> {
  await using cluster = await ClusterCollector.open(configuration, { signal });
  // The first request makes a master test its files and servers, which can take longer than it lets a request wait.
  return await poll(
    async () => (await collectStatus(cluster, { isPatient: true, signal })).snapshot,
    (snapshot) => staleNotes(snapshot).length === 0,
    { timeoutMs: STALE_LIMIT_MS, intervalMs: STALE_INTERVAL_MS, signal },
  );
}

/** Names the masters whose reports may be outdated, for example because a disk hangs. */
export function staleNotes({ masters }: ClusterSnapshot): string[] {
  return masters.filter(({ configuration }) => configuration?.isStale).map(({ name }) =>
    `${name} has not finished the test of its files and ZooKeeper servers; check its disks and its load`
  );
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
