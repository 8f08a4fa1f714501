import assert from "node:assert/strict";
import { RUN_FROM_ENVIRONMENT, scriptEnvironment } from "../../../src/supervisor/launch/shell.ts";

for (const shell of ["sh", "bash"]) {
  const outputOf = async (script: string, words: readonly string[]) => {
    const { stdout } = await new Deno.Command(shell, {
      args: ["-c", RUN_FROM_ENVIRONMENT, "name"],
      env: scriptEnvironment(script, words),
    }).output();
    return new TextDecoder().decode(stdout);
  };

  Deno.test(`${shell} receives the arguments of a script in the environment as text`, async () => {
    const words = ["", "-x", "a b", "it's", '"$HOME" `id` \\', "*", "one\n# two\n", "ä€"];
    const output = await outputOf(`printf '<%s>' "$@"`, words);
    assert.equal(output, words.map((word) => `<${word}>`).join(""));
  });

  Deno.test(`${shell} does not pass a script in the environment on to programs`, async () => {
    const output = await outputOf("exec env", []);
    assert.match(output, /^PATH=/m);
    assert.doesNotMatch(output, /masterd_script/);
  });
}
