import assert from "node:assert/strict";
import { isZkError, parentPath, TransactionError } from "#zookeeper";
import { decodeDetails, decodeLeaderInformation } from "../../../src/election/leader_format.ts";
import { type Leadership, LeadershipLostError } from "../../../src/election/leadership.ts";
import { until } from "../../support/until.ts";
import { ADDRESS, errorOf, layout, LIMIT_MS, loss, TestElection } from "./test_election.ts";

const signal = AbortSignal.timeout(LIMIT_MS * 5);
const NODES = [layout.connectionInfo, layout.details];
const FOREIGN = new TextEncoder().encode("written by somebody else");

/** Returns the leader session IDs in both nodes; undefined for a missing or unreadable node. */
async function published(election: TestElection): Promise<(string | undefined)[]> {
  const [information, details] = await Promise.all(
    NODES.map((path) =>
      election.observer.getData(path).then(({ data }) => data, (error) => {
        if (!isZkError(error, "NoNode")) throw error;
        return new Uint8Array();
      })
    ),
  );
  return [leaderIn(information!), decodeDetails(details!)?.leaderSessionId];
}

function leaderIn(bytes: Uint8Array): string | undefined {
  try {
    return decodeLeaderInformation(bytes)?.leaderSessionId;
  } catch {
    return undefined;
  }
}

/** Waits until both nodes contain this leader. */
async function publishedBy(election: TestElection, { leaderSessionId }: Leadership): Promise<void> {
  await until(() => published(election), (ids) => ids.every((id) => id === leaderSessionId));
}

/** Replaces the existing node with one of another session, or a persistent one. */
async function replaceNodes(
  election: TestElection,
  mode: "ephemeral" | "persistent",
): Promise<void> {
  await election.observer.createPath(parentPath(layout.connectionInfo));
  for (const path of NODES) {
    if (await election.observer.exists(path)) await election.observer.delete(path);
    await election.observer.create(path, FOREIGN, { mode });
  }
}

Deno.test("Leadership.publish() writes Flink's bytes and masterd's document in one transaction", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.campaign();
  await leadership.publish({ host: "::1", webuiPort: 8082, rpcPort: 50011 }, { signal });
  const [information, details] = await Promise.all(
    NODES.map((path) => election.observer.getData(path)),
  );
  const { leaderSessionId, epoch } = leadership;
  assert.deepEqual(decodeLeaderInformation(information!.data), {
    address: "http://[::1]:8082",
    leaderSessionId,
  });
  assert.deepEqual(decodeDetails(details!.data), {
    leaderSessionId,
    details: { host: "::1", webuiPort: 8082, rpcPort: 50011, epoch, version: "0.0.0" },
  });
  assert.equal(information!.stat.czxid, details!.stat.czxid);
  for (const { stat } of [information!, details!]) {
    assert.equal(stat.ephemeralOwner, candidate.zk.credentials.id);
  }
});

Deno.test("Leadership.publish() can be called again and keeps the last address", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.lead();
  const webuiPorts = [8082, 8083, 8084];
  for (const webuiPort of webuiPorts) {
    await leadership.publish({ ...ADDRESS, webuiPort }, { signal });
  }
  await election.observer.setData(layout.details, FOREIGN);
  await publishedBy(election, leadership);
  const { data } = await election.observer.getData(layout.details);
  assert.equal(decodeDetails(data)?.details.webuiPort, 8084);
  await leadership.release();
  assert.deepEqual(await published(election), [undefined, undefined]);
});

Deno.test("Leadership.publish() fails once the latch node is deleted", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  await using candidate = await election.candidate("one", { address: proxy.address });
  const leadership = await candidate.campaign();
  // The server's event is delayed, so that only the transaction can detect the deletion.
  await proxy.setMode("hold-replies");
  await election.deleteNode("one");
  const error = errorOf(leadership.publish(ADDRESS, { signal }));
  await proxy.setMode("pass");
  assert.ok(await error instanceof LeadershipLostError);
  assert.deepEqual(await published(election), [undefined, undefined]);
});

Deno.test("Leadership.publish() rejects with the signal's reason, and release() deletes what it wrote", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  for (let turns = 0; turns < 12; turns++) {
    const leadership = await candidate.campaign();
    const controller = new AbortController();
    const publishing = leadership.publish(ADDRESS, { signal: controller.signal })
      .then(() => "published", (error) => error);
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
    if (turns >= 6) await election.observer.exists("/");
    controller.abort(new Error("took too long"));
    const outcome = await publishing;
    await leadership.release();
    // Only the rounds that wait for a request leave ZooKeeper time to reply before the abort.
    if (turns < 6 || outcome !== "published") assert.equal(outcome, controller.signal.reason);
    await candidate.zk.sync(layout.latch);
    assert.deepEqual(await published(election), [undefined, undefined]);
    assert.deepEqual(await election.nodes(), []);
  }
});

Deno.test("Leadership.release() during publish() leaves nothing behind", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  for (let turns = 0; turns < 12; turns++) {
    const leadership = await candidate.campaign();
    const error = errorOf(leadership.publish(ADDRESS, { signal }));
    for (let turn = 0; turn < turns % 4; turn++) await election.observer.exists("/");
    await leadership.release();
    // Undefined if it finished before the release.
    assert.ok(await error === undefined || await error instanceof LeadershipLostError);
    await candidate.zk.sync(layout.latch);
    assert.deepEqual(await published(election), [undefined, undefined]);
    assert.deepEqual(await election.nodes(), []);
  }
});

for (const mode of ["ephemeral", "persistent"] as const) {
  Deno.test(`Leadership.publish() replaces ${mode} nodes of another program`, async () => {
    await using election = await TestElection.start();
    await replaceNodes(election, mode);
    await using candidate = await election.candidate("one");
    const leadership = await candidate.lead();
    await publishedBy(election, leadership);
    for (const path of NODES) {
      const stat = await election.observer.exists(path);
      assert.equal(stat?.ephemeralOwner, candidate.zk.credentials.id);
    }
  });
}

Deno.test("Leadership.publish() replaces the nodes of a former leader whose session is still alive", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  const deposed = await first.lead();
  await election.deleteNode("first");
  await loss(deposed);
  const leadership = await second.lead();
  await publishedBy(election, leadership);
  await deposed.release();
  await first.zk.close();
  await publishedBy(election, leadership);
  assert.equal(leadership.lost.aborted, false);
});

Deno.test("Leadership.publish() overwrites the nodes of an earlier leadership in the same session", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const deposed = await candidate.lead();
  await election.deleteNode("one");
  await loss(deposed);
  const leadership = await candidate.lead();
  await deposed.release();
  await publishedBy(election, leadership);
  await leadership.release();
  assert.deepEqual(await published(election), [undefined, undefined]);
});

Deno.test("Leadership.publish() names the node that cannot be replaced", async () => {
  await using election = await TestElection.start();
  await replaceNodes(election, "persistent");
  await election.observer.create(`${layout.details}/child`, FOREIGN);
  await using candidate = await election.candidate("one");
  const leadership = await candidate.campaign();
  await assert.rejects(leadership.publish(ADDRESS, { signal }), (error) => {
    assert.ok(error instanceof TransactionError);
    assert.equal(error.code, "NotEmpty");
    assert.equal(error.path, layout.details);
    return true;
  });
  assert.equal(leadership.lost.aborted, false);
  await leadership.release();
  assert.deepEqual(await election.nodes(), []);
});

for (const path of NODES) {
  const name = path.slice(path.lastIndexOf("/") + 1);

  Deno.test(`Leadership restores ${name} after another client changed it`, async () => {
    await using election = await TestElection.start();
    await using candidate = await election.candidate("one");
    const leadership = await candidate.lead();
    await election.observer.setData(path, FOREIGN);
    await publishedBy(election, leadership);
    await election.observer.delete(path);
    await publishedBy(election, leadership);
    assert.equal(leadership.lost.aborted, false);
  });

  Deno.test(`Leadership.release() deletes the other nodes if another client deleted ${name}`, async () => {
    await using election = await TestElection.start();
    await using candidate = await election.candidate("one");
    const leadership = await candidate.lead();
    await election.observer.delete(path);
    await leadership.release();
    assert.deepEqual(await published(election), [undefined, undefined]);
    assert.deepEqual(await election.nodes(), []);
  });
}

Deno.test("Leadership.release() deletes all nodes except one that cannot be deleted", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.lead();
  await election.observer.multi([
    { kind: "delete", path: layout.details },
    { kind: "create", path: layout.details, data: FOREIGN },
    { kind: "create", path: `${layout.details}/child`, data: FOREIGN },
  ]);
  await leadership.release();
  assert.equal(await election.observer.exists(layout.connectionInfo), undefined);
  assert.deepEqual(await election.nodes(), []);
});

Deno.test("Leadership deletes a node of another program that replaced its own", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.lead();
  await replaceNodes(election, "ephemeral");
  await publishedBy(election, leadership);
});

Deno.test("Leadership competes with another writer at increasing intervals only", async () => {
  await using election = await TestElection.start();
  await using candidate = await election.candidate("one");
  const leadership = await candidate.lead();
  const startedAt = performance.now();
  for (let round = 0; round < 4; round++) {
    await election.observer.setData(layout.connectionInfo, FOREIGN);
    await publishedBy(election, leadership);
  }
  // 100, 200, 400 and 800 ms, each shortened by up to half.
  assert.ok(performance.now() - startedAt >= 745);
  assert.equal(candidate.logged(/WARN .*another client has changed/), 4);
  const stat = await election.observer.exists(layout.connectionInfo);
  assert.equal(stat?.version, 4 * 2);
});

Deno.test("Leadership stops writing as soon as it is released, even against another writer", async () => {
  await using election = await TestElection.start();
  const { first, second } = await election.pair();
  for (let round = 0; round < 10; round++) {
    const leadership = await first.lead();
    const waiting = second.lead();
    await election.queued("first", "second");
    await election.observer.setData(layout.connectionInfo, FOREIGN);
    if (round % 2 === 0) {
      await until(() => first.logged(/another client has changed/), (count) => count > round / 2);
    }
    await leadership.release();
    const next = await waiting;
    await publishedBy(election, next);
    assert.deepEqual(await published(election), [next.leaderSessionId, next.leaderSessionId]);
    await next.release();
  }
});

Deno.test("Leadership of a former leader never deletes the nodes of the next leader", async () => {
  await using election = await TestElection.start();
  const proxy = election.proxy();
  const { first, second } = await election.pair({ first: proxy.address });
  for (let round = 0; round < 10; round++) {
    const deposed = await first.lead();
    const waiting = second.lead();
    await election.queued("first", "second");
    // The release is held in the proxy until the latch node is gone and the next leader is known.
    await proxy.setMode("hold-requests");
    const releasing = deposed.release();
    await election.deleteNode("first");
    const next = await waiting;
    await proxy.setMode("pass");
    await releasing;
    assert.deepEqual(await published(election), [next.leaderSessionId, next.leaderSessionId]);
    await next.release();
  }
});
