import assert from "node:assert/strict";
import { LatestValue } from "../../../../src/base/async/latest_value.ts";
import { ClusterFeed } from "../../../../src/master/cluster_feed/cluster_feed.ts";
import type { CollectSurvey } from "../../../../src/master/cluster_feed/survey_poll.ts";
import { aborted } from "../../../../src/base/async/abortable.ts";
import { diagnose } from "../../../../src/diagnosis/rules/diagnosis.ts";
import { Viewers } from "../../../../src/master/cluster_feed/viewers.ts";
import type { ConnectionState } from "../../../../src/coordination/services.ts";
import { Journal } from "../../../../src/master/journal/journal.ts";
import type { Candidates } from "../../../../src/diagnosis/collect/election_reader.ts";
import type { LeaderInformation } from "../../../../src/election/leadership.ts";
import type { ClusterSnapshot } from "../../../../src/diagnosis/snapshot.ts";
import type { Pause } from "../../../../src/election/pause.ts";
import type { ClusterDocument } from "../../../../src/api/cluster_document.ts";
import { EventHub } from "../../../../src/api/events_hub.ts";
import type { NodeStatus } from "../../../../src/api/status.ts";
import { until } from "../../../support/until.ts";
import { request } from "../../../support/http/requests.ts";
import { recordedLog } from "../../../support/recorded_log.ts";
import { cluster } from "../../../support/examples/snapshots.ts";
import { CANDIDATES, LEADER, leading, standby } from "../../../support/examples/master_view.ts";
import { runInBackground } from "../../../support/background.ts";

type Collect = CollectSurvey | undefined;

const CONNECTED = {
  kind: "connected",
  server: "z:2181",
  sessionId: "0x1",
  sessionTimeoutMs: 4000,
} as const;

/** A ClusterFeed with its input, and a reader of its stream. */
function start(own: NodeStatus = leading(), survey?: ClusterSnapshot) {
  const node = { status: own, workersCount: 1, surveys: 0, collect: undefined as Collect };
  const journal = new Journal({ boot: "b" });
  const hub: EventHub = new EventHub({ journal, onOpen: () => view.streamOpened() });
  const viewers = new Viewers({ streams: () => hub.size, lastsMs: 60_000 });
  const candidates = new LatestValue<Candidates | undefined>(CANDIDATES);
  const log = recordedLog();
  const view: ClusterFeed = new ClusterFeed({
    own: () => node,
    collect: (election, options) => {
      node.surveys++;
      return node.collect?.(election, options) ??
        Promise.resolve(survey ?? cluster({ election, masters: [] }));
    },
    acceptsSwitchovers: false,
    candidates,
    pause: new LatestValue<Pause | undefined>(undefined),
    hub,
    viewers,
    logger: log.logger,
  });
  const leader = new LatestValue<LeaderInformation | undefined>(LEADER);
  const connection = new LatestValue<ConnectionState>({ kind: "none" });
  const following = runInBackground((signal) => view.follow({ leader, connection }, signal));
  const connect = async (state: ConnectionState): Promise<void> => {
    node.status = { ...node.status, connection: state };
    connection.set(state);
    await new Promise((resolve) => setTimeout(resolve, 0));
  };
  return { node, hub, view, viewers, candidates, connect, ...following };
}

/** Reads a stream, and records its documents and their times. */
function readDocuments({ hub }: { hub: EventHub }) {
  const documents: (ClusterDocument & { atMs: number })[] = [];
  const leases: unknown[] = [];
  const reading = (async () => {
    let rest = "";
    const decoder = new TextDecoder();
    for await (const bytes of hub.open(request("GET", "/api/v1/events")).body!) {
      const events = (rest + decoder.decode(bytes, { stream: true })).split("\n\n");
      rest = events.pop()!;
      for (const event of events) {
        const [, name, data] = /^event: (\w+)\ndata: (.*)$/m.exec(event) ?? [];
        if (name === "lease") leases.push(JSON.parse(data!));
        if (name !== "cluster") continue;
        documents.push({ ...JSON.parse(data!), atMs: performance.now() });
      }
    }
  })();
  return { documents, leases, reading };
}

Deno.test("ClusterFeed returns the last known document, even before and after it runs", async () => {
  const started = start();
  assert.equal((await started.view.document()).leader?.port, 8081);
  await started[Symbol.asyncDispose]();
  assert.equal((await started.view.document()).leader?.port, 8081);
});

Deno.test("ClusterFeed sends a new stream the document and the lease immediately, and then changes", async () => {
  await using started = start();
  const { documents, leases } = readDocuments(started);
  await until(() => documents.length, (length) => length === 1, { intervalMs: 1 });
  await until(() => leases, ([lease]) => lease !== undefined, { intervalMs: 1 });
  assert.deepEqual(leases[0], { leftMs: 2500, lengthMs: 4000 });
  for (let change = 1; change <= 30; change++) {
    started.node.status = leading({ command: { kind: "running", restarts: change } });
    started.view.changed();
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  await until(() => documents.at(-1)!.command!.restarts, (restarts) => restarts === 30);
  // At most four per second, in addition to the first one.
  const maxCount = 2 + (performance.now() - documents[0]!.atMs) / 250;
  assert.ok(documents.length <= maxCount, `${documents.length} of ${maxCount}`);
});

Deno.test("ClusterFeed reports a new leader immediately", async () => {
  await using started = start();
  const { documents } = readDocuments(started);
  await until(() => documents.length, (length) => length === 1, { intervalMs: 1 });
  // While the clock stands still, the pause between two documents never ends.
  const [{ now }, stoppedAt] = [performance, performance.now()];
  performance.now = () => stoppedAt;
  try {
    for (const status of [standby({ leader: null }), leading()]) {
      const seen = documents.length;
      started.node.status = status;
      started.view.changed();
      await until(() => documents.length, (length) => length > seen, { intervalMs: 1 });
    }
  } finally {
    performance.now = now;
  }
});

Deno.test("ClusterFeed sends nothing while only time passes", async () => {
  const own = leading({ workers: [] });
  await using started = start(own);
  const { documents, leases } = readDocuments(started);
  await until(() => leases.length, (length) => length >= 3);
  assert.equal(documents.length, 1);
});

Deno.test("ClusterFeed sends a later stream the current time, and the others nothing", async () => {
  await using started = start(leading({ workers: [] }));
  const first = readDocuments(started);
  await until(() => first.leases.length, (length) => length >= 2);
  const openedAt = Date.now();
  const second = readDocuments(started);
  await until(() => second.leases.length, (length) => length >= 2);
  assert.ok(Date.parse(second.documents[0]!.now) >= openedAt);
  assert.equal(first.documents.length, 1);
});

Deno.test("ClusterFeed sends the last document before it closes its streams", async () => {
  const started = start();
  const { documents, reading } = readDocuments(started);
  await until(() => documents.length, (length) => length === 1, { intervalMs: 1 });
  started.node.status = standby({ role: "stopping" });
  await started[Symbol.asyncDispose]();
  await reading;
  const { masters, leader, verdict } = documents.at(-1)!;
  assert.equal(masters.find(({ isSelf }) => isSelf)!.role, "stopping");
  assert.equal(leader?.port, 8081, "the leader continues");
  assert.match(verdict.sentence, /^b:8082 is stopping, and no longer observes the cluster$/);
});

Deno.test("ClusterFeed answers frequent scrapes from one survey, unless something has changed", async () => {
  await using started = start(leading(), cluster());
  const { node, view, viewers } = started;
  const scrape = async (): Promise<void> => {
    await view.findings();
    await until(() => viewers.wanted.value, (isWanted) => !isWanted, { intervalMs: 1 });
    await new Promise((resolve) => setTimeout(resolve));
  };
  const since = performance.now();
  for (let count = 0; count < 10; count++) await scrape();
  const { surveys } = node;
  assert.ok(surveys <= 1 + (performance.now() - since) / 2000, `${surveys} surveys`);
  view.changed();
  await scrape();
  assert.ok(node.surveys > surveys);
});

for (const kind of ["unreachable", "seen"] as const) {
  Deno.test(`ClusterFeed uses no survey from an earlier time at which ZooKeeper was ${kind}`, async () => {
    await using started = start();
    const { node, view, candidates, connect } = started;
    const lose = (lastZxid: string) => connect({ kind: "suspended", sessionId: "0x1", lastZxid });
    const regain = async (): Promise<void> => {
      await connect(CONNECTED);
      candidates.set({ ...CANDIDATES });
    };
    const state = { kind: "serving", mode: "leader", zxid: "0x10" } as const;
    node.collect = (election) =>
      Promise.resolve(cluster({ election, masters: [], servers: [{ name: "z:2181", state }] }));
    await regain();
    if (kind === "unreachable") await lose("0x10");
    await until(() => view.snapshot()?.servers, Boolean);

    // As if a silent host delayed the next survey.
    node.collect = (_, { signal }) => aborted(signal).then(() => Promise.reject(signal.reason));
    if (kind === "unreachable") await regain();
    await lose("0x20");
    if (kind === "seen") await regain();
    const snapshot = view.snapshot()!;
    assert.deepEqual([snapshot.election.kind, snapshot.servers], [kind, undefined]);
    assert.ok(!diagnose(snapshot).some(({ name }) => name === "zookeeper-lost-data"));
  });
}

Deno.test("ClusterFeed does not compare a new session with the queue that an earlier one has read", async () => {
  await using started = start();
  const { view, candidates, connect } = started;
  await connect(CONNECTED);
  await until(() => view.snapshot(), Boolean);
  await connect({ kind: "connecting" });
  await connect({ ...CONNECTED, sessionId: "0x3" });
  assert.equal(view.snapshot()!.election.kind, "unreachable");
  candidates.set({ ...CANDIDATES });
  assert.equal(view.snapshot()!.election.kind, "seen");
});
