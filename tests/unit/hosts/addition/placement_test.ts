import assert from "node:assert/strict";
import {
  type AdditionRequest,
  filesOf,
  placeAddedHost,
  type Placement,
  renumberServer,
} from "../../../../src/hosts/addition/placement.ts";
import { type Existing, readExisting } from "../../../../src/hosts/init/existing.ts";

type Files = Record<string, string>;

const main = (quorum: string) => `# ours\nhigh-availability.zookeeper.quorum: ${quorum} # why\n`;
const TWO: Files = {
  "flink-conf.yaml": main("a:2181"),
  "masters": "ann@a:8082 # first\nann@b:8082\n",
  "workers": "ann@a\nann@b\n",
  "zoo.cfg": "clientPort=2181\n# alone\nserver.0=a:2888:3888\n",
};
const THREE: Files = {
  "flink-conf.yaml": main("a:2181,b:2181,c:2181/shop"),
  "masters": "a:8081 priority=5 # rack 1\nb:8081\n",
  "workers": "a\na\n",
  "witnesses": "c\n",
  "zoo.cfg":
    "server.1=a:2888:3888;a:2181\nserver.2=b:2888:3888;b:2181\nserver.3=c:2888:3888;c:2181\n",
};

/** Returns the files that change. */
async function edit(files: Files, place: (old: Existing) => Placement): Promise<Files> {
  const confDir = await Deno.makeTempDir();
  try {
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${confDir}/${name}`, text);
    }
    const old = await readExisting({ confDir, homeDir: confDir });
    return Object.fromEntries(
      (await filesOf(place(old), old)).map(({ name, text }) => [name, text]),
    );
  } finally {
    await Deno.remove(confDir, { recursive: true });
  }
}

function add(files: Files, host: string, request: Partial<AdditionRequest> = {}): Promise<Files> {
  return edit(
    files,
    (old) => placeAddedHost({ host: { host }, isWitness: false, ...request }, old),
  );
}

Deno.test("the third host gets the usual lines, and makes the server an ensemble", async () => {
  const changed = await add(TWO, "2001:db8::3");
  assert.equal(changed.masters, `${TWO.masters}ann@[2001:db8::3]:8082\n`);
  assert.equal(changed.workers, `${TWO.workers}ann@[2001:db8::3]\n`);
  assert.equal(changed["flink-conf.yaml"], main('"a:2181,b:2181,[2001:db8::3]:2181"'));
  assert.ok(changed["zoo.cfg"]!.startsWith(
    `${TWO["zoo.cfg"]}server.1=b:2888:3888\nserver.2=[2001:db8::3]:2888:3888\n`,
  ));
  assert.deepEqual(await add({ ...TWO, ...changed }, "2001:db8::3"), {});
});

Deno.test("a witness gets only a server, and needs two other hosts", async () => {
  const changed = await add(TWO, "c", { isWitness: true });
  assert.deepEqual(Object.keys(changed), ["flink-conf.yaml", "witnesses", "zoo.cfg"]);
  assert.match(changed.witnesses!, /^ann@c$/m);
  const one = { ...TWO, masters: "a:8081\n", workers: "" };
  await assert.rejects(add(one, "c", { isWitness: true }), /needs two other hosts/);
});

Deno.test("a further master leaves the ensemble alone, and ends its time as a witness", async () => {
  assert.deepEqual(Object.keys(await add(THREE, "d")), ["masters"]);
  assert.equal((await add(THREE, "c")).witnesses, "");
});

Deno.test("a successor takes each line of the former host, with its options and comments", async () => {
  assert.deepEqual(await add(THREE, "d", { replaces: "a" }), {
    "flink-conf.yaml": main("d:2181,b:2181,c:2181/shop"),
    "masters": "d:8081 priority=5 # rack 1\nb:8081\n",
    "workers": "d\nd\n",
    "zoo.cfg": THREE["zoo.cfg"]!.replaceAll("a:", "d:"),
  });
  assert.equal((await add(THREE, "d", { replaces: "c" })).witnesses, "d\n");
  await assert.rejects(add(THREE, "b", { replaces: "a" }), /already has ZooKeeper server 2/);
  await assert.rejects(add(THREE, "d", { replaces: "a", isWitness: true }), /is no witness/);
});

Deno.test("a service without servers changes its quorum only after the ensemble has changed", async () => {
  const files = { ...THREE, "witnesses": "", "zoo.cfg": "" };
  const quorum = async (ensemble: string[]) =>
    (await add(files, "d", { replaces: "a", ensemble }))["flink-conf.yaml"];
  assert.equal(await quorum(["a", "b", "c"]), undefined);
  assert.equal(await quorum(["d", "b", "c"]), main("d:2181,b:2181,c:2181/shop"));
  const grown = await add({ ...TWO, "zoo.cfg": "" }, "c", { ensemble: ["a", "b", "c"] });
  assert.equal(grown["flink-conf.yaml"], main("a:2181,b:2181,c:2181"));
});

Deno.test("a renumbered server gets an ID above all others", async () => {
  assert.deepEqual(await edit(THREE, (old) => renumberServer(3, old)), {
    "zoo.cfg": THREE["zoo.cfg"]!.replace("server.3", "server.4"),
  });
});
