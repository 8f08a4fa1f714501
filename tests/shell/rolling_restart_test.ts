import assert from "node:assert/strict";
import { firstOrAll, fullTest } from "../support/full_run.ts";
import { SshCluster } from "./ssh_cluster.ts";

// The fake masters do not answer, so only workers are restarted here. tests/cluster restarts a real cluster.
const MASTERS = ["localhost:0", "localhost:0"];

Deno.test("rolling-restart.sh restarts each worker of a host with two spellings, with the given properties", async () => {
  await using cluster = await SshCluster.create({
    masters: MASTERS,
    workers: ["node1", "NODE1", "dark1"],
  });
  const { installation } = cluster;
  await cluster.run("start-cluster.sh");
  const before = await installation.instances("taskexecutor");
  const outcome = await cluster.run("rolling-restart.sh", ["--force", "-Dk=v", "-z", "/two"]);
  assert.deepEqual([outcome.code, outcome.lines.at(-1)], [0, "Restarted: 2 daemons."]);
  assert.match(outcome.errors, /\[WARN\] Skipped: worker 1 on dark1\./);
  const after = await installation.instances("taskexecutor");
  assert.deepEqual(after.map(({ name }) => name), ["0", "1"]);
  for (const { pid } of before) assert.ok(after.every((instance) => instance.pid !== pid));
  assert.match(
    (await installation.noted("daemons")).at(-1)!,
    /taskmanager .*-D k=v -D high-availability\.cluster-id=\/two$/,
  );
});

fullTest("rolling-restart.sh stops after a failed start, and says how to continue", async () => {
  await using cluster = await SshCluster.create({ masters: MASTERS, workers: ["localhost"] });
  const { code, errors } = await cluster.run("rolling-restart.sh", ["--force"], {
    FAKE_DAEMON: "die",
  });
  assert.equal(code, 3);
  assert.match(
    errors,
    /\[ERROR\] Failed to restart worker 1 on localhost\.\nLeader: unknown\. Restarted: nothing\. Possibly stopped: worker 1 on localhost\.\nTo continue, /,
  );
});

fullTest("rolling-restart.sh restarts nothing if a host has another version", async () => {
  await using cluster = await SshCluster.create({ masters: MASTERS, workers: ["node1"] });
  await cluster.installation.answer({ "script-env": "version\t0.0.9\n" });
  const { code, lines, errors } = await cluster.run("rolling-restart.sh", ["--force"]);
  assert.deepEqual([code, lines], [1, []]);
  assert.match(errors, /^node1 .* is version 0\.0\.9, but/m);
});

for (const words of firstOrAll(1, [["--unknown"], ["-D"], ["now"]])) {
  Deno.test(`rolling-restart.sh refuses ${words.join(" ")}`, async () => {
    await using cluster = await SshCluster.create({ masters: MASTERS });
    const outcome = await cluster.run("rolling-restart.sh", words);
    assert.equal(outcome.code, 1);
    assert.match(outcome.errors, /^Usage: rolling-restart\.sh /);
  });
}
