/** How supervisors of each release report that they have frozen or killed a JobManager. */
import assert from "node:assert/strict";
import { readReports } from "../../../src/flink/supervisor_report.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../support/fakes/ensemble.ts";

const STORED = [
  ["a freeze of 0.2.0", '"what":"frozen for 3 s without a lease at 12:00:00"', true],
  ["a kill of 0.2.0", '"what":"killed at 12:00:00"', false],
  ["a freeze of 0.3.0, whatever its text", '"what":"stopped","isFreeze":true', true],
  ["a kill of 0.3.0, whatever its text", '"what":"frozen for too long","isFreeze":false', false],
] as const;

for (const [name, fields, isFreeze] of STORED) {
  Deno.test(`readReports() recognizes ${name}`, async () => {
    const text = '{"kind":"jobmanager","name":"a:8081","pid":7,"restarts":0,"lastExit":null,' +
      `"sessions":[],"resourceId":null,"interruption":{${fields},"fromMs":1,"toMs":2}}`;
    const nodes = new FakeEnsemble().put("/flink/a/masterd-supervisors/x", {
      data: new TextEncoder().encode(text),
    });
    const reports = await readReports(
      new FakeZooKeeper(nodes).asZooKeeper,
      "/flink/a",
      new AbortController(),
    );
    assert.deepEqual(reports.map(({ interruption }) => interruption?.isFreeze), [isFreeze]);
  });
}
