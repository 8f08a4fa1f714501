import assert from "node:assert/strict";
import { readStatusToken, readTokens } from "../../../../src/api/access/token_file.ts";
import type { TokenRole, Tokens } from "../../../../src/auth/tokens.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const TOKEN = "0123456789abcdef";

async function written(text: string, role?: TokenRole): Promise<Tokens> {
  await using directory = await TestDirectory.create();
  await Deno.writeTextFile(directory.path("tokens"), text, { mode: 0o640 });
  return await readTokens(directory.path("tokens"), role);
}

Deno.test("readTokens() gives all roles to a token without a name", async () => {
  for (const text of [TOKEN, `\n ${TOKEN}\r\n`, `#${TOKEN}\n`]) {
    const { name, roles } = (await written(text)).holderOf(text.trim())!;
    assert.deepEqual([name, roles], ["cluster", ["read", "operate", "worker"]]);
  }
});

Deno.test("readTokens() reads named tokens, and chooses the first one with the least rights", async () => {
  const tokens = await written(
    `\ufeff#${TOKEN}\r\n\r\nann\toperate,worker a${TOKEN} # until May\r\n` +
      `workers worker b${TOKEN}\r\nworkers worker c${TOKEN}`,
  );
  assert.deepEqual(tokens.names, ["ann", "workers", "workers"]);
  assert.deepEqual([tokens.for("read"), tokens.for("worker")], [`a${TOKEN}`, `b${TOKEN}`]);
  for (const other of ["", TOKEN, `#${TOKEN}`, `A${TOKEN}`, `a${TOKEN}0`]) {
    assert.equal(tokens.holderOf(other), undefined);
  }
  assert.ok(!Deno.inspect(tokens).includes(TOKEN));
});

Deno.test("readTokens() says what is wrong with a file, without its content", async () => {
  const cases: [string, RegExp][] = [
    ["", /contains no token/],
    ["short", /line 1 is invalid; .*one word of at least 16/],
    [`ü${TOKEN}`, /line 1 is invalid/],
    [`\nann ${TOKEN}`, /line 2 is invalid/],
    [`ann read, worker ${TOKEN}`, /line 1 is invalid/],
    [`ann ${TOKEN} ${TOKEN}`, /line 1 has an unknown role/],
    [`<b> read ${TOKEN}`, /the name in line 1/],
    [`ann read ${TOKEN}\n${TOKEN}`, /line 2 repeats a token/],
    [`ann operate ${TOKEN}`, /no token with the role worker/],
  ];
  for (const [text, message] of cases) {
    await assert.rejects(written(text, "worker"), (error: Error) => {
      assert.match(error.message, message);
      return error.name === "StartError" && !error.message.includes(TOKEN);
    });
  }
});

Deno.test("readStatusToken() needs the file, and sends a token, only if reading is protected", async () => {
  await using directory = await TestDirectory.create();
  const tokenFile = directory.path("tokens");
  assert.equal(await readStatusToken({ tokenFile, isReadProtected: false }), undefined);
  await assert.rejects(readStatusToken({ tokenFile, isReadProtected: true }), {
    name: "TokenError",
    message: /no such file/,
  });
  await Deno.writeTextFile(tokenFile, TOKEN, { mode: 0o600 });
  assert.equal(await readStatusToken({ tokenFile, isReadProtected: false }), undefined);
  assert.equal(await readStatusToken({ tokenFile, isReadProtected: true }), TOKEN);
  await Deno.writeTextFile(tokenFile, `monitoring read ${TOKEN}`);
  assert.equal(await readStatusToken({ tokenFile, isReadProtected: false }), undefined);
});
