import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { firstOrAll, fullTest } from "../../support/full_run.ts";
import { TestProcess } from "../../support/process.ts";
import { until } from "../../support/until.ts";
import { alive } from "../../support/process_tree.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";

/** Notes whether a process of the previous command is alive. Its own child leaves the process group. */
const COMMAND = `cd "$1"
exec 9>lock
flock -n 9 || echo overlap >>events
echo start >>events
setsid sleep 600 &
echo $$ $! >pids
wait`;

/** Its guards and releases run the same program. */
function startViolating({ homeDir }: MasterdHome, ...args: string[]): TestProcess {
  const pathOf = (name: string) => fileURLToPath(new URL(name, import.meta.url));
  return TestProcess.start(pathOf("../../../tools/masterd.sh"), {
    args,
    cwd: homeDir,
    env: { MASTERD_HOME: homeDir, MASTERD_MAIN: pathOf("violating_main.ts") },
  });
}

async function pidsIn(directory: string): Promise<number[]> {
  const text = await until(() => Deno.readTextFile(`${directory}/pids`), (text) => text !== "");
  return text.trim().split(" ").map(Number);
}

for (const victim of firstOrAll(1, ["jobmanager", "guard"])) {
  Deno.test(`after a violation in the ${victim}, the master exits and a standby takes over`, async () => {
    // The takeover cannot be due to the expiry of the session.
    await using cluster = await twoMasters({ sessionTimeout: "10 min" });
    const { shared, masters: [first, second] } = cluster;
    await Deno.writeTextFile(`${shared}/command.sh`, COMMAND);
    for (const master of cluster.masters) {
      await master.configure(`masterd.jobmanager.command: sh ${shared}/command.sh ${shared}`);
    }
    const address = ["--host", "localhost", "--webui-port", String(first.port)];
    await using daemon = first.process = startViolating(first.home, "jobmanager", ...address);
    await first.becomes("leader");
    second.start();
    await cluster.bothQueued();
    const pids = await pidsIn(shared);

    Deno.kill(victim === "guard" ? await first.guardPid() : daemon.pid, "SIGWINCH");
    assert.equal((await daemon.ends()).code, 70, daemon.text);
    await first.says(`masterd: An invariant is violated: the ${victim} process gets no SIGWINCH`);
    await second.becomes("leader");
    assert.deepEqual(await alive(pids), []);
    await until(() => pidsIn(shared), ([pid]) => pid !== pids[0]);
    assert.equal(await Deno.readTextFile(`${shared}/events`), "start\nstart\n");
  });
}

fullTest("after a violation, masterd run exits and its program is killed", async () => {
  await using server = await EmbeddedServer.start();
  await using home = await MasterdHome.create({ "command.sh": COMMAND });
  await using run = startViolating(
    home,
    ...["run", "--zookeeper", server.address, "--session-file", "session"],
    ...["--", "sh", "command.sh", home.homeDir],
  );
  const pids = await pidsIn(home.homeDir);
  Deno.kill(run.pid, "SIGWINCH");
  assert.equal((await run.ends()).code, 70, run.text);
  await run.waitForLine("masterd: An invariant is violated: the run process gets no SIGWINCH");
  await until(() => alive(pids), (left) => left.length === 0);
  await until(() => home.leftovers(), (names) => !names.includes("session"));
});
