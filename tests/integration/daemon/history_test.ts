import assert from "node:assert/strict";
import type { PastLeadership } from "../../../src/api/cluster_document.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { EXPIRING, twoMasters } from "../../support/daemons/two_masters.ts";
import { fullTest } from "../../support/full_run.ts";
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

fullTest(
  "history dates a stop for the lease from the last heartbeat, if the leader keeps its session",
  async () => {
    await using cluster = await twoMasters({ sessionTimeout: "20 s" });
    const { masters: [a] } = cluster;
    await a.configure("masterd.jobmanager.command: sleep 600");
    a.start([], "-D", "masterd.jobmanager.stop-grace=14 s");
    await a.becomes("leader");
    await a.link.setMode("drop");
    const cutAt = Date.now();
    await a.says("cause=deadline");
    await a.link.setMode("pass");
    const [leadership] = await until(
      async (): Promise<PastLeadership[]> =>
        JSON.parse((await a.home.run("history", "--json")).text),
      ([newest]) => newest!.outages!.length > 0,
    );
    const { cause, from } = leadership!.outages!.at(-1)!;
    const [fromMs, stopMs] = [Date.parse(from) - cutAt, a.timeOf("cause=deadline") - cutAt];
    assert.equal(cause, "zookeeper unavailable");
    assert.ok(
      fromMs < stopMs / 2,
      `listed from ${fromMs} ms, stopped at ${stopMs} ms after the cut`,
    );
  },
);

/** Cuts a leader in failsafe mode off from ZooKeeper. Returns its end in the history and in its log, from the cut. */
async function replaceInFailsafeMode(
  { failsCommand }: { failsCommand: boolean },
): Promise<{ listedMs: number; servedMs: number }> {
  await using cluster = await twoMasters(EXPIRING);
  const { masters: [a, b], zk } = cluster;
  for (const [master, role] of [[a, "leader"], [b, "standby"]] as const) {
    await master.configure(
      'masterd.jobmanager.command: ["sh", "-c", "mkdir started && exec sleep 600"]',
    );
    master.start([], "-D", "masterd.failsafe=true");
    await master.becomes(role);
  }
  const { command } = await until(() => a.status(), ({ failsafe }) => failsafe?.kind === "ready");
  assert.ok(command?.kind === "running");
  // The standby measures a gap only if it has witnessed a heartbeat.
  const { masters } = electionLayout("/flink/test");
  await Promise.all((await zk.getChildren(masters)).children.map(async (name) => {
    const beats = async () => (await zk.exists(`${masters}/${name}`))!.version;
    const before = await beats();
    await until(beats, (count) => count > before + 1);
  }));

  await a.link.setMode("drop");
  const cutAt = Date.now();
  if (failsCommand) Deno.kill(Number(command.pid), "SIGKILL");
  await b.becomes("leader");
  const [, former] = await until(
    async (): Promise<PastLeadership[]> => JSON.parse((await b.home.run("history", "--json")).text),
    ({ length }) => length === 2,
  );
  await a.link.setMode("pass");
  const listedMs = Date.parse(former!.endedAt!) - cutAt;
  return { listedMs, servedMs: a.timeOf(`command ended pid=${command.pid} `) - cutAt };
}

for (const failsCommand of [false, true]) {
  const command = failsCommand ? "a failing command" : "a running command";
  fullTest(`history ends a leadership in failsafe mode with its service: ${command}`, async () => {
    const { listedMs, servedMs } = await replaceInFailsafeMode({ failsCommand });
    // Half of the session timeout. The leadership outlasts the cut by almost two.
    assert.ok(Math.abs(listedMs - servedMs) < 4000, `${listedMs} ms listed, ${servedMs} ms served`);
  });
}

fullTest(
  "history has one row for a partition, and a trace of the hook that has failed in it",
  async () => {
    await using cluster = await twoMasters(EXPIRING);
    const { masters: [a, b] } = cluster;
    for (const [master, role] of [[a, "leader"], [b, "standby"]] as const) {
      await master.configure(SETTINGS);
      master.start();
      await master.becomes(role);
    }
    const shows = (pattern: RegExp) =>
      until(async () => (await b.home.run("history")).text, (text) => pattern.test(text));
    await shows(/first/);
    await Deno.writeTextFile(`${a.home.homeDir}/busy`, "");
    await a.link.setMode("drop");
    await until(() => b.status(), ({ awaitedClaim }) => awaitedClaim?.for === "cleanup");
    await b.home.run("program", "start", "--force");
    await shows(/warning: replaced without proof that its after-stop hook had succeeded/);
    await a.link.setMode("pass");
    const text = await shows(/warning: its after-stop hook had failed/);
    await Deno.remove(`${a.home.homeDir}/busy`);
    assert.match(text.split("\n")[1]!, / \d+ ms /);
    assert.doesNotMatch(text, new RegExp(`^localhost:${a.port} .*\\n +outage .* - `, "m"));
  },
);

fullTest("history lists one outage if the program stays stopped during a switchover", async () => {
  await using cluster = await twoMasters({ sessionTimeout: "60 s" });
  const { masters: [a, b], bothQueued } = cluster;
  for (const master of [a, b]) await master.configure(SETTINGS);
  a.start();
  await a.becomes("leader");
  b.start();
  await bothQueued();
  const history = async () => (await a.home.run("history")).text;
  await a.home.run("program", "stop");
  const [, from] = /outage +(\S+)/.exec(await until(history, (text) => text.includes("outage")))!;
  await a.home.run("switchover");
  await b.becomes("leader");
  await a.home.run("program", "start");
  const text = await until(history, (text) => text.includes("down for"));
  const rows = text.split("\n").filter((row) => / ms/.test(row));
  assert.equal(rows.length, 1, text);
  assert.ok(rows[0]!.includes(from!), text);
});
