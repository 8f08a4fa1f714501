import assert from "node:assert/strict";
import { GuardedCommand } from "../../../src/supervisor/guard/guarded_command.ts";
import {
  encodeLaunch,
  type Launch,
  launcherCall,
} from "../../../src/supervisor/launch/launch_script.ts";

const SHELLS = [["bash", "bash"], ["the default shell", undefined]] as const;

/** Runs the command and returns its output. */
async function outputOf(launch: Partial<Launch>, bash: string | undefined): Promise<string> {
  const tools = { hasParentDeathSignal: false, bash };
  const command = new GuardedCommand({ id: "test" }, tools);
  const outcome = await command.run({ command: ["env"], environment: {}, ...launch });
  assert.deepEqual(outcome, { kind: "running" });
  const output = await new Response(ReadableStream.from(command.output())).text();
  assert.equal((await command.status).code, 0);
  return output;
}

for (const [name, bash] of SHELLS) {
  Deno.test(`${name} passes the arguments of a command byte for byte`, async () => {
    const words = [
      ...["a b", "$HOME", "", "'\"`\\", "*", "-c", "a=b", " ", "\t", "\r", "\x01\x7f", "äß€😀"],
      ...["\n", "\n\n", "line\nend", "end\n", "=", "+", "+a\n=b\n+", "x".repeat(10_000)],
    ];
    assert.equal(
      await outputOf({ command: ["printf", "<%s>", ...words] }, bash),
      words.map((word) => `<${word}>`).join(""),
    );
  });

  Deno.test(`${name} passes the given environment variables, and no others`, async () => {
    const environment = { A: "one\ntwo", B: "$(id) `id`", IFS: "=+ 0", LC_ALL: "C", E: "" };
    const names = (text: string) =>
      text.split("\n").map((line) => line.split("=")[0]!).filter((name) => /^\w+$/.test(name));
    const before = await outputOf({}, bash);
    const output = await outputOf({ environment }, bash);
    for (const [name, value] of Object.entries(environment)) {
      assert.ok(`\n${output}`.includes(`\n${name}=${value}\n`), name);
    }
    const added = new Set([...names(before), ...Object.keys(environment), "two"]);
    assert.deepEqual(names(output).filter((name) => !added.has(name)), []);
    assert.doesNotMatch(output, /^masterd_/m);
  });

  Deno.test(`${name} runs a command in its directory, and finds it through the command's own PATH`, async () => {
    const directory = await Deno.makeTempDir();
    await Deno.writeTextFile(`${directory}/there`, '#!/bin/sh\necho "$0 in $PWD"\n', {
      mode: 0o755,
    });
    const environment = { PATH: `/no/such/directory::${Deno.env.get("PATH")}` };
    const output = await outputOf({ command: ["there"], environment, cwd: directory }, bash);
    assert.match(output, new RegExp(`there in ${await Deno.realPath(directory)}\n$`));
    await Deno.remove(directory, { recursive: true });
  });
}

Deno.test("a launcher that received an incomplete command because its guard died runs nothing", async () => {
  const directory = await Deno.makeTempDir();
  const launch = {
    command: ["mkdir", `${directory}/a`, `${directory}/b`],
    environment: { A: "1" },
  };
  const all = encodeLaunch(launch);
  const { argv: [program, ...args], env } = launcherCall({ hasParentDeathSignal: false }, {});
  for (let length = 0; length <= all.length; length++) {
    const child = new Deno.Command(program, { args, env, stdin: "piped", stdout: "piped" }).spawn();
    const input = child.stdin.getWriter();
    await input.write(new TextEncoder().encode(all.slice(0, length)));
    await input.close().catch(() => {});
    const { stdout } = await child.output();
    const files = await Array.fromAsync(Deno.readDir(directory));
    assert.deepEqual([stdout.length, files.length], length < all.length ? [0, 0] : [1, 2]);
  }
  await Deno.remove(directory, { recursive: true });
});

Deno.test("run() reports that the launcher is gone", async () => {
  const command = new GuardedCommand({ id: "test" }, { hasParentDeathSignal: false });
  command.kill();
  await command.status;
  assert.deepEqual(await command.run({ command: ["env"], environment: {} }), { kind: "gone" });
});
