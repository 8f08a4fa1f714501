import assert from "node:assert/strict";
import type { FailoverStatus } from "../../../src/api/cluster_document.ts";
import type { ServerState } from "../../../src/diagnosis/ensemble/server_state.ts";
import { judgeFailover } from "../../../src/diagnosis/failover.ts";
import type { ClusterSnapshot, ServerSnapshot } from "../../../src/diagnosis/snapshot.ts";
import type { FencingStatus } from "../../../src/supervisor/fencing/status.ts";
import { ALONE, STALE, withReplicas } from "../../support/examples/replicas.ts";
import {
  candidate,
  cluster,
  election,
  LEADER,
  leading,
  master,
  PAUSE,
  published,
  reports,
  silent,
  UNREACHABLE,
  vacant,
  withStandby,
} from "../../support/examples/snapshots.ts";

const SERVING: ServerState = { kind: "serving", mode: "follower" };
const DOWN: ServerState = { kind: "unreachable", reason: "refused" };
const FIRST = candidate("a:8081", { isPublished: true });
const GONE = master("b:8081", silent(), { isRegistered: false });

function servers(states: Record<string, ServerState>): ServerSnapshot[] {
  return Object.entries(states).map(([host, state]) => ({ name: `${host}:2181`, state }));
}

function inMaintenance(name: string) {
  return { maintenance: [{ ...PAUSE, name }] };
}

function fenced(standby: Partial<FencingStatus>, leader: Partial<FencingStatus> = {}) {
  const base = { agent: "fence_x", hasClaim: true, devices: [] };
  return {
    masters: [
      leading("a:8081", { status: { fencing: { ...base, ...leader } } }),
      master("b:8081", reports({ status: { fencing: { ...base, ...standby } } })),
    ],
  };
}

/** The masters `names`, of which the first leads. */
function ofMasters(...[first, ...others]: [string, ...string[]]): Partial<ClusterSnapshot> {
  const queue = [candidate(first, { isPublished: true }), ...others.map((name) => candidate(name))];
  return {
    election: election({ leader: published(first), queue }),
    masters: [leading(first), ...others.map((name) => master(name))],
  };
}

function judged(more: Partial<ClusterSnapshot>): FailoverStatus {
  return judgeFailover(
    cluster({ servers: servers({ a: SERVING, b: SERVING, c: SERVING }), ...more }),
  );
}

const BROKEN_DEVICE = { devices: [{ host: "a", problem: "no route" }] };

const CASES: Record<FailoverStatus["state"], [Partial<ClusterSnapshot>, RegExp][]> = {
  ready: [
    [{}, /^If the host of a:8081 fails, b:8081 can take over$/],
    [{ servers: servers({ a: DOWN, b: SERVING, c: SERVING }) }, /b:8081 can/],
    [{ servers: servers({ z: SERVING }) }, /b:8081 can/],
    [{ election: election(inMaintenance("c")) }, /b:8081 can/],
    [
      { ...ofMasters("localhost:1", "127.0.0.2:2"), servers: servers({ localhost: SERVING }) },
      /^If the master localhost:1 fails, 127.0.0.2:2 can take over; all masters run on one machine$/,
    ],
    [withReplicas({}, {}), /b:8081 can/],
    [fenced({ devices: [{ host: "A" }, { host: "c", problem: "no route" }] }), /b:8081 can/],
    [fenced({ ...BROKEN_DEVICE, hasFallback: true }, { hasFallback: true }), /b:8081 can/],
    [
      { mode: "module", election: election({ queue: undefined }), servers: undefined },
      /b:8081 can/,
    ],
  ],
  planned: [
    [
      { election: election({ pause: PAUSE }) },
      /^Because of planned work, .*: failovers are paused/,
    ],
    [{ election: election({ programStop: PAUSE as never }) }, /has stopped the program$/],
    [
      { election: election({ queue: [FIRST], ...inMaintenance("b") }) },
      /b:8081 is in maintenance since .*\(disk\)$/,
    ],
    [
      {
        election: election(inMaintenance("c")),
        servers: servers({ a: SERVING, b: SERVING, c: DOWN }),
      },
      /would lose its quorum, because c:2181 does not serve$/,
    ],
  ],
  unprotected: [
    [ofMasters("a:8081"), /^This cluster is not built .*: there is no standby on another host$/],
    [{ mode: "none", election: { kind: "none" }, masters: [LEADER], servers: [] }, /no standby$/],
    [{ servers: servers({ A: SERVING }) }, /: the only ZooKeeper server runs on that host$/],
    [
      { servers: servers({ "10.0.0.1": SERVING }), aliases: new Map([["10.0.0.1", "a"]]) },
      /the only ZooKeeper server runs on that host$/,
    ],
    [{ servers: servers({ a: SERVING, b: SERVING }) }, /has no quorum without that host$/],
    [
      { servers: servers({ a: SERVING, b: SERVING, c: { kind: "serving", mode: "observer" } }) },
      /has no quorum without that host$/,
    ],
    [{ election: election({ removals: [{ ...PAUSE, name: "b" }] }) }, /there is no standby/],
  ],
  impossible: [
    [{ masters: [LEADER, GONE] }, /^No failover is possible .*: b:8081 does not answer$/],
    [
      { masters: [LEADER, GONE], election: election({ pause: PAUSE }) },
      /failovers are paused .*; b:8081 does not answer$/,
    ],
    [
      { ...ofMasters("a:8081", "a:8082"), masters: [LEADER, master("a:8082"), GONE] },
      /: b:8081 does not answer$/,
    ],
    [{ servers: servers({ a: SERVING, b: SERVING, c: DOWN }) }, /would lose its quorum/],
    [
      withStandby({
        hostProblems: [
          { resource: "zookeeper-directory", name: "/zk", condition: "hung", detail: "" },
        ],
      }),
      /would lose its quorum, because b:2181 does not serve$/,
    ],
    [withStandby({ connection: "suspended" }), /no connection to ZooKeeper/],
    [withStandby({ cannotLead: "it has no watchdog" }), /cannot lead: it has no watchdog$/],
    [withStandby({ virtualIpProblem: "no interface" }), /virtual IP address/],
    [withStandby({ validationProblem: "exit 1" }), /validate fails on b:8081$/],
    [
      withStandby({ stateAccess: { kind: "unreadable", isNeeded: true, problem: "denied" } }),
      /could not use the state/,
    ],
    [
      withStandby({
        status: { unitProblems: [{ kind: "missing", unit: "d.mount", detail: "x" }] },
      }),
      /could not start its units/,
    ],
    [
      {
        election: election({
          queue: [FIRST, candidate("x", { session: undefined }), candidate("b:8081")],
        }),
      },
      /is before it in the queue/,
    ],
    [withReplicas(ALONE, { ...ALONE, ...STALE }), /it is behind/],
    [withReplicas({}, { survivesPeer: false }), /replica of r0 on b:8081 is not known to be/],
    [fenced(BROKEN_DEVICE), /b:8081 cannot fence a$/],
    [fenced({ ...BROKEN_DEVICE, hasFallback: true }), /b:8081 cannot fence a$/],
    [fenced({}), /b:8081 cannot fence a$/],
    [
      {
        election: UNREACHABLE,
        masters: [
          leading("a:8081", { status: { failsafe: { kind: "active", members: [] } } }),
          master("b:8081", reports({ connection: "suspended" })),
        ],
      },
      /a:8081 leads without ZooKeeper/,
    ],
  ],
  unknown: [
    [{ election: vacant(), masters: [master("b:8081")] }, /no leader is known$/],
    [{ masters: [LEADER, leading("b:8081")] }, /several masters claim to lead$/],
    [{ masters: [master("a:8081", silent()), master("b:8081")] }, /a:8081, does not answer$/],
    [{ masters: [LEADER, master("b:8081", silent())] }, /is registered, but does not answer/],
    [{ masters: [LEADER, master("b:8081", { kind: "unasked" })] }, /have been asked yet$/],
    [{ election: election({ queue: [FIRST] }) }, /b:8081 is not in the queue yet$/],
    [{ election: UNREACHABLE }, /the election cannot be read$/],
    [{ servers: undefined }, /have been asked yet$/],
    [
      { servers: servers({ a: SERVING, b: SERVING, c: { kind: "at-limit", reason: "" } }) },
      /ZooKeeper on c:2181 is unknown$/,
    ],
    [{ closedPorts: [{ from: "b", to: "c", port: 3888, use: "servers" }] }, /a firewall blocks/],
    [fenced({ untested: ["a"] }), /has not tested the fence device of a yet$/],
    [
      {
        masters: [
          leading("a:8081", { status: { failsafe: { kind: "off", members: ["a:8081", "c:1"] } } }),
          master("b:8081"),
        ],
      },
      /failsafe mode has recorded none of the running standbys$/,
    ],
  ],
};

for (const [expected, cases] of Object.entries(CASES)) {
  Deno.test(`judgeFailover() finds the state ${expected}, and names masters only as a promise`, () => {
    for (const [more, pattern] of cases) {
      const { state, sentence, masters } = judged(more);
      assert.match(sentence, pattern);
      assert.equal(state, expected, sentence);
      assert.equal(masters.length > 0, state === "ready", sentence);
    }
  });
}

Deno.test("judgeFailover() names the able masters on other hosts, in the order of the queue", () => {
  const { election } = ofMasters("a:8081", "a:8082", "d:8081", "c:8081", "b:8081");
  const unable = master("c:8081", reports({ cannotLead: "it has no watchdog" }));
  const masters = [LEADER, master("a:8082"), master("b:8081"), unable, master("d:8081")];
  assert.deepEqual(judged({ election, masters }).masters, ["d:8081", "b:8081"]);
});

Deno.test("judgeFailover() says how to end each kind of planned work", () => {
  assert.equal(
    judged({ election: election({ pause: PAUSE, ...inMaintenance("b") }) }).advice,
    "Run `masterd resume` to end the pause. When the work is finished, run `masterd maintenance off b`",
  );
});
