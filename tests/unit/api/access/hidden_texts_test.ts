import assert from "node:assert/strict";
import { HiddenTexts } from "../../../../src/api/access/hidden_texts.ts";
import { formatEvent } from "../../../../src/api/events_format.ts";
import { shortText } from "../../../../src/base/text/printable.ts";
import { privateText, quoteOutput } from "../../../../src/base/text/private_text.ts";
import { jsonResponse, textResponse } from "../../../../src/net/http/server/responses.ts";

const REFERENCE = /\[hidden \w{8}]/g;
const EVENTS = { headers: { "content-type": "text/event-stream" } };

async function shown(response: Response): Promise<string> {
  return (await (await new HiddenTexts().hideIn(response)).text()).replace(REFERENCE, "#");
}

Deno.test("hideIn() replaces the output, keeps the rest, and remembers the text", async () => {
  const hidden = new HiddenTexts();
  const output = 'a "s3cret" \\ ⟧ more ⟦ \\';
  const response = jsonResponse(503, { error: `it fails (${privateText(output)}); retry` });
  const result = await hidden.hideIn(response);
  const { error } = await result.json();
  assert.deepEqual([result.status, error.replace(REFERENCE, "#")], [503, "it fails (#); retry"]);
  assert.equal(hidden.textOf(error.match(REFERENCE)[0]), privateText(output));
});

Deno.test("hideIn() hides what is left of the output in a message that was cut anywhere", async () => {
  const message = `failed${quoteOutput('XX "XX" \\XX')}; retry`;
  for (let length = 1; length <= message.length; length++) {
    const text = await shown(jsonResponse(200, [shortText(message, length), "next"]));
    assert.doesNotMatch(text, /X/);
    assert.equal(JSON.parse(text)[1], "next");
  }
});

Deno.test("hideIn() hides the output in records and statuses of 0.8.0", async () => {
  const reason = 'the after-stop hook failed: its exit code is 1; its output: "s3cret" ⟧ busy';
  assert.deepEqual(JSON.parse(await shown(jsonResponse(200, { reason, epoch: "1" }))), {
    reason: "the after-stop hook failed: its exit code is 1; its output: #",
    epoch: "1",
  });
});

Deno.test("hideIn() keeps the reference of another master", async () => {
  const body = ["failed; its output: [hidden 0123abcd]; retry"];
  assert.deepEqual(await (await new HiddenTexts().hideIn(jsonResponse(200, body))).json(), body);
});

Deno.test("hideIn() covers pages and plain text", async () => {
  assert.equal(await shown(textResponse(200, "<p>⟦cut…</p>", "text/html")), "<p>#</p>");
  assert.equal(await shown(textResponse(200, 'a ⟦"x" <y⟧ b\n⟦z\nc', "text/plain")), "a # b\n#\nc");
});

Deno.test("hideIn() reads an event only on demand, and passes a failure on at once", async () => {
  let reads = 0;
  let source!: ReadableStreamDefaultController<Uint8Array>;
  const events = new ReadableStream<Uint8Array>(
    {
      start: (controller) => void (source = controller),
      pull: () => source.enqueue(formatEvent("journal", privateText(`s3cret ${++reads}`))),
    },
    { highWaterMark: 0 },
  );
  const reader = (await new HiddenTexts().hideIn(new Response(events, EVENTS))).body!.getReader();
  const text = new TextDecoder().decode((await reader.read()).value);
  assert.equal(text.replace(REFERENCE, "#"), 'event: journal\ndata: "#"\n\n');
  source.error(new Error("too slow"));
  await assert.rejects(reader.closed, /too slow/);
  assert.equal(reads, 1);
});
