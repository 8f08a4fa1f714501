import assert from "node:assert/strict";
import { joinZnodePath, parseZnodePath } from "../../../../src/config/values/znode_path.ts";
import { problemsOf } from "../../../support/config_problems.ts";

const JOINED: [string, string, string][] = [
  ["/flink", "/cluster_one", "/flink/cluster_one"],
  ["/flink/", "/namespace/", "/flink/namespace"],
  ["//flink//", "//namespace//", "/flink/namespace"],
  ["flink", "namespace", "/flink/namespace"],
  ["////", "namespace", "/namespace"],
  ["/root", "/", "/root"],
  ["a/b", "c/d", "/a/b/c/d"],
  ["", "", "/"],
];

for (const [root, id, path] of JOINED) {
  Deno.test(`joinZnodePath() joins ${JSON.stringify(root)} and ${JSON.stringify(id)}`, () => {
    assert.equal(joinZnodePath(root, id), path);
  });
}

Deno.test("parseZnodePath() returns the path with one leading and no trailing slash", () => {
  assert.equal(parseZnodePath("cluster_one"), "/cluster_one");
  assert.equal(parseZnodePath(" //a/b// "), "/a/b");
  assert.equal(parseZnodePath("/"), "/");
});

for (const text of ["a//b", "a/./b", "/a/..", ".", "a\u0000b", "a\tb", "a\ue000b"]) {
  Deno.test(`parseZnodePath() refuses ${JSON.stringify(text)}`, () => {
    assert.match(
      problemsOf(() => parseZnodePath(text)).join(),
      /(which|that) ZooKeeper does not allow/,
    );
  });
}
