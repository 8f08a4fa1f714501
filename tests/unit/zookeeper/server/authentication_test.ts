import assert from "node:assert/strict";
import { userName, verifyIdentity } from "../../../../src/zookeeper/server/authentication.ts";

const digest = (text: string) => ({
  scheme: "digest",
  credentials: new TextEncoder().encode(text),
});
// From ZooKeeper's DigestAuthenticationProvider.
const SUPER_TEST = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

Deno.test("verifyIdentity() computes a digest like ZooKeeper", () => {
  assert.deepEqual(verifyIdentity(digest("super:test"), { host: "::1" }), [
    { scheme: "digest", id: SUPER_TEST },
  ]);
});

Deno.test("verifyIdentity() recognizes the superuser", () => {
  const ids = verifyIdentity(digest("super:test"), { host: "::1", superDigest: SUPER_TEST });
  assert.deepEqual(ids?.[0], { scheme: "super", id: "" });
  assert.equal(
    verifyIdentity(digest("super:tset"), { host: "::1", superDigest: SUPER_TEST })?.length,
    1,
  );
});

Deno.test("verifyIdentity() uses the client's actual address for scheme ip", () => {
  const shown = { scheme: "ip", credentials: new TextEncoder().encode("10.0.0.1") };
  assert.deepEqual(verifyIdentity(shown, { host: "127.0.0.1" }), [{
    scheme: "ip",
    id: "127.0.0.1",
  }]);
});

for (const scheme of ["world", "sasl", "super", "nope", ""]) {
  Deno.test(`verifyIdentity() rejects scheme ${JSON.stringify(scheme)}`, () => {
    assert.equal(
      verifyIdentity({ scheme, credentials: new Uint8Array(1) }, { host: "::1" }),
      undefined,
    );
  });
}

Deno.test("verifyIdentity() requires credentials for a digest", () => {
  assert.equal(verifyIdentity({ scheme: "digest", credentials: null }, { host: "::1" }), undefined);
});

Deno.test("userName() does not return the hash of the password", () => {
  assert.equal(userName({ scheme: "digest", id: SUPER_TEST }), "super");
  assert.equal(userName({ scheme: "ip", id: "127.0.0.1" }), "127.0.0.1");
});
