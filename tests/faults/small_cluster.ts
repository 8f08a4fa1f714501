import { RecorderClock } from "../support/recorder/recorder_clock.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import { SOURCE_PROGRAM } from "../support/daemons/program.ts";

/** With it a leader keeps its lease while writes take 0.7 s, as they may on a busy machine. */
const SESSION_TIMEOUT_MS = 5000;

/** Starts a cluster from the sources, by default two masters and one ZooKeeper server. */
export async function startCluster(options: Partial<ClusterOptions> = {}): Promise<Cluster> {
  const clock = await RecorderClock.calibrate();
  const small = {
    program: SOURCE_PROGRAM,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    servers: 1,
    masters: 2,
    clock,
  };
  return await Cluster.start({ ...small, ...options });
}
