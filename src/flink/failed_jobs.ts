/** The record of failed jobs. Flink keeps them only in its leader, and only for an hour. */
import * as v from "valibot";
import { isZkError, joinPath, orGone, type ZooKeeper } from "#zookeeper";
import { encodeJson, parseObject } from "../base/json_document.ts";
import { Flag, orAbsent, Printable, tryParse, validItems } from "../base/schema.ts";
import type { ZooKeeperConfiguration } from "../config/configuration.ts";
import { nodeAcl } from "../coordination/zookeeper_access.ts";
import { type FlinkJob, isActive } from "./rest_api.ts";

const FORMAT = 1;
/** Keeps the node far below ZooKeeper's limit. */
const MAX_JOBS = 100;

export type FailedJob = v.InferOutput<typeof FailedJob>;
const FailedJob = v.object({
  id: Printable,
  name: Printable,
  startMs: v.number(),
  exception: orAbsent(Printable),
  checkpoint: orAbsent(v.pipe(v.string(), v.maxLength(4096), v.regex(/^\P{C}*$/u))),
  isDismissed: Flag,
});

interface Jobs {
  /** Those of the leader, if it answers. */
  jobs?: readonly FlinkJob[];
  /** The record. */
  failedJobs?: readonly FailedJob[];
}

/** What the record should contain: the last failure of each name, unless another job of that name has followed. */
export function currentFailures({ jobs, failedJobs = [] }: Jobs): readonly FailedJob[] {
  if (jobs === undefined) return failedJobs;
  const isFollowed = (job: Pick<FailedJob, "name" | "startMs">) =>
    jobs.some(({ name, startMs }) => name === job.name && startMs > job.startMs);
  const listed = jobs.filter(({ state }) => state === "FAILED").map((job) => {
    const known = failedJobs.find(({ id, startMs }) => id === job.id && startMs === job.startMs);
    const { exception = known?.exception, checkpoint = known?.checkpoint } = job;
    return v.parse(FailedJob, { ...known, ...job, exception, checkpoint });
  });
  // The clock of another leader may be behind, so a job that runs counts whenever it has started.
  const forgotten = failedJobs.filter(({ id, name, isDismissed }) =>
    !isDismissed && !jobs.some((job) => job.id === id || job.name === name && isActive(job))
  );
  return [...forgotten, ...listed].filter((job) => !isFollowed(job))
    .sort((one, other) => one.startMs - other.startMs).slice(-MAX_JOBS);
}

/** The failures that need an operator. */
export function openFailures(jobs: Jobs): FailedJob[] {
  return currentFailures(jobs).filter(({ isDismissed }) => !isDismissed);
}

export async function readFailedJobs(
  zk: ZooKeeper,
  namespace: string,
  options: { signal: AbortSignal },
): Promise<readonly FailedJob[]> {
  const node = await orGone(zk.getData(pathOf(namespace), options));
  return node ? decodeFailedJobs(node.data) : [];
}

/** Replaces the record; `change` is called again if somebody else has written first. */
export async function updateFailedJobs(
  change: (failedJobs: readonly FailedJob[]) => readonly FailedJob[],
  { zk, zookeeper, signal }: {
    zk: ZooKeeper;
    zookeeper: ZooKeeperConfiguration;
    signal: AbortSignal;
  },
): Promise<void> {
  const path = pathOf(zookeeper.namespace);
  while (true) {
    const node = await orGone(zk.getData(path, { signal }));
    const before = node ? decodeFailedJobs(node.data) : [];
    const jobs = change(before).slice(-MAX_JOBS);
    if (JSON.stringify(jobs) === JSON.stringify(before)) return;
    const data = encodeJson({ format: FORMAT, jobs });
    try {
      if (node) await zk.setData(path, data, { version: node.stat.version, signal });
      else await zk.create(path, data, { acl: nodeAcl(zookeeper), signal });
      return;
    } catch (error) {
      if (!isZkError(error, "BadVersion", "NodeExists")) throw error;
    }
  }
}

/** Leaves out what is invalid. */
export function decodeFailedJobs(data: Uint8Array): readonly FailedJob[] {
  return tryParse(validItems(FailedJob, MAX_JOBS), parseObject(data).jobs) ?? [];
}

function pathOf(namespace: string): string {
  return joinPath(namespace, "masterd-failed-jobs");
}
