import assert from "node:assert/strict";
import { joinPath } from "#zookeeper";
import { SILENT_LOGGER } from "../../../src/base/log/logger.ts";
import { evictWhenSilent, masterEviction } from "../../../src/election/eviction.ts";
import type { FailsafeMember } from "../../../src/election/failsafe/member.ts";
import { joinLatch } from "../../../src/election/latch.ts";
import { encodeRegistration, register } from "../../../src/election/registration.ts";
import { OPEN_ACL } from "../../../src/zookeeper/client/acls.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { layout, openSession, TestElection } from "./test_election.ts";

const UNBOUND = { bond: () => undefined } as unknown as FailsafeMember;

Deno.test("a silent leader is evicted only if it has published its lease, and keeps its session", async () => {
  await using election = await TestElection.start();
  await using silent = await openSession(election.server.address, { sessionTimeoutMs: 10_000 });
  const [signal, acl, participant] = [testTimeout(), OPEN_ACL, "silent:1"];
  const path = joinPath(layout.masters, "silent");
  const registration = (leaseMs?: number) =>
    encodeRegistration({ participant, version: "0", leaseMs });
  await register(silent, { path, data: registration(), acl }, signal);
  await joinLatch(silent, participant, { latch: layout.latch, acl, onForeign() {}, signal });
  await silent.createPath(layout.connectionInfo.replace(/\/\w+$/, ""));
  await silent.create(layout.connectionInfo, new Uint8Array(), { mode: "ephemeral" });

  await using standby = await election.candidate("standby");
  const { zk, logger } = standby;
  const done = new AbortController();
  const options = masterEviction(zk, { layout, member: UNBOUND, logger });
  const leases: (number | undefined)[] = [];
  const leaseMsOf: typeof options.leaseMsOf = (...read) =>
    leases[leases.push(options.leaseMsOf(...read)) - 1];
  const evicting = evictWhenSilent(zk, { ...options, leaseMsOf }, done.signal);
  const waiting = standby.campaign();
  await until(() => leases.length, Boolean);
  await election.queued(participant, "standby");
  assert.ok(leases.every((leaseMs) => leaseMs === undefined));

  const writtenAt = performance.now();
  await silent.setData(path, registration(500));
  await using _ = await waiting;
  assert.ok(performance.now() - writtenAt >= 500);
  assert.deepEqual(
    [await silent.exists(path), await silent.exists(layout.connectionInfo)],
    [undefined, undefined],
  );
  done.abort();
  await evicting;
});

Deno.test("the lease of a new latch node counts from its first sight, even with an old heartbeat", async () => {
  await using election = await TestElection.start();
  await using zk = await openSession(election.server.address);
  for (const path of ["/beat", "/first", "/second"]) await zk.create(path, new Uint8Array());
  const holder = { name: "a", owner: 0n, heartbeatPath: "/beat", ephemerals: [] };
  const done = new AbortController();
  let seenAt = Infinity;
  const evicting = evictWhenSilent(zk, {
    findHolder: async (watching) => ({
      ...holder,
      latchPath: await zk.exists("/first", watching) ? "/first" : "/second",
    }),
    leaseMsOf: (_, { latchPath }) => latchPath === "/first" ? 600_000 : 500,
    onHeartbeat: () => seenAt = Math.min(seenAt, performance.now()),
    onEvicted: () => Promise.resolve(done.abort()),
    logger: SILENT_LOGGER,
  }, done.signal);
  await until(() => performance.now() - seenAt, (ms) => ms > 500);
  const replacedAt = performance.now();
  await zk.delete("/first");
  await evicting;
  assert.ok(performance.now() - replacedAt >= 500);
});
