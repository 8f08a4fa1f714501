import assert from "node:assert/strict";
import { VERSION } from "../../src/base/version.ts";
import { Cluster } from "./cluster.ts";
import { fullTest } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { writeProgram } from "../support/hosts/installation.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

/**
 * The current version of each host, its own configuration files, and other files in the directory.
 */
async function found(cluster: Cluster, hosts: readonly Host[]): Promise<string[][]> {
  const look = "./masterd --version | head -n 1; cat conf/masters; ls versions | grep -c new";
  return await Promise.all(hosts.map(async (host) => (await cluster.run(host, look)).lines));
}

fullTest({
  name: `deploy-cluster.sh switches no host if the disk of one is full${whyNot}`,
  ignore: !rights,
  async fn() {
    await using network = await Network.start({ hosts: 3 });
    const [operator, sound, small] = network.hosts as [Host, Host, Host];
    const cluster = await Cluster.prepare(network, {
      masters: ["host1:8081", "host2:8081"],
      workers: ["host3"],
      servers: ["host1"],
    });
    await cluster.install([operator]);
    await Deno.mkdir(small.path(cluster.home));
    await small.root("mount", "-t", "tmpfs", "-o", "size=2m,mode=0777", "tmpfs", cluster.home);
    assert.equal((await cluster.run(operator, "bin/deploy-cluster.sh")).code, 0);
    const old = [`masterd ${VERSION}`, "host1:8081", "host2:8081", "0"];
    assert.deepEqual(await found(cluster, [sound, small]), [old, old]);

    await writeProgram(operator, cluster.home, "9.9.9");
    await cluster.run(operator, "echo host3:8081 >> conf/masters");
    await cluster.run(small, "yes > filler");
    const failed = await cluster.run(operator, "bin/deploy-cluster.sh");
    assert.notEqual(failed.code, 0);
    assert.match(failed.errors, /^host3: .*No space left on device/m);
    assert.deepEqual(await found(cluster, [sound, small]), [old, old]);

    await cluster.run(small, "rm filler");
    assert.equal((await cluster.run(operator, "bin/deploy-cluster.sh")).code, 0);
    const updated = ["masterd 9.9.9", "host1:8081", "host2:8081", "host3:8081", "0"];
    assert.deepEqual(await found(cluster, [sound, small]), [updated, updated]);
    assert.equal((await cluster.run(operator, "bin/deploy-cluster.sh --rollback")).code, 0);
    assert.deepEqual(await found(cluster, [sound, small]), [old, old]);
  },
});
