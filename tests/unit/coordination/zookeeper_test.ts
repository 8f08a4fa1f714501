import assert from "node:assert/strict";
import { openZooKeeperServices } from "../../../src/coordination/zookeeper.ts";
import { ErrorCode } from "../../../src/zookeeper/wire/constants.ts";
import { connectResponseFrame, replyFrame } from "../../support/wire/frames.ts";
import { testConfiguration } from "../../support/examples/configuration.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { until } from "../../support/until.ts";

/**
 * A ZooKeeper server that opens one session, reports it as expired at the reconnect, and then
 * stops.
 */
async function expireOnce(listener: Deno.Listener): Promise<void> {
  for (const session of [{ timeoutMs: 10_000, sessionId: 1n }, { timeoutMs: 0, sessionId: 0n }]) {
    using connection = await listener.accept();
    if (session.sessionId === 0n) listener.close();
    await connection.read(new Uint8Array(1024));
    await connection.write(connectResponseFrame(session));
    // The first request tests the server; any reply will do.
    if (await connection.read(new Uint8Array(100)) === null) continue;
    const request = { xid: 1, operation: "multiRead", body: [] } as const;
    await connection.write(replyFrame(request, { zxid: 0n, error: ErrorCode.NoNode }));
  }
}

Deno.test("openZooKeeperServices() reports each session, and why the next one cannot connect", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const expired = expireOnce(listener);
  const configuration = testConfiguration();
  const log = recordedLog();
  const received: string[] = [];
  await using services = openZooKeeperServices({
    ...configuration,
    zookeeper: { ...configuration.zookeeper, quorum: `127.0.0.1:${listener.addr.port}` },
  }, {
    logger: log.logger,
    onSession: ({ id, password }) =>
      received.push(`${id} ${password.length} ${services.connection.value.kind}`),
  });
  await expired;
  await log.line(/session ended, opening a new one/);
  await log.line(/ZooKeeper cannot be reached/);
  // An attempt that was already waiting when the listener closed is reset instead.
  await until(
    () => services.connection.value,
    (value) => value.kind === "connecting" && /refused/.test(value.lastError ?? ""),
  );
  // Each session is reported once, and before anything else.
  assert.deepEqual(received, ["1 16 connecting"]);
});
