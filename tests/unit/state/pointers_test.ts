import assert from "node:assert/strict";
import { stateLayout } from "../../../src/state/layout.ts";
import { readPointer, readPointers } from "../../../src/state/pointers.ts";
import { ENTRIES, NAMESPACE, OPTIONS, StateFixture } from "../../support/fakes/state_fixture.ts";

const LAYOUT = stateLayout(NAMESPACE);

async function setUp(count: number) {
  const fixture = new StateFixture();
  for (let index = 0; index < count; index++) await fixture.put(`entry-${index}`, "x");
  const { zk } = fixture;
  zk.requests.length = 0;
  return { ...fixture, fixture, zk, read: () => readPointers(zk.asZooKeeper, LAYOUT, OPTIONS) };
}

Deno.test("readPointers() returns all entries sorted by name, many with each request", async () => {
  const { zk, read } = await setUp(100);
  const pointers = await read();
  assert.equal(pointers.size, 100);
  assert.deepEqual([...pointers.keys()], [...pointers.keys()].toSorted());
  assert.ok([...pointers.values()].every(({ kind }) => kind === "pointer"));
  assert.ok(zk.calls.length < 10, zk.calls.join());
});

Deno.test("readPointers() reads one by one if the server does not support multiRead", async () => {
  const { ensemble, zk, read } = await setUp(100);
  ensemble.unimplemented.add("multiRead");
  assert.equal((await read()).size, 100);
  assert.ok(zk.calls.filter((call) => call === "multiRead").length <= 8);
});

Deno.test("readPointers() reads one by one if the response would be too large", async () => {
  const { zk, read } = await setUp(40);
  zk.faults.push({ operation: "multiRead", kind: "ResponseTooLarge" });
  assert.equal((await read()).size, 40);
});

Deno.test("readPointers() retries after a lost connection", async () => {
  const { zk, read } = await setUp(40);
  zk.faults.push({ operation: "getChildren", kind: "lost-before" });
  zk.faults.push({ operation: "multiRead", kind: "lost-after" });
  assert.equal((await read()).size, 40);
});

Deno.test("readPointers() skips an entry that is deleted meanwhile", async () => {
  const { ensemble, zk, read } = await setUp(3);
  zk.faults.push({
    operation: "multiRead",
    kind: "lost-before",
    then: () => ensemble.remove(`${ENTRIES}/entry-1`),
  });
  assert.deepEqual([...(await read()).keys()], ["entry-0", "entry-2"]);
});

Deno.test("readPointers() returns nothing without a parent node", async () => {
  const { zk } = new StateFixture();
  assert.equal((await readPointers(zk.asZooKeeper, LAYOUT, OPTIONS)).size, 0);
});

Deno.test("readPointers() reports unreadable pointers, and returns the others", async () => {
  const { ensemble, fixture, read } = await setUp(2);
  ensemble.make(`${ENTRIES}/.hidden`);
  ensemble.make(`${ENTRIES}/${"x".repeat(201)}`);
  ensemble.make(`${ENTRIES}/naïve`);
  ensemble.make(`${ENTRIES}/constructor`);
  ensemble.make(`${ENTRIES}/closed`);
  ensemble.forbidden.add(`${ENTRIES}/closed`);
  fixture.overwrite(`${ENTRIES}/entry-1`, "garbage");
  const pointers = await read();
  const problems = [...pointers].flatMap(([name, found]) =>
    found.kind === "unreadable" ? [[name.slice(0, 11), found.problem]] : []
  );
  const foreign = "its pointer cannot be read: its name is invalid; masterd did not create it";
  assert.deepEqual(problems, [
    [".hidden", foreign],
    ["closed", "its pointer cannot be read: access was denied"],
    ["constructor", "its pointer cannot be read: it is not a JSON object"],
    ["entry-1", "its pointer cannot be read: it is not a JSON object"],
    ["naïve", foreign],
    ["xxxxxxxxxxx", foreign],
  ]);
  assert.equal(pointers.get("entry-0")?.kind, "pointer");
});

Deno.test("readPointer() returns the node's version for a conditional write", async () => {
  const { fixture, zk } = await setUp(1);
  await fixture.put("entry-0", "y");
  const found = await readPointer(zk.asZooKeeper, `${ENTRIES}/entry-0`, OPTIONS);
  assert.equal(found.kind === "pointer" && found.nodeVersion, 1);
  assert.deepEqual(await readPointer(zk.asZooKeeper, `${ENTRIES}/b`, OPTIONS), { kind: "none" });
});
