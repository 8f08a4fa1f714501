import assert from "node:assert/strict";
import { findTickConflict } from "../../../../src/diagnosis/checks/ticks.ts";
import type { ServerSettings } from "../../../../src/zookeeper/server/settings.ts";
import { EmbeddedServer } from "../../../support/embedded_server.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { withStandby } from "../../../support/examples/snapshots.ts";

/** The leader reports no tick time, like a master of 0.5.0. This host and the server have 1000 ms by default. */
async function conflict(standbyMs: number, settings: Partial<ServerSettings>): Promise<unknown> {
  await using server = await EmbeddedServer.start({
    settings: { tickTimeMs: 1000, allowedWords: new Set(["srvr"]), ...settings },
  });
  const [leader, standby] = withStandby({}).masters!;
  const configuration = { digests: null, ignored: [], unapplied: [], tickTimeMs: standbyMs };
  const found = await findTickConflict({
    masters: [leader!, { ...standby!, configuration }],
    servers: [{ name: server.address, state: { kind: "serving", mode: "standalone" } }],
  }, {
    zookeeper: { servers: [{ host: "127.0.0.1", port: server.port }], tickTimeMs: 1000 },
    signal: testTimeout(),
  });
  return found && [found.servers[0]!.ms, ...found.masters.map(({ name }) => name)];
}

Deno.test("findTickConflict() names the masters that assume shorter ticks than a server has", async () => {
  assert.deepEqual(await conflict(250, { maxSessionTimeoutMs: 40_000 }), [1000, "b:8081"]);
  assert.deepEqual(await conflict(2000, { tickTimeMs: 2000 }), [2000, "a:8081"]);
});

Deno.test("findTickConflict() accepts each step of shortening the ticks, servers first", async () => {
  assert.equal(await conflict(1000, {}), undefined);
  assert.equal(await conflict(1000, { tickTimeMs: 500 }), undefined);
  assert.equal(await conflict(500, { tickTimeMs: 500 }), undefined);
});

Deno.test("findTickConflict() does not take raised session limits for long ticks", async () => {
  assert.equal(await conflict(1000, { minSessionTimeoutMs: 9000 }), undefined);
  const both = {
    minSessionTimeoutMs: 9000,
    maxSessionTimeoutMs: 90_000,
    allowedWords: new Set(["conf"]),
  };
  assert.equal(await conflict(1000, both), undefined);
});
