import assert from "node:assert/strict";
import { fakeFlink } from "../support/flink/fake_flink.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { fullTest } from "../support/full_run.ts";

fullTest("start-cluster compares the keys of the hosts before it starts a daemon", async () => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using flink = await fakeFlink(server.address, { jobManagers: 1 });
  // With another login, it counts as another host. Its ssh answers only the question about the keys.
  await flink.write("conf/workers", "localhost", "someone@127.0.0.2");
  await flink.write(
    "bin/ssh",
    "#!/bin/sh",
    'for command; do :; done; echo "Welcome"',
    'case $command in *" start "*) exit 1 ;; *own-keys*) exec sh -c "$command" ;; esac',
    "exit 199",
  );
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => {
    await flink.write("conf/workers", "localhost");
    await flink.masterd("stop-cluster");
  });
  assert.match(
    await flink.masterd("start-cluster -D taskmanager.resource-id=one", 1),
    /warning: taskmanager.resource-id: "one" is the ID of localhost-0 and 127.0.0.2-0/,
  );
});
