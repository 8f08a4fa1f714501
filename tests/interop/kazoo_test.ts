import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { campaign } from "../../src/election/campaign.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";
import { campaignOptions, layout } from "./campaign_options.ts";
import { CuratorCandidate } from "./curator_candidate.ts";
import { readWithKazoo } from "./kazoo.ts";

const SESSION_TIMEOUT_MS = 4000;

function connectTo(server: ZooKeeperServer) {
  return connect(server.address, {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    signal: testTimeout(),
  });
}

Deno.test("Kazoo reads the candidates of campaign() in order, and the leader information", async () => {
  await using server = await ZooKeeperServer.start();
  await using curator = await CuratorCandidate.start({
    address: server.address,
    latchPath: layout.latch,
    id: "curator",
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    onLeader: () => {},
    onNotLeader: () => {},
  });
  await using first = await connectTo(server);
  await using second = await connectTo(server);
  await using leadership = await campaign(first, {
    ...campaignOptions(first, "first"),
    signal: testTimeout(),
  });
  await curator.join();
  await until(() => first.getChildren(layout.latch), (read) => read.children.length === 2);
  const giveUp = new AbortController();
  const standby = campaign(second, { ...campaignOptions(second, "second"), signal: giveUp.signal });
  await until(() => first.getChildren(layout.latch), (read) => read.children.length === 3);
  await leadership.publish(
    { host: "master-1.example", webuiPort: 8081, rpcPort: 50010 },
    { signal: testTimeout() },
  );

  const view = await readWithKazoo(server.address, layout);

  const names = view.candidates.map((candidate) => candidate.name);
  for (const name of names) assert.match(name, /^_c_[0-9a-f-]{36}-latch-\d{10}$/);
  const participants = view.candidates.map((candidate) => candidate.data);
  assert.deepEqual(participants, ["first", "curator", "second"]);
  assert.equal(BigInt(view.candidates[0]!.sessionId), first.credentials.id);
  assert.equal(BigInt(view.candidates[0]!.czxid), leadership.epoch);
  assert.equal(BigInt(view.candidates[2]!.sessionId), second.credentials.id);
  assert.deepEqual(view.leaderInformation, {
    address: "http://master-1.example:8081",
    leaderSessionId: leadership.leaderSessionId,
    sessionId: String(first.credentials.id),
  });

  giveUp.abort(new Error("the test is over"));
  await assert.rejects(standby, /the test is over/);
});

Deno.test("Kazoo finds nothing published once leadership is released", async () => {
  await using server = await ZooKeeperServer.start();
  await using zk = await connectTo(server);
  const leadership = await campaign(zk, {
    ...campaignOptions(zk, "masterd"),
    signal: testTimeout(),
  });
  await leadership.publish(
    { host: "master-1.example", webuiPort: 8081, rpcPort: 50010 },
    { signal: testTimeout() },
  );
  await leadership.release();
  assert.deepEqual(await readWithKazoo(server.address, layout), {
    candidates: [],
    leaderInformation: null,
  });
});
