import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { largeBuffers } from "../../../../src/state/files/disk.ts";
import { DiskProgram } from "../../../../src/state/files/disk_program.ts";

const program = new DiskProgram();
// The first call loads the C library, which a test would report as its own leak.
program.supportsAcls("/");

Deno.test("a large file in place is read exactly, and moves to the other thread without a copy", () => {
  const path = Deno.makeTempFileSync();
  try {
    const bytes = new Uint8Array(randomBytes(300_001));
    Deno.writeFileSync(path, bytes);
    const selection = { inPlace: [path], others: [], directories: [], tickMs: 5, growing: [] };
    const together = program.readTogether(path, selection, { maxBytes: bytes.length });
    assert.ok("readings" in together);
    const { content } = together.readings[0]!;
    assert.deepEqual(content, bytes);
    assert.equal(largeBuffers([together])[0], content!.buffer);
  } finally {
    Deno.removeSync(path);
  }
});
