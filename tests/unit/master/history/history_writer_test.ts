import assert from "node:assert/strict";
import { OPEN_ACL } from "#zookeeper";
import { LatestValue } from "../../../../src/base/async/latest_value.ts";
import type {
  LeaderInformation,
  Leadership,
  LeadershipEnd,
} from "../../../../src/election/leadership.ts";
import type { ConnectionState } from "../../../../src/coordination/services.ts";
import {
  HistoryWriter,
  type HistoryWriterOptions,
} from "../../../../src/master/history/history_writer.ts";
import {
  decodeHistory,
  encodeHistory,
  type PastLeadership,
} from "../../../../src/election/history.ts";
import type { MasterStatus } from "../../../../src/diagnosis/collect/master_status.ts";
import type { FollowedValues } from "../../../../src/master/master_observer.ts";
import type { CommandState } from "../../../../src/supervisor/command_state.ts";
import { until } from "../../../support/until.ts";
import { led } from "../../../support/examples/past_leaderships.ts";
import { FakeLeadership, FakeServices } from "../../../support/fakes/services.ts";
import { recordedLog } from "../../../support/recorded_log.ts";
import { FakeZooKeeper } from "../../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../../support/fakes/ensemble.ts";
import { ServiceEvidence } from "../../../../src/supervisor/health/service_evidence.ts";

const CONNECTED: ConnectionState = {
  kind: "connected",
  server: "a:2181",
  sessionId: "0x1f",
  sessionTimeoutMs: 4000,
};
const PATH = "/history";
const NOTE = "/last-service";
const NODE = { host: "b", webuiPort: 8082, pid: 20, startedAt: "2026-01-01T00:00:00.000Z" };
const ENDED: LeadershipEnd = { kind: "ended" };

/** A running HistoryWriter, and a leadership with epoch 8. */
async function start(
  { history = [led("7")], values, ...more }: Partial<HistoryWriterOptions> & {
    history?: readonly PastLeadership[];
    values?: Partial<FollowedValues>;
  } = {},
) {
  const zk = new FakeZooKeeper(new FakeEnsemble().add("/latch/mine"), 0x1fn);
  if (history.length > 0) zk.ensemble.put(PATH, { data: encodeHistory(history) });
  const log = recordedLog();
  const ask = () => Promise.reject(new Deno.errors.ConnectionRefused());
  const { logger } = log;
  const recorder = new HistoryWriter({
    ...{ path: PATH, lastServicePath: NOTE, acl: OPEN_ACL, node: () => NODE, logger, ask, ...more },
  });
  const leader = new LatestValue<LeaderInformation | undefined>(undefined);
  const connection = new LatestValue<ConnectionState>(CONNECTED);
  const stop = new AbortController();
  const command = new LatestValue<CommandState>({ kind: "idle" });
  const evidence = new ServiceEvidence("host check failed");
  const following = recorder.follow(
    {
      leader,
      connection,
      command,
      evidence: [evidence],
      ...values,
      zookeeper: { connected: () => Promise.resolve(zk.asZooKeeper) },
    },
    stop.signal,
  );
  const latchCheck = { zk: zk.asZooKeeper, path: "/latch/mine" };
  const fake = new FakeLeadership(new FakeServices(), 8n);
  const leadership: Leadership & FakeLeadership = Object.assign(fake, { latchCheck });
  await Promise.resolve();
  return {
    zk,
    log,
    leader,
    connection,
    stop,
    command,
    evidence,
    recorder,
    leadership,
    /** Publishes the leadership, so that this master and others see it. */
    see: () =>
      leader.set({ leaderSessionId: leadership.leaderSessionId, address: "http://b:8082" }),
    async [Symbol.asyncDispose]() {
      stop.abort();
      await following;
      await recorder[Symbol.asyncDispose]();
    },
  };
}

function historyOf(zk: FakeZooKeeper): readonly PastLeadership[] {
  const data = zk.ensemble.tree.get(PATH)?.data;
  const document = data && decodeHistory(data);
  return document?.kind === "readable" ? document.leaderships : [];
}

const begun = (zk: FakeZooKeeper) =>
  until(() => historyOf(zk), ([newest]) => newest?.epoch === "8", { intervalMs: 1 });

Deno.test("HistoryWriter records the leader once it is published, and the end of the previous one", async () => {
  await using started = await start();
  const { recorder, zk, leadership } = started;
  recorder.published(leadership);
  assert.equal(zk.transactions.length, 0);
  started.see();
  const [newest, before] = await begun(zk);
  assert.deepEqual(
    { ...newest, publishedAt: "" },
    {
      epoch: "8",
      host: "b",
      port: 8082,
      publishedAt: "",
      endedAt: null,
      ending: null,
      gapMs: null,
      cause: "crashed",
      outages: [],
      process: { pid: 20, startedAt: NODE.startedAt, sessionId: "0x1f" },
    },
  );
  assert.deepEqual(before, led("7"));
});

Deno.test("HistoryWriter records how its own leadership ended", async () => {
  const gaveUp: LeadershipEnd = {
    kind: "gave-up",
    defect: { level: "down", cause: "command", reason: "it fails" },
  };
  const cases = [
    ["stopped", ENDED, false],
    ["switchover", ENDED, true],
    ["command failed", gaveUp, false],
  ] as const;
  for (const [ending, end, isHandedOver] of cases) {
    await using started = await start();
    const { recorder, zk, leadership } = started;
    recorder.published(leadership);
    started.see();
    await begun(zk);
    // The HistoryWriter must also know that the write has finished.
    await new Promise((resolve) => setTimeout(resolve));
    if (isHandedOver) leadership.askForHandover("as asked");
    recorder.leadershipEnded(leadership, end);
    await recorder[Symbol.asyncDispose]();
    const [newest] = historyOf(zk);
    assert.equal(newest!.ending, ending);
    assert.notEqual(newest!.endedAt, null);
  }
});

Deno.test("HistoryWriter adds the outages and the end of a lost leadership when ZooKeeper is back", async () => {
  await using started = await start();
  const { recorder, zk, leadership, connection, command } = started;
  recorder.published(leadership);
  started.see();
  await begun(zk);
  connection.set({ kind: "none" });
  command.set({
    kind: "running",
    pid: 1,
    startedAt: "",
    isReady: true,
    restarts: 0,
    lastEnd: undefined,
  });
  await tick();
  leadership.lose("expired");
  recorder.leadershipEnded(leadership, ENDED);
  await zk.asZooKeeper.delete("/latch/mine");
  connection.set(CONNECTED);
  const [own] = await until(() => historyOf(zk), ([own]) => own!.endedAt !== null);
  assert.deepEqual([own!.ending, own!.outages!.length], [null, 1]);
});

Deno.test("HistoryWriter inserts a leadership that ended unrecorded", async () => {
  await using started = await start();
  const { recorder, zk, leadership } = started;
  recorder.published(leadership);
  recorder.leadershipEnded(leadership, ENDED);
  await zk.asZooKeeper.setData(PATH, encodeHistory([led("9"), led("7")]));
  const history = await until(() => historyOf(zk), ({ length }) => length === 3);
  assert.deepEqual(history.map(({ epoch }) => epoch), ["9", "8", "7"]);
});

Deno.test("HistoryWriter keeps what another master has added when it records its end", async () => {
  await using started = await start();
  const { recorder, zk, leadership } = started;
  recorder.published(leadership);
  started.see();
  await zk.asZooKeeper.setData(PATH, encodeHistory([...await begun(zk), led("6")]));
  await tick();
  recorder.leadershipEnded(leadership, ENDED);
  await recorder[Symbol.asyncDispose]();
  assert.deepEqual(historyOf(zk).map(({ ending }) => ending), ["stopped", null, null]);
});

Deno.test("HistoryWriter does not delay the leader while a write hangs, and logs the failure", async () => {
  await using started = await start({ limitMs: 1 });
  const { recorder, zk, leadership, log } = started;
  zk.beforeTransaction = () => new Promise(() => {});
  recorder.published(leadership);
  started.see();
  const line = await log.line(/could not write the leadership to the history/);
  assert.match(line, /epoch=8 .*longer than 1 ms/);
  recorder.leadershipEnded(leadership, ENDED);
  await recorder[Symbol.asyncDispose]();
  assert.equal(zk.transactions.length, 1);
});

Deno.test("HistoryWriter records nothing for a leadership that was lost before publication", async () => {
  await using started = await start({ ask: () => new Promise(() => {}) });
  const { recorder, zk, leadership, log } = started;
  recorder.published(leadership);
  started.see();
  await Promise.resolve();
  leadership.lose("expired");
  const next = Object.assign(new FakeLeadership(new FakeServices(), 9n), {
    latchCheck: leadership.latchCheck,
  });
  recorder.published(next);
  await new Promise((resolve) => setTimeout(resolve));
  assert.equal(zk.transactions.length, 0);
  assert.deepEqual(log.lines, []);
});

Deno.test("HistoryWriter records nothing without ZooKeeper", async () => {
  await using started = await start();
  const { recorder, zk } = started;
  const leadership = new FakeLeadership(new FakeServices(), 8n);
  recorder.published(leadership);
  recorder.leadershipEnded(leadership, ENDED);
  await recorder[Symbol.asyncDispose]();
  assert.equal(zk.transactions.length, 0);
});

const tick = () => new Promise((resolve) => setTimeout(resolve, 1));

Deno.test("HistoryWriter records no gap of which a part is unknown", async () => {
  const gapAfter = async (newest: PastLeadership) => {
    await using started = await start({ history: [newest] });
    const details = { host: "a", webuiPort: 8081, rpcPort: 1, epoch: 7n, version: "0.1.0" };
    for (const seen of [{ leaderSessionId: "a", address: "http://a:8081", details }, undefined]) {
      started.leader.set(seen);
      await tick();
    }
    started.recorder.published(started.leadership);
    started.see();
    return (await begun(started.zk))[0]!.gapMs;
  };
  const crashed = { ...led("7"), ending: null };
  assert.notEqual(await gapAfter(crashed), null);
  assert.equal(await gapAfter({ ...crashed, isDown: true }), null);
  assert.equal(await gapAfter({ ...crashed, epoch: "6" }), null);
  assert.ok(
    (await gapAfter({ ...crashed, isDown: true, ending: "stopped", stopMs: 9000 }))! > 9000,
  );
});

Deno.test("HistoryWriter records that the command is down, and since when it was unhealthy", async () => {
  await using started = await start();
  const { recorder, zk, leadership, command } = started;
  const lastEnd = { cause: "not-started", error: "", isGone: true } as const;
  const ready = {
    kind: "running",
    pid: 1,
    startedAt: "",
    isReady: true,
    restarts: 0,
    lastEnd,
  } as const;
  const show = async (state: CommandState, isDown: true | undefined) => {
    command.set(state);
    await until(() => historyOf(zk)[0]!, (newest) => newest.isDown === isDown, { intervalMs: 1 });
    await tick();
  };
  recorder.published(leadership);
  started.see();
  await begun(zk);
  await show(ready, undefined);
  await show({ kind: "waiting", pauseMs: 1, restarts: 1, lastEnd }, true);
  await show(ready, undefined);
  await new Promise((resolve) => setTimeout(resolve, 60));
  await show({ kind: "stopping", pid: 1, unhealthyMs: 50 }, undefined);
  recorder.leadershipEnded(leadership, ENDED);
  await recorder[Symbol.asyncDispose]();
  assert.ok(historyOf(zk)[0]!.stopMs! >= 50);
});

Deno.test("HistoryWriter counts a failing check from the publication at most, and its mark does not prevent the end", async () => {
  await using started = await start();
  const { recorder, zk, leadership, command, evidence } = started;
  command.set({
    kind: "running",
    pid: 1,
    startedAt: "",
    isReady: true,
    restarts: 0,
    lastEnd: undefined,
  });
  zk.beforeTransaction = (count) => {
    if (count === 2) queueMicrotask(() => recorder.leadershipEnded(leadership, ENDED));
  };
  const before = performance.now();
  recorder.published(leadership);
  started.see();
  await begun(zk);
  evidence.record({ hasPassed: false, at: 0 });
  await until(() => zk.transactions, ({ length }) => length > 2);
  await recorder[Symbol.asyncDispose]();
  const { ending, stopMs } = historyOf(zk)[0]!;
  assert.equal(ending, "stopped");
  assert.ok(stopMs! <= Math.ceil(performance.now() - before));
});

Deno.test("HistoryWriter gives no length to an outage that began with an unobserved end of the lease", async () => {
  const { sessionId, ...node } = led("7").process!;
  const status = { node, connection: { kind: "connected", sessionId } } as MasterStatus;
  await using started = await start({ ask: () => Promise.resolve({ status }) });
  const { recorder, zk, leader, leadership } = started;
  const former = { leaderSessionId: "7", address: "http://a:8081", details: { epoch: 7n } };
  for (const seen of [undefined, former as LeaderInformation, undefined]) {
    leader.set(seen);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  recorder.published(leadership);
  started.see();
  const [newest, before] = await begun(zk);
  assert.deepEqual([newest!.gapMs, before!.endedAt], [null, null]);
});

Deno.test("HistoryWriter counts the time in which a stopping daemon stops its command", async () => {
  await using started = await start();
  const { recorder, zk, leadership, command, stop } = started;
  command.set({
    kind: "running",
    pid: 1,
    startedAt: "",
    isReady: true,
    restarts: 0,
    lastEnd: undefined,
  });
  recorder.published(leadership);
  started.see();
  await begun(zk);
  await tick();
  stop.abort();
  await new Promise((resolve) => setTimeout(resolve, 60));
  recorder.leadershipEnded(leadership, ENDED);
  await recorder[Symbol.asyncDispose]();
  assert.ok(historyOf(zk)[0]!.stopMs! >= 50);
});

/** The history after the leader of epoch 7 has disappeared, and its port refuses connections. */
async function afterCrash(values: Partial<FollowedValues>): Promise<readonly PastLeadership[]> {
  await using started = await start({ values });
  const former = { leaderSessionId: "7", address: "http://a:8081", details: { epoch: 7n } };
  for (const seen of [former as LeaderInformation, undefined]) {
    started.leader.set(seen);
    await tick();
  }
  started.recorder.published(started.leadership);
  started.see();
  return await begun(started.zk);
}

Deno.test("HistoryWriter counts a slow cleanup after a crash toward the gap", async () => {
  const [newest] = await afterCrash({ heartbeat: { silentSince: undefined, missedMs: 600_000 } });
  assert.ok(newest!.gapMs! >= 600_000);
});

Deno.test("HistoryWriter doubts the hook of a former leader only if nobody has released its session", async () => {
  for (
    const [hasHook, silentSince, expected] of [
      [true, 0, "unconfirmed"],
      [true, undefined, undefined],
      [false, 0, undefined],
    ] as const
  ) {
    const afterStop = () => ({ hasHook, isFailing: false });
    const [, former] = await afterCrash({ afterStop, heartbeat: { silentSince } });
    assert.equal(former!.afterStop, expected);
  }
});

Deno.test("HistoryWriter confirms its own hook only if that has succeeded within the lease", async () => {
  for (
    const [isFailing, isLate, expected] of [
      [true, false, "failed"],
      [false, false, "succeeded"],
      [false, true, undefined],
    ] as const
  ) {
    await using started = await start({
      values: { afterStop: () => ({ hasHook: true, isFailing }) },
    });
    const { recorder, zk, leadership, command } = started;
    command.set({ kind: "stopping", pid: 1 });
    recorder.published(leadership);
    started.see();
    await begun(zk);
    if (isLate) leadership.lose("expired");
    command.set({ kind: "idle" });
    await tick();
    leadership.lose("expired");
    recorder.leadershipEnded(leadership, ENDED);
    const [own] = await until(() => historyOf(zk), ([own]) => own!.endedAt !== null);
    assert.equal(own!.afterStop, expected);
  }
});

Deno.test("HistoryWriter takes the last service from the note of the former leader, and then writes its own", async () => {
  const at = "2026-02-01T00:00:00.000Z";
  for (
    const [stored, expected] of [
      [`{"epoch":"7","at":"${at}"}`, at],
      [`{"epoch":"6","at":"${at}"}`, undefined],
      ["{", undefined],
    ]
  ) {
    await using started = await start({ noteIntervalMs: 5, values: { command: undefined } });
    const { zk } = started;
    zk.ensemble.put(NOTE, { data: new TextEncoder().encode(stored) });
    started.recorder.published(started.leadership);
    started.see();
    assert.equal((await begun(zk))[1]!.lastServedAt, expected);
    await until(
      () => new TextDecoder().decode(zk.ensemble.tree.get(NOTE)!.data),
      (text) => text.includes('"epoch":"8"'),
    );
  }
});

Deno.test("HistoryWriter records a fencing once, before its term is published", async () => {
  await using started = await start();
  const { recorder, zk, leadership } = started;
  recorder.elected(leadership);
  recorder.fenced({ kind: "off-failed", host: "a", problem: "no reply" });
  recorder.fenced({ kind: "off", host: "a", wasOn: true });
  await until(() => historyOf(zk)[0]!.fencings, Boolean, { intervalMs: 1 });
  recorder.fenced({ kind: "settled", host: "a", proof: "off" });
  recorder.fenced({ kind: "settled", host: "c", proof: "watchdog" });
  recorder.published(leadership);
  started.see();
  const [, before] = await begun(zk);
  assert.deepEqual(before!.fencings!.map(({ host, proof, by }) => [host, proof, by]), [
    ["c", "watchdog", "b:8082"],
    ["a", "off", "b:8082"],
  ]);
});
