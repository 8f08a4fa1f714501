import assert from "node:assert/strict";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperEnsemble } from "../../support/zookeeper_ensemble.ts";
import { QUICK_JVM } from "../../support/zookeeper_server.ts";
import { ZK_CLI } from "../zk_cli.ts";

Deno.test("masterd run leaves the read-only session of a server without a quorum alone", async () => {
  await using ensemble = await ZooKeeperEnsemble.start({
    jvmOptions: [...QUICK_JVM, "-Dreadonlymode.enabled=true"],
    // Otherwise, Apache ZooKeeper 3.8 rejects read-only sessions.
    settings: { localSessionsEnabled: "true" },
  });
  const [server, ...others] = ensemble.servers;
  await Promise.all(others.map((other) => other.stop()));
  await until(() => server!.fourLetterWord("srvr"), (text) => text.includes("Mode: read-only"));
  await using home = await MasterdHome.create({});
  const run = home.start(
    ...["run", "--session-file", `${home.homeDir}/session`, "--zookeeper", ensemble.address, "--"],
    ...[ZK_CLI, "-r", "-server", "{zookeeper}"],
  );
  await run.waitForLine("state:ConnectedReadOnly");
  await run.writeLine("ls /");
  await run.waitForLine((line) => line === "[zookeeper]");
  run.signal("SIGTERM");
  assert.equal((await run.ends()).code, 143);
  assert.doesNotMatch(run.text, /close|encrypt/);
});
