import { connect } from "../../../src/zookeeper/mod.ts";
import { EPHEMERAL_PROGRAM } from "../../support/ephemeral_nodes.ts";
import { freePorts } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { childrenWithArgument } from "../../support/process_tree.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

Deno.test("the ZooKeeper sessions of a leader's command are closed when it is dead, in every case", async () => {
  // The program's sessions would last for ten minutes.
  await using server = await ZooKeeperServer.startQuick({ maxSessionTimeoutMs: 600_000 });
  await using zk = await connect(server.address, { signal: testTimeout() });
  const [port] = freePorts(1) as [number];
  const command = JSON.stringify([...EPHEMERAL_PROGRAM, "{zookeeper}", "/held", "/also"]);
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: ${server.address}
high-availability.zookeeper.client.session-timeout: 10 s
high-availability.storageDir: state
masterd.zookeeper.tick-time: 500 ms
masterd.jobmanager.command: ${command}
masterd.jobmanager.zookeeper-port: 0
masterd.jobmanager.restart-delay: 1 ms
masterd.jobmanager.restart-attempts: 10
`,
    "conf/masters": `localhost:${port}\n`,
  });
  const holders = async (): Promise<readonly number[]> => {
    const nodes = await zk.multiRead(["/held", "/also"]);
    return nodes.flatMap((node) =>
      "data" in node ? [Number(new TextDecoder().decode(node.data))] : []
    );
  };
  const holder = async (previous?: number) =>
    (await until(
      holders,
      ([one, other]) => one !== undefined && one !== previous && one === other,
    ))[0]!;

  const master = home.start("jobmanager");
  const first = await holder();
  Deno.kill(first, "SIGKILL");
  // The program fails if the nodes of its predecessor still exist.
  const second = await holder(first);
  const [guard] = childrenWithArgument(master.pid, "guard");
  Deno.kill(guard!, "SIGKILL");
  const third = await holder(second);
  master.signal("SIGKILL");
  await until(holders, (pids) => pids.length === 0);

  const next = home.start("jobmanager");
  await holder(third);
  // Without the guard, only recorded sessions can be closed: that of the master and two of the command.
  const file = `${home.homeDir}/run/masterd-${Deno.hostname()}-${port}.session`;
  await until(() => Deno.readTextFile(file), (text) => text.match(/"sessionId"/g)?.length === 3);
  for (const pid of [...childrenWithArgument(next.pid, "guard"), next.pid]) {
    Deno.kill(pid, "SIGKILL");
  }
  await until(holders, (pids) => pids.length === 0);
  const latch = () => zk.getChildren("/flink/default/leader/latch");
  await until(latch, ({ children }) => children.length === 0);
});
