import { APPLICATION_DAEMON, FLINK_DAEMONS } from "../../../src/flink/distribution.ts";
import type { FlinkSnapshot } from "../../../src/flink/snapshot.ts";
import { findProcesses } from "../../../src/hosts/daemons/process_table.ts";
import { freePorts } from "../ports.ts";
import { fakeFlink } from "./fake_flink.ts";

/** A Flink with two JobManagers, whose ZooKeeper is in its own zoo.cfg and not yet started. */
export async function ownFlink() {
  const [port] = freePorts(1);
  const stack = new AsyncDisposableStack();
  const flink = stack.use(await fakeFlink(`localhost:${port}`, { jobManagers: 2 }));
  await flink.write("conf/zoo.cfg", `clientPort=${port}`, "server.0=localhost:2888:3888");
  await Deno.writeTextFile(
    `${flink.home}/conf/config.yaml`,
    "masterd.zookeeper.server: embedded\n",
    { append: true },
  );
  await flink.write("checkpoint");
  await flink.write("events");
  stack.defer(async () => void await flink.masterd("stop-zookeeper-quorum"));
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  return {
    ...flink,
    events: () => Deno.readTextFileSync(`${flink.home}/events`).split("\n").filter(Boolean),
    status: async (): Promise<FlinkSnapshot> =>
      JSON.parse(await flink.masterd("status --json --wait 120")),
    /** The supervisors and the JobManagers. */
    processes: async () =>
      (await findProcesses([
        "jobmanager",
        "taskmanager",
        APPLICATION_DAEMON.mainClass,
        FLINK_DAEMONS.jobmanager.mainClass,
      ]))
        .filter(({ argv }) => argv.includes(`${flink.home}/conf`)),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}
