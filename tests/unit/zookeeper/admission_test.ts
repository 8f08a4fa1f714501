import assert from "node:assert/strict";
import { connect, ErrorCode, RefusedError } from "zookeeper";
import { Admission } from "../../../src/zookeeper/admission.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { FakeServer } from "./fake_server.ts";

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
