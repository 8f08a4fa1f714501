/** MASTERD_BASELINE_BIN is a binary that does not know `masterd program`. */
import assert from "node:assert/strict";
import { requireStopSupport } from "../../src/hosts/units/downgrade.ts";
import { MasterdHome } from "../support/daemons/masterd_home.ts";
import { twoMasters } from "../support/daemons/two_masters.ts";
import { TestProcess } from "../support/process.ts";

const BASELINE = Deno.env.get("MASTERD_BASELINE_BIN");

Deno.test({
  name: "a deployment recognizes a version that would start a stopped program",
  ignore: BASELINE === undefined,
  async fn() {
    await using home = await MasterdHome.create({});
    await Deno.symlink(BASELINE!, `${home.homeDir}/masterd`);
    await using shell = TestProcess.start("bash", {
      args: ["-c", requireStopSupport(home.homeDir, {})],
    });
    assert.equal((await shell.ends()).code, 1);
    assert.match(shell.text, /that version would start it/);
  },
});

Deno.test({
  name: "a master of an older version cannot start a stopped program unnoticed",
  ignore: BASELINE === undefined,
  async fn() {
    await using cluster = await twoMasters();
    const { masters: [current, old], bothQueued } = cluster;
    for (const master of [current, old]) {
      await master.configure("masterd.jobmanager.command: sleep 1000");
    }
    const startOld = () =>
      TestProcess.start(BASELINE!, {
        args: ["jobmanager", "--host", "localhost", "--webui-port", `${old.port}`],
        cwd: old.home.homeDir,
        env: { MASTERD_HOME: old.home.homeDir },
      });
    const expect = async (words: string, code: number, text: RegExp) => {
      const result = await current.home.run(...words.split(" "));
      assert.match(result.text, text);
      assert.equal(result.code, code, result.text);
    };
    current.start();
    await current.becomes("leader");
    // A rollback: the new version has run there before.
    old.start();
    await bothQueued();
    await old.process.stop();

    await using first = startOld();
    await bothQueued();
    await expect("program stop --force", 1, /has an older version that cannot keep the program/);
    await expect("program restart", 0, /the program is running/);
    await first.stop();
    await expect("program stop", 1, /is not running, and may have an older version/);
    await expect("program stop --force", 0, /stopped on all hosts/);

    await using _ = startOld();
    await bothQueued();
    await expect("status --wait=1", 75, /warning: The program should be stopped .* as soon as/);
    await expect("switchover", 0, /./);
    await expect("status", 1, /critical: The program should be stopped .* runs it/);
    await expect("program start", 0, /runs the program/);
  },
});
