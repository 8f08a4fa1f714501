import assert from "node:assert/strict";
import { openSource } from "../../../../../src/cli/commands/state/content_source.ts";
import { LocalFileError } from "../../../../../src/cli/errors.ts";
import { textOf } from "../../../../support/contents.ts";
import { FakeRun } from "./fake_run.ts";

const signal = new AbortController().signal;

Deno.test("openSource() reads a file of any size in chunks, repeatedly", async () => {
  await using fake = await FakeRun.create();
  const text = "0123456789".repeat(100_000);
  await Deno.writeTextFile(`${fake.homeDir}/file`, text);
  const source = await openSource("file", fake.run.context);
  assert.equal(source.length, 1_000_000);
  for (let times = 2; times > 0; times--) {
    assert.ok(source.canRepeat());
    assert.ok(await textOf(source.chunks({ signal })) === text);
  }
});

Deno.test("openSource() does not reuse buffers that it returned", async () => {
  await using fake = await FakeRun.create();
  await Deno.writeFile(`${fake.homeDir}/file`, new Uint8Array(600_000));
  const source = await openSource("file", fake.run.context);
  const chunks = await Array.fromAsync(source.chunks({ signal }));
  assert.equal(new Set(chunks.map(({ buffer }) => buffer)).size, chunks.length);
});

Deno.test("openSource() detects a file that changes while it is read", async () => {
  for (const size of [10, 30]) {
    await using fake = await FakeRun.create();
    await Deno.writeFile(`${fake.homeDir}/file`, new Uint8Array(20));
    const source = await openSource("file", fake.run.context);
    await Deno.truncate(`${fake.homeDir}/file`, size);
    await assert.rejects(
      textOf(source.chunks({ signal })),
      new LocalFileError("file changed while it was read"),
    );
  }
});

Deno.test("openSource() reads a file that is not regular once, without a length", async () => {
  await using fake = await FakeRun.create();
  const source = await openSource("/dev/null", fake.run.context);
  assert.equal(source.length, undefined);
  assert.ok(source.canRepeat());
  assert.equal(await textOf(source.chunks({ signal })), "");
  assert.ok(!source.canRepeat());
});

Deno.test("openSource() prints a hint when it reads from a terminal", async () => {
  await using fake = await FakeRun.create();
  const { context } = fake.run;
  const input = { ...context.input, isTerminal: true };
  await openSource("-", { ...context, input });
  assert.deepEqual(fake.errors, ["reading from the terminal until Ctrl-D"]);
});
