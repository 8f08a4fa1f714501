import assert from "node:assert/strict";
import { type Closing, requireNoData } from "../../../../src/hosts/init/closing.ts";
import { closingOf, planned, type Texts } from "../../../support/planned_init.ts";

const HANDWRITTEN: Texts = {
  "flink-conf.yaml": "high-availability: zookeeper\nhigh-availability.zookeeper.quorum: a:2181\n",
  "zoo.cfg": "clientPort=2181\nserver.1=a:2888:3888\n",
};

/** The call, the files or the earlier call, and the result. */
const CASES: [string, Texts | string, Closing | RegExp][] = [
  ["a b c", {}, "new"],
  ["a", {}, "new"],
  ["localhost --worker b", {}, "new"],
  ["a b", { "flink-conf.yaml": "env.log.max: 3\n" }, "new"],
  ["a b c --no-secure", {}, "open"],
  ["", {}, "open"],
  ["127.0.0.1 [::1]", {}, "open"],
  ["--secure", {}, "new"],
  ["a b --zookeeper z -z /two", {}, "open"],
  ["a b --secure --no-secure", {}, /cannot be combined/],
  ["a b --zookeeper z -z /two --key-from . --no-secure", {}, /cannot be combined/],
  ["a b -D masterd.zookeeper.server=embedded", {}, /embedded\. .* add --no-secure/],
  ["a b -D masterd.zookeeper.tls.enabled=true", {}, /tls\.enabled\. .* add --no-secure/],
  ["a b c", "a b", "open"],
  ["a b c", HANDWRITTEN, "open"],
  ["a b c", { ...HANDWRITTEN, "masters": "localhost:8081\n" }, "open"],
  ["--secure", HANDWRITTEN, "converted"],
  ["a b c", "a b --secure", "closed"],
  ["--no-secure", "a b --secure", /this cluster is closed/],
  ["--command true", "", "open"],
  ["a b c", "", "new"],
  ["a b c --no-secure", "", "open"],
  ["--zookeeper ''", "a b --zookeeper z -z /two", "new"],
];

Deno.test("init closes a cluster when it first gets servers in a network", async () => {
  for (const [line, before, expected] of CASES) {
    const closing = closingOf(line, typeof before === "string" ? await planned(before) : before);
    const name = `${line} after ${JSON.stringify(before)}`;
    if (expected instanceof RegExp) await assert.rejects(closing, expected, name);
    else assert.equal(await closing, expected, name);
  }
});

Deno.test("data that no server will use prevents only the conversion of a cluster", () => {
  const unused = [{ host: "b", used: [], unused: ["/data"] }];
  const used = [{ host: "b", used: ["/data"], unused: [] }];
  requireNoData("new", unused);
  requireNoData("open", used);
  requireNoData("closed", used);
  assert.throws(() => requireNoData("new", used), /\/data on b\. .*--no-secure.*masterd secure/);
  assert.throws(() => requireNoData("converted", unused), /\/data on b\. .*masterd secure/);
});

Deno.test("a cluster that init closes later gets the failover time of a closed one", async () => {
  const timeAfter = async (first: string, second: string): Promise<string | undefined> => {
    const texts = await planned(second, await planned(first));
    return /session-timeout: (.*)/.exec(texts["flink-conf.yaml"]!)?.[1];
  };
  assert.equal(await timeAfter("", "a b c --secure"), "4 s");
  assert.equal(await timeAfter("a b c", "--secure"), "4 s");
  assert.equal(await timeAfter("a b c", "--command true"), "3300 ms");
  assert.equal(await timeAfter("a b c", "--secure --failover-time 3300ms"), "3300 ms");
  assert.equal(await timeAfter("a b c --failover-time 3s", "--secure"), "3 s");
  assert.equal(await timeAfter("a b c --secure --failover-time 3300ms", "--secure"), "3300 ms");
});
