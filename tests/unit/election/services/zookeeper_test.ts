import assert from "node:assert/strict";
import { openZooKeeperServices } from "../../../../src/election/services/zookeeper.ts";
import { recordedLog, testConfiguration } from "./fakes.ts";

/** A connect response; with a timeout of 0, the session has expired. */
function connectAnswer(session: { timeoutMs: number; id: number }): Uint8Array {
  const bytes = new Uint8Array(41);
  const view = new DataView(bytes.buffer);
  view.setInt32(0, 37);
  view.setInt32(8, session.timeoutMs);
  view.setBigInt64(12, BigInt(session.id));
  view.setInt32(20, 16);
  return bytes;
}

/**
 * A ZooKeeper server that opens one session, reports it as expired at the reconnect, and then
 * stops.
 */
async function expireOnce(listener: Deno.Listener): Promise<void> {
  for (const session of [{ timeoutMs: 10_000, id: 1 }, { timeoutMs: 0, id: 0 }]) {
    using connection = await listener.accept();
    if (session.id === 0) listener.close();
    await connection.read(new Uint8Array(1024));
    await connection.write(connectAnswer(session));
    // The first request tests the server; any reply will do.
    if (await connection.read(new Uint8Array(100)) === null) continue;
    await connection.write(
      Uint8Array.fromHex("00000010" + "00000001" + "0".repeat(16) + "ffffff9b"),
    );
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
  const { value } = services.connection;
  assert.equal(value.kind, "connecting");
  assert.match(value.kind === "connecting" ? value.lastError! : "", /refused/);
  // Each session is reported once, and before anything else.
  assert.deepEqual(received, ["1 16 connecting"]);
});
