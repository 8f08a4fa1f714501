import assert from "node:assert/strict";
import {
  changeKey,
  clusterDocument,
  MAX_WORKERS,
} from "../../../src/diagnosis/cluster_document.ts";
import type { Candidates } from "../../../src/diagnosis/collect/election_reader.ts";
import { ownStatus } from "../../../src/diagnosis/collect/master_status.ts";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import type { ClusterSnapshot } from "../../../src/diagnosis/snapshot.ts";
import {
  candidate,
  cluster,
  master,
  reports,
  SERVER,
  silent,
  vacant,
} from "../../support/examples/snapshots.ts";
import { led } from "../../support/examples/past_leaderships.ts";
import {
  answered,
  CANDIDATES,
  documentOf,
  leading,
  leaseIn,
  registered,
  standby,
  viewOfLeader,
  viewOfStandby,
} from "../../support/examples/master_view.ts";

/** Removes the fields that may differ between masters. */
function shared({ answeredBy: _, masters, lease: _lease, ...rest }: ClusterDocument) {
  const same = masters.map(({ isSelf: _isSelf, connection: _connection, ...master }) => master);
  return { ...rest, masters: same };
}

Deno.test("clusterDocument() is the same on the leader and on a standby", () => {
  const onLeader = documentOf(viewOfLeader());
  const onStandby = documentOf(viewOfStandby());
  assert.deepEqual(shared(onStandby), shared(onLeader));
  assert.deepEqual(onStandby.answeredBy, { host: "b", port: 8082 });
  assert.deepEqual(onStandby.leader, {
    address: "http://a:8081",
    host: "a",
    port: 8081,
    epoch: "7",
    leaderSessionId: "session-a",
    since: "2026-01-01T00:00:00.000Z",
  });
  assert.deepEqual(
    onStandby.masters.map(({ host, role, place, isSelf }) => [
      ...[host, role, place, isSelf],
    ]),
    [["a", "leader", 0, false], ["b", "standby", 1, true]],
  );
  assert.deepEqual(onStandby.history, [{
    epoch: "7",
    host: "a",
    port: 8081,
    publishedAt: "2026-01-01T00:00:00.000Z",
    endedAt: null,
    gapMs: null,
    cause: "first",
  }]);
  assert.equal(onStandby.verdict.severity, "ok");
});

/** The response of the first release at `/api/v1/cluster`. */
const DOCUMENT =
  `{"clusterId":"/one","answeredBy":{"host":"b","port":8082},"now":"1970-01-01T00:00:00.000Z",
"leader":{"address":"http://a:8081","host":"a","port":8081,"epoch":"7","leaderSessionId":"session-a",
"since":"2026-01-01T00:00:00.000Z"},"masters":[{"host":"a","port":8081,"role":"leader","place":0,
"epoch":"7","isSelf":false,"isRegistered":true,"connection":"connected","pid":10,"version":"1.0.0",
"startedAt":"2026-01-01T00:00:00.000Z"},{"host":"b","port":8082,"role":"standby","place":1,"epoch":"9",
"isSelf":true,"isRegistered":true,"connection":"connected","pid":20,"version":"1.0.0",
"startedAt":"2026-01-01T00:00:00.000Z"}],"lease":{"leftMs":2400,"lengthMs":4000},"workers":[{
"workerId":"w1","host":"c","pid":30,"millisecondsSinceHeartbeat":5}],"workersCount":1,"state":{
"kind":"healthy","entries":3,"broken":[],"brokenCount":0},"command":{"kind":"running","restarts":0,
"isReady":true},"hasLeaderAnswered":true,"history":[{"epoch":"7","host":"a","port":8081,
"publishedAt":"2026-01-01T00:00:00.000Z","endedAt":null,"gapMs":null,"cause":"first"}],"paused":null,
"service":{"state":"up","master":"a:8081","addresses":[],"since":null,"sentence":"The service is up on a:8081"},
"verdict":{"name":"well","severity":"ok","sentence":"All is well: a:8081 (epoch 7) leads, and one standby can take over",
"advice":null},"switchover":false}`;

Deno.test("clusterDocument() keeps the fields and values of the first release", () => {
  const survey = { masters: [], servers: [SERVER] };
  const { failover: _added, findings: _all, servers: _asked, ...document } = documentOf(
    viewOfStandby({ survey }),
  );
  assert.deepEqual(JSON.parse(JSON.stringify(document)), JSON.parse(DOCUMENT));
});

Deno.test("clusterDocument() reports a leader that does not answer, without data that only it has", () => {
  const leaderAnswer = { kind: "unreachable", cause: "refused" } as const;
  const document = documentOf(viewOfStandby({ leaderAnswer }));
  const { workers, workersCount, state, command, hasLeaderAnswered, lease } = document;
  assert.deepEqual(
    [workers, workersCount, state, command, hasLeaderAnswered, lease],
    [...[[], null, null, null, false, null]],
  );
  assert.equal(document.verdict.severity, "critical");
});

Deno.test("clusterDocument() ignores the answer of a former leader", () => {
  const document = documentOf(viewOfStandby({ leader: undefined }));
  assert.equal(document.leader, null);
  assert.equal(document.hasLeaderAnswered, false);
});

Deno.test("clusterDocument() limits its size, whatever other programs wrote", () => {
  const long = "\u0007\u202e".repeat(5000);
  const short = "?".repeat(255);
  const many = Array.from({ length: 200 }, (_, index) => BigInt(index + 10));
  const candidates: Candidates = {
    refusals: [],
    queue: many.map((session) => ({
      path: short,
      participant: `${session}${short}`.slice(0, 255),
      epoch: session,
      session: String(session),
      isMaster: true,
      isPublished: false,
    })),
    registrations: many.map((session) => registered(`${session}`, String(session), 1)),
    history: Array.from({ length: 50 }, () => led("1", { host: long, publishedAt: long })),
  };
  const workers = Array.from({ length: 10_000 }, (_, index) => ({
    workerId: `${index}${long}`.slice(0, 300),
    host: long.slice(0, 300),
    pid: 1,
    millisecondsSinceHeartbeat: 0,
  }));
  const pause = { since: long, by: long, reason: long };
  const leaderAnswer = answered(leading({ workers }));
  const document = documentOf(viewOfStandby({ candidates, pause, leaderAnswer }));
  assert.equal(document.workers.length, MAX_WORKERS);
  assert.equal(document.workersCount, 10_000);
  const json = JSON.stringify(document);
  assert.ok(json.length < 1_000_000, `${json.length}`);
  assert.doesNotMatch(json, /\p{Cc}|\p{Cf}|\\u0007/u);
});

Deno.test("leaseOf() subtracts the age of the leader's answer, and is null without a lease", () => {
  assert.deepEqual(leaseIn(viewOfLeader()), { leftMs: 2500, lengthMs: 4000 });
  assert.deepEqual(leaseIn(viewOfStandby()), { leftMs: 2400, lengthMs: 4000 });
  const leaderAnswer = answered(leading(), 9000);
  assert.deepEqual(leaseIn(viewOfStandby({ leaderAnswer })), { leftMs: 0, lengthMs: 4000 });
  const status = leading({ leader: { ...leading().leader!, leaseLeftMs: null } });
  const own = ownStatus({ status, workersCount: 1 });
  assert.equal(leaseIn(viewOfLeader({ own })), null);
});

Deno.test("changeKey() changes with events, not with time", () => {
  const key = (
    more: Parameters<typeof viewOfStandby>[0],
    options: Parameters<typeof documentOf>[1] = {},
  ) => changeKey(documentOf(viewOfStandby(more), options));
  const before = key({});
  assert.equal(key({}, { now: new Date(5), ticks: 1500 }), before);
  const older = leading({
    workers: [{ ...leading().workers[0]!, millisecondsSinceHeartbeat: 90 }],
  });
  assert.equal(key({ leaderAnswer: answered(older) }), before);
  const differences = [
    { own: ownStatus({ status: standby({ role: "stopping" }), workersCount: 0 }) },
    { leader: undefined },
    { candidates: { ...CANDIDATES, queue: CANDIDATES.queue.slice(1) } },
    { candidates: { ...CANDIDATES, history: [led("7", { endedAt: "2026" })] } },
    { leaderAnswer: answered(leading({ workers: [] })) },
    { leaderAnswer: answered(leading({ command: { kind: "waiting" } })) },
    { pause: { since: "now", by: "me", reason: null } },
  ];
  for (const difference of differences) {
    assert.notEqual(key(difference), before, Deno.inspect(difference));
  }
});

Deno.test("clusterDocument() marks a leader that does not answer, and a master that starts its command", () => {
  const marks = (snapshot: Partial<ClusterSnapshot>) =>
    clusterDocument(cluster(snapshot), {
      own: reports().status,
      now: new Date(),
      ticks: 0,
      acceptsSwitchovers: false,
    })
      .masters.map(({ isSilent, isStarting }) =>
        isSilent ? "silent" : isStarting ? "starting" : "-"
      );
  const dead = master("a:8081", silent());
  assert.deepEqual(marks({ masters: [dead, master("b:8081")] }), ["silent", "-"]);
  const elected = master("b:8081", reports({ command: { kind: "running", isReady: false } }));
  const election = vacant({ queue: [candidate("b:8081")] });
  assert.deepEqual(marks({ election, masters: [{ ...dead, isRegistered: false }, elected] }), [
    "-",
    "starting",
  ]);
});
