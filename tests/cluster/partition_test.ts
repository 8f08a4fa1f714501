import assert from "node:assert/strict";
import { Cluster } from "./cluster.ts";
import { firstOrAll } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

interface Partition {
  title: string;
  begin(network: Network, one: Host, others: readonly Host[]): Promise<void>;
  end(network: Network, one: Host, others: readonly Host[]): Promise<void>;
}

const PARTITIONS: readonly Partition[] = [
  {
    title: "its link is down",
    begin: (_network, one) => one.unplug(),
    end: (_network, one) => one.plug(),
  },
  {
    title: "what it sends is lost",
    begin: (network, one, others) => network.lose(one, others),
    end: (network, one) => network.repair(one),
  },
  {
    title: "what it should hear is lost",
    begin: (network, one, others) => all(others, (other) => network.lose(other, [one])),
    end: (network, _one, others) => all(others, (other) => network.repair(other)),
  },
];

async function all(hosts: readonly Host[], act: (host: Host) => Promise<void>): Promise<void> {
  await Promise.all(hosts.map(act));
}

async function masterLogs(cluster: Cluster): Promise<string> {
  const read = (host: Host) => cluster.run(host, "tail -n 40 log/*jobmanager*.log");
  return (await Promise.all(cluster.network.hosts.map(read))).flatMap(({ lines }) => lines).join(
    "\n",
  );
}

/** Disconnects the leader's host, and reconnects it once another master leads. */
async function cutOff(cluster: Cluster, operator: Host, { begin, end }: Partition): Promise<void> {
  const { network } = cluster;
  cluster.startRun();
  const { epoch } = await cluster.leads();
  const one = await cluster.leaderHost(operator);
  const others = network.hosts.filter((host) => host !== one);
  await begin(network, one, others);
  const next = await cluster.leadershipAfter(epoch);
  await end(network, one, others);
  await cluster.whole(operator);
  const last = await cluster.leads();
  if (last.epoch !== next.epoch) {
    assert.fail(`Another term has begun:\n${await masterLogs(cluster)}`);
  }
  assert.deepEqual(cluster.commandLog.leaderships.map((leadership) => leadership.epoch), [
    epoch,
    next.epoch,
  ]);
  assert.deepEqual(cluster.commandLog.overlaps, []);
}

Deno.test({
  name: `a leader on a partitioned host stops before the next leader starts${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using network = await Network.start({ hosts: 3 });
    const cluster = await Cluster.prepare(network, {
      // The longest that these servers grant. The next leader must keep its lease while the host rejoins, which is
      // when the machine is busiest.
      sessionTimeoutMs: 10_000,
      masters: ["host1:8081", "host2:8081"],
      workers: ["host1", "host2", "host3"],
      servers: ["host1", "host2", "host3"],
    });
    await cluster.install(network.hosts);
    const operator = network.host(3);
    await cluster.run(operator, "bin/start-zookeeper-quorum.sh");
    await cluster.run(operator, "bin/start-cluster.sh");
    await cluster.whole(operator);
    for (const partition of firstOrAll(1, PARTITIONS)) {
      await test.step(partition.title, () => cutOff(cluster, operator, partition));
    }
  },
});
