import { success } from "../support/hosts/namespaces.ts";
import { required } from "./crashes.ts";
import type { FlinkCluster } from "./flink_cluster.ts";

const SOURCE = `${import.meta.dirname}/java/EndingJob.java`;

/** Compiles EndingJob into `lib/ending-job.jar` on all hosts. */
export async function installEndingJob(cluster: FlinkCluster): Promise<void> {
  const jar = await buildEndingJob(cluster, "ending-job");
  for (const host of cluster.hosts) {
    await Deno.copyFile(jar, host.path("/opt/flink/lib/ending-job.jar"));
  }
}

/** Compiles a version of EndingJob, and returns the path of its jar. */
export async function buildEndingJob(
  { shared }: FlinkCluster,
  name: string,
  edit = (source: string) => source,
): Promise<string> {
  const directory = `${shared}/${name}`;
  const source = `${directory}/EndingJob.java`;
  await Deno.mkdir(directory, { recursive: true });
  await Deno.writeTextFile(source, edit(await Deno.readTextFile(SOURCE)));
  await success([
    "javac",
    "-J-XX:TieredStopAtLevel=1",
    "-proc:none",
    "-cp",
    `${required("MASTERD_FLINK_HOME")}/lib/*`,
    source,
  ]);
  await success(["jar", "cfe", `${directory}.jar`, "EndingJob", "-C", directory, "."]);
  return `${directory}.jar`;
}
