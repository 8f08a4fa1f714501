import assert from "node:assert/strict";
import { checkProtection } from "../../../../src/diagnosis/preflight/security_warnings.ts";

function unprotected(key: string, value = "true"): string[] {
  const settings = [{ key, value, origin: "conf/flink-conf.yaml:3", hasEffect: false }];
  const places = new Map([[key, { file: "conf/flink-conf.yaml", line: 3 }]]);
  return checkProtection({ settings, places }).map(({ line, message }) => `${line}: ${message}`);
}

Deno.test("checkProtection() lists what is unprotected", () => {
  const cases: [key: string, value: string, gap: RegExp][] = [
    ["security.ssl.rest.enabled", "true", /^3: .*the HTTP port of each master .* is not encrypted/],
    ["security.ssl.internal.enabled", "TRUE", /between masters and workers are not encrypted/],
    ["security.ssl.enabled", "true", /between masters and workers are not encrypted/],
    ["s3.sse.type", "SSE-KMS", /S3 server to encrypt/],
    ["fs.s3a.server-side-encryption-algorithm", "AES256", /S3 server to encrypt/],
  ];
  for (const [key, value, gap] of cases) {
    assert.match(unprotected(key, value).join("\n"), gap, key);
  }
});

Deno.test("checkProtection() does not warn about protection that was disabled explicitly", () => {
  for (const value of ["false", "False", ""]) {
    assert.deepEqual(unprotected("security.ssl.rest.enabled", value), []);
  }
  assert.deepEqual(unprotected("s3.sse.type", "none"), []);
  for (
    const key of [
      "zookeeper.sasl.disable",
      "security.ssl.protocol",
      "security.kerberos.krb5-conf.path",
    ]
  ) {
    assert.deepEqual(unprotected(key), [], key);
  }
});
