import assert from "node:assert/strict";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import type { Operation } from "../../../src/hosts/installation.ts";
import { afterDeployment } from "../../../src/hosts/program_changes.ts";
import { clusterConf, MasterdHome } from "../../support/daemons/masterd_home.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { freePort } from "../../support/ports.ts";
import { TcpProxy } from "../../support/tcp_proxy.ts";
import { testTimeout } from "../../support/test_timeout.ts";

Deno.test("afterDeployment() calls ZooKeeper again if the first call fails, but only if a master runs", async () => {
  await using server = await EmbeddedServer.start();
  await using proxy = TcpProxy.start({ target: server.address });
  await proxy.setMode("refuse");
  const port = freePort();
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf(proxy.address, "10 s", "masterd.jobmanager.command: app"),
    "conf/masters": `127.0.0.1:${port}\n`,
  });
  const { homeDir } = home;
  const source = { homeDir, confDir: `${homeDir}/conf`, environment: {}, dynamicProperties: [] };
  const { configuration } = await loadConfiguration(source);
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const operation = { output: { print, printError: print }, signal: testTimeout() } as Operation;
  const deploy = () => afterDeployment(configuration, { ...operation, isRollback: false });

  await deploy();
  assert.deepEqual(lines, []);

  using master = Deno.listen({ hostname: "127.0.0.1", port });
  const repair = async () => {
    (await master.accept()).close();
    await proxy.setMode("pass");
  };
  await Promise.all([deploy(), repair()]);
  assert.match(lines.join(), /the masters try these files/);
});
