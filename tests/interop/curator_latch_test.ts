import assert from "node:assert/strict";
import { connect, type ZooKeeper } from "#zookeeper";
import { campaign } from "../../src/election/campaign.ts";
import type { Leadership } from "../../src/election/leadership.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { campaignOptions, layout, TICK_TIME_MS } from "./campaign_options.ts";
import { CuratorCandidate } from "./curator_candidate.ts";
import { LeadershipLog } from "./leadership_log.ts";

const HANDOVERS = 20;
/** Long enough to keep a lease on a busy machine. */
const SESSION_TIMEOUT_MS = 6000;

/** Starts Curator on masterd's latch, and records its leaderships. */
function startCurator(address: string, leaderships: LeadershipLog): Promise<CuratorCandidate> {
  return CuratorCandidate.start({
    address,
    latchPath: layout.latch,
    id: "curator",
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    onLeader: (atMs) => leaderships.begin("curator", atMs),
    onNotLeader: (atMs) => leaderships.end("curator", atMs),
  });
}

/** Campaigns with masterd, and records the leadership from its start until the caller must stop. */
async function lead(zk: ZooKeeper, leaderships: LeadershipLog): Promise<Leadership> {
  const leadership = await campaign(zk, {
    ...campaignOptions(zk, "masterd"),
    signal: testTimeout(),
  });
  leaderships.begin("masterd", performance.now());
  leadership.lost.addEventListener("abort", () => leaderships.end("masterd", performance.now()));
  return leadership;
}

function waitForCandidates(zk: ZooKeeper, count: number): Promise<unknown> {
  return until(() => zk.getChildren(layout.latch), (read) => read.children.length === count);
}

Deno.test("campaign() and Curator hand leadership to each other 20 times each way", async () => {
  await using server = await ZooKeeperServer.start({ tickTimeMs: TICK_TIME_MS });
  const leaderships = new LeadershipLog();
  await using curator = await startCurator(server.address, leaderships);
  await using zk = await connect(server.address, {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    signal: testTimeout(),
  });

  let leadership = await lead(zk, leaderships);
  for (let round = 1; round <= HANDOVERS; round++) {
    await curator.join();
    await waitForCandidates(zk, 2);
    assert.deepEqual(await curator.participants(), ["masterd", "curator"]);
    leadership.lost.throwIfAborted();
    await leadership.release();
    await leaderships.reached("curator", round);
    assert.equal(await curator.leader(), "curator");

    const campaigning = lead(zk, leaderships);
    await waitForCandidates(zk, 2);
    assert.deepEqual(await curator.participants(), ["curator", "masterd"]);
    await curator.leave();
    leadership = await campaigning;
    assert.equal(leaderships.count("masterd"), round + 1);
  }
  await leadership.release();

  assert.equal(leaderships.count("curator"), HANDOVERS);
  leaderships.assertNeverTwo(curator.clockErrorMs);
});

Deno.test("campaign() takes over from a killed Curator candidate", async () => {
  await using server = await ZooKeeperServer.start({ tickTimeMs: TICK_TIME_MS });
  const leaderships = new LeadershipLog();
  await using curator = await startCurator(server.address, leaderships);
  await using zk = await connect(server.address, {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    signal: testTimeout(),
  });
  await curator.join();
  await leaderships.reached("curator", 1);
  const campaigning = lead(zk, leaderships);
  await waitForCandidates(zk, 2);

  await curator.kill();
  leaderships.end("curator", performance.now());
  await using _leadership = await campaigning;

  leaderships.assertNeverTwo(curator.clockErrorMs);
});

Deno.test("Curator takes over from a partitioned campaign() only after that has lost leadership", async () => {
  await using server = await ZooKeeperServer.start({ tickTimeMs: TICK_TIME_MS });
  await using proxy = TcpProxy.start({ target: server.address });
  const leaderships = new LeadershipLog();
  await using curator = await startCurator(server.address, leaderships);
  await using zk = await connect(proxy.address, {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    signal: testTimeout(),
  });
  await using _leadership = await lead(zk, leaderships);
  await curator.join();
  await waitForCandidates(zk, 2);

  await proxy.setMode("drop");
  await leaderships.reached("curator", 1);
  // Otherwise the leadership could not be released at the end.
  await proxy.setMode("pass");

  leaderships.assertNeverTwo(curator.clockErrorMs);
});
