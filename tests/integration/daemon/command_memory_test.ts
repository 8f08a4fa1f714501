import assert from "node:assert/strict";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { runStatus, workerCluster } from "../../support/daemons/status.ts";

fullTest(
  "the memory use of the leader's command is shown in the status, the cluster document and the metrics",
  async () => {
    const conf = 'masterd.jobmanager.command: ["sleep", "1000"]\n';
    await using cluster = await workerCluster({ conf });
    await cluster.start();
    const [leader, standby] = cluster.ports;
    const memory = async () => (await cluster.document(standby)).command?.memoryBytes ?? 0;
    const bytes = await until(memory, (bytes) => bytes > 0);
    assert.ok(bytes < 100 * 2 ** 20, `${bytes}`);
    const { out } = await runStatus(cluster);
    assert.match(out[4]!, / \d+ MiB$/);
    const metrics = await fetch(`http://localhost:${leader}/metrics`, {
      signal: AbortSignal.timeout(10_000),
    });
    assert.match(await metrics.text(), /^masterd_command_memory_bytes \d+$/m);
  },
);
