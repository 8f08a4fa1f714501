import assert from "node:assert/strict";
import type { ZooKeeper } from "zookeeper";
import { candidatePrefix } from "../../../src/election/latch_order.ts";
import { encodeRequest } from "../../../src/election/switchover/documents.ts";
import { freePort, freePorts } from "../../support/ports.ts";
import type { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";
import { clusterConf, MasterdHome, PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { LocalCluster } from "../../support/daemons/local_cluster.ts";

const NAMESPACE = "/flink/cluster_one";
const REQUEST = `${NAMESPACE}/masterd/switchover/request`;
/** The session of a frozen master must outlast the start of a command on a busy machine. */
const MASTER_SESSION_MS = 120_000;

/** A ZooKeeper server and three masters: the first one leads, the others wait in order. */
class Cluster extends LocalCluster<ZooKeeperServer, readonly number[]> {
  readonly masters: TestProcess[] = [];

  static async create(options: { masters?: number; conf?: string } = {}): Promise<Cluster> {
    const { masters = 3, conf = "" } = options;
    const server = await ZooKeeperServer.start({
      kind: quickKind,
      maxSessionTimeoutMs: MASTER_SESSION_MS,
    });
    const ports = freePorts(3);
    const settings = `masterd.zookeeper.tick-time: 500 ms\n${conf}`;
    const home = await MasterdHome.create({
      "conf/flink-conf.yaml": clusterConf(server.address, "4 s", settings),
      "conf/masters": ports.map((port) => `localhost:${port}\n`).join(""),
    });
    const cluster = new Cluster(server, home, ports);
    await using zk = await cluster.connect();
    for (const port of ports.slice(0, masters)) await cluster.start(zk, port);
    return cluster;
  }

  /** Starts a master and waits until it is registered, and leads if it is the first. */
  async start(zk: ZooKeeper, port: number, ...words: string[]): Promise<void> {
    const session = `high-availability.zookeeper.client.session-timeout=${MASTER_SESSION_MS}`;
    this.masters.push(this.master(port, "-D", session, ...words));
    const count = this.masters.length;
    if (count === 1) await this.masters[0]!.waitForLine(PUBLISHED);
    const known = `${NAMESPACE}/masterd/masters`;
    await until(() => zk.exists(known), (stat) => stat?.numChildren === count);
    const latch = `${NAMESPACE}/leader/latch`;
    await until(() => zk.exists(latch), (stat) => stat !== undefined && stat.numChildren >= count);
  }

  async queued(zk: ZooKeeper, count: number): Promise<void> {
    const latch = `${NAMESPACE}/leader/latch`;
    await until(() => zk.exists(latch), (stat) => stat?.numChildren === count);
  }

  /** Runs the command and returns stdout and stderr separately. */
  switchover(...args: string[]) {
    return this.home.start("switchover", ...args).output();
  }
}

Deno.test("masterd switchover makes the named master the leader and prints the duration", async () => {
  await using cluster = await Cluster.create();
  await using zk = await cluster.connect();
  const [first, second, third] = cluster.ports.map((port) => `localhost:${port}`);
  const { code, out, errors } = await cluster.switchover("--to", third!);
  assert.equal(code, 0, errors.join("\n"));
  assert.deepEqual(errors, [`switching over from ${first} to ${third}`]);
  const line = new RegExp(
    `^switched over from ${first} \\(epoch (\\d+)\\) to ${third} \\(epoch (\\d+)\\): ` +
      "gap [\\d.]+ ms, total [\\d.]+ ms$",
  );
  const [, oldEpoch, newEpoch] = line.exec(out.join("\n")) ?? assert.fail(out.join("\n"));
  assert.ok(BigInt(newEpoch!) > BigInt(oldEpoch!));
  assert.equal((await cluster.home.run("leader")).text, `http://${third}`);
  const [leader] = cluster.masters as [TestProcess];
  assert.match(leader.text, /releasing leadership on request.*switchover to localhost/);
  assert.match(leader.text, /leadership released/);
  await cluster.queued(zk, 3);
  assert.equal(await zk.exists(REQUEST), undefined);

  const again = await cluster.switchover("--to", third!);
  assert.deepEqual(again, {
    code: 0,
    out: [`${third} (epoch ${newEpoch}) is already the leader`],
    errors: [],
  });
  const json = await cluster.switchover("--to", second!, "--json");
  const document = JSON.parse(json.out.join("\n"));
  assert.equal(document.outcome, "switched");
  assert.deepEqual(document.from, {
    ...document.from,
    address: `http://${third}`,
    epoch: newEpoch,
  });
  assert.equal(document.leader.address, `http://${second}`);
  assert.equal(typeof document.gapMs, "number");
  assert.equal(typeof document.totalMs, "number");
});

Deno.test("masterd switchover suggests the nearest name after a typo and lists the standbys, exit code 1", async () => {
  await using cluster = await Cluster.create();
  const [, second, third] = cluster.ports.map((port) => `localhost:${port}`);
  const { code, errors } = await cluster.switchover("--to", `locahost:${cluster.ports[1]}`);
  assert.equal(code, 1);
  assert.deepEqual(errors, [
    `masterd: locahost:${cluster.ports[1]} is not a standby: did you mean ${second}? ` +
    `(standbys: ${second}, ${third})`,
  ]);
  const { code: jsonCode, out } = await cluster.switchover("--to", "elsewhere:1", "--json");
  assert.equal(jsonCode, 1);
  assert.equal(JSON.parse(out.join("\n")).outcome, "refused");
});

Deno.test("masterd switchover fails without a leader, without a standby and during another switchover", async () => {
  await using cluster = await Cluster.create({ masters: 0 });
  await using zk = await cluster.connect();
  const refusal = async (message: string, ...args: string[]) =>
    assert.deepEqual(await cluster.switchover(...args), {
      code: 1,
      out: [],
      errors: [`masterd: ${message}`],
    });
  await refusal("No leader is known");
  await cluster.start(zk, cluster.ports[0]!);
  await refusal("No other master takes part in the election");
  await cluster.start(zk, cluster.ports[1]!);
  const target = { participant: "localhost:1", latchName: "none" };
  const request = { id: "x", target, from: "localhost:2", timeoutMs: 60_000 };
  await zk.createPath(`${NAMESPACE}/masterd/switchover`);
  await zk.create(REQUEST, encodeRequest(request), { mode: "ephemeral" });
  const { code, errors } = await cluster.switchover();
  assert.equal(code, 1);
  assert.equal(errors.at(-1), "masterd: Another switchover is in progress, to localhost:1");
});

Deno.test("masterd switchover does not ask a candidate other than masterd to step aside", async () => {
  await using cluster = await Cluster.create({ masters: 1 });
  await using zk = await cluster.connect();
  const path = `${NAMESPACE}/leader/latch/${candidatePrefix(crypto.randomUUID())}`;
  await zk.create(path, new TextEncoder().encode("curator"), { mode: "ephemeralSequential" });
  await cluster.queued(zk, 2);
  await cluster.start(zk, cluster.ports[1]!);
  await cluster.queued(zk, 3);
  const { code, errors } = await cluster.switchover();
  assert.equal(code, 1);
  assert.deepEqual(errors, [
    `masterd: curator is before localhost:${cluster.ports[1]} in the queue, ` +
    "and is not masterd: it cannot give up its place",
  ]);
});

Deno.test("masterd switchover to a frozen master changes nothing, exit code 75", async () => {
  await using cluster = await Cluster.create();
  const [first, second] = cluster.ports.map((port) => `localhost:${port}`);
  cluster.masters[1]!.signal("SIGSTOP");
  const { code, errors } = await cluster.switchover("--to", second!, "--timeout", "0.5");
  assert.equal(code, 75);
  assert.match(
    errors.at(-1)!,
    new RegExp(
      `^masterd: ${second} was not ready within 0.5 s; ` +
        `${first} \\(epoch \\d+\\) is still the leader$`,
    ),
  );
  assert.doesNotMatch(cluster.masters[0]!.text, /releasing leadership on request/);
});

Deno.test("masterd switchover rolls back when the new leader's command is not ready in time", async () => {
  await using cluster = await Cluster.create({
    masters: 1,
    conf: `masterd.jobmanager.command: ["sleep", "1000"]\n`,
  });
  await using zk = await cluster.connect();
  const [first, second] = cluster.ports.map((port) => `localhost:${port}`);
  const ready = `masterd.jobmanager.ready=localhost:${freePort()}`;
  await cluster.start(zk, cluster.ports[1]!, "-D", ready);
  const { code, errors } = await cluster.switchover("--timeout", "1");
  assert.equal(code, 75);
  const epoch = String.raw`\(epoch \d+\)`;
  assert.match(
    errors.at(-1)!,
    new RegExp(`^masterd: ${second} .*; rolled back: ${first} ${epoch} leads$`),
  );
  assert.match(cluster.masters[1]!.text, /not completed in time, releasing leadership/);
  const { text } = await cluster.home.run("leader");
  assert.equal(text, `http://${first}`);
});

Deno.test("masterd switchover deletes its request when it is interrupted", async () => {
  await using cluster = await Cluster.create();
  await using zk = await cluster.connect();
  const [, second] = cluster.ports.map((port) => `localhost:${port}`);
  cluster.masters[1]!.signal("SIGSTOP");
  const command = cluster.home.start("switchover", second!);
  await until(() => zk.exists(REQUEST), (stat) => stat !== undefined);
  command.signal("SIGINT");
  assert.equal((await command.ends()).code, 130);
  assert.match(command.text, /interrupted: cancelling the switchover/);
  assert.equal(await zk.exists(REQUEST), undefined);
});

Deno.test("masterd switchover leaves no request behind when it is killed", async () => {
  await using cluster = await Cluster.create();
  await using zk = await cluster.connect();
  const [, second] = cluster.ports.map((port) => `localhost:${port}`);
  cluster.masters[1]!.signal("SIGSTOP");
  const command = cluster.home.start("switchover", "--to", second!);
  await until(() => zk.exists(REQUEST), (stat) => stat !== undefined);
  await command.kill();
  await until(() => zk.exists(REQUEST), (stat) => stat === undefined);
  assert.equal((await cluster.home.run("leader")).text, `http://localhost:${cluster.ports[0]}`);
});

Deno.test("masterd switchover rejects invalid arguments, exit code 64", async () => {
  const port = freePort();
  await using home = await MasterdHome.create({ "conf/flink-conf.yaml": "", "conf/masters": "" });
  for (const words of [["--to", "a:b:c"], ["--timeout", "0"], ["--timeout", "601"]]) {
    const { code, text } = await home.run("switchover", ...words);
    assert.equal(code, 64, text);
    assert.match(text, new RegExp(`^masterd: ${words[0]}`));
  }
  const { code, text } = await home.run("switchover", "--to", `localhost:${port}`);
  assert.equal(code, 1);
  assert.match(text, /A switchover requires high-availability: zookeeper/);
});
