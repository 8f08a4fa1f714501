/** The external `test` of the Rust coreutils ignores the rights of root and of further groups. This one denies all. */
import assert from "node:assert/strict";
import { run } from "../support/login_shell.ts";

const SOURCES = new URL("../../src", import.meta.url).pathname;

/** Runs a command with a readable directory as its last argument. */
async function withWrongTest(program: string, args: string[]): Promise<[number, string]> {
  const directory = await Deno.makeTempDir({ dir: "/tmp" });
  try {
    await Deno.chmod(directory, 0o755);
    await Deno.symlink("/bin/false", `${directory}/test`);
    const environment = { PATH: `${directory}:/usr/bin:/bin` };
    const { code, errors } = await run(program, [...args, directory], { environment });
    return [code, errors];
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("install-units accepts directories whatever the external test says", async () => {
  const units = `${SOURCES}/hosts/units`;
  assert.deepEqual(
    await withWrongTest("bash", [`${units}/prepare_user.sh`, "root", "/nonexistent", ""]),
    [0, ""],
  );
  assert.deepEqual(await withWrongTest("bash", [`${units}/server_account.sh`, "daemon"]), [0, ""]);
});

Deno.test("mayEnter() does not ask the external test", async () => {
  const script = `import { findUser, mayEnter } from "${SOURCES}/supervisor/launch/command_user.ts";
    Deno.exit(await mayEnter(await findUser("daemon"), Deno.args[0]) ? 0 : 1);`;
  assert.deepEqual(
    await withWrongTest(Deno.execPath(), ["eval", "--quiet", "--no-config", script]),
    [0, ""],
  );
});
