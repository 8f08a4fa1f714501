import assert from "node:assert/strict";
import { StuckWrites } from "../../../../src/net/tls/old_runtime.ts";

for (const isRead of [true, false]) {
  Deno.test(`StuckWrites ${isRead ? "ignores finished" : "counts pending"} writes of sockets that close together`, async () => {
    const stuck = new StuckWrites();
    let aborts = 0;
    const sockets = Array.from({ length: 200 }, () =>
      stuck.track(
        {
          read: () => Promise.resolve(null),
          write: () => isRead ? Promise.resolve(1) : new Promise(() => {}),
          closeWrite: () => Promise.resolve(),
          close() {},
        },
        "client",
        () => aborts++,
      ));
    const writes = sockets.map((socket) => socket.write(new Uint8Array(1)));
    if (isRead) await Promise.all(writes);
    for (const socket of sockets) socket.close();
    assert.equal(stuck.isExceededBy("client"), !isRead);
    assert.equal(aborts, isRead ? 0 : sockets.length);
  });
}
