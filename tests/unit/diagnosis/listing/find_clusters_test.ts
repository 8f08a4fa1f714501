import assert from "node:assert/strict";
import { isZkError } from "#zookeeper";
import { findClusters } from "../../../../src/diagnosis/listing/find_clusters.ts";
import { FakeZooKeeper } from "../../../support/fakes/zookeeper.ts";
import { FakeEnsemble } from "../../../support/fakes/ensemble.ts";

const { signal } = new AbortController();

/** Returns the results as `path kind`. */
async function find(
  tree: FakeEnsemble | FakeZooKeeper,
  options: { root?: string; maxReads?: number } = {},
) {
  const { root = "/flink", maxReads } = options;
  const search = { root, maxReads, signal };
  const zk = tree instanceof FakeZooKeeper ? tree : new FakeZooKeeper(tree);
  const { nodes, isComplete } = await findClusters(zk.asZooKeeper, search);
  return { found: nodes.map(({ path, kind }) => `${path} ${kind}`), isComplete };
}

function complete(...found: string[]) {
  return { found, isComplete: true };
}

Deno.test("findClusters() finds clusters at any depth, even inside others", async () => {
  const tree = new FakeEnsemble().add(
    "/flink/b/masterd/masters",
    "/flink/a/masterd/masters",
    "/flink/a/x/y/masterd/masters",
    "/flink/team/c/masterd/masters",
    "/flink/team/empty",
    "/elsewhere/d/masterd/masters",
  );
  const all = complete("/flink/a dead", "/flink/a/x/y dead", "/flink/b dead", "/flink/team/c dead");
  assert.deepEqual(await find(tree), all);
});

Deno.test("findClusters() finds a cluster with any name", async () => {
  const names = ["jobs", "leader", "leaderlatch", "masterd", "checkpoints", "constructor"];
  const tree = new FakeEnsemble();
  for (const name of names) {
    tree.add(`/flink/${name}/masterd/masters`, `/flink/${name}/leader/latch`);
  }
  const all = names.toSorted().map((name) => `/flink/${name} dead`);
  assert.deepEqual(await find(tree), complete(...all));
});

Deno.test("findClusters() can start at the root of the tree, or at a cluster", async () => {
  const tree = new FakeEnsemble().add(
    "/zookeeper/quota",
    "/masterd/masters",
    "/one/masterd/masters",
  );
  const all = complete("/ dead", "/one dead", "/zookeeper foreign");
  assert.deepEqual(await find(tree, { root: "/" }), all);
  assert.deepEqual(await find(tree, { root: "/one" }), complete("/one dead"));
});

Deno.test("findClusters() finds nothing in an empty tree", async () => {
  assert.deepEqual(await find(new FakeEnsemble().add("/other")), complete());
  assert.deepEqual(await find(new FakeEnsemble().add("/flink")), complete());
});

Deno.test("findClusters() distinguishes Flink's clusters from other nodes, and lists each once", async () => {
  const job = "0123456789abcdef0123456789abcdef";
  const tree = new FakeEnsemble().add(
    `/flink/old/leaderlatch/rest_server_lock`,
    `/flink/new/leader/rest_server`,
    `/flink/idle/jobgraphs/${job}`,
    "/flink/idle/mesos-workers",
    "/flink/brokers/ids/1",
    "/flink/empty",
  );
  const all = ["brokers foreign", "empty foreign", "idle flink", "new flink", "old flink"];
  assert.deepEqual(await find(tree), complete(...all.map((line) => `/flink/${line}`)));
});

Deno.test("findClusters() reports nodes that it may not read, and finds the others", async () => {
  const tree = new FakeEnsemble().add(
    "/flink/closed/masterd/masters",
    "/flink/inner/masterd/masters",
    "/flink/inner/leader/latch",
    "/flink/huge/a",
    "/flink/open/masterd/masters",
    "/flink/team/closed",
  );
  tree.forbidden.add("/flink/closed").add("/flink/team/closed").add("/flink/inner/leader/latch");
  const zk = new FakeZooKeeper(tree);
  zk.faults.push({ operation: "getChildren", path: "/flink/huge", kind: "ResponseTooLarge" });
  const lines = ["closed", "huge", "inner", "open", "team/closed"];
  const kindOf = (line: string) => line === "open" ? "dead" : "unreadable";
  const all = lines.map((line) => `/flink/${line} ${kindOf(line)}`);
  assert.deepEqual(await find(zk), complete(...all));
});

Deno.test("findClusters() reports that it may not read the root", async () => {
  const tree = new FakeEnsemble().add("/flink/one/masterd/masters");
  tree.forbidden.add("/flink");
  assert.deepEqual(await find(tree), complete("/flink unreadable"));
});

Deno.test("findClusters() retries a node that it may not read", async () => {
  const tree = new FakeEnsemble().add("/flink/one/masterd/masters");
  tree.forbidden.add("/flink/one/masterd");
  assert.deepEqual(await find(tree), complete("/flink/one/masterd unreadable"));
});

Deno.test("findClusters() limits how much it reads, and reads level by level", async () => {
  const tree = new FakeEnsemble().add("/flink/z/masterd/masters");
  for (let index = 0; index < 100; index++) tree.add(`/flink/a/${index}/deeper`);
  const zk = new FakeZooKeeper(tree);
  const { found, isComplete } = await find(zk, { maxReads: 50 });
  // It is unknown whether /flink/a belongs to another program.
  assert.deepEqual({ found, isComplete }, { found: ["/flink/z dead"], isComplete: false });
  const others = zk.requests.filter(({ path }) => !path.includes("/flink/z"));
  assert.equal(others.length, 50);
});

Deno.test("findClusters() finds all clusters, however many there are", async () => {
  const tree = new FakeEnsemble();
  for (let index = 0; index < 100; index++) tree.add(`/flink/dead-${index}/masterd/masters`);
  tree.add("/flink/living/masterd").put("/flink/living/masterd/masters/a", { owner: 1n });
  const { found, isComplete } = await find(tree, { maxReads: 50 });
  assert.deepEqual(
    [found.length, found.at(-1), isComplete],
    [101, "/flink/living no-leader", true],
  );
});

Deno.test("findClusters() finishes in a tree much larger than its limit", async () => {
  const names = (count: number) => Array.from({ length: count }, (_, index) => `n${index}`);
  const children = new Map([["/flink", ["z", ...names(4000)]], ["/flink/z", names(100_000)]]);
  const getChildren = (path: string) => Promise.resolve({ children: children.get(path) ?? [] });
  const { found, isComplete } = await find(Object.assign(new FakeZooKeeper(), { getChildren }));
  assert.deepEqual([found.length, isComplete], [4000, false]);
});

Deno.test("findClusters() fails when ZooKeeper does", async () => {
  const zk = new FakeZooKeeper(new FakeEnsemble().add("/flink/one/a"));
  zk.faults.push({ operation: "getChildren", path: "/flink/one", kind: "SessionExpired" });
  await assert.rejects(find(zk), (error) => isZkError(error, "SessionExpired"));
});
