import assert from "node:assert/strict";

// A process of its own, because all test files share their descriptors.
const PROGRAM = new URL("tcp_reset_program.ts", import.meta.url).pathname;

Deno.test("descriptorOf() finds a new connection right after a long search", async () => {
  const args = ["run", "--no-check", "--allow-all", PROGRAM];
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  assert.equal(new TextDecoder().decode(stdout), "found\n", new TextDecoder().decode(stderr));
});
