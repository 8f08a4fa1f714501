import assert from "node:assert/strict";
import { readSecretFile, secretFileWarning } from "../../../src/auth/secret_file.ts";
import { TestDirectory } from "../../support/test_directory.ts";

Deno.test("readSecretFile() follows links, and drops only what an editor adds", async () => {
  await using directory = await TestDirectory.create();
  await Deno.writeTextFile(directory.path("file"), "\ufeff pass word \r\n\r\n", { mode: 0o640 });
  await Deno.symlink("file", directory.path("link"));
  assert.equal(await readSecretFile(directory.path("link")), " pass word ");
  assert.equal(await secretFileWarning(directory.path("link")), undefined);
});

Deno.test("readSecretFile() says why it refuses a file", async () => {
  await using directory = await TestDirectory.create();
  const path = directory.path("file");
  await assert.rejects(readSecretFile(path), { reason: "there is no such file" });
  await assert.rejects(readSecretFile(directory.path(".")), /not a regular file/);
  await Deno.writeTextFile(path, "x".repeat(2 ** 20 + 1), { mode: 0o600 });
  await assert.rejects(readSecretFile(path), /larger than 1 MiB/);
  await Deno.writeTextFile(path, "x", { mode: 0o666 });
  await assert.rejects(readSecretFile(path), /every user may change it \(mode 0666\)/);
});

Deno.test("secretFileWarning() considers the mode of the file and of its directories", async () => {
  await using directory = await TestDirectory.create({}, { dir: "/tmp" });
  const path = await directory.write("file", "x", { mode: 0o644 });
  assert.equal(await secretFileWarning(path), undefined);
  await Deno.chmod(directory.path(), 0o755);
  assert.match((await secretFileWarning(path))!, /every user can read .*mode 0644/);
  await Deno.chmod(path, 0o660);
  assert.match((await secretFileWarning(path))!, /its group can change/);
});

Deno.test("readSecretFile() reads UTF-16, as PowerShell writes it", async () => {
  await using directory = await TestDirectory.create();
  const bytes = Uint8Array.of(0xff, 0xfe, 0xe9, 0, 13, 0, 10, 0);
  await Deno.writeFile(directory.path("secret"), bytes, { mode: 0o600 });
  assert.equal(await readSecretFile(directory.path("secret")), "é");
});
