import assert from "node:assert/strict";
import { resolve } from "../../../../../src/net/name_lookup.ts";
import { ask } from "../../../../support/http/exchanges.ts";

// This test has its own file: a DNS lookup of the system cannot be aborted, and later tests would
// be reported for it.
Deno.test({
  name: "exchange() rejects with the signal's reason during a DNS lookup",
  sanitizeOps: false,
  async fn() {
    const stop = new AbortController();
    const asked = ask(new URL("http://localhost:1/"), { signal: stop.signal });
    stop.abort(new Error("enough"));
    await assert.rejects(asked, { message: "enough" });
    // If an earlier test has resolved the name, the abandoned lookup has a timer.
    await resolve("localhost");
  },
});
