import assert from "node:assert/strict";
import { daemonName, unlistedDaemons } from "../../../src/flink/daemon.ts";
import { localHost } from "../../../src/hosts/host.ts";
import { flinkWith } from "./installation.ts";

Deno.test("unlistedDaemons() leaves out listed daemons, and names without a valid host", async () => {
  await using flink = await flinkWith([]);
  const running = [
    ...["localhost:1", "[::1]:2", "-v:1", "a b:1", ""].map((name) => ({
      kind: "jobmanager" as const,
      name,
    })),
    ...["[::1]-3", "a;b-0"].map((name) => ({ kind: "taskmanager" as const, name })),
  ];
  const listed = [{ kind: "jobmanager" as const, host: localHost("localhost"), instance: 1 }];
  const found = await unlistedDaemons(running, { listed, confDir: flink.confDir });
  assert.deepEqual(found.map(daemonName), ["[::1]:2", "[::1]-3"]);
});
