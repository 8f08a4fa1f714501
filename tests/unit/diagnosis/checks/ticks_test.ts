import assert from "node:assert/strict";
import { findTickConflict } from "../../../../src/diagnosis/checks/ticks.ts";
import type { ServerSettings } from "../../../../src/zookeeper/server/settings.ts";
import { EmbeddedServer } from "../../../support/embedded_server.ts";
import { freePorts } from "../../../support/ports.ts";
import { testTimeout } from "../../../support/test_timeout.ts";
import { withStandby } from "../../../support/examples/snapshots.ts";

/** The leader reports no tick time. This host and the server have 1000 ms by default. */
async function conflict(
  standbyMs: number,
  settings: Partial<ServerSettings>,
  zooCfg: Record<string, string> = {},
): Promise<unknown> {
  await using server = await EmbeddedServer.start({
    settings: { tickTimeMs: 1000, allowedWords: new Set(["srvr"]), ...settings },
  });
  const [leader, standby] = withStandby({}).masters!;
  const configuration = { ignored: [], unapplied: [], tickTimeMs: standbyMs };
  const found = await findTickConflict({
    masters: [leader!, { ...standby!, configuration }],
    servers: [{ name: server.address, state: { kind: "serving", mode: "standalone" } }],
  }, {
    zookeeper: { servers: [{ host: "127.0.0.1", port: server.port }], tickTimeMs: 1000 },
    settings: new Map(Object.entries(zooCfg)),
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

Deno.test("findTickConflict() infers nothing from the limits that zoo.cfg sets", async () => {
  const [server, zooCfg] = [{ maxSessionTimeoutMs: 40_000 }, { maxSessionTimeout: "40000" }];
  for (const ms of [3000, 9000]) {
    const raised = { ...zooCfg, minSessionTimeout: `${ms}` };
    assert.equal(await conflict(1000, { ...server, minSessionTimeoutMs: ms }, raised), undefined);
  }
  const lowered = { tickTimeMs: 2000, maxSessionTimeoutMs: 10_000 };
  assert.deepEqual(await conflict(2000, lowered, { maxSessionTimeout: "10000" }), [2000, "a:8081"]);
});

Deno.test("findTickConflict() reports the full ticks of a server with a lowered maxSessionTimeout", async () => {
  const server = { tickTimeMs: 3000, maxSessionTimeoutMs: 40_000 };
  assert.deepEqual(await conflict(3000, server), [3000, "a:8081"]);
});

Deno.test("findTickConflict() names the running servers whose ticks remain unknown", async () => {
  const servers = freePorts(3).map((port) => ({ host: "127.0.0.1", port }));
  const states = [
    { kind: "serving", mode: "follower" },
    { kind: "unknown", reason: "srvr is not allowed" },
    { kind: "unreachable", reason: "down" },
  ] as const;
  const notes: string[] = [];
  await findTickConflict({
    ...withStandby({}),
    servers: servers.map(({ port }, at) => ({ name: `127.0.0.1:${port}`, state: states[at]! })),
  }, {
    zookeeper: { servers, tickTimeMs: 1000 },
    omit: (note) => notes.push(note),
    signal: testTimeout(),
  });
  assert.equal(notes.length, 2);
  assert.match(notes.join("\n"), /tick time .* not checked \(srvr is not allowed\)\n.*refused/i);
});
