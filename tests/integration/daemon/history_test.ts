import assert from "node:assert/strict";
import type { PastLeadership } from "../../../src/api/cluster_document.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";
import { until } from "../../support/until.ts";

const SETTINGS = `masterd.jobmanager.command: sleep 600
masterd.jobmanager.after-stop: test ! -e busy`;

Deno.test("history shows a crash of the command and a cancelled move within one leadership", async () => {
  await using cluster = await twoMasters({ sessionTimeout: "60 s" });
  const { masters: [a, b], bothQueued } = cluster;
  for (const master of [a, b]) await master.configure(SETTINGS);
  a.start();
  const { command } = await a.becomes("leader");
  assert.ok(command?.kind === "running");
  Deno.kill(Number(command.pid), "SIGKILL");
  await until(
    () => a.home.run("history"),
    ({ text }) => /outage .* command failed +down for \d+ ms/.test(text),
  );

  b.start();
  await bothQueued();
  await Deno.writeTextFile(`${a.home.homeDir}/busy`, "");
  const operator = a.home.startBy([], "switchover");
  await operator.waitForLine(/after-stop hook failed/);
  operator.signal("SIGINT");
  const history = await until(
    async (): Promise<PastLeadership[]> => JSON.parse((await a.home.run("history", "--json")).text),
    ([newest]) => newest!.outages!.filter(({ downMs }) => downMs).length === 2,
  );
  await Deno.remove(`${a.home.homeDir}/busy`);
  assert.deepEqual(history.map(({ outages }) => outages!.map(({ cause }) => cause)), [[
    "move cancelled",
    "command failed",
  ]]);
});
