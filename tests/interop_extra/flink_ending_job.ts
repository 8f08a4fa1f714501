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

/** Gives Flink on all hosts the scheme `remote:`, which masterd cannot list. */
export async function installRemoteStorage({ shared, hosts }: FlinkCluster): Promise<void> {
  const directory = `${shared}/remote-storage`;
  const services = `${directory}/META-INF/services`;
  await Deno.mkdir(services, { recursive: true });
  await Deno.writeTextFile(
    `${services}/org.apache.flink.core.fs.FileSystemFactory`,
    "RemoteStorage",
  );
  await compile(`${import.meta.dirname}/java/RemoteStorage.java`, directory);
  await success(["jar", "cf", `${directory}.jar`, "-C", directory, "."]);
  for (const host of hosts) {
    await Deno.copyFile(`${directory}.jar`, host.path("/opt/flink/lib/remote-storage.jar"));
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
  await compile(source, directory);
  await success(["jar", "cfe", `${directory}.jar`, "EndingJob", "-C", directory, "."]);
  return `${directory}.jar`;
}

export async function compile(source: string, directory: string): Promise<void> {
  const paths = ["-cp", `${required("MASTERD_FLINK_HOME")}/lib/*`, "-d", directory];
  await success(["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", ...paths, source]);
}
