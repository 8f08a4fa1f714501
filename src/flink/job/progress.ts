/**
 * Records in ZooKeeper how far the job of an application has come. Flink deletes its own nodes when the job ends, and
 * logs can be lost with their host. The record lags, so it proves that a checkpoint was completed, but never that this
 * was the last one.
 * @module
 */
import { isZkError, type ZooKeeper } from "#zookeeper";
import { applicationPath } from "../../election/layout.ts";
import { encodeApplication, hasEnded, type Progress, readApplication } from "../application.ts";
import { pointersPath } from "./stored_jobs.ts";

/** What the leader says about the checkpoints of a job. */
export type SeenCheckpoints = Pick<Progress, "checkpoint" | "originNumber" | "stop">;

interface Options {
  namespace: string;
  /** Gives nothing on a standby, or if the leader does not answer. */
  askLeader: (jobId: string) => Promise<SeenCheckpoints | undefined>;
  signal: AbortSignal;
}

/** Polls once, and writes at most once. Returns the progress, or nothing if no application runs. */
export async function recordProgress(
  zk: ZooKeeper,
  { namespace, askLeader, signal }: Options,
): Promise<Progress | undefined> {
  const found = await readApplication(zk, namespace, { signal });
  if (found === undefined || hasEnded(found.application)) return undefined;
  const { application, stat: { version } } = found;
  const { jobId, progress: known } = application;
  // A standby sees this, too, which matters if the supervisor of the leader is too old to record anything.
  const wasSubmitted = known?.wasSubmitted ||
    await zk.exists(pointersPath(namespace, jobId), { signal }) !== undefined;
  const seen = wasSubmitted ? await askLeader(jobId) : undefined;
  const isNewer = (seen?.checkpoint?.number ?? 0) > (known?.checkpoint?.number ?? 0);
  const progress: Progress = {
    wasSubmitted,
    originNumber: known?.originNumber ?? seen?.originNumber,
    checkpoint: (isNewer ? seen : known)?.checkpoint,
    stop: seen?.stop ?? known?.stop,
  };
  if (JSON.stringify(progress) === JSON.stringify(known)) return progress;
  const data = encodeApplication({ ...application, progress });
  await zk.setData(applicationPath(namespace), data, { version, signal }).catch((error) => {
    if (!isZkError(error, "BadVersion", "NoNode")) throw error;
  });
  return progress;
}
