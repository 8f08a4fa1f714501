import assert from "node:assert/strict";
import { isStorageError } from "../../../../src/state/storage/errors.ts";
import { checkDirectoryName, parseBlobName } from "../../../../src/state/storage/storage.ts";

const BAD_SEGMENTS = [
  "",
  ".",
  "..",
  ".hidden",
  "a\0b",
  "a b",
  "a\\b",
  "é",
  "🙂",
  "a\n",
  "a:b",
  "a%2f",
];

Deno.test("parseBlobName() accepts one segment, or a directory and a segment", () => {
  assert.deepEqual(parseBlobName("a"), { directory: undefined, segment: "a" });
  assert.deepEqual(parseBlobName("state-0f/a.1_~-Z"), {
    directory: "state-0f",
    segment: "a.1_~-Z",
  });
  assert.deepEqual(parseBlobName("x".repeat(255)).segment.length, 255);
});

Deno.test("parseBlobName() refuses every other name", () => {
  const names = BAD_SEGMENTS.flatMap((bad) => [bad, `a/${bad}`, `${bad}/a`]);
  for (const name of [...names, "a/b/c", "/a", "a/", "../etc/passwd", "x".repeat(256)]) {
    assert.throws(
      () => parseBlobName(name),
      (error) => isStorageError(error, "misconfigured"),
      JSON.stringify(name),
    );
  }
});

Deno.test("parseBlobName() truncates a very long name in its error", () => {
  assert.throws(() => parseBlobName("/".repeat(100_000)), (error: Error) => {
    return error.message.length < 600;
  });
});

Deno.test("checkDirectoryName() accepts only one segment", () => {
  checkDirectoryName("state-0f");
  for (const directory of [...BAD_SEGMENTS, "a/b"]) {
    assert.throws(() => checkDirectoryName(directory), { kind: "misconfigured" });
  }
});
