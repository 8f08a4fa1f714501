import assert from "node:assert/strict";
import { OPEN_ACL, parentPath, TransactionError, type TransactionStep } from "#zookeeper";
import { electionLayout } from "../../../src/election/layout.ts";
import {
  isPublished,
  publish,
  type Publisher,
  withdraw,
} from "../../../src/election/leader_publication.ts";
import { leaderAddress } from "../../../src/election/leadership.ts";
import { FakeZooKeeper } from "../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../support/fakes/ensemble.ts";

const layout = electionLayout("/flink/cluster_one");
const LATCH_PATH = `${layout.latch}/_c_x-latch-0000000000`;
const OWN_ID = 7n;
const PUBLICATION = {
  leaderSessionId: "00112233-4455-6677-8899-aabbccddeeff",
  details: { host: "localhost", webuiPort: 8081, rpcPort: 50010, epoch: 3n, version: "1" },
};
const signal = new AbortController().signal;

/** A session with a latch node. */
function candidate(): FakeZooKeeper {
  const ensemble = new FakeEnsemble().add(parentPath(layout.connectionInfo));
  return new FakeZooKeeper(ensemble.put(LATCH_PATH, { owner: OWN_ID }), OWN_ID);
}

/** A session with a latch node and leader information. */
function leader(): FakeZooKeeper {
  const zk = candidate();
  zk.ensemble.add(layout.connectionInfo, layout.details);
  return zk;
}

function publisherOn(zk: FakeZooKeeper): Publisher {
  return { zk: zk.asZooKeeper, layout, acl: OPEN_ACL, latchPath: LATCH_PATH };
}

function summary(steps: readonly TransactionStep[]): string[] {
  return steps.map((step) => {
    const version = "version" in step ? ` ${step.version}` : "";
    return `${step.kind} ${step.path.slice(step.path.lastIndexOf("/") + 1)}${version}`;
  });
}

Deno.test("leaderAddress() has Flink's format, with IPv6 in brackets", () => {
  assert.equal(leaderAddress({ host: "master-1", webuiPort: 8081 }), "http://master-1:8081");
  assert.equal(leaderAddress({ host: "::1", webuiPort: 8082 }), "http://[::1]:8082");
});

Deno.test("publish() checks the latch node first and creates both nodes as ephemeral", async () => {
  const zk = candidate();
  await publish(publisherOn(zk), PUBLICATION, signal);
  assert.deepEqual(zk.transactions.map(summary), [
    ["check _c_x-latch-0000000000", "create connection_info", "create masterd_info"],
  ]);
  const creations = zk.transactions[0]!.slice(1);
  assert.ok(creations.every((step) => step.kind === "create" && step.mode === "ephemeral"));
});

Deno.test("publish() writes to its own nodes and replaces those of other sessions", async () => {
  const zk = candidate();
  zk.ensemble.put(layout.connectionInfo, { owner: OWN_ID, version: 4 });
  zk.ensemble.put(layout.details, { owner: 8n, version: 2 });
  await publish(publisherOn(zk), PUBLICATION, signal);
  assert.deepEqual(zk.transactions.map(summary), [[
    "check _c_x-latch-0000000000",
    "setData connection_info 4",
    "delete masterd_info 2",
    "create masterd_info",
  ]]);
});

for (const code of ["BadVersion", "NoNode", "NodeExists"] as const) {
  Deno.test(`publish() reads the nodes again after ${code}, a limited number of times`, async () => {
    const zk = candidate();
    for (let count = 0; count < 20; count++) {
      zk.faults.push({ operation: "multi", kind: code, step: 1 });
    }
    await assert.rejects(publish(publisherOn(zk), PUBLICATION, signal), { code });
    assert.equal(zk.transactions.length, 10);
    const created = zk.requestsOf("createPath").map(({ path }) => path);
    assert.deepEqual(new Set(created), new Set(["/flink/cluster_one/leader/rest_server"]));
  });
}

Deno.test("publish() fails immediately when the latch node is gone", async () => {
  const zk = candidate();
  zk.ensemble.remove(LATCH_PATH);
  await assert.rejects(publish(publisherOn(zk), PUBLICATION, signal), (error) => {
    assert.ok(error instanceof TransactionError);
    assert.equal(error.step.kind, "check");
    return true;
  });
  assert.equal(zk.transactions.length, 1);
});

Deno.test("publish() does not repeat a transaction whose outcome is unknown", async () => {
  const zk = candidate();
  zk.faults.push({ operation: "multi", kind: "lost-before" });
  await assert.rejects(publish(publisherOn(zk), PUBLICATION, signal), { code: "ConnectionLoss" });
  assert.equal(zk.transactions.length, 1);
});

Deno.test("isPublished() is true only for what publish() wrote", async () => {
  const zk = candidate();
  const publisher = publisherOn(zk);
  const isLogged = () => isPublished(publisher, PUBLICATION, { watch: () => {}, signal });
  assert.equal(await isLogged(), false);
  await publish(publisher, PUBLICATION, signal);
  assert.equal(await isLogged(), true);

  for (const path of [layout.connectionInfo, layout.details]) {
    const node = zk.ensemble.tree.get(path)!;
    const { data } = node;
    for (
      const change of [
        { data: data.slice(1) },
        { data: Uint8Array.from([...data, 0]) },
        { data: data.with(data.length - 1, data.at(-1)! ^ 1) },
        { owner: 8n },
        { owner: 0n },
      ]
    ) {
      zk.ensemble.patch(path, { ...node, ...change });
      assert.equal(await isLogged(), false);
    }
    zk.ensemble.remove(path);
    assert.equal(await isLogged(), false);
    zk.ensemble.put(path, node);
    assert.equal(await isLogged(), true);
  }
});

const WITHDRAWN = [LATCH_PATH, layout.connectionInfo, layout.details];

/** The paths of each transaction; all of them are deletions. */
function deletedPaths(zk: FakeZooKeeper): string[][] {
  return zk.transactions.map((steps) => {
    assert.ok(steps.every(({ kind }) => kind === "delete"));
    return steps.map(({ path }) => path);
  });
}

Deno.test("withdraw() deletes latch node and leader information together, whatever they contain", async () => {
  const zk = leader();
  assert.equal(await withdraw(publisherOn(zk), signal), true);
  assert.deepEqual(deletedPaths(zk), [WITHDRAWN]);
});

Deno.test("withdraw() deletes the rest if another client deleted some nodes", async () => {
  const zk = leader();
  zk.ensemble.remove(layout.connectionInfo);
  assert.equal(await withdraw(publisherOn(zk), signal), true);
  assert.deepEqual(deletedPaths(zk), [WITHDRAWN, [LATCH_PATH, layout.details]]);
});

for (const [code, isGone] of [["NoNode", true], ["NoAuth", false]] as const) {
  Deno.test(`withdraw() deletes nothing when the latch node fails with ${code}`, async () => {
    const zk = leader();
    zk.faults.push({ operation: "multi", kind: code, step: 0 });
    assert.equal(await withdraw(publisherOn(zk), signal), isGone);
    assert.equal(zk.transactions.length, 1);
  });
}
