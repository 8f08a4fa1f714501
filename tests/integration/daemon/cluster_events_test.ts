import assert from "node:assert/strict";
import { connect, ZooKeeper } from "#zookeeper";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import { call } from "../../../src/api/client/call.ts";
import type { NodeStatus } from "../../../src/api/status.ts";
import { SHORT_SESSION_MS } from "../../support/daemons/local_cluster.ts";
import { EventReader } from "../../support/event_reader.ts";
import { fullTest } from "../../support/full_run.ts";
import { samples, untilHeartbeats } from "../../support/prometheus_text.ts";
import { until } from "../../support/until.ts";
import { workerCluster } from "../../support/daemons/status.ts";
import { PUBLISHED } from "../../support/daemons/masterd_home.ts";

const CONF = "masterd.zookeeper.tick-time: 500 ms\n";
/** Of LocalCluster. */

const HISTORY = "/flink/cluster_one/masterd/history";
const BOUND = (line: string) => line.includes("master bound");
const signal = new AbortController().signal;

async function documentOf(port: number): Promise<ClusterDocument> {
  const url = `http://localhost:${port}/api/v1/cluster`;
  const { status, body } = await call(url, { method: "GET", signal });
  assert.equal(status, 200);
  return body as ClusterDocument;
}

/** Waits until the cluster document of a master satisfies the condition. */
function untilDocument(port: number, holds: (document: ClusterDocument) => boolean) {
  return until(() => documentOf(port), holds);
}

/** Removes fields that differ between masters. */
function shared({ answeredBy: _, now: _now, lease: _lease, masters, ...rest }: ClusterDocument) {
  const same = masters.map(({ isSelf: _, connection: _connection, ...master }) => master);
  return { ...rest, masters: same };
}

/** Waits until both masters report the same cluster. */
async function sameOnBoth(ports: readonly number[]): Promise<void> {
  const both = () => Promise.all(ports.map(documentOf)) as Promise<ClusterDocument[]>;
  const texts = (documents: ClusterDocument[]) =>
    documents.map((one) => JSON.stringify(shared(one)));
  const isSame = (documents: ClusterDocument[]) =>
    new Set(texts(documents)).size === 1 && documents[0]!.masters.length === 2 &&
    documents[0]!.masters.every(({ place }) => place !== null);
  await until(both, isSame);
}

const causes = ({ history }: ClusterDocument) => history.map(({ cause }) => cause);

/** Starts two masters and waits until both know that the first one leads. */
async function start(conf = CONF) {
  const cluster = await workerCluster({ sessionTimeout: `${SHORT_SESSION_MS} ms`, conf });
  const [first, second] = cluster.ports;
  const leader = await cluster.leader(first);
  const standby = cluster.master(second);
  await standby.waitForLine(BOUND);
  await untilDocument(second, ({ history }) => history.length === 1);
  await sameOnBoth(cluster.ports);
  await untilHeartbeats(first, second);
  return { cluster, leader, standby, first, second };
}

fullTest(
  "the history contains the whole outage if the session of a frozen leader must expire",
  async () => {
    const { cluster, leader, second } = await start();
    await using _ = cluster;
    leader.signal("SIGSTOP");
    const { history: [newest] } = await untilDocument(
      second,
      ({ history }) => history.length === 2,
    );
    assert.equal(newest!.cause, "expired");
    assert.ok(newest!.gapMs! > SHORT_SESSION_MS / 2, String(newest!.gapMs));
    const metrics = samples(await (await fetch(`http://localhost:${second}/metrics`)).text());
    const measuredS = metrics.get("masterd_failover_duration_seconds_sum")!;
    assert.ok(measuredS * 1000 > SHORT_SESSION_MS / 2, String(measuredS));
  },
);

fullTest(
  "the history has a bound, instead of a short gap, after a power failure of all hosts",
  async () => {
    await using cluster = await workerCluster({
      sessionTimeout: `${SHORT_SESSION_MS} ms`,
      conf: CONF,
    });
    const [first, second] = cluster.ports;
    const leader = await cluster.leader(first);
    await untilDocument(first, ({ history }) => history.length === 1);
    leader.signal("SIGSTOP");
    await cluster.server.kill();
    const failedAt = Date.now();
    await leader.kill();
    await cluster.master(second).waitForLine(BOUND);
    // The session of the dead leader gets its whole timeout again.
    await cluster.server.restart();
    const { history } = await untilDocument(second, ({ history }) => history.length === 2);
    assert.deepEqual([history[0]!.gapMs, history[1]!.endedAt], [null, null]);
    const servedAt = Date.parse(history[0]!.publishedAt) - history[0]!.maxGapMs!;
    assert.ok(servedAt >= Date.parse(history[1]!.publishedAt) && servedAt <= failedAt);
    const metrics = samples(await (await fetch(`http://localhost:${second}/metrics`)).text());
    assert.equal(metrics.get("masterd_failover_duration_seconds_count"), 0);
  },
);

Deno.test("an event stream of a standby reports a failover: first the leader, then the cluster", async () => {
  const startedAt = performance.now();
  const { cluster, leader, standby, first, second } = await start();
  await using _ = cluster;
  await using stream = EventReader.open(second);
  await stream.cluster(({ leader }) => leader?.port === first);
  await leader.kill();
  await stream.journal(`${cluster.names[1]} leads`);
  const from = stream.events.findIndex(({ data }) => data.includes(`${cluster.names[1]} leads`));
  await stream.cluster(({ leader }) => leader?.port === second, { from });
  const { document } = await stream.cluster(({ history }) => history.length === 2, { from });
  const [newest, before] = document.history;
  assert.deepEqual([newest!.cause, newest!.port, before!.cause], ["crashed", second, "first"]);
  // A slow failover counts from the last heartbeat. A master that sees both changes at once measures no gap.
  const { gapMs } = newest!;
  assert.ok(gapMs === null || gapMs > 0 && gapMs < performance.now() - startedAt, `${gapMs} ms`);
  assert.notEqual(before!.endedAt, null);
  assert.equal(document.leader!.since, newest!.publishedAt);

  // The stream sent the events when the master learned of them, in the same order.
  const messages = stream.events.filter(({ event }) => event === "journal")
    .map(({ data }) => JSON.parse(data).message);
  // Its own election and the published leader come from separate watches, and one read can skip the time without a leader.
  const among = (...wanted: string[]) => messages.filter((message) => wanted.includes(message));
  const [none, won, published] = [
    "no leader is known",
    "won leadership",
    `${cluster.names[1]} leads`,
  ] as const;
  assert.deepEqual(among(won, "leads"), [won, "leads"]);
  assert.deepEqual(among(won, published), [won, published]);
  assert.equal(among(none, published).at(-1), published);

  const again = cluster.master(first);
  await again.waitForLine(BOUND);
  await sameOnBoth(cluster.ports);
  assert.equal((await cluster.home.run("switchover")).code, 0);
  await stream.cluster((document) => causes(document)[0] === "switchover");
  await again.stop();
  await stream.cluster((document) => causes(document)[0] === "stopped");
  const { code, text } = await cluster.home.run("history", "--json");
  const listed = JSON.parse(text);
  assert.deepEqual([code, listed], [0, (await documentOf(second)).history]);
  assert.deepEqual(listed.map(({ cause }: { cause: string }) => cause), [
    ...["stopped", "switchover", "crashed", "first"],
  ]);
  assert.ok(listed.slice(0, 3).some(({ gapMs }: { gapMs: number }) => gapMs > 0));
  assert.ok(
    !standby.lines.some(({ text }) =>
      text.includes("could not write the leadership to the history")
    ),
  );

  const resumed = EventReader.open(second, { lastEventId: stream.ids[2] });
  await using _resumed = resumed;
  await until(() => resumed.ids.at(-1), (last) => last === stream.ids.at(-1));
  assert.deepEqual(resumed.ids, stream.ids.slice(3));
  await standby.stop();
  assert.equal(await stream.ended(), undefined);
});

fullTest("the history records expired sessions and failed commands as causes", async () => {
  const { cluster, first, second } = await start(`${CONF}masterd.jobmanager.stop-grace: 100 ms
masterd.jobmanager.command: ["sh", "-c", "while [ ! -e fails ]; do sleep 0.05; done; rm fails; exit 1"]
masterd.jobmanager.restart-attempts: 1
masterd.jobmanager.cool-down: 1 h
`);
  await using _ = cluster;
  const { body } = await call(`http://localhost:${first}/api/v1/status`, { method: "GET", signal });
  await cluster.server.expire(BigInt((body as NodeStatus).connection.sessionId!));
  await untilDocument(second, (document) => causes(document)[0] === "expired");
  await sameOnBoth(cluster.ports);
  await Deno.writeTextFile(`${cluster.home.homeDir}/fails`, "");
  const document = await untilDocument(
    first,
    (document) => causes(document)[0] === "command failed",
  );
  assert.deepEqual(causes(document), ["command failed", "expired", "first"]);
});

fullTest("an unreadable history is replaced, and one of another version is kept", async () => {
  await using cluster = await workerCluster({ conf: CONF });
  const [first, second] = cluster.ports;
  await using zk: ZooKeeper = await connect(cluster.server.address, { signal });
  await zk.createPath(HISTORY, { signal });
  await zk.setData(HISTORY, new Uint8Array(1_000_000).fill(123), { signal });
  const one = cluster.master(first);
  await one.waitForLine("the history is invalid and will be replaced");
  await untilDocument(first, (document) => causes(document).join() === "first");
  const other = new TextEncoder().encode('{"format":2}');
  await zk.setData(HISTORY, other, { signal });
  const next = cluster.master(second);
  await next.waitForLine(BOUND);
  await one.stop();
  await next.waitForLine(PUBLISHED);
  const isTold = (line: string) => line.includes("could not write the leadership to the history");
  await next.waitForLine(isTold);
  await untilDocument(
    second,
    ({ leader, history }) => leader?.port === second && history.length === 0,
  );
  assert.equal(next.lines.filter(({ text }) => isTold(text)).length, 1);
  assert.deepEqual((await zk.getData(HISTORY, { signal })).data, other);
  assert.equal((await cluster.home.run("history")).text, "masterd: there has been no leader yet");
});
