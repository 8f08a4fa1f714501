import assert from "node:assert/strict";
import { run, temporaryDirectory, TEXT } from "../support/notify_script.ts";

const EXAMPLES = `${import.meta.dirname}/../../examples/notify`;

Deno.test("the examples keep text from events as text", async () => {
  await using directory = await temporaryDirectory();
  const { path } = directory;
  for (const name of ["sendmail", "curl"]) {
    await Deno.writeTextFile(`${path}/${name}`, `#!/bin/sh\ncat >"$0.in"\n`, { mode: 0o755 });
  }
  assert.equal(await run(`PATH=${path}:$PATH ${EXAMPLES}/mail.sh ops@example.org`), undefined);
  const [header, body] = (await directory.read("sendmail.in")).split("\n\n");
  assert.match(header!, /^To: ops@example.org\nSubject: \[info\] \/c: [ -~]+\nMessage-ID/);
  const bytes = Uint8Array.from(atob(body!), (character) => character.charCodeAt(0));
  assert.ok(new TextDecoder().decode(bytes).startsWith(`${TEXT}\n`));
  assert.equal(await run(`PATH=${path}:$PATH ${EXAMPLES}/webhook.sh url`), undefined);
  const { text } = JSON.parse(await directory.read("curl.in"));
  assert.equal(text, `[info] /c: ${TEXT.replace("<", "&lt;").replace(">", "&gt;")}`);
});
