import assert from "node:assert/strict";
import { FenceAudit } from "../../../src/master/access/fence_audit.ts";
import { MasterMetrics } from "../../../src/master/metrics/master_metrics.ts";
import { fenceEvent } from "../../../src/master/notify/event.ts";
import type { FenceEvent } from "../../../src/supervisor/fencing/status.ts";
import { STATUS } from "../../support/examples/node_status.ts";

const RETRY_MS = 5000;
/** An agent fails for two hours, and then works. */
const EVENTS: readonly FenceEvent[] = [
  ...Array<FenceEvent>(1440).fill({ kind: "off-failed", host: "a", problem: "no reply" }),
  { kind: "off", host: "a", wasOn: true },
  { kind: "settled", host: "a", proof: "off" },
  { kind: "on", host: "a" },
];

Deno.test("the audit log gets each fencing, and one failure per hour", () => {
  const records: unknown[] = [];
  const audit = new FenceAudit({
    record: (event, details) => records.push([event, details.omittedFailures]),
  }, () => "b:8081");
  EVENTS.forEach((event, index) => audit.fenced(event, index * RETRY_MS));
  assert.deepEqual(records, [
    ["a cannot be fenced", undefined],
    ["a cannot be fenced", 719],
    ["a was fenced", 719],
    ["a was switched on again after its fencing", undefined],
  ]);
});

Deno.test("a fencing is notified once", () => {
  const sent = EVENTS.flatMap((event) =>
    fenceEvent({ clusterId: "/c", reportedBy: "b:8081" }, event) ?? []
  );
  assert.deepEqual(sent.map(({ severity, summary }) => [severity, summary]), [[
    "warning",
    "a was fenced",
  ]]);
});

Deno.test("the counters of fencing start at 0, and count a fencing once", async () => {
  const fencing = { agent: "fence_x", hasClaim: true, devices: [] };
  const metrics = new MasterMetrics(() => ({ status: { ...STATUS, fencing }, workersCount: 0 }));
  assert.match((await metrics.read()).text, /fence_events_total\{event="off"\} 0$/m);
  EVENTS.forEach((event) => metrics.fenced(event));
  assert.match((await metrics.read()).text, /fence_events_total\{event="off"\} 1$/m);
});
