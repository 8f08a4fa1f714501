import assert from "node:assert/strict";
import { connect, parentPath } from "#zookeeper";
import { encodeIdentity } from "../../../../src/state/identity.ts";
import { stateLayout } from "../../../../src/state/layout.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { PlainHttpServer } from "../../../support/plain_http_server.ts";
import { freePort, freePorts } from "../../../support/ports.ts";
import { ACCESS_KEY, S3Server, SECRET_KEY } from "../../../support/s3_server.ts";
import { MasterdHome } from "../../../support/daemons/masterd_home.ts";
import { doctor, namesOf } from "../../../support/daemons/doctor.ts";
import { quickCluster } from "../quick_cluster.ts";

function listen(port: number): Deno.Listener {
  return Deno.listen({ hostname: "localhost", port });
}

Deno.test("doctor reports a web UI port in use and a full range of RPC ports", async () => {
  const [low] = freePorts(1) as [number];
  const range = `${low},${freePort()}`;
  const conf = `high-availability.jobmanager.port: ${range}\n`;
  await using other = PlainHttpServer.start(() => Promise.resolve("hang-up"), {
    // The masters listen on whatever address that is on this host.
    hostname: "localhost",
  });
  const masters = ([, port]: readonly number[]) => `localhost:${other.port}\nlocalhost:${port}\n`;
  await using cluster = await quickCluster({ conf, masters });
  const [first, second] = [`localhost:${other.port}`, cluster.names[1]];
  const taken = await doctor(cluster, first);
  assert.equal(taken.verdict.name, "web-ui-port-taken");
  assert.match(taken.verdict.sentence, new RegExp(`port \\d+ of master ${first}, by a program on`));
  assert.equal(taken.prospect?.name, "port-taken");
  const ports = range.split(",").map(Number) as [number, number];
  using _low = listen(ports[0]);
  const narrow = await doctor(cluster);
  const facts = narrow.facts.host?.fullRanges;
  assert.deepEqual(facts?.map(({ needed, free }) => [needed, free]), [[2, 1]]);
  using _high = listen(ports[1]);
  const full = await doctor(cluster, second);
  assert.ok(namesOf(full).includes("port-range-full"));
  assert.equal(full.prospect?.name, "range-full");
  const { code, text } = await cluster.home.run(
    "jobmanager",
    "-h",
    "localhost",
    "-r",
    second.slice(10),
  );
  assert.equal(code, 1);
  assert.match(
    text,
    /Cannot start the RPC server on any port of high-availability.jobmanager.port/,
  );
});

Deno.test("doctor reports storage that is unreachable or belongs to another cluster", async () => {
  await using cluster = await quickCluster();
  const away = `high-availability.storageDir=webhdfs://127.0.0.1:${freePort()}/flink`;
  const unreachable = await doctor(cluster, "-D", away);
  assert.ok(namesOf(unreachable).includes("storage-unreachable"));
  assert.equal(unreachable.code, 1);

  const { findings } = await doctor(cluster, "-D", "high-availability.storageDir=hdfs:///flink");
  const { sentence, advice } = findings.find(({ name }) => name === "wrong-storage")!;
  assert.equal(sentence.match(/Cannot use/g)?.length, 1);
  assert.doesNotMatch(advice!, /mounted/);

  await using zk = await connect(cluster.server.address, { signal: testTimeout() });
  const { root } = stateLayout("/flink/cluster_one");
  await zk.createPath(parentPath(root));
  const identity = { stateId: "0".repeat(32), url: "file:///elsewhere" };
  await zk.create(root, encodeIdentity(identity));
  const wrong = await doctor(cluster);
  assert.equal(wrong.findings[0]?.name, "wrong-storage");
  const directory = `${cluster.home.homeDir}/state/cluster_one/state-${identity.stateId}`;
  await Deno.mkdir(directory, { recursive: true });
  await Deno.writeFile(`${directory}/marker`, encodeIdentity(identity));
  const right = await doctor(cluster);
  assert.deepEqual(namesOf(right), ["no-masters"]);
  // The test write left nothing behind.
  assert.deepEqual(await Array.fromAsync(Deno.readDir(directory), ({ name }) => name), ["marker"]);
});

Deno.test("doctor rejects invalid arguments, and diagnoses a master without high availability", async () => {
  const port = freePort();
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `rest.port: ${port}\nrest.address: localhost\n`,
    "conf/workers": "",
  });
  assert.equal((await home.run("doctor", "a:b:c")).code, 64);
  assert.equal((await home.run("doctor", "-D", "high-availability=nonsense")).code, 78);
  const nobody = await doctor({ home });
  assert.deepEqual([nobody.code, nobody.verdict.name], [69, "no-masters"]);
  const rpc = ["-D", `jobmanager.rpc.port=${freePort()}`];
  const master = home.start("jobmanager", ...rpc);
  await master.waitForLine("leader address published");
  const well = await doctor({ home }, `localhost:${port}`);
  assert.deepEqual([well.code, namesOf(well), well.prospect?.name], [0, ["well"], "leads"]);
});

Deno.test("doctor notes what the client of the storage works around", async () => {
  await using s3 = S3Server.start({ region: "eu-central-1" });
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability.storageDir: s3://${s3.bucket}/flink
rest.port: ${freePort()}
s3.endpoint: ${s3.endpoint}
s3.endpoint.region: us-east-1
s3.path.style.access: true
s3.access-key: ${ACCESS_KEY}
s3.secret-key: ${SECRET_KEY}
high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:${freePort()}
`,
    "conf/masters": `localhost:${freePort()}\n`,
  });
  const { text } = await home.run("doctor");
  assert.match(text, /^note: storage: bucket is in another region .*region=eu-central-1$/m);
});
