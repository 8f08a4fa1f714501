import assert from "node:assert/strict";
import { parseQuorum } from "../../../../src/config/values/quorum.ts";
import {
  problemsOf,
  testAdvice,
  testProblems,
  testResults,
} from "../../../support/config_problems.ts";
import { processorMs } from "../../../support/processor_time.ts";

testResults("parseQuorum() reads", (text) => parseQuorum(text).connectString, [
  ["localhost:2181", "localhost:2181"],
  ["localhost", "localhost:2181"],
  [" localhost:2891 ", "localhost:2891"],
  ["localhost :2891", "localhost:2891"],
  ["a:1, b:2", "a:1,b:2"],
  ["a:1,\tb ,c:3", "a:1,b:2181,c:3"],
  ["a:1,,b:2,", "a:1,b:2"],
  ["a:1,b:2/chroot", "a:1,b:2/chroot"],
  ["a:1/one/two/", "a:1/one/two"],
  ["a:1/", "a:1"],
  ["a:1 / chroot", "a:1/chroot"],
  ["a:1/2181", "a:1/2181"],
  ["[::1]:2181,[2001:db8::1]", "[::1]:2181,[2001:db8::1]:2181"],
]);

Deno.test("parseQuorum() refuses a very long text without a suggestion", () => {
  const start = processorMs();
  assert.match(problemsOf(() => parseQuorum("a".repeat(2_000_000))).join(), /at most 253/);
  assert.ok(processorMs() - start < 5000);
});

Deno.test("parseQuorum() lists the servers", () => {
  assert.deepEqual(parseQuorum("a, [::1]:2/x").servers, [
    { host: "a", port: 2181 },
    { host: "::1", port: 2 },
  ]);
});

testAdvice("parseQuorum() suggests", (text) => parseQuorum(text).connectString, [
  ["a:1 b:2", "a:1,b:2"],
  ["a:1;b:2", "a:1,b:2"],
  ["a:1 ; b:2;", "a:1,b:2"],
  ["a:1|b:2", "a:1,b:2"],
  ["a:1\nb:2", "a:1,b:2"],
  ["a:1，b:2", "a:1,b:2"],
  ["a 1, b 2", "a:1,b:2"],
  ["a 1 b 2", "a:1,b:2"],
  ["a b c", "a:2181,b:2181,c:2181"],
  ["a/2182", "a:2182"],
  ["a/2182,b/2183", "a:2182,b:2183"],
  ["a:", "a:2181"],
  [":2181", "localhost:2181"],
  ["zk://a:1,b:2/apps", "a:1,b:2/apps"],
  ["zk://a:1,b:2", "a:1,b:2"],
  ["zookeeper://a:1/", "a:1"],
  ["http://a:1,http://b:2", "a:1,b:2"],
  ["a:1/b:2", "a:1,b:2"],
  ["a:1 & b:2", "a:1,b:2"],
  ["a:1 and b:2", "a:1,b:2"],
  ["(a:1, b:2)", "a:1,b:2"],
  ["a:1/x,b:2/x", "a:1,b:2/x"],
  ["a:1/x b:2/x", "a:1,b:2/x"],
  ["a:2181:2888:3888,b:2181:2888:3888", "a:2181,b:2181"],
  ["::1", "[::1]:2181"],
  ["::1:2182,2001:db8::1", "[::1]:2182,[2001:db8::1]:2181"],
]);

testProblems("parseQuorum() refuses", parseQuorum, [
  ["", /"" contains no ZooKeeper server; write host:port,host:port/],
  ["  ", /contains no ZooKeeper server/],
  [",", /contains no ZooKeeper server/],
  ["a:1/x/../y", /"\.\."/],
  ["a:x", /is not a port/],
  ["a:0", /has port 0/],
  ["a$b", /is not a host/],
]);
