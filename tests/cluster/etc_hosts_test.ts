import assert from "node:assert/strict";
import { Cluster } from "./cluster.ts";
import { writeDebianHosts } from "./host_problems.ts";
import { fullTest } from "../support/full_run.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

fullTest({
  name: `check-config shows the fix for an /etc/hosts that prevents a quorum${whyNot}`,
  ignore: !rights,
  async fn() {
    await using network = await Network.start({ hosts: 2 });
    const names = network.hosts.map(({ name }) => name);
    const cluster = await Cluster.prepare(network, { masters: names, workers: [], servers: names });
    await cluster.install(network.hosts);
    await Promise.all(network.hosts.map(writeDebianHosts));
    const operator = network.host(1);
    await Promise.all(
      network.hosts.map((host, index) => cluster.run(host, `bin/zookeeper.sh start ${index + 1}`)),
    );
    const apart = await cluster.run(operator, "./masterd quorum-status --wait 8");
    assert.equal(apart.code, 75, apart.errors);
    assert.match(apart.errors, /no quorum/);

    // With the suggested line, the same servers form a quorum.
    for (const host of network.hosts) {
      const { errors } = await cluster.run(host, "./masterd check-config");
      const [, line] =
        /^warning: \/etc\/hosts:1: .* no quorum forms; write "([^"]+)"/m.exec(errors) ?? [];
      assert.equal(line, `${host.addresses[0]} ${host.name}.example.com ${host.name}`, errors);
      const path = host.path("/etc/hosts");
      const text = await Deno.readTextFile(path);
      await Deno.writeTextFile(path, text.replace(/^.*/, line!));
    }
    await cluster.run(operator, "bin/stop-zookeeper-quorum.sh");
    const whole = await cluster.run(operator, "bin/start-zookeeper-quorum.sh");
    assert.equal(whole.code, 0, whole.errors);
    const { errors } = await cluster.run(operator, "./masterd check-config");
    assert.doesNotMatch(errors, /\/etc\/hosts/);
  },
});
