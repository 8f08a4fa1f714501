import assert from "node:assert/strict";
import { requireFenceSupport } from "../../../../src/hosts/units/downgrade.ts";
import { runTool } from "../../../../src/os/run_tool.ts";
import { withConfDir } from "../../../support/conf_dir.ts";

Deno.test("a version without fencing is refused only while the key is set", async () => {
  const passes = (line: string, program: string): Promise<boolean> =>
    withConfDir({ "flink-conf.yaml": line }, async (confDir) => {
      await Deno.writeTextFile(`${confDir}/masterd`, `#!/bin/sh\n${program}`, { mode: 0o755 });
      const script = requireFenceSupport(confDir, { confDir });
      return (await runTool(["bash", "-c", script], { timeoutMs: 60_000 })).success;
    });
  const key = "masterd.jobmanager.fence-agent: fence_ipmilan";
  assert.equal(await passes(key, "exit 64"), false);
  assert.equal(await passes(key, "exit 0"), true);
  assert.equal(await passes(`# ${key}`, "exit 64"), true);
});
