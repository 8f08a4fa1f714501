import assert from "node:assert/strict";
import { openConnection } from "../../../../../src/net/http/client/connection.ts";
import { ProgressWatch } from "../../../../../src/net/http/client/progress_watch.ts";
import { SilentServer } from "../../../../support/silent_server.ts";

// At least as many promise steps as between the opening of a socket and its return to the caller.
const MOST_STEPS = 12;
const connect = Deno.connect;

/** Aborts the signal this many promise steps after a socket has opened. */
function abortAfterOpening(steps: number, abort: () => void): Disposable {
  const open = async (options: Deno.ConnectOptions) => {
    const opened = await connect(options) as Deno.TcpConn;
    (async () => {
      for (let left = steps; left > 0; left--) await undefined;
      abort();
    })();
    return opened;
  };
  Deno.connect = open as typeof Deno.connect;
  return {
    [Symbol.dispose]() {
      Deno.connect = connect;
    },
  };
}

for (let steps = 0; steps <= MOST_STEPS; steps++) {
  Deno.test({
    name:
      `openConnection() closes the socket if its signal aborts ${steps} steps after it has opened`,
    async fn() {
      await using server = SilentServer.start();
      const stop = new AbortController();
      using watch = new ProgressWatch({ timeoutMs: 5000, signal: stop.signal });
      using _ = abortAfterOpening(steps, () => stop.abort(new Error("enough")));
      const opening = openConnection(new URL(`http://${server.address}/`), watch);
      // A caller that receives a connection closes it; otherwise it must already be closed.
      await opening.then((connection) => connection.close(), (error) => {
        assert.equal(error.message, "enough");
      });
    },
  });
}
