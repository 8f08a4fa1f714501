/** Clients that call faster than the leader can answer. */
import assert from "node:assert/strict";
import { writeAll } from "../../../src/base/bytes.ts";
import {
  LocalCluster,
  SHORT_SESSION,
  SHORT_SESSION_MS,
} from "../../support/daemons/local_cluster.ts";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

const CONNECTIONS = 200;
/** Sent without waiting for answers, so that a fast leader falls behind, too, at little cost for this process. */
const CALLS_AT_ONCE = 200;

/** Keeps thousands of requests open until it is disposed. */
async function flood(port: number, request: (index: number) => string): Promise<AsyncDisposable> {
  const connect = () => Deno.connect({ hostname: "localhost", port });
  const connections = await Promise.all(Array.from({ length: CONNECTIONS }, connect));
  const ended = Promise.allSettled(connections.map(async (connection, index) => {
    const calls = new TextEncoder().encode(request(index).repeat(CALLS_AT_ONCE));
    const buffer = new Uint8Array(4096);
    for (let reads = 0;; reads++) {
      if (reads % (CALLS_AT_ONCE / 2) === 0) await writeAll(connection, calls);
      if (await connection.read(buffer) === null) return;
    }
  }));
  return {
    async [Symbol.asyncDispose]() {
      for (const connection of connections) connection.close();
      await ended;
    },
  };
}

fullTest(
  "a leader that is behind keeps its lease, its command and its workers, and advises a longer interval",
  async () => {
    await using cluster = await LocalCluster.create({
      masterCount: 1,
      conf: `${SHORT_SESSION}masterd.jobmanager.command: sleep 1000
masterd.jobmanager.stop-grace: 250 ms
masterd.zookeeper.tick-time: 500 ms
heartbeat.interval: 1 s
heartbeat.timeout: 3 s
`,
    });
    const [port] = cluster.ports;
    const leader = await cluster.leader();
    const before = await cluster.untilStatus(port, ({ role }) => role === "leader");
    const { leaderSessionId } = before.leader!;
    const registration = (workerId: string) =>
      JSON.stringify({ workerId, host: "h", pid: 1, leaderSessionId });
    const isAdvised = async () =>
      JSON.stringify(await cluster.document(port)).includes("workers-delayed");
    {
      await using _workers = await flood(before.node.rpcPort!, (index) => {
        const body = registration(`w${index}`);
        return `POST /rpc/v1/workers HTTP/1.1\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
      });
      const once = { method: "POST", body: registration("unheard") };
      assert.equal(
        await cluster.statusOf(before.node.rpcPort!, "/rpc/v1/workers", once),
        200,
        "the lease has ended",
      );
      // The load lasts for longer than the lease and the timeout of that worker.
      const after = await cluster.untilStatus(
        port,
        ({ workers }) =>
          !workers.some((one) =>
            one.workerId === "unheard" && one.millisecondsSinceHeartbeat < SHORT_SESSION_MS
          ),
      );
      assert.equal(after.leader?.leaderSessionId, leaderSessionId, "the lease has ended");
      assert.equal(after.command?.pid, before.command?.pid);
      assert.equal(await cluster.statusOf(port, "/leader"), 200);
      assert.doesNotMatch(leader.text, /worker lost/);
      await until(isAdvised, Boolean);
    }
    await cluster.untilStatus(port, ({ workers }) => workers.length === 0);
    await until(isAdvised, (is) => !is);
  },
);
