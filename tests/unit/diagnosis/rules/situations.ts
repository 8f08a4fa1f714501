import type { ClusterSnapshot } from "../../../../src/diagnosis/snapshot.ts";
import type { MasterStatus } from "../../../../src/diagnosis/collect/master_status.ts";
import { countWorkers } from "../../../../src/diagnosis/collect/worker_count.ts";
import type { FailsafeStatus } from "../../../../src/election/leadership.ts";
import {
  candidate,
  election,
  host,
  LATCH,
  LEADER,
  leading,
  master,
  PAUSE,
  published,
  reports,
  SERVER,
  silent,
  UNREACHABLE,
  withStandby,
} from "../../../support/examples/snapshots.ts";
import type { ConfigurationReport } from "../../../../src/api/configuration_report.ts";
import { ALONE, replica, STALE, withReplicas } from "../../../support/examples/replicas.ts";
import type { FencingStatus } from "../../../../src/supervisor/fencing/status.ts";

const AT_LIMIT = { kind: "at-limit", reason: "closes new connections" } as const;

const REFUSED = { kind: "unreachable", reason: "refused" } as const;
export const BLIND = { kind: "unreadable", isNeeded: true, problem: "permission denied" } as const;

function inFailsafe(failsafe: FailsafeStatus): typeof LEADER {
  const answer = LEADER.answer as ReturnType<typeof reports>;
  return { ...LEADER, answer: { ...answer, status: { ...answer.status, failsafe } } };
}

function withUnconfirmedLeader(leader: string): ReturnType<typeof reports> {
  const answer = reports({});
  return { ...answer, status: { ...answer.status, unconfirmedLeader: { leader, members: [] } } };
}

function waitingWith(more: Partial<MasterStatus>): Partial<ClusterSnapshot> {
  const status = { ...reports().status, ...more };
  return {
    election: election({ leader: undefined }),
    masters: [master("b:8081", { kind: "master", status })],
  };
}

function withFilesProblem(kind: "originals" | "unrestorable" | "unlisted" | "permissions") {
  return withStandby({
    stateAccess: { kind: "readable", isNeeded: true, files: { kind, problem: "why" } },
  });
}

/** A disconnected standby that has seen 0x20, and a ZooKeeper server with this last transaction. */
function reconnectingTo(mode: "leader" | "follower", zxid: string): Partial<ClusterSnapshot> {
  return {
    ...withStandby({ connection: "suspended", lastZxid: "0x20" }),
    servers: [{ name: "z:2181", state: { kind: "serving", mode, zxid } }],
  };
}

/** Snapshots with exactly one finding, and its sentence. */
export const SITUATIONS: readonly [
  name: string,
  snapshot: Partial<ClusterSnapshot>,
  sentence: RegExp,
][] = [
  [
    "well",
    { servers: [SERVER] },
    /^All is well: a:8081 \(epoch 7\) leads, and one standby can take over$/,
  ],
  [
    "well",
    { mode: "none", election: { kind: "none" }, masters: [LEADER] },
    /^a:8081 leads\. This cluster is not built to continue .*: there is no standby$/,
  ],
  [
    "state-unreadable",
    withStandby({ stateAccess: BLIND }),
    /^b:8081 cannot read the state of the leader: permission denied$/,
  ],
  ["files-originals", withFilesProblem("originals"), /^b:8081: why$/],
  ["files-unrestorable", withFilesProblem("unrestorable"), /^b:8081: why$/],
  ["files-unlisted", withFilesProblem("unlisted"), /^b:8081: why$/],
  ["files-permissions", withFilesProblem("permissions"), /^b:8081: why$/],
  [
    "files-incomplete",
    {
      masters: [
        master("a:8081", {
          kind: "master",
          status: {
            ...reports({ role: "leader" }).status,
            state: {
              kind: "healthy",
              entries: 2,
              broken: [],
              brokenCount: 0,
              files: { count: 1, bytes: 1, saveAgeMs: 1, omitted: "/srv/f has file capabilities" },
            },
          },
        }),
        master("b:8081"),
      ],
    },
    /saved files: \/srv\/f has file capabilities$/,
  ],
  [
    "files-left-behind",
    withStandby({ filesLeftBehind: ["/srv/data"] }),
    /^The service has continued without unsaved changes .* \/srv\/data on b:8081$/,
  ],
  [
    "files-near-limit",
    {
      masters: [
        master("a:8081", {
          kind: "master",
          status: {
            ...reports({ role: "leader" }).status,
            state: {
              kind: "healthy",
              entries: 2,
              broken: [],
              brokenCount: 0,
              files: { count: 1, bytes: 1, saveAgeMs: 1, limitPercent: 80 },
            },
          },
        }),
        master("b:8081"),
      ],
    },
    /reached 80 % of their limit$/,
  ],
  [
    "files-restless",
    {
      masters: [
        master("a:8081", {
          kind: "master",
          status: {
            ...reports({ role: "leader" }).status,
            state: {
              kind: "healthy",
              entries: 2,
              broken: [],
              brokenCount: 0,
              files: { count: 1, bytes: 1, saveAgeMs: 12_000, restless: "/srv/db" },
            },
          },
        }),
        master("b:8081"),
      ],
    },
    /^\/srv\/db changes in place without a pause, .* save a dump instead of the live files$/,
  ],
  [
    "workers-delayed",
    {
      masters: [
        leading("a:8081", { status: { advisedHeartbeatIntervalMs: 30_000 }, workerHosts: ["w"] }),
        master("b:8081"),
      ],
    },
    /^a:8081 cannot keep up with the heartbeats of 1 worker$/,
  ],
  [
    "workers-rejected",
    { masters: [leading("a:8081", { rejectedWorkers: 2, workerHosts: ["w"] }), master("b:8081")] },
    /^a:8081 has 1 workers, the maximum, and rejects 2 others$/,
  ],
  [
    "missing-protection",
    { host: host({ unprotected: ["conf/flink-conf.yaml:3: security.ssl.enabled: no TLS"] }) },
    /^The configuration enables protection that masterd does not provide: conf.*: no TLS$/,
  ],
  [
    "no-quorum",
    {
      election: UNREACHABLE,
      masters: [LEADER, master("b:8081", reports({ connection: "suspended" }))],
      servers: [
        { name: "z1:2181", state: { kind: "not-serving" } },
        { name: "z2:2181", state: REFUSED },
        { name: "z3:2181", state: REFUSED },
      ],
    },
    /^ZooKeeper has no quorum: of 3 servers z1:2181 runs without a majority, z2:2181 and z3:2181 do not/,
  ],
  [
    "no-quorum",
    {
      election: UNREACHABLE,
      servers: [{ name: "z1:2181", state: REFUSED }],
    },
    /^ZooKeeper has no quorum: its server does not answer, at z1:2181$/,
  ],
  [
    "zookeeper-waits",
    {
      election: UNREACHABLE,
      servers: [
        { name: "z1:2181", state: REFUSED },
        { name: "z2:2181", state: { kind: "not-serving", wait: { kind: "empty" } } },
        { name: "z3:2181", state: { kind: "not-serving", wait: { kind: "empty" } } },
      ],
    },
    /^ZooKeeper has no quorum and waits for an operator: servers z2:2181 and z3:2181 \(no data\) do not vote\. `masterd quorum-status`/,
  ],
  [
    "connection-limit",
    { election: UNREACHABLE, servers: [{ name: "z1:2181", state: AT_LIMIT }] },
    /^ZooKeeper accepts no more connections from this host: server z1:2181 closes them immediately, as/,
  ],
  [
    "connection-limit",
    {
      election: UNREACHABLE,
      servers: [
        { name: "z1:2181", state: AT_LIMIT },
        { name: "z2:2181", state: AT_LIMIT },
        { name: "z3:2181", state: REFUSED },
      ],
    },
    /: servers z1:2181 and z2:2181 close them .* maxClientCnxns, and server z3:2181 does not answer$/,
  ],
  [
    "connections-exhausted",
    {
      servers: [
        { name: "z1:2181", state: AT_LIMIT },
        { name: "z2:2181", state: { kind: "serving", mode: "leader" } },
      ],
    },
    /^server z1:2181 accepts no more connections from this host, .* cannot reconnect$/,
  ],
  [
    "zookeeper-mismatch",
    { election: { ...UNREACHABLE, mismatch: "transport" } as typeof UNREACHABLE },
    /cannot be used with this configuration/,
  ],
  [
    "zookeeper-refuses",
    { election: { ...UNREACHABLE, isRefused: true } as typeof UNREACHABLE },
    /the credentials/,
  ],
  [
    "zookeeper-unreachable",
    {
      election: UNREACHABLE,
      servers: [{ name: "z1:2181", state: { kind: "serving", mode: "standalone" } }],
    },
    /^ZooKeeper is unreachable from here: refused, although server z1:2181 reports that it serves$/,
  ],
  [
    "servers-alone",
    {
      servers: ["z1:1", "z2:1"].map((name) => ({
        name,
        state: { kind: "serving", mode: "standalone" },
      })),
    },
    /^servers z1:1 and z2:1 serve alone: the configured ensemble consists of separate ZooKeepers/,
  ],
  [
    "servers-missing",
    {
      servers: [
        { name: "z1:1", state: { kind: "serving", mode: "leader" } },
        { name: "z2:1", state: { kind: "unreachable", reason: "Connection refused" } },
        { name: "z3:1", state: { kind: "not-asked", reason: "TLS" } },
      ],
    },
    /^1 of 3 ZooKeeper servers does not serve: z2:1 \(Connection refused\)$/,
  ],
  [
    "wrong-acl",
    { election: election({ refusals: [{ act: "create in", path: LATCH }] }) },
    /^ZooKeeper does not allow the configured user to create in \/flink\/cluster_one\/leader\/latch$/,
  ],
  [
    "rivals",
    withStandby({ role: "leader" }),
    /^a:8081 and b:8081 each report that they are the leader$/,
  ],
  [
    "merged-clusters",
    {
      election: election({ leader: published("x:1") }),
      masters: [master("a:8081"), master("x:1", reports({ role: "leader" }), { isListed: false })],
    },
    /^The leader, x:1, is not in conf\/masters: two clusters use the id \/cluster_one, or/,
  ],
  [
    "unlisted-masters",
    { masters: [LEADER, master("b:8081"), master("x:1", reports(), { isListed: false })] },
    /^x:1 takes part in the election, but is not in conf\/masters: another cluster uses the id \/cluster_one/,
  ],
  [
    "zombie-latch",
    {
      election: election({
        leader: undefined,
        queue: [candidate("curator", { isMaster: false, session: "0x2a" })],
      }),
      masters: [master("a:8081")],
    },
    /^No master can become leader: the first in the queue, curator \(.*\), belongs to session 0x2a, which is not masterd/,
  ],
  [
    "zombie-latch",
    {
      election: election({ leader: undefined, queue: [candidate("x", { session: undefined })] }),
      masters: [master("a:8081")],
    },
    /^No master can become leader: .* is a persistent node that will never disappear$/,
  ],
  [
    "zombie-latch",
    {
      election: election({ leader: undefined, queue: [candidate("a:8081", { session: "0x1" })] }),
      masters: [master("a:8081", reports({ session: "0x2" }))],
    },
    /belongs to session 0x1 of a master that died and was restarted$/,
  ],
  [
    "zombie-in-queue",
    {
      election: election({
        queue: [candidate("a:8081"), candidate("x", { session: undefined })],
      }),
    },
    /^\/flink\/cluster_one\/leader\/latch\/x in the queue is a persistent node/,
  ],
  [
    "retired",
    {
      election: election({ leader: undefined, queue: [], isRetired: true }),
      masters: [master("a:8081", silent(), { isRegistered: false })],
    },
    /^The service is retired/,
  ],
  [
    "election-changed",
    waitingWith({
      fitness: { kind: "barred", code: "election" },
      electionChange: { from: "/flink/a", to: "/flink/b", rivals: [], awaited: ["a:8081"] },
    }),
    /^b:8081 does not lead: its election has changed from .* a:8081 may still lead .*confirm-election/,
  ],
  [
    "state-lost",
    waitingWith({
      fitness: { kind: "barred", code: "lost-state" },
      lostState: { leader: { master: "b:8081", changes: 0, epoch: "7" }, hasFiles: true },
      stateAccess: { kind: "readable", isNeeded: true, files: { kind: "originals", problem: "" } },
      filesLeftBehind: ["/data"],
    }),
    /^ZooKeeper lacks the state .* b:8081 has led last, so its host has the newest files/,
  ],
  [
    "first-files",
    waitingWith({ fitness: { kind: "barred", code: "first-files", reason: "why" } }),
    /^There is no leader\. b:8081 reports that why\. .*--partial --files-from HOST/,
  ],
  [
    "files-differ",
    waitingWith({ fitness: { kind: "barred", code: "files-differ", reason: "why" } }),
    /^There is no leader\. b:8081 reports that why\. Run .*--files-from HOST/,
  ],
  [
    "newer-files",
    {
      election: election({ leader: undefined }),
      masters: [
        master("b:8081", {
          kind: "master",
          status: {
            ...reports().status,
            fitness: { kind: "barred", code: "newer-files", awaits: "a:8081" },
          },
        }),
      ],
    },
    /^There is no leader: the masters wait for a:8081, /,
  ],
  [
    "paused-without-leader",
    { election: election({ leader: undefined, pause: PAUSE }), masters: [master("a:8081")] },
    /^There is no leader, and no standby takes over: failovers are paused since 2025-.* by root@host \(disk\)\. `masterd resume`/,
  ],
  [
    "well",
    {
      election: election({ maintenance: [{ name: "C", ...PAUSE }] }),
      masters: [
        inFailsafe({ kind: "off", members: [], problem: "c:8081 gives no promise" }),
        master("b:8081"),
        master("c:8081", silent()),
      ],
      servers: ["a", "b", "c", "d", "e"].map((name) => ({
        name: `${name}:2181`,
        state: name === "c" ? REFUSED : { kind: "serving", mode: "follower" },
      })),
      workers: countWorkers(["c"], [], () => ({ isLocal: false, addresses: [] })),
    },
    /one standby can take over; C is in maintenance since \S+ by root@host \(disk\)$/,
  ],
  [
    "removed-master",
    {
      election: election({
        registrations: [{
          participant: "b:8081",
          session: "0x2",
          version: "1.0.0",
          pid: null,
          startedAt: null,
        }],
        removals: [{ name: "b", ...PAUSE }, { name: "gone", ...PAUSE }],
      }),
    },
    /^Removed, but still running a master, which cannot lead: b$/,
  ],
  [
    "maintenance-ignored",
    { election: election({ maintenance: [{ name: "b", ...PAUSE }] }) },
    /^In maintenance, but still in the election: b:8081$/,
  ],
  [
    "maintenance-without-leader",
    {
      election: election({ leader: undefined, queue: [], maintenance: [{ name: "a", ...PAUSE }] }),
      masters: [master("a:8081")],
    },
    /^No master takes part in the election: a is in maintenance/,
  ],
  [
    "host-check-failing",
    {
      masters: [
        leading("a:8081", { hostCheck: { kind: "failing", error: "Refused" } }),
        master("b:8081"),
      ],
    },
    /^The leader a:8081 fails its host check \(Refused\), and has not switched over yet/,
  ],
  [
    "repeated-moves",
    {
      masters: [
        leading("a:8081", { moves: { count: 3, reason: "b:8081: it fails" } }),
        master("b:8081"),
      ],
    },
    /^masterd has started 3 automatic moves in a row, .* \(last: b:8081: it fails\)$/,
  ],
  [
    "failback-suspended",
    { masters: [leading("a:8081", { failback: { to: "b:8081", inMs: null } }), master("b:8081")] },
    /^There is no more failback to b:8081: 3 attempts did not last, or the after-stop hook has failed in one$/,
  ],
  [
    "paused",
    { election: election({ pause: { ...PAUSE, reason: null } }) },
    /^Failovers are paused since 2025-\S+ by root@host: no standby takes over if a:8081 fails$/,
  ],
  [
    "leader-unreadable",
    {
      election: election({ leader: undefined, damage: "it is cut off" }),
      masters: [master("a:8081")],
    },
    /^The leader information in ZooKeeper cannot be read: it is cut off$/,
  ],
  [
    "leader-silent",
    { masters: [master("a:8081", silent()), master("b:8081")] },
    /^The leader in ZooKeeper, a:8081 \(epoch 7\), does not answer: Connection refused$/,
  ],
  [
    "foreign-leader",
    {
      election: election({ leader: { leaderSessionId: "x", address: "http://flink:8081" } }),
      masters: [master("a:8081")],
    },
    /^A program other than masterd leads, at http:\/\/flink:8081: no master can lead/,
  ],
  [
    // The configuration of masterd is that of a running Flink cluster.
    "foreign-leader",
    {
      election: election({ leader: { leaderSessionId: "x", address: "http://flink:8081" } }),
      masters: [
        master("flink:8081", { kind: "foreign", fact: "another program answers there" }),
        master("flink:8082", silent(), { isRegistered: false }),
      ],
      workers: undefined,
    },
    /^A program other than masterd leads, at http:\/\/flink:8081: /,
  ],
  [
    "foreign-candidates",
    {
      election: election({
        queue: [
          candidate("a:8081", { isPublished: true }),
          candidate("b:8081"),
          candidate("flink", { isMaster: false, isForeign: true }),
        ],
      }),
    },
    /^Another program, for example Flink, uses the cluster ID \/cluster_one and waits for leadership \(\/flink\/cluster_one\/leader\/latch\/flink\)/,
  ],
  [
    "no-leader",
    {
      election: election({ leader: undefined, queue: [candidate("a:8081")] }),
      masters: [master("a:8081", reports({ command: { kind: "starting" } }))],
    },
    /^There is no leader, although 1 master is running: a:8081 was elected, and its command is not ready yet$/,
  ],
  [
    "no-leader",
    { election: election({ leader: undefined, queue: [] }), masters: [master("a:8081")] },
    /and none of them takes part in the election$/,
  ],
  [
    "no-masters",
    {
      election: election({ leader: undefined, queue: [] }),
      masters: [
        master("a:8081", silent(), { isRegistered: false }),
        master("b:8081", silent("no answer in time"), { isRegistered: false }),
      ],
    },
    /^No master is running: a:8081 does not answer \(Connection refused\) and b:8081 does not answer \(no ans/,
  ],
  [
    "masters-unreachable",
    {
      masters: [
        master("a:8081", { kind: "unreachable", cause: "unknown host", isUnknownHost: true }),
        master("b:8081", silent(), { isRegistered: false }),
      ],
    },
    /^a:8081 is registered in ZooKeeper, but no master answers this host: a:8081 does not answer \(unknown host\) and b:8081 does/,
  ],
  ["no-lines", { election: election({ leader: undefined }), masters: [] }, /^No master is known/],
  [
    "command-failing",
    {
      masters: [
        leading("a:8081", { command: { kind: "waiting", restarts: 3, lastEnd: "exit code 1" } }),
        master("b:8081"),
      ],
    },
    /^The leader's command fails on a:8081 \(restarted 3 times; last end: exit code 1\)$/,
  ],
  [
    "command-failing",
    {
      election: election({ leader: undefined, queue: [] }),
      masters: [
        master("a:8081", reports({ command: { kind: "cooling-down", reason: "crash-loop" } })),
      ],
    },
    /^The leader's command fails on a:8081 \(it gave up: it exited repeatedly\)$/,
  ],
  [
    "command-failing",
    {
      election: election({ leader: undefined, queue: [candidate("b:8081")] }),
      masters: [
        master(
          "a:8081",
          reports({ command: { kind: "cooling-down", reason: "not-ready", checkError: "locked" } }),
        ),
        master("b:8081", reports({ command: { kind: "running", isReady: false } })),
      ],
    },
    /fails on a:8081 \(it gave up: .*ready-timeout; last check: locked\)$/,
  ],
  [
    "command-failing",
    {
      masters: [
        leading("a:8081", {
          command: { kind: "running", isReady: false, restarts: 1, lastEnd: "exit code 1" },
        }),
        master("b:8081"),
      ],
    },
    /fails on a:8081 \(restarted 1 time; last end: exit code 1\)$/,
  ],
  [
    "slow-start",
    {
      election: election({ leader: undefined, queue: [candidate("a:8081")] }),
      masters: [
        master(
          "a:8081",
          reports({ command: { kind: "running", readyTimeoutMs: 60_000, checkError: "refused" } }),
        ),
      ],
    },
    /^The command on a:8081 is still not ready, .*ready-timeout \(60 s\); last check: refused$/,
  ],
  [
    "maintenance-without-reserve",
    {
      election: election({ maintenance: [{ name: "c", ...PAUSE }] }),
      masters: [LEADER, master("b:8081"), master("c:8081", silent(), { isRegistered: false })],
      servers: [
        { name: "a:2181", state: { kind: "serving", mode: "leader" } },
        { name: "b:2181", state: { kind: "serving", mode: "follower" } },
        { name: "c:2181", state: REFUSED },
      ],
    },
    /^The next failure .*: ZooKeeper needs all 2 of its servers that are left while c is in maintenance/,
  ],
  [
    "maintenance-without-reserve",
    {
      election: election({
        queue: [candidate("a:8081", { isPublished: true })],
        maintenance: [{ name: "b", ...PAUSE }],
      }),
      masters: [LEADER, master("b:8081", silent(), { isRegistered: false })],
    },
    /^The next failure .*: there is no standby while b is in maintenance/,
  ],
  [
    "cooling-down",
    withStandby({ command: { kind: "cooling-down", reason: "not-ready" } }),
    /^b:8081 \(it gave up: it was not ready within masterd\.jobmanager\.ready-timeout\): it lets the other masters go first/,
  ],
  [
    "host-down",
    { servers: [{ name: "z1:2181", state: { kind: "unreachable", reason: "", isSilent: true } }] },
    /^Host z1 is down or cut off$/,
  ],
  [
    "masters-missing",
    { masters: [LEADER, master("b:8081", silent())] },
    /^Master b:8081 does not answer: Connection refused \(registered in ZooKeeper\)$/,
  ],
  [
    "masters-missing",
    {
      election: election({ queue: [candidate("a:8081", { isPublished: true })] }),
      masters: [LEADER, master("b:8081", silent(), { isRegistered: false })],
    },
    /^Master b:8081 does not answer: .* \(not registered in ZooKeeper\); no standby can take over if a:8081 fails$/,
  ],
  [
    "masters-disconnected",
    withStandby({ connection: "suspended" }),
    /^b:8081 has no connection to ZooKeeper \(suspended\) and cannot lead$/,
  ],
  [
    "failsafe-active",
    {
      masters: [
        inFailsafe({ kind: "active", members: [] }),
        master("b:8081", reports({ connection: "suspended" })),
      ],
    },
    /^a:8081 leads in failsafe mode, because ZooKeeper does not acknowledge/,
  ],
  [
    "failsafe-forced",
    { masters: [inFailsafe({ kind: "forced", members: [] }), master("b:8081", reports({}))] },
    /^a:8081 leads without ZooKeeper after `masterd takeover --force`.*a second copy$/,
  ],
  [
    "failsafe-forced",
    {
      election: election({ leader: undefined, pause: PAUSE }),
      masters: [inFailsafe({ kind: "forced", members: [] }), master("b:8081", reports({}))],
    },
    /may stop soon unless you run `masterd resume`$/,
  ],
  [
    "failsafe-unconfirmed",
    {
      election: election({ leader: undefined, queue: [] }),
      masters: [master("b:8081", withUnconfirmedLeader("x:8081"))],
    },
    /^b:8081 does not take over: x:8081 may still lead.*reset-failsafe --force`; .* twice$/,
  ],
  [
    "failsafe-off",
    {
      masters: [
        inFailsafe({ kind: "off", members: [], problem: "why" }),
        master("b:8081", reports({})),
      ],
    },
    /^Failsafe mode is off, so a:8081 stops leading if ZooKeeper fails: why$/,
  ],
  [
    "command-not-stopped",
    withStandby({ command: { kind: "idle", unfinished: "busy" } }),
    /may still be active on b:8081 \(busy\)$/,
  ],
  [
    "program-stopped",
    { election: election({ programStop: PAUSE, registrations: [] }) },
    /^The program is stopped since 2025-\S+ by root@host \(disk\): no master starts it until/,
  ],
  [
    "program-stopped",
    withStandby({ command: { kind: "stopped" } }),
    /^The program is stopped by an operator: no master/,
  ],
  [
    "program-starting",
    {
      masters: [
        master("a:8081", reports({ role: "leader", command: { kind: "starting", restarts: 0 } })),
        master("b:8081"),
      ],
    },
    /^The program on a:8081 was started on request, and is not ready yet$/,
  ],
  ["service-down", {
    masters: [
      master("a:8081", reports({ role: "leader", command: { kind: "stopping" } })),
      master("b:8081"),
    ],
  }, /^a:8081 leads, but does not serve/],
  ["resources-kept", {
    masters: [
      master(
        "a:8081",
        reports({ role: "leader", command: { kind: "running", isReady: true, kept: "busy" } }),
      ),
      master("b:8081"),
    ],
  }, /without releasing its resources on a:8081 \(busy\)$/],
  [
    "command-untracked",
    withStandby({ command: { kind: "standby", untracked: "sudo" } }),
    /could survive a crash on b:8081 \(sudo\)$/,
  ],
  [
    "virtual-ip-unusable",
    withStandby({ virtualIpProblem: "no link" }),
    /^b:8081 cannot use the virtual IP address: no link$/,
  ],
  [
    "run-directory",
    withStandby({
      cannotLead: "it cannot write to its run directory",
      hostProblems: [{
        resource: "run-directory",
        name: "/run/m",
        condition: "read-only",
        detail: "EROFS",
      }],
    }),
    /^On the host of b:8081, the run directory \/run\/m is read-only; b:8081 cannot take over$/,
  ],
  [
    "host-trouble",
    withStandby({
      hostProblems: [
        { resource: "log-directory", name: "/log", condition: "full", detail: "ENOSPC" },
        { resource: "temporary-directory", name: "/tmp", condition: "full", detail: "ENOSPC" },
      ],
    }),
    /b:8081, the log directory \/log is full, like the temporary directory; log lines are dropped$/,
  ],
  [
    "zookeeper-disk",
    withStandby({
      hostProblems: [{
        resource: "zookeeper-directory",
        name: "/zk",
        condition: "full",
        detail: "ENOSPC",
      }],
    }),
    /^On the host of b:8081, ZooKeeper's data directory \/zk is full/,
  ],
  [
    "name-service",
    withStandby({
      hostProblems: ["zk1", "zk2"].map((name) => ({
        resource: "name-service",
        name,
        condition: "stale",
        detail: "takes 5 s",
      })),
    }),
    /on b, the lookup of zk1 takes 5 s \(also zk2\); the masters use the last addresses/,
  ],
  [
    "virtual-ip-conflict",
    withStandby({ virtualIpConflicts: [{ address: "10.0.0.9", mac: "02:00:00:00:00:09" }] }),
    /another machine answers for 10\.0\.0\.9 \(MAC address 02:00:00:00:00:09\)$/,
  ],
  [
    "routes-endangered",
    withStandby({ status: { endangeredRoutes: ["0.0.0.0/0", "10.0.0.0/24"] } }),
    /leaves b, that host will have no route to 0\.0\.0\.0\/0 and 10\.0\.0\.0\/24, because/,
  ],
  [
    "routes-lost",
    withStandby({ status: { lostRoutes: ["0.0.0.0/0 dev eth0 via 10.0.0.254 src 10.0.0.9"] } }),
    /^b has lost routes from the virtual IP address, so its connections to 0\.0\.0\.0\/0 have/,
  ],
  [
    "port-closed",
    {
      closedPorts: [
        { from: "a", to: "c", port: 2888, use: "servers" },
        { from: "b", to: "c", port: 2888, use: "servers" },
      ],
    },
    /no quorum after the loss of a server: a and b cannot connect to TCP port 2888 of c$/,
  ],
  [
    "host-name",
    { nameProblems: [{ host: "b", fact: "c does not resolve", advice: "add it to /etc/hosts" }] },
    /does not find the other hosts: on b, c does not resolve$/,
  ],
  [
    "replacement-incomplete",
    { replacements: [{ host: "d", replaces: "c" }] },
    /The replacement of c is not complete/,
  ],
  [
    "masters-busy",
    withStandby({ role: "stopping" }),
    /^b:8081 is stopping$/,
  ],
  [
    "version-too-old",
    {
      election: election({
        registrations: [
          { participant: "c:8081", session: "0x3", version: "0.8.0", pid: 1, startedAt: null },
        ],
      }),
    },
    /^masterd on c:8081 is older than 0\.9\.0, so a takeover can cause two copies$/,
  ],
  [
    "different-versions",
    withStandby({ version: "1.1.0" }),
    /^Masters of different versions are running: 1\.0\.0 on a:8081; 1\.1\.0 on b:8081$/,
  ],
  [
    "ticks-too-long",
    {
      tickConflict: {
        servers: [{ name: "z:2181", ms: 1000 }],
        masters: [{ name: "b:8081", ms: 500 }],
      },
    },
    /ticks of 1000 ms on z:2181, but masters assume 500 ms on b:8081$/,
  ],
  [
    "configuration-differs",
    configured({
      keyedDigests: { keyId: "1", items: [{ name: "masterd.failsafe", digest: "1" }] },
    }),
    /^The masters are configured differently: masterd\.failsafe on a:8081 versus b:8081$/,
  ],
  [
    "files-not-compared",
    configured({ uncompared: [{ name: "/etc/app", reason: "unreadable" }] }),
    /^The masters cannot compare all of masterd\.drift\.paths: \/etc\/app on b:8081 \(not readable\)$/,
  ],
  [
    "configuration-not-applied",
    configured({ unapplied: [{ name: "masterd.notify", needs: "reload" }] }),
    /^The configuration on disk differs from the one in use: masterd\.notify on b:8081$/,
  ],
  [
    "unit-on-standby",
    withStandby({ units: [{ name: "srv.mount", state: "stray" }] }),
    /srv.mount on b$/,
  ],
  [
    "mounted-twice",
    {
      masters: [
        leading("a:8081", {
          status: { laterMounts: [{ uuid: "u", device: "/dev/sdb", path: "/srv", instance: "1" }] },
        }),
        master(
          "b:8081",
          reports({ status: { laterMounts: [{ uuid: "u", device: "/dev/sdc", instance: "2" }] } }),
        ),
      ],
    },
    /: UUID u on a \(\/dev\/sdb at \/srv\) and b \(\/dev\/sdc without a visible path\)$/,
  ],
  [
    "disk-stalled",
    withStandby({
      status: { unitProblems: [{ kind: "stalled", unit: "x.mount", detail: "is odd" }] },
    }),
    /: on b, x.mount is odd$/,
  ],
  [
    "disk-missing",
    withStandby({
      status: { unitProblems: [{ kind: "missing", unit: "x.mount", detail: "is odd" }] },
    }),
    /: on b, x.mount is odd$/,
  ],
  [
    "unit-empty",
    withStandby({
      status: { unitProblems: [{ kind: "empty", unit: "x.service", detail: "is odd" }] },
    }),
    /--ready.*: on b, x.service is odd$/,
  ],
  [
    "ocf-cannot-start",
    withStandby({
      status: { unitProblems: [{ kind: "unstartable", unit: "ocf@x.service", detail: "is odd" }] },
    }),
    /: on b, ocf@x.service is odd$/,
  ],
  [
    "ocf-runner-edited",
    withStandby({
      status: { unitProblems: [{ kind: "edited", unit: "ocf@x.service", detail: "is odd" }] },
    }),
    /: on b, ocf@x.service is odd$/,
  ],
  [
    "ocf-probe-failed",
    withStandby({
      status: { unitProblems: [{ kind: "unprobed", unit: "ocf@x.service", detail: "is odd" }] },
    }),
    /: on b, ocf@x.service is odd$/,
  ],
  [
    "unit-escaped",
    withStandby({
      status: { unitProblems: [{ kind: "escaped", unit: "x.service", detail: "is odd" }] },
    }),
    /: on b, x.service is odd$/,
  ],
  [
    "unit-unsafe",
    withStandby({
      status: { unitProblems: [{ kind: "unsafe", unit: "x.service", detail: "is odd" }] },
    }),
    /: on b, x.service is odd$/,
  ],
  [
    "unit-unprotected",
    withStandby({
      status: { unitProblems: [{ kind: "unprotected", unit: "x.service", detail: "is odd" }] },
    }),
    /: on b, x.service is odd$/,
  ],
  [
    "unit-needs-cleanup",
    withStandby({
      status: { unitProblems: [{ kind: "needs-cleanup", unit: "x.service", detail: "is odd" }] },
    }),
    /: on b, x.service is odd$/,
  ],
  [
    "drop-in-outdated",
    withStandby({
      status: { unitProblems: [{ kind: "outdated", unit: "x.service", detail: "is odd" }] },
    }),
    /: on b, x.service is odd$/,
  ],
  ["unit-changing", {
    masters: [leading("a:8081", { units: [{ name: "x.service", state: "changing" }] })],
  }, /stopping x.service on a:8081$/],
  ["well", { ...withReplicas({}, {}), servers: [SERVER] }, /^All is well/],
  [
    "drbd-blocked",
    withReplicas({ ...ALONE, isSuspended: true }, ALONE),
    /r0 are blocked on a:8081/,
  ],
  [
    "drbd-split-brain",
    withReplicas({ ...ALONE, hasOwnChanges: true }, { ...ALONE, ...STALE, hasOwnChanges: true }),
    /split brain.*uses the replica of a:8081$/,
  ],
  ["drbd-no-replica", {
    election: election({ leader: undefined, queue: [] }),
    masters: [master("b:8081", replica({ ...ALONE, ...STALE }))],
  }, /no leader.*on b:8081, it is behind$/],
  [
    "drbd-degraded",
    withReplicas(
      { connection: "SyncSource", peerDisk: "Inconsistent", syncedPercent: 37.5 },
      { ...STALE, disk: "Inconsistent" },
    ),
    /^No failover is possible: r0 is resynchronizing, 37 % done/,
  ],
  ["drbd-degraded", withReplicas({}, { survivesPeer: false }), /have not confirmed/],
  ["drbd-differs", withReplicas({ outOfSyncKib: 4096 }, {}), /4096 KiB that differ/],
  [
    "drbd-unused",
    withReplicas({ mounts: [{ unit: "srv.mount", disk: "/dev/sdb", isOnReplica: false }] }, {}),
    /^No listed mount of a:8081 rests on r0/,
  ],
  [
    "drbd-unsafe",
    withReplicas({ unsafe: ["is odd"], survivesPeer: false }, {}),
    /on a:8081, r0 is odd$/,
  ],
  ...([["fence-pending", undefined], ["fence-failed", "no reply"]] as const).map((
    [name, problem],
  ): typeof SITUATIONS[number] => [name, {
    election: election({ leader: undefined }),
    masters: [
      master(
        "a:8081",
        reports({ status: { awaitedClaim: { master: "b:8081", for: "agent", problem } } }),
      ),
    ],
  }, /fencing (of )?b/i]),
  ["lease-pending", {
    election: election({ leader: undefined }),
    masters: [
      master(
        "a:8081",
        reports({ status: { awaitedClaim: { master: "b:8081", for: "lease", inMs: 2400 } } }),
      ),
    ],
  }, /because b:8081 has not released its leadership.* ends in 3 s/],
  ["cleanup-pending", {
    election: election({ leader: undefined }),
    masters: [
      master(
        "a:8081",
        reports({
          status: { awaitedClaim: { master: "b:8081", for: "cleanup", problem: "busy" } },
        }),
      ),
    ],
  }, /cleanup on b:8081 has not succeeded \(busy\).*`masterd program start --force`/],
  ["cleanup-unfinished", {
    election: election({ claims: [{ participant: "c:8081", unreleased: "busy" }] }),
  }, /on c:8081 \(busy\)/],
  ["fencing-incomplete", { fenceAgent: "fence_x" }, /not loaded on a:8081 and b:8081$/],
  ["fence-doubt", withFencing({ doubt: "sudo" }), /^a:8081 \(sudo\) cannot prove/],
  [
    "fence-device-unusable",
    withFencing({ devices: [{ host: "b", problem: "no reply" }] }),
    /a:8081 cannot use the fence device of b \(no reply\)$/,
  ],
  ["disk-held", {
    election: election({ leader: undefined }),
    masters: [
      master(
        "a:8081",
        reports({
          status: { awaitedDisks: [{ unit: "srv.mount", device: "/dev/sdb", master: "b:8081" }] },
        }),
      ),
    ],
  }, /b:8081 still has .*`umount --all-targets .dev.sdb`.*`masterd program start --force`/],
  [
    "port-taken-on-standby",
    withStandby({
      status: {
        checkPort: { port: 80, network: "b", isOfProgram: true, stranger: "nginx (PID 7)" },
      },
    }),
    /nginx \(PID 7\) holds port 80 .* b:8081$/,
  ],
  [
    "unit-mismatch",
    withStandby({ unitMismatch: { problems: ["lacks CAP_NET_ADMIN"], isUserUnit: false } }),
    /the unit of b:8081 lacks CAP_NET_ADMIN$/,
  ],
  [
    "restart-would-fail",
    configured({ unusable: ["cannot read a.pem"] }),
    /^The next start or connection would fail: cannot read a\.pem \(on b:8081\)$/,
  ],
  [
    "zookeeper-would-not-start",
    configured({ serverProblems: ["server 2: Cannot run java"] }),
    /^ZooKeeper would not start again: server 2: Cannot run java \(on b:8081\)$/,
  ],
  [
    "certificate-expiring",
    configured({ expiring: ["a.pem expires"] }),
    /^New connections will soon fail: a\.pem expires \(on b:8081\)$/,
  ],
  [
    "unit-outdated",
    withStandby({ hasOutdatedUnit: true }),
    /^The daemon unit of b:8081 has outdated/,
  ],
  [
    "validation-failing",
    withStandby({ validationProblem: "its exit code is 1" }),
    /masterd\.jobmanager\.validate fails on b:8081 \(its exit code is 1\)$/,
  ],
  [
    "notify-failing",
    withStandby({ notifyProblem: "its exit code is 7" }),
    /^Notifications may be lost: masterd\.notify failed on b:8081 \(its exit code is 7\)$/,
  ],
  [
    "duplicate-identity",
    {
      election: election({
        registrations: [["a", "x/1"], ["b", "x/2"], ["rebooted", "y/3"], ["rebooted", "y/4"]].map((
          [host, memberId],
          boot,
        ) => ({
          participant: `${host}:8081`,
          session: `0x${boot}`,
          version: "1.0.0",
          pid: null,
          startedAt: null,
          memberId,
          bootId: String(boot),
        })),
      }),
    },
    /^a:8081 and b:8081 run on different hosts with the same identity$/,
  ],
  [
    "clock-jump",
    { clocks: [{ of: "master a:8081", stepMs: -3_600_000 * 3 }, { of: "b", stepMs: 400 }] },
    /^Clocks were set: the clock of master a:8081 back by 3\.0 h$/,
  ],
  [
    "clocks-apart",
    { clocks: [{ of: "master b:8081", offset: { ms: -90_000, uncertaintyMs: 500 } }] },
    /^Clocks differ: the clock of master b:8081 is 90 s behind this host's$/,
  ],
  [
    "web-ui-port-taken",
    {
      masters: [LEADER, master("b:8081", silent(), { isLocal: true })],
      host: host({ takenPorts: [{ master: "b:8081", port: 8081 }] }),
    },
    /^Other programs use web UI ports: port 8081 of master b:8081, by a program on this host/,
  ],
  [
    "web-ui-port-taken",
    { masters: [LEADER, master("b:8081", { kind: "foreign", fact: "nginx answers" })] },
    /^Other programs use web UI ports: that of master b:8081 \(nginx answers\)$/,
  ],
  [
    "port-range-full",
    {
      masters: [LEADER, master("b:8081", silent(), { isLocal: true })],
      host: host({ fullRanges: [{ key: "the.key", range: "1-2", needed: 1, free: 0 }] }),
    },
    /^the\.key \(1-2\) has no free port on this host, but 1 master must still start$/,
  ],
  [
    "storage-unreachable",
    {
      storage: { url: "file:///x", problem: { kind: "unreachable", text: "no answer" } },
    },
    /^The storage file:\/\/\/x is unreachable from here: no answer$/,
  ],
  [
    "wrong-storage",
    { storage: { url: "x", problem: { kind: "wrong", text: "another" } } },
    /^another$/,
  ],
  [
    "storage-failing",
    { storage: { url: "x", problem: { kind: "failing", text: "full" } } },
    /x fails: full$/,
  ],
  [
    "state-degraded",
    {
      masters: [
        master("a:8081", reports({ role: "leader", stateProblem: "2 broken" })),
        master("b:8081"),
      ],
    },
    /^a:8081 reports a problem with its state: 2 broken$/,
  ],
  [
    "disk-full",
    { host: host({ fullDisks: [{ path: "/var", freeMiB: 3 }] }) },
    /3 MiB free at \/var$/,
  ],
  [
    "doubtful-configuration",
    { host: host({ warnings: ["a", "b"] }) },
    /has 2 warnings: a and b$/,
  ],
  [
    "remarks",
    { workers: countWorkers(["w"], [], () => ({ isLocal: false, addresses: [] })) },
    /^worker host w/,
  ],
  ["zookeeper-lost-data", reconnectingTo("leader", "0x1f"), /b:8081/],
  ["masters-disconnected", reconnectingTo("leader", "0x20"), /b:8081/],
  ["masters-disconnected", reconnectingTo("follower", "0x1f"), /b:8081/],
  [
    "cannot-lead",
    withStandby({ cannotLead: "app is missing" }),
    /^b:8081 cannot lead: app is missing$/,
  ],
];

function configured(ofStandby: Partial<ConfigurationReport>): Partial<ClusterSnapshot> {
  const masters = withStandby({}).masters!.map((master, index) => ({
    ...master,
    configuration: {
      keyedDigests: { keyId: "1", items: [] },
      ignored: [],
      unapplied: [],
      ...(index > 0 && ofStandby),
    },
  }));
  return { masters };
}

export function withFencing(ofLeader: Partial<FencingStatus>): Partial<ClusterSnapshot> {
  const fencing = { agent: "fence_x", hasClaim: false, devices: [{ host: "a" }, { host: "b" }] };
  return {
    masters: [
      leading("a:8081", { status: { fencing: { ...fencing, hasClaim: true, ...ofLeader } } }),
      master("b:8081", reports({ status: { fencing } })),
    ],
  };
}
