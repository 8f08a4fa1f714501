import { delay } from "../base/async/delay.ts";
import type { WatchOptions } from "./jobmanager_watch.ts";
import { FlinkCollector } from "./snapshot.ts";

const CHECKS = 3;
/** A run may hang right after it has registered, so that must be seen before Flink drops it. */
const FIRST_INTERVAL_MS = 2000;
/** For a run that has never registered: the default of taskmanager.registration.timeout, after which it should exit. */
const START_MS = 300_000;

/**
 * Kills a TaskManager that one leader has not listed for the timeout, until the signal aborts. Only answers count, so
 * one that waits for a leader, or is cut off together with its supervisor, is left alone.
 */
export async function killWhenDropped(
  { flink, services, report, kill, logger }: Omit<WatchOptions, "deletions" | "isFrozen">,
  signal: AbortSignal,
): Promise<void> {
  const { flinkTimeoutMs } = flink.configuration;
  const cluster = new FlinkCollector(flink, { services, signal });
  let leader: Awaited<ReturnType<FlinkCollector["leader"]>>;
  let registeredPid: number | undefined;
  let absence: { key: string; ms: number } | undefined;
  /** Undefined without an answer. */
  const isListed = async (resourceId: string | null) =>
    leader && await cluster.restApi(leader).taskManagers()
      .then((all) => all.some(({ id }) => id === resourceId), () => undefined);
  while (true) {
    const { pid, resourceId } = await report.until((now) => now.pid !== null, { signal });
    const isNew = pid !== registeredPid;
    const intervalMs = Math.min(
      Math.ceil(flinkTimeoutMs / CHECKS),
      isNew ? FIRST_INTERVAL_MS : Infinity,
    );
    await delay(intervalMs, { signal });
    // Any JobManager passes the question on to the leader, so a healthy cluster needs no request to ZooKeeper.
    let listed = await isListed(resourceId);
    if (!listed) {
      leader = await cluster.leader();
      listed = await isListed(resourceId);
    }
    if (listed && isNew) logger.info("the TaskManager has registered", { pid: pid! });
    if (listed) registeredPid = pid!;
    if (listed !== false || pid !== report.value.pid) {
      absence = undefined;
      continue;
    }
    // Intervals instead of the clock, because this process may have been paused with the TaskManager.
    const key = `${pid} ${leader!.sessionId}`;
    absence = { key, ms: absence?.key === key ? absence.ms + intervalMs : 0 };
    const timeoutMs = Math.max(flinkTimeoutMs, isNew ? START_MS : 0);
    if (absence.ms < timeoutMs) continue;
    logger.error("killing the TaskManager that the leader does not list", { pid: pid!, timeoutMs });
    kill(`killed after ${timeoutMs / 1000} s without a registration`);
  }
}
