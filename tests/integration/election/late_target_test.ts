import assert from "node:assert/strict";
import { OPEN_ACL } from "#zookeeper";
import { joinLatch } from "../../../src/election/latch.ts";
import { checkSwitchover } from "../../../src/switchover/target_check.ts";
import { load } from "../../support/conf_dir.ts";
import { STATUS } from "../../support/examples/node_status.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { layout, LIMIT_MS, TestElection } from "./test_election.ts";

Deno.test("a switchover does not wait for its target after its ticket has expired", async () => {
  let asked = 0;
  await using port = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => Response.json({ ...STATUS, role: "standby", isStandbyStarting: ++asked < 5 }),
  );
  const to = `127.0.0.1:${port.addr.port}`;
  await using election = await TestElection.start();
  await using first = await election.candidate("first");
  await using second = await election.candidate(to);
  await first.lead();
  await second.heartbeat.confirm(testTimeout());
  await joinLatch(second.zk, to, {
    ...layout,
    acl: OPEN_ACL,
    onForeign: () => {},
    signal: testTimeout(),
  });
  const { configuration } = await load(`high-availability: zookeeper
high-availability.zookeeper.quorum: ${election.server.address}
high-availability.storageDir: /unused
high-availability.cluster-id: /cluster_one`);
  const options = { to, timeoutMs: LIMIT_MS, isLate: () => asked >= 2, signal: testTimeout() };
  assert.deepEqual(await checkSwitchover(election.observer, configuration, options), {
    kind: "refused",
    refusal: { kind: "unable", target: to, problem: "its hot standby is starting" },
  });
});

Deno.test("a restarted master does not count as the leader that its former process was", async () => {
  let role = "standby";
  await using port = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => Response.json({ ...STATUS, role }),
  );
  const to = `127.0.0.1:${port.addr.port}`;
  await using election = await TestElection.start();
  await using former = await election.candidate(to);
  await former.lead();
  const { configuration } = await load(`high-availability: zookeeper
high-availability.zookeeper.quorum: ${election.server.address}
high-availability.storageDir: /unused
high-availability.cluster-id: /cluster_one`);
  const options = { to, timeoutMs: LIMIT_MS, signal: testTimeout() };
  const check = () => checkSwitchover(election.observer, configuration, options);
  assert.match(JSON.stringify(await check(), ["kind", "refusal", "problem"]), /unable.*has ended/);
  role = "leader";
  assert.equal((await check()).kind, "leads-already");
});
