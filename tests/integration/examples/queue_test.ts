import assert from "node:assert/strict";
import { resolve } from "node:path";
import { freePorts } from "../../support/ports.ts";
import { StateCluster } from "../cli/state_cluster.ts";

const EXAMPLE = resolve(import.meta.dirname!, "../../../examples/queue");

Deno.test("the example queue keeps acknowledged jobs when its leader is killed", async () => {
  const [port] = freePorts(1);
  await using cluster = await StateCluster.create(`high-availability.storageDir: zookeeper:
masterd.jobmanager.command: node ${EXAMPLE}/master.mjs --port ${port}
masterd.jobmanager.ready: "${port}"
`);
  const call = async (method: string, path: string) =>
    (await fetch(`http://localhost:${port}${path}`, { method })).json();
  const first = await cluster.leader(0);
  const ids = Array.from({ length: 20 }, (_, index) => String(index));
  await Promise.all(ids.map((id) => call("PUT", `/jobs/${id}`)));
  await first.kill();
  await cluster.leader(1);
  assert.deepEqual(Object.keys((await call("GET", "/jobs")).jobs), ids);
});
