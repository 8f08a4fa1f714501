import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { isStateError } from "../../../src/state/errors.ts";
import {
  DamagedContentError,
  type Measure,
  measured,
  startReading,
  verified,
} from "../../../src/state/verified_content.ts";
import { StorageError } from "../../../src/state/storage/errors.ts";
import type { Bytes } from "../../../src/state/storage/storage.ts";
import { bytesOf, forever } from "../../support/fakes/state_fixture.ts";
import { endless, manyPieces, pieces, textOf, watched } from "../../support/contents.ts";

const measureOf = (text: string): Measure => ({
  length: text.length,
  sha256: createHash("sha256").update(text).digest("hex"),
});

/** Returns what a reader has received when the content fails. */
async function readUntilFailure(content: Bytes): Promise<{ text: string; error: unknown }> {
  let text = "";
  try {
    for await (const piece of content) text += new TextDecoder().decode(piece);
  } catch (error) {
    return { text, error };
  }
  return { text, error: undefined };
}

const WHOLE: Record<string, string[]> = {
  "no chunks": [],
  "one empty chunk": [""],
  "one chunk": ["abc"],
  "many chunks": ["ab", "c", "def"],
  "empty chunks in the middle and at the end": ["", "ab", "", "c", ""],
};

for (const [what, texts] of Object.entries(WHOLE)) {
  Deno.test(`verified() returns ${what}`, async () => {
    const expected = measureOf(texts.join(""));
    assert.equal(await textOf(verified(pieces(...texts), { name: "a", expected })), texts.join(""));
  });
}

const DAMAGED: [what: string, texts: string[], kind: string, detail: RegExp][] = [
  ["other bytes", ["ab", "d"], "wrong-checksum", /has the wrong checksum/],
  ["other bytes and an empty chunk", ["ab", "d", ""], "wrong-checksum", /checksum/],
  ["other bytes in one chunk", ["abd"], "wrong-checksum", /checksum/],
  ["fewer bytes", ["ab"], "wrong-length", /has 2 of 3 bytes/],
  ["no bytes", [], "wrong-length", /has 0 of 3 bytes/],
  ["more bytes", ["abc", "d"], "wrong-length", /longer than 3 bytes/],
];

for (const [what, texts, kind, detail] of DAMAGED) {
  Deno.test(`verified() never returns the expected length if there are ${what}`, async () => {
    const content = verified(pieces(...texts), { name: "a", expected: measureOf("abc") });
    const { text, error } = await readUntilFailure(content);
    assert.ok(text.length < 3, text);
    assert.ok(error instanceof DamagedContentError && isStateError(error, "broken"));
    assert.equal(error.damage.kind, kind);
    assert.match(error.message, detail);
  });
}

Deno.test("verified() closes content that is too long or not read completely", async () => {
  for (const [expected, count] of [[measureOf("a"), 5], [measureOf("abcd"), 2]] as const) {
    const { content, isClosed } = watched(pieces("a", "b", "c", "d"));
    let read = 0;
    const reading = async () => {
      for await (const _ of verified(content, { name: "a", expected })) {
        if (++read === count) break;
      }
    };
    await reading().catch(() => {});
    assert.ok(isClosed());
  }
});

Deno.test("measured() passes content through and returns its length and hash", async () => {
  let found: Measure | undefined;
  const options = { maxBytes: 6, signal: forever, onEnd: (measure: Measure) => found = measure };
  assert.equal(await textOf(measured(bytesOf("abcdef"), options)), "abcdef");
  assert.deepEqual(found, measureOf("abcdef"));
});

Deno.test("measured() stops content that is too long, and closes it", async () => {
  const { content: tooLong, isClosed } = watched(manyPieces(Infinity, 4));
  const onEnd = () => assert.fail("it has no end");
  const content = measured(tooLong, { maxBytes: 6, onEnd, signal: forever });
  const { error } = await readUntilFailure(content);
  assert.ok(isStateError(error, "too-large"));
  assert.match(error.message, /longer than 6 bytes/);
  await Promise.resolve();
  assert.ok(isClosed());
});

Deno.test("measured() rejects when its signal aborts even if no data arrives", async () => {
  const stop = new AbortController();
  const content = measured(endless().content, {
    maxBytes: 6,
    onEnd: () => {},
    signal: stop.signal,
  });
  const reading = readUntilFailure(content);
  stop.abort(new Error("enough"));
  assert.match(String((await reading).error), /enough/);
});

Deno.test("startReading() reports a missing blob, and throws other errors", async () => {
  const failing = (kind: "not-found" | "failed") => pieces(new StorageError(kind, kind));
  assert.equal(await startReading(failing("not-found")), undefined);
  await assert.rejects(startReading(failing("failed")), { kind: "failed" });
});

Deno.test("startReading() returns the complete content, and closes it with its reader", async () => {
  assert.equal(await textOf((await startReading(pieces("a", "b", "c")))!), "abc");
  assert.equal(await textOf((await startReading(pieces()))!), "");
  const { content, isClosed } = watched(pieces("a", "b"));
  for await (const _ of (await startReading(content))!) break;
  assert.ok(isClosed());
});
