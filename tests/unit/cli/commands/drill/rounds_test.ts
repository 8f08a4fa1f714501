import assert from "node:assert/strict";
import {
  type DrilledLeader,
  type DrillOptions,
  type RoundResult,
  runDrill,
} from "../../../../../src/cli/commands/drill/rounds.ts";
import { DrillReport } from "../../../../../src/cli/commands/drill/report.ts";
import type { ClusterSnapshot } from "../../../../../src/diagnosis/snapshot.ts";
import { cluster, leading, SESSION_ID, SILENT } from "../../../../support/examples/snapshots.ts";

const WELL = cluster();
const DONE: RoundResult = {
  kind: "done",
  act: "switchover",
  from: "a:8081",
  to: "b:8081",
  epoch: 8n,
  gapMs: 31.04,
};

/**
 * Runs a drill on a cluster that returns these snapshots in turn and then repeats the last one;
 * records the switchovers and kills.
 */
async function drilling(
  snapshots: readonly ClusterSnapshot[],
  more: Partial<DrillOptions> = {},
) {
  const asked: [string, DrilledLeader][] = [];
  const rounds: number[] = [];
  const left = [...snapshots];
  const act = (name: string) => (leader: DrilledLeader) => {
    asked.push([name, leader]);
    return Promise.resolve(DONE);
  };
  const end = await runDrill({
    cluster: { collect: () => Promise.resolve(left.length > 1 ? left.shift()! : left[0]!) },
    rounds: 2,
    kill: undefined,
    switchOver: act("switchover"),
    recoveryMs: 1,
    onRound: (round) => void rounds.push(round),
    isLocal: (host) => host === "a",
    signal: new AbortController().signal,
    ...more,
  });
  return { end, asked, rounds };
}

Deno.test("runDrill() runs all rounds while the cluster is healthy", async () => {
  const { end, asked, rounds } = await drilling([WELL]);
  assert.deepEqual([end, rounds], [{ kind: "done" }, [1, 2]]);
  const leader = { name: "a:8081", host: "a", port: 8081, pid: 1, leaderSessionId: SESSION_ID };
  assert.deepEqual(asked, [["switchover", leader], ["switchover", leader]]);
});

Deno.test("runDrill() kills only leaders on this host", async () => {
  const killed: string[] = [];
  const kill = (leader: DrilledLeader) => {
    killed.push(leader.name);
    return Promise.resolve(DONE);
  };
  const here = await drilling([WELL], { kill, rounds: 1 });
  assert.deepEqual([killed, here.asked.length], [["a:8081"], 0]);
  const elsewhere = await drilling([WELL], { kill, rounds: 1, isLocal: () => false });
  assert.deepEqual([killed.length, elsewhere.asked.length], [1, 1]);
});

Deno.test("runDrill() changes nothing if the cluster is not healthy or has no standby", async () => {
  const broken = await drilling([SILENT]);
  assert.equal(broken.end.kind, "refused");
  assert.match(
    (broken.end as { reason: string }).reason,
    /^the cluster is not healthy: Master b:8081 does/,
  );
  const single = await drilling([cluster({ masters: [leading("a:8081")] })]);
  const reason = "there is no standby that could take over";
  assert.deepEqual(single.end, { kind: "refused", reason });
  assert.deepEqual([...broken.asked, ...single.asked], []);
});

Deno.test("runDrill() stops after the first round that leaves the cluster unhealthy", async () => {
  const { end, rounds } = await drilling([WELL, SILENT], { rounds: 5 });
  assert.deepEqual(rounds, [1]);
  assert.ok(end.kind === "bad" && end.round === 1);
  assert.match(
    end.reason,
    /^the cluster is not healthy: Master b:8081 .*, 0\.001 s after the failover$/,
  );
});

Deno.test("runDrill() stops at the first failover that fails", async () => {
  const switchOver = () => Promise.resolve<RoundResult>({ kind: "bad", reason: "late" });
  const { end, rounds } = await drilling([WELL], { switchOver });
  assert.deepEqual([end, rounds], [{ kind: "bad", round: 1, reason: "late" }, []]);
});

function reporting(isJson: boolean) {
  const [out, errors]: string[][] = [[], []];
  const context = {
    print: (line: string) => void out!.push(line),
    printError: (line: string) => void errors!.push(line),
  };
  return { report: new DrillReport(2, { isJson, context }), out: out!, errors: errors! };
}

Deno.test("DrillReport prints a line per round and the totals at the end", () => {
  const { report, out } = reporting(false);
  report.round(1, DONE as RoundResult & { kind: "done" });
  report.round(2, { ...DONE as RoundResult & { kind: "done" }, act: "kill", gapMs: undefined });
  assert.equal(report.ended({ kind: "done" }), 0);
  assert.deepEqual(out, [
    "round 1 of 2: a:8081 handed over to b:8081 (epoch 8): gap 31 ms; median 31 ms, max 31 ms",
    "round 2 of 2: killed a:8081, b:8081 leads (epoch 8): gap not measured; median 31 ms, max 31 ms",
    "2 rounds: median 31 ms, max 31 ms",
  ]);
});

Deno.test("DrillReport prints why it refused or stopped, each with its own exit code", () => {
  const { report, errors } = reporting(false);
  assert.equal(report.ended({ kind: "refused", reason: "x" }), 1);
  assert.equal(report.ended({ kind: "bad", round: 2, reason: "y" }), 75);
  report.interrupted(undefined);
  assert.deepEqual(errors, [
    "masterd: nothing was changed: x",
    "masterd: stopped in round 2: y",
    "masterd: interrupted after 0 rounds: there is no leader",
  ]);
});

Deno.test("DrillReport prints the same as JSON", () => {
  const { report, out } = reporting(true);
  report.round(1, DONE as RoundResult & { kind: "done" });
  report.ended({ kind: "bad", round: 2, reason: "y" });
  const [round, end] = out.map((line) => JSON.parse(line));
  assert.deepEqual(round, {
    round: 1,
    act: "switchover",
    from: "a:8081",
    to: "b:8081",
    epoch: "8",
    gapMs: 31,
    medianMs: 31,
    maxMs: 31,
  });
  assert.deepEqual(end, { outcome: "bad", round: 2, reason: "y", medianMs: 31, maxMs: 31 });
});
