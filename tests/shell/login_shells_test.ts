import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { quoted } from "../../src/base/text/shell_word.ts";
import { remoteCommand } from "../../src/hosts/ssh.ts";
import { run } from "../support/login_shell.ts";
import { TestDirectory } from "../support/test_directory.ts";
import { NO_QUORUM, SshCluster } from "./ssh_cluster.ts";

for (const shell of ["sh", "bash", "tcsh", "zsh", "fish"]) {
  Deno.test(`remoteCommand() gets a script through the login shell ${shell} unchanged`, async () => {
    await using home = await TestDirectory.create();
    const words = ["it's", "a!b !!", "a\\\\b\\", "\\x41", '"$HOME" `id` *', "ä\t%s"];
    const script = `if true; then\nprintf '%s\\n' ${words.map(quoted).join(" ")}\nfi\nexit 7`;
    const { code, lines } = await run(shell, ["-c", remoteCommand(script, { isLogin: false })], {
      environment: { HOME: home.path() },
    });
    assert.deepEqual({ code, lines }, { code: 7, lines: words });
  });
}

Deno.test("scripts ignore the options and functions of a login profile, and pass its variables on", async () => {
  await using cluster = await SshCluster.create({ masters: ["node1:8081"] });
  const { installation } = cluster;
  const file = installation.path("bash-env");
  await writeFile(file, "[[ $0 != */jobmanager.sh ]] || exit 9\n");
  await cluster.addToProfile(`env() { exit 9; }; realpath() { exit 9; }; export -f realpath
set -o noclobber -o noglob -o nounset; readonly TMOUT=900; export TMOUT SHELLOPTS BASH_ENV=${
  quoted(file)
}`);
  for (
    const [script, warning] of [["start-cluster.sh", NO_QUORUM], ["stop-cluster.sh", ""]] as const
  ) {
    const { code, errors } = await cluster.run(script);
    assert.deepEqual([code, errors], [0, warning]);
  }
  assert.match(await readFile(installation.path("environment"), "utf8"), /"TMOUT":"900"/);
});
