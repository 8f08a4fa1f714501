import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { operationOf } from "../../../src/coordination/planned_operation.ts";
import { electionLayout, flinkNotifyPath } from "../../../src/election/layout.ts";
import { openServerOperation } from "../../../src/hosts/servers/planned_restart.ts";
import { MasterdHome, PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { testConfiguration } from "../../support/examples/configuration.ts";
import { freePorts } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";

Deno.test("a restart of the servers is announced to all clusters, also by one that does not notify", async () => {
  await using server = await EmbeddedServer.start();
  const signal = testTimeout();
  await using zk = await connect(server.address, { signal });
  const layouts = ["/flink/own", "/flink/second", "/other/third"].map(electionLayout);
  const records = [...layouts.map(({ notify }) => notify), flinkNotifyPath("/flink/jobs")];
  for (
    const path of [
      ...records,
      ...layouts.map(({ masters }) => masters),
      "/flink/jobs/leader/latch",
    ]
  ) await zk.createPath(path, { signal });
  const marks = () =>
    Promise.all(
      records.map(async (path) => operationOf((await zk.getChildren(path, { signal })).children)),
    );
  const base = testConfiguration();
  {
    await using _ = await openServerOperation(
      {
        ...base,
        notify: undefined,
        highAvailability: { ...base.highAvailability, mode: { kind: "zookeeper" } },
        zookeeper: {
          ...base.zookeeper,
          quorum: server.address,
          root: "/flink",
          namespace: "/flink/own",
        },
      },
      { signal },
    );
    assert.deepEqual(await marks(), ["cluster", "servers", "servers", "servers"]);
  }
  await until(marks, (all) => all.every((mark) => mark === undefined));
});

Deno.test("maintenance --all includes a service that only uses the ZooKeeper server of the host", async () => {
  await using server = await EmbeddedServer.start({ settings: { maxSessionTimeoutMs: 60_000 } });
  const [port] = freePorts(1);
  const witness = "127.0.0.3";
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: ${server.address}
high-availability.storageDir: "zookeeper:"
env.pid.dir: run
`,
    "conf/masters": `localhost:${port}\n`,
    "conf/workers": "",
  });
  await home.start("jobmanager", "--host", "localhost", "--webui-port", `${port}`).waitForLine(
    PUBLISHED,
  );
  const asOwner = [
    "-D",
    "high-availability.cluster-id=owner",
    "-D",
    `high-availability.zookeeper.quorum=${server.address},${witness}:${freePorts(1)[0]}`,
  ];
  const change = async (verb: string) =>
    (await home.run("maintenance", verb, witness, "--all", ...asOwner)).text;
  assert.match(await change("on"), /\/default: 127.0.0.3 is in maintenance/);
  assert.match(await change("off"), /has ended for \/default/);
});
