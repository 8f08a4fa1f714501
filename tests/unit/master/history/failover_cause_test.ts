import assert from "node:assert/strict";
import type { MasterStatus } from "../../../../src/diagnosis/collect/master_status.ts";
import { causeOf, endingOf } from "../../../../src/master/history/failover_cause.ts";
import { FailoverTimer } from "../../../../src/master/history/failover_timer.ts";
import type { LeaderInformation } from "../../../../src/election/leadership.ts";
import { led } from "../../../support/examples/past_leaderships.ts";
import {
  decodeRequest,
  SwitchoverRequestedError,
} from "../../../../src/election/switchover/documents.ts";
import { MaintenanceError } from "../../../../src/election/maintenance.ts";

const { signal } = new AbortController();
const PROCESS = { pid: 10, startedAt: "2025-12-31T00:00:00.000Z" };

function predecessor(epoch: bigint): LeaderInformation {
  const details = { host: "a", webuiPort: 8081, rpcPort: 1, epoch, version: "0" };
  return { leaderSessionId: "a", address: "http://a:8081", details };
}

/** Returns the cause if the former leader gives this answer or none. */
function cause(answer: unknown): Promise<string> {
  const ask = () => {
    const status = answer as MasterStatus | undefined;
    return answer instanceof Error ? Promise.reject(answer) : Promise.resolve({ status });
  };
  const facts = { newest: led("7"), predecessor: predecessor(7n) };
  return causeOf(facts, { ask, signal });
}

function unexpectedRequest(): Promise<never> {
  throw new Error("nobody is to be asked");
}

Deno.test("causeOf() recognizes the first leadership, and a gap in the history", async () => {
  const ask = unexpectedRequest;
  const none = { newest: undefined, predecessor: undefined };
  assert.equal(await causeOf(none, { ask, signal }), "first");
  const unwritten = { newest: undefined, predecessor: predecessor(7n) };
  assert.equal(await causeOf(unwritten, { ask, signal }), "unknown");
  const inBetween = { newest: led("6"), predecessor: predecessor(7n) };
  assert.equal(await causeOf(inBetween, { ask, signal }), "unknown");
});

Deno.test("causeOf() returns the cause that the former leader recorded", async () => {
  for (const ending of ["switchover", "stopped", "command failed"] as const) {
    const facts = { newest: led("7", { ending }), predecessor: undefined };
    assert.equal(await causeOf(facts, { ask: unexpectedRequest, signal }), ending);
  }
  const facts = { newest: led("7", { process: null }), predecessor: undefined };
  assert.equal(await causeOf(facts, { ask: unexpectedRequest, signal }), "unknown");
});

Deno.test("causeOf() returns crashed if the process is gone or replaced", async () => {
  assert.equal(await cause(new Deno.errors.ConnectionRefused()), "crashed");
  assert.equal(await cause({ node: { ...PROCESS, pid: 11 }, connection: {} }), "crashed");
  assert.equal(await cause({ node: { ...PROCESS, startedAt: "2026" }, connection: {} }), "crashed");
});

Deno.test("causeOf() returns expired if the process is alive without its session", async () => {
  const node = PROCESS;
  assert.equal(
    await cause({ node, connection: { kind: "connected", sessionId: "0x2" } }),
    "expired",
  );
  assert.equal(
    await cause({ node, connection: { kind: "suspended", sessionId: "0x1" } }),
    "expired",
  );
  assert.equal(await cause({ node, connection: { kind: "lost" } }), "expired");
  assert.equal(await cause(new DOMException("late", "TimeoutError")), "expired");
});

Deno.test("causeOf() returns unknown if there is no evidence", async () => {
  const alive = { node: PROCESS, connection: { kind: "connected", sessionId: "0x1" } };
  for (const answer of [alive, undefined, new Error("?")]) {
    assert.equal(await cause(answer), "unknown", Deno.inspect(answer));
  }
});

Deno.test("causeOf() asks again if the port of a killed master closes during the request", async () => {
  const errors = [new Deno.errors.ConnectionReset(), new Deno.errors.ConnectionRefused()];
  const ask = () => Promise.reject(errors.shift());
  assert.equal(
    await causeOf({ newest: led("7"), predecessor: undefined }, { ask, signal }),
    "crashed",
  );
});

Deno.test("causeOf() rejects when its signal aborts", async () => {
  const stop = new AbortController();
  const ask = () => {
    stop.abort(new Error("over"));
    return Promise.reject(new Error("aborted"));
  };
  const facts = { newest: led("7"), predecessor: undefined };
  await assert.rejects(causeOf(facts, { ask, signal: stop.signal }), /over/);
});

Deno.test("causeOf() blames ZooKeeper if a leader withdrew with its session right after an outage", async () => {
  const newest = led("7");
  const connection = { kind: "connected", sessionId: newest.process!.sessionId };
  const ask = () => Promise.resolve({ status: { node: PROCESS, connection } as MasterStatus });
  for (
    const [laterMs, expected] of [[100, "zookeeper unavailable"], [60_000, "unknown"]] as const
  ) {
    let now = 0;
    const timer = new FailoverTimer(() => now);
    timer.observe(predecessor(7n));
    timer.connected(false);
    now += 11_000;
    timer.connected(true);
    now += laterMs;
    timer.observe({ ...predecessor(8n), leaderSessionId: "b" });
    assert.equal(await causeOf({ newest, ...timer.leaderChange! }, { ask, signal }), expected);
  }
});

Deno.test("endingOf() names the cause of a stored request, a forced maintenance and a defect", () => {
  const after = (reason: Error) =>
    endingOf({ handover: AbortSignal.abort(reason) }, { kind: "ended" });
  const requested = (cause: string) => {
    const stored = '{"format":1,"id":"i","target":{"participant":"b:1","latchName":"l"},' +
      `"from":"a:1","timeoutMs":1,"cause":"${cause}"}`;
    return after(new SwitchoverRequestedError(decodeRequest(new TextEncoder().encode(stored))!));
  };
  assert.deepEqual(
    ["host-check", "failback", "maintenance", "rolling-restart", "drill", "newer"].map(requested),
    ["host check failed", "failback", "maintenance", "rolling restart", "drill", "switchover"],
  );
  assert.equal(after(new MaintenanceError()), "maintenance");
  const defect = { level: "down", cause: "address", reason: "" } as const;
  assert.equal(
    endingOf({ handover: new AbortController().signal }, { kind: "gave-up", defect }),
    "address failed",
  );
});
