import assert from "node:assert/strict";
import { Cluster } from "./cluster.ts";
import { fullTest } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

const LOOPBACK = "jobmanager.bind-host: localhost\nrest.bind-address: localhost\n";

/** Two hosts with a master and a worker each, and one ZooKeeper server. */
async function start(network: Network, conf: string): Promise<Cluster> {
  const cluster = await Cluster.prepare(network, {
    masters: ["host1:8081", "host2:8081"],
    workers: ["host1", "host2"],
    servers: ["host1"],
    conf,
  });
  await cluster.install(network.hosts);
  const { code, errors } = await cluster.run(network.host(1), "bin/start-zookeeper-quorum.sh");
  assert.equal(code, 0, errors);
  return cluster;
}

function otherHost(network: Network, host: Host): Host {
  return network.hosts.find((other) => other !== host)!;
}

fullTest({
  name: `check-config warns about loopback listen addresses in a cluster of several hosts${whyNot}`,
  ignore: !rights,
  async fn() {
    await using network = await Network.start({ hosts: 2 });
    const cluster = await start(network, LOOPBACK);
    const operator = network.host(1);
    const apart = await cluster.run(operator, "bin/start-cluster.sh --wait=8");
    assert.notEqual(apart.code, 0);
    // Either master can win the election.
    assert.match(apart.errors, /host2:8081( \(epoch \d+\),)? does not answer/);
    const warnings = [
      /warning: conf\/flink-conf\.yaml:\d+: jobmanager\.bind-host: .*host2.*remove this line/,
      /warning: conf\/flink-conf\.yaml:\d+: rest\.bind-address: .*host2.*remove this line/,
    ];
    const checked = await cluster.run(operator, "./masterd check-config");
    assert.equal(checked.code, 0);
    for (const warning of warnings) {
      assert.match(apart.errors, warning);
      assert.match(checked.errors, warning);
    }

    // Without these lines, as suggested, the same cluster works.
    for (const host of network.hosts) {
      await cluster.run(host, "sed -i '/: localhost$/d' conf/flink-conf.yaml");
    }
    await cluster.run(operator, "bin/stop-cluster.sh");
    const whole = await cluster.run(operator, "bin/start-cluster.sh --wait=40");
    assert.equal(whole.code, 0, whole.errors);
    assert.doesNotMatch(whole.errors, /bind/);
  },
});

fullTest({
  name:
    `check-config warns about state on a local disk, which the next leader cannot read${whyNot}`,
  ignore: !rights,
  async fn() {
    await using network = await Network.start({ hosts: 2 });
    const cluster = await start(network, "high-availability.storageDir: /opt/state\n");
    const operator = network.host(1);
    const started = await cluster.run(operator, "bin/start-cluster.sh --wait=40");
    assert.equal(started.code, 0, started.errors);
    const leader = await cluster.leaderHost(operator);
    const put = await cluster.run(leader, "echo 1 | ./masterd state put jobs -");
    assert.equal(put.code, 0, put.errors);
    assert.equal((await cluster.run(leader, "./masterd state get jobs")).lines[0], "1");
    const other = await cluster.run(otherHost(network, leader), "./masterd state get jobs");
    assert.notEqual(other.code, 0);

    const { code, errors } = await cluster.run(operator, "./masterd check-config");
    assert.equal(code, 0);
    assert.match(
      errors,
      /warning: conf\/flink-conf\.yaml:\d+: high-availability\.storageDir: \/opt\/state is on a local disk/,
    );
    const shared = `-D high-availability.storageDir=hdfs://namenode:8020/state`;
    const right = await cluster.run(operator, `./masterd check-config ${shared}`);
    assert.doesNotMatch(right.errors, /local disk/);
  },
});
