/**
 * What deployments and restarts ask of the running masters: a change must not stop a service that is up, and a repair
 * must not wait for a cool-down.
 * @module
 */
import type { ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../base/async/abortable.ts";
import { describeError } from "../base/log/logger.ts";
import type { Configuration } from "../config/configuration.ts";
import { KEYS } from "../config/keys.ts";
import { localHostTest } from "../config/local_host.ts";
import { inquiryOptions, openZooKeeper } from "../coordination/command_session.ts";
import { electedMasters } from "../diagnosis/collect/configured_cluster.ts";
import { parsePlace } from "../diagnosis/collect/master_snapshot.ts";
import { findMaintenance, readMaintenance } from "../election/maintenance.ts";
import { forgetMoves } from "../election/move_record.ts";
import { endCoolDowns, type InquiryOptions, validateOn } from "../election/program/inquiries.ts";
import { readProgramStop, replyText } from "../election/program/records.ts";
import { type Masters, readMasters } from "../election/program/requests.ts";
import { connect } from "../net/connect.ts";
import { hostKey } from "../net/locality.ts";
import { mayServe } from "../switchover/program_check.ts";
import { askStatus } from "../switchover/target_check.ts";
import type { Operation } from "./installation.ts";
import { ifReachable } from "./maintenance.ts";

type Cluster = Masters & InquiryOptions & { isUp: boolean };

/** For everything except the validation. */
const LIMIT_MS = 30_000;
const CONNECT_LIMIT_MS = 2000;

/** Why the masters that could lead next would not start the program. */
export function validateSuccessors(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<string[]> {
  return validateSome(configuration, successorsOf, signal);
}

/**
 * Leaves out the standbys that get another validate command with their restart: the present one may name a file that
 * no longer exists. The switchover runs the new one before the leader stops its program.
 */
export function validateBeforeRestart(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<string[]> {
  return validateSome(configuration, async (cluster) => {
    const current = await Promise.all(
      successorsOf(cluster).map(async (master) => {
        const options = { withConfiguration: true, signal: cluster.signal };
        const status = await askStatus(configuration, master.participant, options);
        const isOutdated = status?.configuration?.unapplied
          .some(({ name }) => name === KEYS.jobmanagerValidate.name);
        return isOutdated && master !== cluster.elected ? [] : [master];
      }),
    );
    return current.flat();
  }, signal);
}

/** For a change that reaches one host at a time. The other hosts may still have the files that it repairs. */
export function validateMaster(
  configuration: Configuration,
  master: { host: string; port?: number },
  signal: AbortSignal,
): Promise<string[]> {
  return validateSome(configuration, ({ all }) =>
    all.filter(({ participant }) => {
      const { host, port } = parsePlace(participant);
      return hostKey(host) === hostKey(master.host) && port === (master.port ?? port);
    }), signal);
}

function successorsOf({ all, elected }: Cluster): Masters["all"] {
  const standbys = all.filter((one) => one !== elected);
  return standbys.length > 0 ? standbys : [elected!];
}

/** Returns the failures, or nothing while the service is down. `select` gets no masters that are in maintenance. */
async function validateSome(
  configuration: Configuration,
  select: (cluster: Cluster) => Masters["all"] | Promise<Masters["all"]>,
  signal: AbortSignal,
): Promise<string[]> {
  if (configuration.jobmanager.command?.validate === undefined) return [];
  return await withMasters(configuration, async (zk, cluster) => {
    if (!cluster.isUp) return [];
    const maintenance = await readMaintenance(zk, cluster);
    const all = cluster.all.filter(({ participant }) => !findMaintenance(maintenance, participant));
    return (await validateOn(zk, await select({ ...cluster, all }), cluster)).map(replyText);
  }, signal).catch((error) => {
    signal.throwIfAborted();
    return [`Cannot run masterd.jobmanager.validate: ${describeError(error)}`];
  }) ?? [];
}

export async function endStandbyCoolDowns(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<void> {
  await withMasters(
    configuration,
    (zk, cluster) =>
      endCoolDowns(zk, cluster.all.filter((one) => one !== cluster.elected), cluster),
    signal,
  );
}

/** Lets a service that is down try the new files immediately, and warns of those that fail the validation. */
export async function afterDeployment(
  configuration: Configuration,
  { isRollback, output, signal }: Operation & { isRollback: boolean },
): Promise<void> {
  const { highAvailability: { mode }, jobmanager: { command } } = configuration;
  if (mode.kind !== "zookeeper" || command === undefined) return;
  // The first deployment precedes the start of ZooKeeper. If masters run, it gets more time, and its failure a warning.
  const masters = await ifReachable(configuration, readMasters, signal);
  if (masters ? masters.all.length === 0 : !await hasListeningMaster(configuration, signal)) return;
  const isLocal = localHostTest();
  await withMasters(configuration, async (zk, cluster) => {
    // A rollback leaves the rejected files on this host, so the others should go first.
    const changed = cluster.all.filter(({ participant }) =>
      !isRollback || !isLocal(parsePlace(participant).host)
    );
    if (!cluster.isUp && !await readProgramStop(zk, cluster)) {
      output.print(
        "The service is down: the masters try these files without waiting for their cool-downs.",
      );
      await forgetMoves(zk, cluster);
      await endCoolDowns(zk, changed, cluster);
    }
    const failures = await validateOn(zk, changed, cluster);
    for (const failure of failures) output.printError(`[WARN] ${replyText(failure)}`);
    if (failures.length === 0) return;
    output.printError(
      "[WARN] The program may not start with these files. Correct them, and deploy again.",
    );
  }, signal).catch((error) => {
    signal.throwIfAborted();
    output.printError(
      `[WARN] Cannot tell the masters about the new files${
        command.validate ? ", so these were not validated" : ""
      }: ${describeError(error)}`,
    );
  });
}

/** The kernel accepts a connection also for a master that is too busy to answer. */
async function hasListeningMaster(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<boolean> {
  const masters = await electedMasters(configuration);
  const limit = { act: "Connecting", timeoutMs: CONNECT_LIMIT_MS, signal };
  const attempts = masters.flatMap(({ host: hostname, ports }) =>
    ports.map((port) =>
      abandonAfter(async (signal) => (await connect({ hostname, port }, { signal })).close(), limit)
    )
  );
  const results = await Promise.allSettled(attempts);
  signal.throwIfAborted();
  return results.some(({ status }) => status === "fulfilled");
}

/** Undefined if the cluster does not use ZooKeeper. */
async function withMasters<T>(
  configuration: Configuration,
  act: (zk: ZooKeeper, cluster: Cluster) => Promise<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  if (configuration.highAvailability.mode.kind !== "zookeeper") return undefined;
  await using zk = await openZooKeeper(configuration.zookeeper, { signal });
  const timeoutMs = LIMIT_MS + 2 * (configuration.jobmanager.command?.validate?.timeoutMs ?? 0);
  return await abandonAfter(async (signal) => {
    const options = inquiryOptions(configuration, signal);
    const masters = await readMasters(zk, options);
    const isUp = masters.isPublished &&
      mayServe(await askStatus(configuration, masters.elected!.participant, { signal }));
    return await act(zk, { ...masters, ...options, isUp });
  }, { act: "Asking the masters", timeoutMs, signal });
}
