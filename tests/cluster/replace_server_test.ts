import assert from "node:assert/strict";
import { cp, rm } from "node:fs/promises";
import { firstOrAll } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { writeDebianHosts } from "./host_problems.ts";
import { install } from "../support/hosts/installation.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

const EXAMPLE = new URL("../../conf", import.meta.url).pathname;
const HOME = "/opt/masterd";

async function succeed(host: Host, command: string): Promise<string[]> {
  const { code, lines, errors } = await host.run(`cd ${HOME} && ${command}`, { limitS: 400 });
  if (code === 0) return lines;
  const logs = await host.run(`cd ${HOME} && ./masterd logs --lines 60 | grep standalonesession`);
  assert.fail([command, ...lines, errors, ...logs.lines].join("\n"));
}

// Each variant takes more than a minute.
for (const hasLoopbackLines of firstOrAll(0, [true, false])) {
  const names = hasLoopbackLines ? "Debian's /etc/hosts" : "ordinary names";
  Deno.test({
    name: `each ZooKeeper server is replaced under a new name, with ${names}${whyNot}`,
    ignore: !rights,
    async fn() {
      await using network = await Network.start({ hosts: 6 });
      if (hasLoopbackLines) await Promise.all(network.hosts.map(writeDebianHosts));
      const first = network.host(1);
      await install(first, HOME, { conf: {} });
      await rm(first.path(`${HOME}/conf`), { recursive: true });
      await cp(EXAMPLE, first.path(`${HOME}/conf.example`), { recursive: true });
      await succeed(first, "./masterd init host1 host2 host3 --no-workers --command 'sleep 999'");
      await succeed(first, "bin/start-cluster.sh --wait=120");
      await succeed(first, "echo 42 | ./masterd state put answer -");

      for (const id of [1, 2, 3]) {
        const [old, operator, added] = [id, id + 1, id + 3].map((number) => network.host(number));
        await old!.kill();
        // The separate commands still do what add-host does.
        await succeed(
          operator!,
          `sed -i 's/${old!.name}/${added!.name}/' conf/zoo.cfg conf/flink-conf.yaml conf/masters`,
        );
        await succeed(operator!, "bin/deploy-cluster.sh");
        await succeed(operator!, "bin/start-cluster.sh --wait=60");
        await succeed(operator!, "bin/rolling-restart.sh --zookeeper");
        assert.deepEqual(await succeed(added!, "./masterd state get answer"), ["42"]);
      }
    },
  });
}
