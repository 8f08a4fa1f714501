import { success } from "../support/hosts/namespaces.ts";
import { required } from "./crashes.ts";
import type { FlinkCluster } from "./flink_cluster.ts";

const SOURCE = `${import.meta.dirname}/java/EndingJob.java`;

/** Compiles EndingJob into `lib/ending-job.jar` on all hosts. */
export async function installEndingJob({ hosts, shared }: FlinkCluster): Promise<void> {
  const classes = `${shared}/classes`;
  await success(["javac", "-cp", `${required("MASTERD_FLINK_HOME")}/lib/*`, "-d", classes, SOURCE]);
  for (const host of hosts) {
    await success([
      "jar",
      "cfe",
      host.path("/opt/flink/lib/ending-job.jar"),
      "EndingJob",
      "-C",
      classes,
      ".",
    ]);
  }
}
