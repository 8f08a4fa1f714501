/** The timeouts with which the supervisor of a JobManager keeps a short lease in a long session. */
import assert from "node:assert/strict";
import { OPEN_ACL, ZooKeeper } from "#zookeeper";
import { SILENT_LOGGER } from "../../src/base/log/logger.ts";
import { JobManagerLease } from "../../src/flink/jobmanager_lease.ts";
import type { Cluster } from "./cluster.ts";
import { SERVERS } from "./ensemble.ts";
import { scenario } from "./scenario.ts";
import { Actor } from "./world.ts";

const SETTINGS = { masterCount: 0, sessionTimeoutMs: 60_000 };

interface Supervisor {
  server?: string;
  hasFrozen?: boolean;
}

function startSupervisor({ world, ensemble, settings: { sessionTimeoutMs } }: Cluster): Supervisor {
  const supervisor: Supervisor = {};
  const actor = new Actor(world, "a");
  actor.after(0, () => {
    const lease = new JobManagerLease({
      name: "a:8081",
      leaseMs: 8000,
      namespace: "/flink",
      acl: OPEN_ACL,
      killJobManager: () => Promise.resolve(),
      onEnded: () => supervisor.hasFrozen = true,
      logger: SILENT_LOGGER,
    });
    const zk = new ZooKeeper(SERVERS.join(), {
      sessionTimeoutMs,
      urgentTimeoutMs: () => lease.urgentTimeoutMs(sessionTimeoutMs),
      openSocket: ensemble.socketsFor(actor),
    });
    zk.onStateChange((state) => {
      supervisor.server = state.kind === "connected" ? state.server.split(":")[0] : undefined;
    });
    const source = { connected: (signal: AbortSignal) => zk.connected({ signal }).then(() => zk) };
    lease.keep(source, new AbortController().signal).catch((error) => world.violate(String(error)));
  });
  return supervisor;
}

scenario("a JobManager is not frozen during a long election", async (cluster, world) => {
  const supervisor = startSupervisor(cluster);
  await world.run(2300);
  cluster.separate("a", [SERVERS.find((server) => server !== supervisor.server)!], Infinity);
  cluster.ensemble.stop(SERVERS, 5500);
  assert.ok(!await world.run(20_000, () => supervisor.hasFrozen === true));
}, SETTINGS);

scenario("a supervisor connects in the end if all handshakes are slow", async (cluster, world) => {
  // An attempt takes two replies, and so 3.6 s.
  cluster.slowDown("a", { share: 0.03 });
  const supervisor = startSupervisor(cluster);
  assert.ok(await world.run(80_000, () => supervisor.server !== undefined));
}, SETTINGS);
