import assert from "node:assert/strict";
import { ScriptedMasters } from "./scripted_masters.ts";

/**
 * Expected output of `status` and `doctor` for each cluster; updated by this test if
 * UPDATE_DOCUMENTS is set.
 */
const FILE = new URL("documents.jsonl", import.meta.url);

const HISTORY = [
  ["7", "localhost", null, 31.4, "crashed"],
  ["5", "b", "2026-01-02T03:04:04.000Z", null, "first"],
].map(([epoch, host, endedAt, gapMs, cause]) => {
  const publishedAt = "2026-01-02T03:04:05.678Z";
  return { epoch, host, port: 8081, publishedAt, endedAt, gapMs, cause };
});

/** Clusters, from a healthy one to one without any answer. */
const CLUSTERS: Readonly<Record<string, (cluster: ScriptedMasters) => Promise<void>>> = {
  "a leader and a standby": async (cluster) => {
    await cluster.join("a");
    await cluster.join("b");
    await cluster.publish("a");
    cluster.answer("a", cluster.leading("a"), { history: HISTORY });
    cluster.answer("b", cluster.status("b"));
  },
  "a paused cluster with problems": async (cluster) => {
    await cluster.join("a");
    await cluster.publish("a");
    await cluster.pause();
    const leader = { address: "http://x:1", leaderSessionId: "another", epoch: "6", own: false };
    const end = { cause: "exit", code: 3, signal: null, leftovers: 0, isGone: true };
    const command = { kind: "cooling-down", reason: "crash-loop", restarts: 4, lastEnd: end };
    cluster.answer(
      "a",
      cluster.leading("a", {
        workers: [],
        command: null,
        state: { kind: "degraded", entries: 3, broken: [], brokenCount: 2 },
      }),
    );
    cluster.answer("b", cluster.status("b", { leader, command }));
  },
  "two masters that say that they lead": async (cluster) => {
    await cluster.join("a");
    await cluster.publish("a");
    cluster.answer("a", cluster.leading("a"));
    cluster.answer("b", cluster.leading("b"));
  },
  "a leader that does not answer": async (cluster) => {
    await cluster.join("a");
    await cluster.join("b");
    await cluster.publish("a");
    await cluster.silence("a");
    cluster.answer("b", cluster.status("b"));
  },
  "a master that is not connected, and no leader": (cluster) => {
    const connection = { kind: "suspended" };
    cluster.answer("a", cluster.status("a", { leader: null, connection }));
    cluster.answer("b", cluster.status("b", { leader: null, role: "starting" }));
    return Promise.resolve();
  },
  "a leader that is not in conf/masters, and a master of another cluster": async (cluster) => {
    await cluster.join("a");
    cluster.answer("a", cluster.status("a", { clusterId: "/other" }));
    cluster.answer("c", cluster.leading("c"));
    await cluster.publish("a", "c");
  },
  "leader information that cannot be read": async (cluster) => {
    await cluster.join("b");
    await cluster.write("a", "/flink/cluster_one/leader/rest_server/connection_info", "nonsense");
    cluster.answer("b", cluster.status("b", { leader: null }));
    await cluster.silence("a");
  },
  "registered masters that do not answer": async (cluster) => {
    await cluster.join("a");
    await cluster.publish("a");
    await cluster.silence("a");
    await cluster.silence("b");
  },
  "nobody": async (cluster) => {
    await cluster.silence("a");
    await cluster.silence("b");
  },
};

Deno.test("status and doctor print the recorded documents", async () => {
  const printed: string[] = [];
  for (const [name, write] of Object.entries(CLUSTERS)) {
    await using cluster = await ScriptedMasters.create();
    await write(cluster);
    const master = `localhost:${cluster.port("b")}`;
    const commands = ["status --json", "status", "status --roles", `doctor --json ${master}`];
    const runs = await Promise.all(commands.map((words) => cluster.run(...words.split(" "))));
    printed.push(...runs.map((run, index) => JSON.stringify({ name, run: index, ...run })));
  }
  if (Deno.env.has("UPDATE_DOCUMENTS")) await Deno.writeTextFile(FILE, printed.join("\n"));
  const known = (await Deno.readTextFile(FILE)).split("\n");
  assert.deepEqual(printed.map((line) => JSON.parse(line)), known.map((line) => JSON.parse(line)));
});
