import assert from "node:assert/strict";
import type { ZooKeeper } from "#zookeeper";
import { readCandidates } from "../../../src/election/candidates.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { candidatePrefix } from "../../../src/election/latch_order.ts";
import { encodeRequest } from "../../../src/election/switchover/documents.ts";
import { termPathOf } from "../../../src/election/term_record.ts";
import { fullTest } from "../../support/full_run.ts";
import { freePort } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { MasterdHome, PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { LocalCluster } from "../../support/daemons/local_cluster.ts";

const NAMESPACE = "/flink/cluster_one";
const LATCH = `${NAMESPACE}/leader/latch`;
const REQUEST = `${NAMESPACE}/masterd/switchover/request`;
/** The session of a frozen master must outlast the start of a command on a busy machine. */
const MASTER_SESSION_MS = 120_000;

/** Three masters are configured. The first one leads, the others wait in order. */
async function startCluster({ masters = 3, conf = "" } = {}): Promise<LocalCluster> {
  const cluster = await LocalCluster.create({
    server: { maxSessionTimeoutMs: MASTER_SESSION_MS },
    conf: `masterd.zookeeper.tick-time: 500 ms\n${conf}`,
    sessionTimeout: "4 s",
    masterCount: 3,
  });
  await using zk = await cluster.connect();
  for (const port of cluster.ports.slice(0, masters)) await join(cluster, zk, port);
  return cluster;
}

/** Starts a master and waits until it is registered, and leads if it is the first. */
async function join(
  cluster: LocalCluster,
  zk: ZooKeeper,
  port: number,
  ...words: string[]
): Promise<void> {
  const session = `high-availability.zookeeper.client.session-timeout=${MASTER_SESSION_MS}`;
  const master = cluster.master(port, "-D", session, ...words);
  const count = cluster.masters.size;
  if (count === 1) await master.waitForLine(PUBLISHED);
  await until(
    () => zk.exists(`${NAMESPACE}/masterd/masters`),
    (stat) => stat?.numChildren === count,
  );
  await until(() => zk.exists(LATCH), (stat) => stat !== undefined && stat.numChildren >= count);
}

async function queued(zk: ZooKeeper, count: number): Promise<void> {
  await until(() => zk.exists(LATCH), (stat) => stat?.numChildren === count);
}

/** Deletes what an eviction would. Without the record of the term, the next leader does not wait for the lease. */
async function evictLeader(zk: ZooKeeper): Promise<void> {
  const layout = electionLayout(NAMESPACE);
  const [leader] = await readCandidates(zk, layout, {
    signal: AbortSignal.timeout(MASTER_SESSION_MS),
  });
  const latch = `${LATCH}/${leader!.name}`;
  const paths = [layout.connectionInfo, layout.details, termPathOf(layout, latch), latch];
  await zk.multi(paths.map((path) => ({ kind: "delete", path })));
}

function switchover({ home }: LocalCluster, ...args: string[]) {
  return home.start("switchover", ...args).output();
}

Deno.test("masterd switchover makes the named master the leader and prints the duration", async () => {
  await using cluster = await startCluster();
  await using zk = await cluster.connect();
  const [first, second, third] = cluster.names;
  const { code, out, errors } = await switchover(cluster, "--to", third!);
  assert.equal(code, 0, errors.join("\n"));
  assert.deepEqual(errors, [`switching over from ${first} to ${third}`]);
  const line = new RegExp(
    `^switched over from ${first} \\(epoch (\\d+)\\) to ${third} \\(epoch (\\d+)\\): ` +
      "gap [\\d.]+ ms, total [\\d.]+ ms$",
  );
  const [, oldEpoch, newEpoch] = line.exec(out.join("\n")) ?? assert.fail(out.join("\n"));
  assert.ok(BigInt(newEpoch!) > BigInt(oldEpoch!));
  assert.equal((await cluster.home.run("leader")).text, `http://${third}`);
  const leader = cluster.masters.get(cluster.ports[0])!;
  assert.match(leader.text, /releasing leadership on request.*switchover to localhost/);
  assert.match(leader.text, /leadership released/);
  await queued(zk, 3);
  assert.equal(await zk.exists(REQUEST), undefined);

  const again = await switchover(cluster, "--to", third!);
  assert.deepEqual(again, {
    code: 0,
    out: [`${third} (epoch ${newEpoch}) is already the leader`],
    errors: [],
  });
  const json = await switchover(cluster, "--to", second, "--json");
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

fullTest(
  "masterd switchover suggests the nearest name after a typo and lists the standbys, exit code 1",
  async () => {
    await using cluster = await startCluster();
    const [, second, third] = cluster.names;
    const { code, errors } = await switchover(cluster, "--to", `locahost:${cluster.ports[1]}`);
    assert.equal(code, 1);
    assert.deepEqual(errors, [
      `masterd: locahost:${cluster.ports[1]} is not a standby: did you mean ${second}? ` +
      `(standbys: ${second}, ${third})`,
    ]);
    const { code: jsonCode, out } = await switchover(cluster, "--to", "elsewhere:1", "--json");
    assert.equal(jsonCode, 1);
    assert.equal(JSON.parse(out.join("\n")).outcome, "refused");
  },
);

Deno.test("masterd switchover fails without a leader, without a standby and during another switchover", async () => {
  await using cluster = await startCluster({ masters: 0 });
  await using zk = await cluster.connect();
  const refusal = async (message: string, ...args: string[]) =>
    assert.deepEqual(await switchover(cluster, ...args), {
      code: 1,
      out: [],
      errors: [`masterd: ${message}`],
    });
  await refusal(
    "No leader is known. If the command has failed on all masters, fix it and run `masterd program start`",
  );
  await join(cluster, zk, cluster.ports[0]);
  await refusal("No other master takes part in the election");
  await join(cluster, zk, cluster.ports[1]);
  const target = { participant: "localhost:1", latchName: "none" };
  const request = { id: "x", target, from: "localhost:2", timeoutMs: 60_000 };
  await zk.createPath(`${NAMESPACE}/masterd/switchover`);
  await zk.create(REQUEST, encodeRequest(request), { mode: "ephemeral" });
  const { code, errors } = await switchover(cluster);
  assert.equal(code, 1);
  assert.equal(errors.at(-1), "masterd: Another switchover is in progress, to localhost:1");
});

fullTest(
  "masterd switchover does not ask a candidate other than masterd to step aside",
  async () => {
    await using cluster = await startCluster({ masters: 1 });
    await using zk = await cluster.connect();
    const path = `${NAMESPACE}/leader/latch/${candidatePrefix(crypto.randomUUID())}`;
    await zk.create(path, new TextEncoder().encode("curator"), { mode: "ephemeralSequential" });
    await queued(zk, 2);
    await join(cluster, zk, cluster.ports[1]);
    await queued(zk, 3);
    const { code, errors } = await switchover(cluster);
    assert.equal(code, 1);
    assert.deepEqual(errors, [
      `masterd: curator is before localhost:${cluster.ports[1]} in the queue, ` +
      "and is not masterd: it cannot give up its place",
    ]);
  },
);

fullTest("masterd switchover to a frozen master changes nothing, exit code 75", async () => {
  await using cluster = await startCluster();
  const [first, second] = cluster.names;
  cluster.masters.get(cluster.ports[1])!.signal("SIGSTOP");
  const { code, errors } = await switchover(cluster, "--to", second, "--timeout", "0.5");
  assert.equal(code, 75);
  assert.match(
    errors.at(-1)!,
    new RegExp(
      `^masterd: ${second} was not ready within 0.5 s; ` +
        `${first} \\(epoch \\d+\\) is still the leader$`,
    ),
  );
  assert.doesNotMatch(
    cluster.masters.get(cluster.ports[0])!.text,
    /releasing leadership on request/,
  );
});

fullTest(
  "masterd switchover reports no gap if the leader fails instead of handing over",
  async () => {
    await using cluster = await startCluster({ masters: 2 });
    await using zk = await cluster.connect();
    const [first] = cluster.names;
    await until(
      () => zk.exists(`${NAMESPACE}/masterd/history`),
      (stat) => Boolean(stat?.dataLength),
    );
    cluster.masters.get(cluster.ports[0])!.signal("SIGSTOP");
    const output = switchover(cluster, "--json");
    await until(() => zk.exists(`${NAMESPACE}/masterd/switchover/ready`), Boolean);
    await evictLeader(zk);
    const { outcome, gapMs, message } = JSON.parse((await output).out.join("\n"));
    assert.deepEqual([outcome, gapMs], ["switched", undefined]);
    assert.match(message, new RegExp(`gap not measured, .*; warning: ${first} did not confirm`));
  },
);

Deno.test("masterd switchover rolls back when the new leader's command is not ready in time", async () => {
  await using cluster = await startCluster({
    masters: 1,
    conf: `masterd.jobmanager.command: ["sleep", "1000"]\n`,
  });
  await using zk = await cluster.connect();
  const [first, second] = cluster.names;
  const ready = `masterd.jobmanager.ready=localhost:${freePort()}`;
  await join(cluster, zk, cluster.ports[1], "-D", ready);
  // The timeout applies only to a target that is elected while the request is valid.
  const { code, errors } = await switchover(cluster, "--timeout", "8");
  assert.equal(code, 75);
  const epoch = String.raw`\(epoch \d+\)`;
  assert.match(
    errors.at(-1)!,
    new RegExp(`^masterd: ${second} .*; rolled back: ${first} ${epoch} leads$`),
  );
  assert.match(
    cluster.masters.get(cluster.ports[1])!.text,
    /not completed in time, releasing leadership/,
  );
  const { text } = await cluster.home.run("leader");
  assert.equal(text, `http://${first}`);
  const remark = new RegExp(`^${first} .* switchover +the switchover to ${second} failed$`, "m");
  for (const view of ["history", "status"]) {
    await until(() => cluster.home.run(view), ({ text }) => remark.test(text));
  }
  const [newest, previous] = JSON.parse((await cluster.home.run("history", "--json")).text);
  assert.deepEqual([newest.cause, newest.failedTarget], ["switchover", second]);
  assert.equal(previous.failedTarget, undefined);
});

fullTest("masterd switchover deletes its request when it is interrupted", async () => {
  await using cluster = await startCluster();
  await using zk = await cluster.connect();
  const [, second] = cluster.names;
  cluster.masters.get(cluster.ports[1])!.signal("SIGSTOP");
  const command = cluster.home.start("switchover", second);
  await until(() => zk.exists(REQUEST), (stat) => stat !== undefined);
  command.signal("SIGINT");
  assert.equal((await command.ends()).code, 130);
  assert.match(command.text, /interrupted: cancelling the switchover/);
  assert.equal(await zk.exists(REQUEST), undefined);
});

fullTest("masterd switchover leaves no request behind when it is killed", async () => {
  await using cluster = await startCluster();
  await using zk = await cluster.connect();
  const [, second] = cluster.names;
  cluster.masters.get(cluster.ports[1])!.signal("SIGSTOP");
  const command = cluster.home.start("switchover", "--to", second);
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
