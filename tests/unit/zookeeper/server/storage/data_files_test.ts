import assert from "node:assert/strict";
import {
  fileName,
  isApacheName,
  isTemporaryName,
  parseFileName,
} from "../../../../../src/zookeeper/server/storage/data_files.ts";

Deno.test("parseFileName() reads what fileName() returns", () => {
  assert.equal(fileName("log", 1n), "0000000000000001.log");
  const parsed = { kind: "snapshot", zxid: 0xabcn } as const;
  assert.deepEqual(parseFileName(fileName("snapshot", 0xabcn)), parsed);
});

Deno.test("parseFileName() ignores files that the store did not create", () => {
  for (
    const name of ["log.1", "1.log", "000000000000000G.log", "0000000000000001.log.tmp", "lock"]
  ) {
    assert.equal(parseFileName(name), undefined, name);
  }
  assert.ok(isTemporaryName("0000000000000001.log.tmp"));
  assert.ok(!isTemporaryName("notes.tmp"));
});

Deno.test("isApacheName() recognizes the files of Apache ZooKeeper", () => {
  for (const name of ["log.1", "snapshot.0", "snapshot.1f.gz"]) assert.ok(isApacheName(name), name);
  for (const name of ["log", "snapshot.txt", "log.1.bak"]) assert.ok(!isApacheName(name), name);
});
