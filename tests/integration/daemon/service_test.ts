import assert from "node:assert/strict";
import { call } from "../../../src/api/client/call.ts";
import type { NodeStatus } from "../../../src/api/status.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { freePorts } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

const WORKER = `trap 'cat "$MASTERD_SERVICE_ADDRESS_FILE" >>seen' HUP
echo "started with $MASTERD_SERVICE_ADDRESS" >>seen
while :; do sleep 0.1; done`;

async function get(port: number, path: string): Promise<NodeStatus> {
  const { body } = await call(`http://127.0.0.1:${port}${path}`, {
    method: "GET",
    signal: testTimeout(),
  });
  return body as NodeStatus;
}

Deno.test("workers, forwarded ports, the API and `masterd leader` follow the service address", async () => {
  await using server = await EmbeddedServer.start();
  const [one, two, inWorker, alone] = freePorts(4) as [number, number, number, number];
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: ${server.address}
high-availability.cluster-id: /service
high-availability.storageDir: state
masterd.taskmanager.command: sh worker.sh
masterd.taskmanager.on-leader-change: signal
masterd.taskmanager.forward: ${inWorker}
`,
    "worker.sh": WORKER,
    "conf/masters": `localhost:${one}\nlocalhost:${two}\n`,
  });
  // The web port of each master stands in for its program.
  const startMaster = (port: number) =>
    home.start("jobmanager", "--webui-port", `${port}`, "-D", `masterd.jobmanager.address=${port}`);
  const workerSees = (text: string) =>
    until(() => Deno.readTextFile(`${home.homeDir}/seen`), (seen) => seen === text);
  const forwardedTo = async (port: number) => {
    for (const local of [inWorker, alone]) {
      await until(() => get(local, "/api/v1/status"), ({ node }) => node.webuiPort === port);
    }
  };
  const shows = async (master: number, port: number) => {
    for (const path of ["/leader", "/api/v1/cluster"]) {
      await until(
        () => get(master, path),
        ({ leader }) => leader?.serviceAddress === `localhost:${port}`,
      );
    }
  };

  const first = startMaster(one);
  const worker = home.start("taskmanager");
  const forward = home.start("forward", "--listen", `${alone}`);
  await workerSees(`started with localhost:${one}\n`);
  await forwardedTo(one);
  startMaster(two);
  await shows(two, one);

  await first.stop();
  await workerSees(`started with localhost:${one}\nlocalhost:${two}\n`);
  await forwardedTo(two);
  await shows(two, two);
  assert.equal(
    (await home.run("leader", "--service", "--wait", "100")).text.trim(),
    `localhost:${two}`,
  );

  assert.equal((await forward.stop()).code, 0);
  assert.equal((await worker.stop()).code, 0);
  const files = [...Deno.readDirSync(`${home.homeDir}/run`)];
  assert.deepEqual(files.filter(({ name }) => name.includes("address")), []);
});
