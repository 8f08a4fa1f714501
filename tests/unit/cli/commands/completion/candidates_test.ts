import assert from "node:assert/strict";
import { flatCommands } from "../../../../../src/cli/command.ts";
import { LISTED_COMMANDS } from "../../../../../src/cli/commands.ts";
import { findCandidates } from "../../../../../src/cli/commands/completion/candidates.ts";
import { Installation } from "../../../../support/command_line.ts";

async function candidates(line: string): Promise<{ kind: string; words: string[] }> {
  const { kind, words } = await findCandidates(line.split(" "), () => Promise.resolve(["::1\t1"]));
  return { kind, words: words.map((word) => word.split("\t")[0]!) };
}

Deno.test("findCandidates() knows exactly the listed commands and their options", async () => {
  assert.deepEqual((await candidates("")).words, Object.keys(LISTED_COMMANDS));
  for (const [name, { options }] of flatCommands(LISTED_COMMANDS)) {
    assert.deepEqual(
      (await candidates(`${name} -`)).words,
      Object.keys(options).filter((option) => !options[option]!.isRefused).map((option) =>
        `--${option}`
      ),
    );
  }
  assert.deepEqual((await candidates("guard -")).words, []);
});

Deno.test("findCandidates() tells values of options from operands", async () => {
  assert.deepEqual((await candidates("maintenance --reason off --json ")).words, ["on", "off"]);
  assert.deepEqual((await candidates("maintenance on ")).words, ["[::1]:1"]);
  assert.equal((await candidates("status --wait -")).kind, "any");
  assert.equal((await candidates("run -- java -")).kind, "program");
});

Deno.test("completion prints a script for each supported shell, exit code 64 for others", async () => {
  await using installation = await Installation.create({});
  for (const shell of ["bash", "zsh", "fish"]) {
    const { code, out } = await installation.run(["completion", shell]);
    assert.equal(code, 0);
    assert.match(out.join("\n"), RegExp(`Completion of masterd for ${shell}`));
  }
  assert.deepEqual(await installation.run(["completion", "fihs"]), {
    code: 64,
    out: [],
    errors: ["masterd: no completion for fihs: did you mean fish?"],
  });
  assert.equal((await installation.run(["completion"])).code, 64);
});
