import assert from "node:assert/strict";
import {
  credentialsOf,
  credentialSource,
} from "../../../../../src/state/storage/s3/credentials.ts";
import { recordedLog } from "../../../../support/recorded_log.ts";
import { TestDirectory } from "../../../../support/test_directory.ts";

Deno.test("credentialsOf() reports the missing key and its environment variable", () => {
  const refused = (pattern: RegExp) => ({ kind: "misconfigured", message: pattern });
  assert.throws(
    () => credentialsOf({ pathStyle: true, secretKey: "hidden" }),
    refused(/^(?!.*hidden).*s3\.access-key .*AWS_ACCESS_KEY_ID/),
  );
  assert.throws(
    () => credentialsOf({ pathStyle: true, accessKey: "me" }),
    refused(/s3\.secret-key .*AWS_SECRET_ACCESS_KEY/),
  );
  assert.deepEqual(
    credentialsOf({ pathStyle: true, accessKey: "me", secretKey: "hidden", sessionToken: "" }),
    { accessKey: "me", secretKey: "hidden", sessionToken: undefined },
  );
});

async function read(text: string, profile?: string) {
  await using directory = await TestDirectory.create();
  const credentialsFile = await directory.write("credentials", text);
  return await credentialSource(
    { pathStyle: true, credentialsFile, profile },
    recordedLog().logger,
  )();
}

const KEYS = "aws_access_key_id = me ; mine\r\n\r\naws_secret_access_key=hidden=\r\n";

Deno.test("credentialSource() reads profiles and environment files", async () => {
  const expected = { accessKey: "me", secretKey: "hidden=", sessionToken: undefined };
  assert.deepEqual(await read(`\ufeff[default]\r\n${KEYS}[b]\naws_session_token=t`), expected);
  assert.deepEqual(await read(`[default]\r${KEYS.replaceAll("\n", "")}`), expected);
  assert.deepEqual(
    await read(`[default]\naws_session_token=t\n[profile b] # x\n${KEYS}`, "b"),
    expected,
  );
  assert.deepEqual(
    await read('export AWS_ACCESS_KEY_ID=me\nAWS_SECRET_ACCESS_KEY="hidden="'),
    expected,
  );
});

Deno.test("credentialSource() explains unusable profiles", async () => {
  await assert.rejects(read(`[default]\n${KEYS}`, "b"), /the profile b is missing/);
  await assert.rejects(read(`[default]\n${KEYS}role_arn=x`), /export-credentials/);
  await assert.rejects(read(`${KEYS}aws_session_token=a b`), /special characters$/);
});
