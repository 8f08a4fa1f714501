import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { encodeExport, verifyExport } from "../../../src/state/export_file.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { TestDirectory } from "../../support/test_directory.ts";

const FIXTURE = new URL("export_format_1.txt", import.meta.url);

Deno.test("an export of format 1 is read, and written with the same bytes", async () => {
  using file = await Deno.open(FIXTURE);
  const versions = await verifyExport(file, { signal: testTimeout() });
  assert.deepEqual(versions.map(({ entry }) => entry.version), [8n, 7n]);
  const written = Buffer.concat(await Array.fromAsync(encodeExport(ReadableStream.from(versions))));
  assert.equal(String(written), await Deno.readTextFile(FIXTURE));
});

Deno.test("verifyExport() rejects every truncation and every changed byte", async () => {
  await using directory = await TestDirectory.create();
  const bytes = await Deno.readFile(FIXTURE);
  const { signal } = new AbortController();
  for (const [index, byte] of bytes.entries()) {
    for (const damaged of [bytes.subarray(0, index), bytes.with(index, byte ^ 1)]) {
      Deno.writeFileSync(directory.path("export"), damaged);
      using file = Deno.openSync(directory.path("export"));
      await assert.rejects(verifyExport(file, { signal }), { kind: "broken" });
    }
  }
});
