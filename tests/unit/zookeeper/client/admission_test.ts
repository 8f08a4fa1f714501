import assert from "node:assert/strict";
import { connect, ErrorCode, RefusedError } from "#zookeeper";
import { Admission } from "../../../../src/zookeeper/client/admission.ts";
import { SpecialXid } from "../../../../src/zookeeper/wire/constants.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { until } from "../../../support/until.ts";
import { FakeServer } from "../../../support/wire/fake_server.ts";
import { serverAndSession } from "./opened_session.ts";

const REFUSED = new RefusedError("login", "wrong password");
const UNIMPLEMENTED = { error: ErrorCode.Unimplemented };

function open({ address }: FakeServer) {
  return connect(address, { checksServer: true, closeTimeoutMs: 0, signal: testTimeout() });
}

Deno.test("a refusal ends a new session only after all servers were tried", () => {
  const admission = new Admission(undefined, 2);
  assert.equal(admission.attemptFailed(REFUSED), undefined);
  assert.equal(admission.attemptFailed(new Error("unreachable")), REFUSED);
});

Deno.test("a refusal ends a session that was connected only after its timeout", () => {
  const admission = new Admission(undefined, 1);
  admission.disconnected(600_000);
  assert.equal(admission.attemptFailed(REFUSED), undefined);
  admission.disconnected(0);
  assert.equal(admission.attemptFailed(REFUSED), REFUSED);
});

Deno.test("multiRead is not sent again to ZooKeeper 3.5", async () => {
  await using server = FakeServer.start();
  const opening = open(server);
  await (await server.establish()).answer("multiRead", UNIMPLEMENTED);
  const connection = await server.establish();
  await connection.answer("checkWatches", { error: ErrorCode.NoWatcher });
  await using zk = await opening;
  await assert.rejects(zk.multiRead(["/a"]), /Unimplemented/);
  await Promise.all([zk.getData("/a"), connection.answer("getData")]);
});

Deno.test("ZooKeeper 3.4 is reported as too old", async () => {
  await using server = FakeServer.start();
  const refused = assert.rejects(open(server), ({ cause }: Error) => /too old/.test(String(cause)));
  await (await server.establish()).answer("multiRead", UNIMPLEMENTED);
  await (await server.establish()).answer("checkWatches", UNIMPLEMENTED);
  await refused;
});

for (const hasWatch of [true, false]) {
  Deno.test(`a session ${hasWatch ? "with" : "without"} a watch ends if only its handshakes succeed`, async () => {
    await using session = await serverAndSession();
    const { server, zk, connection } = session;
    const watch = hasWatch ? () => {} : undefined;
    await Promise.all([zk.getData("/a", { watch }), connection.answer("getData")]);
    const signal = testTimeout();
    connection.close();
    for (let count = 1; !signal.aborted; count++) {
      await until(() => server.acceptedCount > count || zk.state.kind === "auth-failed", Boolean);
      if (zk.state.kind === "auth-failed") break;
      // On a busy machine, the client may have given up this attempt.
      await server.establish({ timeoutMs: 1000 }).then((next) => next.close(), () => {});
    }
    await assert.rejects(
      zk.connected({ signal }),
      ({ cause }: Error) => /after the handshake/.test(String(cause)),
    );
  });
}

Deno.test("a refusal in the reply to a ping ends the session", async () => {
  await using session = await serverAndSession();
  const ping = { xid: SpecialXid.ping, operation: "ping", body: {} } as const;
  await session.connection.reply(ping, { zxid: 0n, error: ErrorCode.SessionClosedRequireSaslAuth });
  await until(() => session.zk.state.kind, (kind) => kind === "auth-failed");
});
