import assert from "node:assert/strict";
import { OPEN_ACL, READ_ACL } from "../../../../../src/zookeeper/client/acls.ts";
import { allows, maskedAcl, storedAcl } from "../../../../../src/zookeeper/server/tree/acls.ts";
import { ErrorCode } from "../../../../../src/zookeeper/wire/constants.ts";
import type { Acl, Id, RequestedAcl } from "../../../../../src/zookeeper/wire/records.ts";

const IP = { scheme: "ip", id: "127.0.0.1" };
const USER = { scheme: "digest", id: "user:hash" };

const one = (scheme: string, id: string, permissions = 31): Acl[] => [
  { permissions, id: { scheme, id } },
];

Deno.test("allows() requires one of the permissions and an identity that has it", () => {
  const acl = [...one("digest", "user:hash", 3), ...one("ip", "127.0.0.0/8", 1)];
  assert.ok(allows(acl, 2, [USER]));
  assert.ok(allows(acl, 1, [IP]));
  assert.ok(allows(acl, 1 | 16, [IP]));
  assert.equal(allows(acl, 2, [IP]), false);
  assert.equal(allows(acl, 4, [IP, USER]), false);
  assert.equal(allows(acl, 1, []), false);
  assert.equal(allows(acl, 2, [{ scheme: "digest", id: "user:other" }]), false);
});

Deno.test("allows() grants everyone the permissions of world, and the superuser all", () => {
  assert.ok(allows(OPEN_ACL, 16, []));
  assert.equal(allows(READ_ACL, 2, [IP, USER]), false);
  assert.ok(allows(READ_ACL, 2, [{ scheme: "super", id: "" }]));
});

Deno.test("storedAcl() refuses the same ACLs as ZooKeeper 3.8.0", () => {
  const refused = [
    [],
    one("world", "everybody"),
    one("auth", ""),
    one("digest", "a"),
    one("digest", "a:"),
    one("digest", "a:b:c"),
    one("ip", "127.0.0.1/33"),
    one("super", ""),
    one("sasl", "user"),
    one("x509", "CN=user"),
    [...OPEN_ACL, ...one("unknown", "x")],
  ];
  for (const acl of refused) {
    assert.equal(storedAcl(acl, [IP]), ErrorCode.InvalidACL, JSON.stringify(acl));
  }
});

Deno.test("storedAcl() handles null and empty text like ZooKeeper 3.8.0", () => {
  const entry = (scheme: string | null, id: string | null, permissions = 31): RequestedAcl => ({
    permissions,
    id: { scheme, id },
  });
  const cases: [RequestedAcl[], number][] = [
    [[entry(null, "anyone")], ErrorCode.InvalidACL],
    [[entry("", "anyone")], ErrorCode.InvalidACL],
    [[entry("", null)], ErrorCode.InvalidACL],
    [[entry("unknown", null)], ErrorCode.InvalidACL],
    [[entry("world", "")], ErrorCode.InvalidACL],
    [[entry("world", null)], ErrorCode.MarshallingError],
    [[entry("digest", null)], ErrorCode.MarshallingError],
    [[entry("ip", null)], ErrorCode.MarshallingError],
    // Entries with equal permissions are compared with the previous ones.
    [[entry("world", "anyone"), entry(null, "x")], ErrorCode.MarshallingError],
    [[entry("world", "anyone"), entry(null, "x", 1)], ErrorCode.InvalidACL],
    [[entry("unknown", "x"), entry("unknown", null)], ErrorCode.MarshallingError],
    [[entry("unknown", null), entry("unknown", "x")], ErrorCode.InvalidACL],
  ];
  for (const [acl, error] of cases) {
    assert.equal(storedAcl(acl, [IP]), error, JSON.stringify(acl));
  }
  assert.deepEqual(storedAcl([entry("auth", null)], [USER]), [{ permissions: 31, id: USER }]);
});

Deno.test("storedAcl() accepts the same ACLs as ZooKeeper 3.8.0", () => {
  const taken = [
    one("digest", "a:b"),
    one("digest", "a:b:"),
    one("digest", ":b"),
    one("ip", "10.0.0.0/8"),
    one("world", "anyone", 0),
    one("world", "anyone", 255),
    one("world", "anyone", -1),
  ];
  for (const acl of taken) assert.deepEqual(storedAcl(acl, []), acl);
});

Deno.test("storedAcl() replaces auth with the client's identities after removing duplicates, like ZooKeeper 3.8.0", () => {
  const other: Id = { scheme: "digest", id: "other:hash" };
  const acl = [...one("auth", "", 15), ...one("auth", "x", 15), ...one("auth", "", 15)];
  assert.deepEqual(storedAcl(acl, [IP, USER, other]), [
    { permissions: 15, id: USER },
    { permissions: 15, id: other },
    { permissions: 15, id: USER },
    { permissions: 15, id: other },
  ]);
});

Deno.test("storedAcl() handles a frame full of entries quickly, and rejects entries that would grow without limit", () => {
  const acl = Array.from({ length: 40_000 }, (_, at) => one("world", "anyone", at)[0]!);
  assert.equal((storedAcl([...acl, ...acl], []) as Acl[]).length, 40_000);
  const auth = acl.map(({ permissions }) => one("auth", "", permissions)[0]!);
  const users = Array.from({ length: 1000 }, (_, at) => ({ scheme: "digest", id: `${at}:hash` }));
  assert.equal(storedAcl(auth, users), ErrorCode.InvalidACL);
  const long = one("digest", `${":".repeat(1_000_000)}x`);
  assert.equal(storedAcl(long, []), ErrorCode.InvalidACL);
});

Deno.test("maskedAcl() masks hashes", () => {
  const acl = [...one("digest", "user:hash:more"), ...one("digest", ":b:"), ...one("ip", "::1")];
  assert.deepEqual(maskedAcl(acl).map(({ id }) => id.id), ["user:x", ":x", "::1"]);
});
