import assert from "node:assert/strict";
import { call } from "../../../src/api/client/call.ts";
import { freePort } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { delay } from "../../../src/base/async/delay.ts";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { ClusterCollector } from "../../../src/diagnosis/collect/cluster_collector.ts";
import { EXPIRING, twoMasters } from "../../support/daemons/two_masters.ts";

const signal = new AbortController().signal;

function unreachableHome(): Promise<MasterdHome> {
  return MasterdHome.create({
    "conf/flink-conf.yaml": [
      "high-availability: zookeeper",
      `high-availability.zookeeper.quorum: localhost:${freePort()}`,
      "high-availability.cluster-id: /test",
      "high-availability.storageDir: ./state",
      "",
    ].join("\n"),
    "conf/masters": "localhost:0\n",
  });
}

Deno.test("a master without a quorum keeps retrying, logs this, and is not ready", async () => {
  await using home = await unreachableHome();
  const port = freePort();
  const master = home.start("jobmanager", "--host", "localhost", "--webui-port", `${port}`);
  await until(() => Deno.readTextFile(`${home.homeDir}/ready`), () => true);
  const received = (text: string) => text.includes("ZooKeeper cannot be reached");
  await master.waitForLine(received);
  await master.waitForLine(received, {
    from: master.lines.findIndex(({ text }) => received(text)) + 1,
  });
  const ready = await call(`http://127.0.0.1:${port}/ready`, { method: "GET", signal });
  assert.equal(ready.status, 503);
  assert.equal((await master.stop()).code, 0);
});

Deno.test("a worker without a quorum stops on SIGTERM", async () => {
  await using home = await unreachableHome();
  const worker = home.start("taskmanager");
  await worker.waitForLine("ZooKeeper cannot be reached");
  assert.equal((await worker.stop()).code, 0);
});

Deno.test("`masterd leader` reports an unreachable quorum, exit code 1", async () => {
  await using home = await unreachableHome();
  const { code, text } = await home.run("leader");
  assert.equal(code, 1);
  assert.match(text, /^masterd: No leader is known: ZooKeeper cannot be reached \(/);
});

Deno.test("the status waits for a ZooKeeper that is only slow", async () => {
  await using cluster = await twoMasters(EXPIRING);
  const [{ link, home: { homeDir } }] = cluster.masters;
  const { configuration } = await loadConfiguration({
    homeDir,
    confDir: `${homeDir}/conf`,
    environment: {},
    dynamicProperties: [],
  });
  await link.setMode("hold-replies");
  await using collector = await ClusterCollector.open(configuration, { signal });
  const collected = collector.collect({ limitMs: 60_000, signal });
  // Longer than the collector needs to notice a lost quorum.
  await delay(3500, { signal });
  await link.setMode("pass");
  assert.equal((await collected).election.kind, "seen");
});
