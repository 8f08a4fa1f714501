import assert from "node:assert/strict";
import { LeadershipToken } from "../../../../src/master/state/leadership_token.ts";
import { TestDirectory } from "../../../support/test_directory.ts";

const OTHERS = 0o077;

async function modeOf(path: string): Promise<number> {
  return (await Deno.lstat(path)).mode! & 0o777;
}

Deno.test("LeadershipToken is stored in a file while its leadership lasts", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("run", "m.token");
  let text = "";
  {
    await using token = new LeadershipToken(path);
    await token.write();
    text = (await Deno.readTextFile(path)).trim();
    assert.match(text, /^[0-9a-f]{64}$/);
    assert.equal(await modeOf(path) & OTHERS, 0);
    assert.ok(token.matches(text));
  }
  await assert.rejects(Deno.lstat(path), Deno.errors.NotFound);
  await using next = new LeadershipToken(path);
  await next.write();
  assert.ok(!next.matches(text));
});

Deno.test("LeadershipToken replaces an existing file, and follows no symbolic link", async () => {
  await using directory = await TestDirectory.create();
  const [path, other] = [directory.path("m.token"), directory.path("other")];
  await Deno.writeTextFile(other, "another's", { mode: 0o666 });
  await Deno.symlink(other, path);
  await using token = new LeadershipToken(path);
  await token.write();
  assert.equal(await Deno.readTextFile(other), "another's");
  assert.ok((await Deno.lstat(path)).isFile);
  assert.equal(await modeOf(path) & OTHERS, 0);
  assert.deepEqual(await directory.names(), ["m.token", "other"]);
});

Deno.test("LeadershipToken leaves nothing behind if it cannot be written", async () => {
  await using directory = await TestDirectory.create();
  await Deno.mkdir(directory.path("m.token"));
  await assert.rejects(new LeadershipToken(directory.path("m.token")).write());
  assert.deepEqual(await directory.names(), ["m.token"]);
});

Deno.test("LeadershipToken.forget() deletes the file of a dead daemon, if there is one", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("m.token");
  await LeadershipToken.forget(path);
  await Deno.writeTextFile(path, "of a dead leadership\n", { mode: 0o600 });
  await LeadershipToken.forget(path);
  assert.deepEqual(await directory.names(), []);
});
