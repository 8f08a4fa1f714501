import assert from "node:assert/strict";
import { OPEN_ACL, READ_ACL } from "../../../../../src/zookeeper/client/acls.ts";
import { SharedAcls } from "../../../../../src/zookeeper/server/tree/shared_acls.ts";

Deno.test("SharedAcls.share() returns the same object for equal ACLs", () => {
  const acls = new SharedAcls();
  const open = acls.share(OPEN_ACL);
  acls.retain(open);
  assert.equal(acls.share(structuredClone(OPEN_ACL) as typeof OPEN_ACL), open);
  assert.notEqual(acls.share(READ_ACL), open);
});

Deno.test("SharedAcls.share() distinguishes ACLs with the same concatenated text", () => {
  const acls = new SharedAcls();
  const [one, other] = [["ab", "c"], ["a", "bc"]].map(([scheme, id]) =>
    acls.share([{ permissions: 1, id: { scheme: scheme!, id: id! } }])
  );
  assert.notEqual(one!.key, other!.key);
});

Deno.test("SharedAcls.release() removes an ACL with its last node", () => {
  const acls = new SharedAcls();
  const open = acls.share(OPEN_ACL);
  acls.retain(open);
  acls.retain(open);
  acls.release(open);
  assert.equal(acls.size, 1);
  acls.release(open);
  assert.equal(acls.size, 0);
});
