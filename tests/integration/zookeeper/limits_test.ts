import assert from "node:assert/strict";
import { isZkError, type TransactionStep } from "../../../src/zookeeper/mod.ts";
import { reached, traceStates } from "../../support/session_trace.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { newRoot, open, shared, sharedServer } from "../../support/zookeeper_clients.ts";

const LIMIT_BYTES = 1_048_575;

const server = await sharedServer();

/** The maximum data of a setData request in the largest frame. */
function roomFor(serverPath: string): number {
  const header = 4 + 4;
  const lengths = 4 + 4;
  const version = 4;
  return LIMIT_BYTES - header - lengths - version - serverPath.length;
}

Deno.test(
  "the largest request succeeds, and one byte more is rejected by the client",
  shared,
  async () => {
    const root = await newRoot(server.address);
    await using zk = await open(server.address);
    const states = traceStates(zk);
    const largest = new Uint8Array(roomFor(root)).fill(7);
    const { dataLength } = await zk.setData(root, largest, { signal: testTimeout() });
    assert.equal(dataLength, largest.length);
    await assert.rejects(
      zk.setData(root, new Uint8Array(largest.length + 1)),
      (error) => isZkError(error, "RequestTooLarge"),
    );
    assert.deepEqual((await zk.getData(root, { signal: testTimeout() })).data, largest);
    assert.deepEqual(states, ["connected"]);
  },
);

Deno.test("a server closes the connection on a request one byte too long", shared, async () => {
  const root = await newRoot(server.address);
  await using zk = await open(server.address, { maxRequestBytes: LIMIT_BYTES + 1 });
  await assert.rejects(
    zk.setData(root, new Uint8Array(roomFor(root) + 1)),
    (error) => isZkError(error, "ConnectionLoss"),
  );
  await reached(zk, "connected");
});

Deno.test(
  "a response of more than a megabyte is received, up to the client's limit",
  shared,
  async () => {
    const root = await newRoot(server.address);
    await using zk = await open(`${server.address}${root}`);
    const names = Array.from({ length: 5600 }, (_, index) => `${index}-`.padEnd(200, "x"));
    for (let from = 0; from < names.length; from += 800) {
      const steps = names.slice(from, from + 800).map((name): TransactionStep => ({
        kind: "create",
        path: `/${name}`,
      }));
      await zk.multi(steps, { signal: testTimeout() });
    }
    const { children } = await zk.getChildren("/", { signal: testTimeout() });
    assert.deepEqual(children.toSorted(), names.toSorted());

    await using small = await open(`${server.address}${root}`, { maxResponseBytes: LIMIT_BYTES });
    const { id } = small.credentials;
    await assert.rejects(
      small.getChildren("/", { signal: testTimeout() }),
      (error) => isZkError(error, "ResponseTooLarge"),
    );
    assert.equal((await small.exists("/", { signal: testTimeout() }))?.numChildren, names.length);
    assert.equal(small.credentials.id, id);
  },
);
