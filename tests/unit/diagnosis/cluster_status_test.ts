import assert from "node:assert/strict";
import {
  type ClusterStatus,
  collectStatus,
  judgeForSetup,
  needsOperator,
  statusOf,
  waitUntilHealthy,
} from "../../../src/diagnosis/cluster_status.ts";
import { STALE, withReplicas } from "../../support/examples/replicas.ts";
import type { CollectOptions } from "../../../src/diagnosis/collect/cluster_collector.ts";
import type { ClusterSnapshot } from "../../../src/diagnosis/snapshot.ts";
import { cluster, election, master, reports, SILENT } from "../../support/examples/snapshots.ts";

const signal = new AbortController().signal;
const WELL = cluster();
const CHANGING = cluster({ masters: [master("a:8081")] });

/** Returns these snapshots in turn, and then repeats the last one. */
function collecting(...snapshots: ClusterSnapshot[]) {
  const limits: number[] = [];
  return {
    limits,
    collect({ limitMs, signal }: CollectOptions): Promise<ClusterSnapshot> {
      signal.throwIfAborted();
      limits.push(limitMs);
      return Promise.resolve(snapshots[Math.min(limits.length, snapshots.length) - 1]!);
    },
  };
}

Deno.test("collectStatus() collects again if leadership may have changed meanwhile", async () => {
  const changed = collecting(CHANGING, WELL);
  assert.deepEqual((await collectStatus(changed, { signal })).problems, []);
  const lasting = collecting(CHANGING);
  assert.equal((await collectStatus(lasting, { signal })).problems[0]?.kind, "leaders-disagree");
  assert.equal(lasting.limits.length, 2);
});

Deno.test("collectStatus() collects once if a daemon is missing", async () => {
  const source = collecting(SILENT, WELL);
  assert.equal((await collectStatus(source, { signal })).problems[0]?.kind, "master-unreachable");
  assert.equal(source.limits.length, 1);
});

Deno.test("waitUntilHealthy() waits until there is no problem, and reports each status before that", async () => {
  const reported: ClusterStatus[] = [];
  const onStatus = (status: ClusterStatus) => void reported.push(status);
  const source = collecting(SILENT, SILENT, WELL);
  const status = await waitUntilHealthy(source, { waitMs: 60_000, onStatus, signal });
  assert.deepEqual(status.problems, []);
  assert.equal(reported.length, 2);
});

Deno.test("waitUntilHealthy() returns the last status at its timeout", async () => {
  const source = collecting(SILENT);
  const status = await waitUntilHealthy(source, { waitMs: 1, onStatus: () => {}, signal });
  assert.equal(status.problems[0]?.kind, "master-unreachable");
  // Long enough for a response, however little time remains.
  assert.equal(source.limits[0], 1000);
});

Deno.test("waitUntilHealthy() stops when it is interrupted", async () => {
  const stop = new AbortController();
  const onStatus = () => stop.abort(new Error("enough"));
  const options = { waitMs: 60_000, onStatus, signal: stop.signal };
  await assert.rejects(waitUntilHealthy(collecting(SILENT), options), /enough/);
});

Deno.test("judgeForSetup() tolerates a copy of DRBD once it has advanced, and still reports it", () => {
  const judge = judgeForSetup();
  const results = [900, 900, 800].map((outOfSyncKib) => {
    const source = { connection: "SyncSource", peerDisk: "Inconsistent", outOfSyncKib };
    const { findings, obstacles } = judge(
      cluster(withReplicas(source, { ...STALE, disk: "Inconsistent" })),
    );
    assert.equal(findings[0]!.name, "drbd-degraded");
    return obstacles.length;
  });
  assert.deepEqual(results, [1, 1, 0]);
});

Deno.test("the session of an older master that no longer runs ends without an operator", () => {
  const registration = { participant: "a:8081", session: "0x3", pid: 1, startedAt: null };
  const statusWith = (version: string) =>
    statusOf(cluster({
      masters: [master("a:8081", reports({ version }))],
      election: election({ registrations: [{ ...registration, version: "0.7.0" }] }),
    }));
  assert.ok(statusWith("0.9.0").obstacles.some(({ name }) => name === "version-too-old"));
  assert.equal(needsOperator(statusWith("0.9.0")), false);
  assert.equal(needsOperator(statusWith("0.7.0")), true);
});
