/** What `masterd apply` checks before its first step, so that it does not leave a change half done. */
import { ConfigError, type Problem } from "../../base/config_error.ts";
import { listed } from "../../base/text/phrases.ts";
import { abandonAfter } from "../../base/async/abortable.ts";
import type { Configuration } from "../../config/configuration.ts";
import { openZooKeeper } from "../../coordination/command_session.ts";
import { findTickConflict } from "../../diagnosis/checks/ticks.ts";
import { findClusters } from "../../diagnosis/listing/find_clusters.ts";
import { reportServices } from "../../diagnosis/listing/service_report.ts";
import { electionLayout } from "../../election/layout.ts";
import { readRegistrations } from "../../election/registration.ts";
import { askStatus } from "../../switchover/target_check.ts";
import { KEYS } from "../../config/keys.ts";
import { statusForRestart } from "../../diagnosis/cluster_status.ts";
import { checkServerTicks } from "../../diagnosis/preflight/lease_check.ts";
import type { Loaded } from "../../diagnosis/preflight/installation.ts";
import { misspellingProblems } from "../../reload/changes.ts";
import type { ConfiguredDaemon } from "../host.ts";
import type { Operation } from "../installation.ts";
import { requireRights } from "../units/rights.ts";
import { otherClusters } from "../zookeeper_users.ts";
import { answerOf, type Observation } from "./observation.ts";
import { describeDaemons, hostNames, type Work } from "./plan.ts";
import { refusal } from "./step.ts";

const SERVICES_LIMIT_MS = 60_000;

/** A host that misses a change would return with the former settings. In maintenance, it cannot lead with them. */
export function requireHosts({ unreachable, daemons }: Observation): void {
  const needed = unreachable.filter(({ host }) =>
    !daemons.some(({ daemon, isInMaintenance }) => daemon.host.key === host.key && isInMaintenance)
  );
  if (needed.length === 0) return;
  const names = hostNames(needed.map(({ host }) => host));
  throw refusal(
    `${names} ${needed.length > 1 ? "do" : "does"} not answer. Fix that, and repeat the command. ` +
      `To continue without a host that is down, first run masterd maintenance on ${
        needed[0]!.host.name
      }.`,
    { exitCode: needed[0]!.failure?.exitCode },
  );
}

/** Throws if the daemons would lose a setting, or calculate their lease from the wrong ticks. */
export function requireSafeSettings(cluster: Observation, loaded: Loaded): void {
  const { wanted, daemons } = cluster;
  const problems: Problem[] = daemons.flatMap(({ daemon, setup }) =>
    setup && daemon.kind !== "server" ? misspellingProblems(setup.given, wanted.given) : []
  );
  const changesTicks = daemons.some(({ changes }) =>
    changes.some(({ name }) => name === KEYS.tickTime.name || name.endsWith("(tickTime)"))
  );
  if (changesTicks && wanted.zooCfg && cluster.listed.servers.length > 0) {
    problems.push(...checkServerTicks(loaded, { ...wanted.zooCfg, file: "conf/zoo.cfg" }));
  }
  const distinct = new Map(problems.map((problem) => [problem.key, problem]));
  if (distinct.size > 0) throw new ConfigError([...distinct.values()]);
}

/** Throws if a step is known to fail. */
export async function requireFeasible(
  { cluster, work }: { cluster: Observation; work: Work },
  operation: Operation,
): Promise<void> {
  const { stop, order, starts, restarts, strays } = work;
  const { snapshot, leader, surplus, daemons } = cluster;
  const moves = surplus.some(({ leader }) => leader) || leader && restarts.includes(leader);
  if (moves && !stop && snapshot?.election.pause) {
    throw refusal("the service must move, and failover is paused. Run masterd resume first.");
  }
  const servers = starts.filter(({ kind }) => kind === "server");
  if (!stop && order.first === "masters" && order.isForTicks && servers.length > 0) {
    throw refusal(
      `${describeDaemons(servers)} would start with longer ticks than the masters assume. ` +
        "Apply the change without the new tickTime first.",
    );
  }
  if (stop?.withServers) await requireOnlyUser(cluster, operation.signal);
  else {
    await requireShortTicks(cluster, operation.signal);
    await requireFittingServices(cluster, operation.signal);
  }
  const stopped = [
    ...daemons.filter(({ state }) => stop && state === "running").map(({ daemon }) => daemon)
      .filter(({ kind }) => kind !== "server" || stop?.withServers),
    ...strays,
    ...surplus.flatMap(({ isReached, daemons }) => isReached ? daemons : []),
  ];
  const isInUnit = ({ host }: ConfiguredDaemon) => answerOf(host, cluster.survey)?.runsUnits;
  await requireRights({ ...operation, verb: "stop", daemons: stopped.filter(isInUnit) });
  await requireRights({ ...operation, verb: "restart", daemons: restarts.filter(isInUnit) });
}

/** What would prevent the restarts even after the deployment. The plan's other steps may be a repair. */
export function findObstacles(
  { snapshot, surplus, daemons, listed }: Observation,
  { stop, starts, restarts, reloaded }: Work,
): string[] {
  const repairs = starts.length + surplus.length + reloaded.length;
  if (snapshot === undefined || stop || restarts.length === 0 || repairs > 0) return [];
  const expected = snapshot.masters.filter(({ expected }) => expected);
  const masters = snapshot.masters.map((master) => {
    const own = daemons.find(({ daemon }) => daemon === listed.masters[expected.indexOf(master)]);
    return own && master.configuration
      ? { ...master, configuration: { ...master.configuration, unapplied: [...own.changes] } }
      : master;
  });
  return statusForRestart({ ...snapshot, masters }).obstacles.map(({ sentence }) => sentence);
}

/** Asks the servers if the plan cannot know their ticks: those of another installation, and silent ones. */
async function requireShortTicks(
  { daemons, wanted: { configuration, zooCfg }, snapshot, listed: { servers } }: Observation,
  signal: AbortSignal,
): Promise<void> {
  const key = KEYS.tickTime.name;
  const isKnown = servers.length > 0 &&
    !daemons.some(({ isSilent, changes }) => isSilent && changes.length === 0);
  const isChanged = daemons.some(({ changes }) => changes.some(({ name }) => name === key));
  if (isKnown || !isChanged || !snapshot) return;
  // Without their reports, the masters count as having the new value.
  const masters = snapshot.masters.map((master) => ({ ...master, configuration: undefined }));
  const options = { ...configuration, settings: zooCfg?.settings, signal };
  const conflict = await findTickConflict({ ...snapshot, masters }, options);
  if (conflict === undefined) return;
  const remedy = servers.length === 0
    ? "First shorten the ticks in the installation that runs the servers."
    : "Run masterd deploy-cluster and masterd rolling-restart --zookeeper, which restarts the servers first.";
  throw refusal(
    `ZooKeeper has ticks of ${conflict.servers[0]!.ms} ms, ` +
      `so leases would be too long with this ${key}. ${remedy}`,
  );
}

/** For servers that other services share: those have their own conf, which this command cannot change. */
async function requireFittingServices(
  { daemons, wanted: { configuration, zooCfg } }: Observation,
  signal: AbortSignal,
): Promise<void> {
  const key = KEYS.tickTime.name;
  const tickMs = zooCfg?.tickTimeMs ?? 0;
  const lengthens = daemons.some(({ daemon, setup }) =>
    daemon.kind === "server" && (setup?.zooCfg?.tickTimeMs ?? tickMs) < tickMs
  );
  const others = lengthens ? await findShorterTicks(tickMs, { configuration, signal }) : [];
  if (others.length === 0) return;
  throw refusal(
    `the masters of ${
      listed(others)
    } are not known to allow for ticks of ${tickMs} ms. First apply ` +
      `${key}: ${tickMs} ms in each of those services. If they have it, and cannot be asked from here, ` +
      "run masterd stop-cluster there for the time of this change.",
  );
}

/** The other services with a running master that assumes shorter ticks, or does not tell. */
async function findShorterTicks(
  tickMs: number,
  { configuration, signal }: { configuration: Configuration; signal: AbortSignal },
): Promise<string[]> {
  const { zookeeper } = configuration;
  await using zk = await openZooKeeper(zookeeper, { signal });
  return await abandonAfter(async (signal) => {
    const { nodes } = await findClusters(zk, { root: zookeeper.root, signal });
    const others = nodes.filter(({ path }) => path !== zookeeper.namespace);
    const found = new Set<string>();
    for (
      const { path, report } of await reportServices(zk, others, { local: configuration, signal })
    ) {
      if (report === undefined) continue;
      const masters = await readRegistrations(zk, electionLayout(path).masters, { signal });
      for (const { participant } of masters) {
        const options = { withConfiguration: true, signal };
        const status = await askStatus(report.configuration, participant, options);
        if ((status?.configuration?.tickTimeMs ?? 0) < tickMs) found.add(path);
      }
    }
    return [...found];
  }, { act: "Asking the other services", timeoutMs: SERVICES_LIMIT_MS, signal });
}

async function requireOnlyUser(
  { survey, wanted }: Observation,
  signal: AbortSignal,
): Promise<void> {
  const { zookeeper } = (survey.deployed[0] ?? wanted).configuration;
  const others = await otherClusters(zookeeper, signal).catch(() => []);
  signal.throwIfAborted();
  if (others.length === 0) return;
  throw refusal(
    `ZooKeeper must stop, and is also used by ${listed(others)}. ` +
      "First run masterd stop-cluster in the directory of each of those services.",
  );
}
