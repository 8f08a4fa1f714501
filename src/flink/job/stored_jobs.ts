import { joinPath, orGone, type ZooKeeper } from "#zookeeper";
import type { FlinkInstallation } from "../installation.ts";

/** An unfinished job in ZooKeeper. */
export interface StoredJob {
  id: string;
  path: string;
}

/** The node below which the installed Flink stores its jobs, and that of the other major version if it is another one. */
export function jobParents(flink: FlinkInstallation): { own: string; other?: string } {
  const first = flinkNode(flink, "jobgraphs");
  const second = flinkNode(flink, "execution-plans", "jobgraphs");
  if (first === second) return { own: first };
  return flink.version[0] >= 2 ? { own: second, other: first } : { own: first, other: second };
}

/** The path of a node whose name can be configured, with the first of these keys that is set. */
export function flinkNode(
  { values, configuration }: FlinkInstallation,
  ...names: string[]
): string {
  const configured = names.map((name) => values.get(`high-availability.zookeeper.path.${name}`))
    .find(Boolean);
  return joinPath(
    configuration.zookeeper.namespace,
    (configured ?? names[0]!).replace(/^\/+|\/+$/g, ""),
  );
}

/** The node whose children point to the checkpoints of a job. It exists from the submission until the job's end. */
export function pointersPath(namespace: string, jobId: string): string {
  return joinPath(namespace, `jobs/${jobId}/checkpoints`);
}

export async function storedJobs(
  zk: ZooKeeper,
  parent: string | undefined,
  options: { signal: AbortSignal },
): Promise<StoredJob[]> {
  if (parent === undefined) return [];
  const { children = [] } = await orGone(zk.getChildren(parent, options)) ?? {};
  return children.map((id) => ({ id, path: joinPath(parent, id) }));
}
