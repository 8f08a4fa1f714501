import assert from "node:assert/strict";
import { RepeatableContent } from "../../../../../src/state/storage/hdfs/file_write.ts";
import { pieces, watched } from "../../../../support/contents.ts";
import { until } from "../../../../support/until.ts";

async function* numbered(count: number): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < count; i++) {
    await Promise.resolve();
    yield Uint8Array.of(i);
  }
}

async function rest(content: AsyncIterable<Uint8Array>): Promise<number[]> {
  return (await Array.fromAsync(content)).flatMap((piece) => [...piece]);
}

Deno.test("read() starts again from the beginning after a reader stopped midway", async () => {
  using content = new RepeatableContent(numbered(5), { keptBytes: 10 });
  for await (const piece of content.read()) if (piece[0] === 2) break;
  assert.deepEqual(await rest(content.read()), [0, 1, 2, 3, 4]);
  assert.deepEqual(await rest(content.read()), [0, 1, 2, 3, 4]);
  assert.deepEqual([content.length, content.isRepeatable], [5, true]);
});

Deno.test("read() returns a chunk that an earlier reader was waiting for", async () => {
  const coming = Promise.withResolvers<void>();
  async function* slow(): AsyncGenerator<Uint8Array> {
    yield Uint8Array.of(0);
    await coming.promise;
    yield Uint8Array.of(1);
    yield Uint8Array.of(2);
  }
  using content = new RepeatableContent(slow(), { keptBytes: 10 });
  const first = content.read();
  await first.next();
  const abandoned = first.next();
  const second = rest(content.read());
  coming.resolve();
  assert.deepEqual(await second, [0, 1, 2]);
  assert.deepEqual((await abandoned).value, Uint8Array.of(1));
});

Deno.test("isRepeatable is false, and the buffer freed, once the content exceeds the buffer", async () => {
  using content = new RepeatableContent(numbered(5), { keptBytes: 3 });
  assert.deepEqual(await rest(content.read()), [0, 1, 2, 3, 4]);
  assert.deepEqual([content.length, content.isRepeatable], [5, false]);
});

Deno.test("failure contains the error of the content", async () => {
  const broken = new Error("the client is gone");
  using content = new RepeatableContent(pieces(broken));
  await assert.rejects(rest(content.read()), broken);
  assert.deepEqual([content.failure?.error, content.isRepeatable], [broken, false]);
});

Deno.test("disposal closes the content, without waiting if it hangs", async () => {
  const source = watched(numbered(1));
  {
    using content = new RepeatableContent(source.content);
    await content.read().next();
  }
  await until(source.isClosed, Boolean);
});
