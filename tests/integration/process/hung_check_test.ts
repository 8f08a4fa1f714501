import assert from "node:assert/strict";
import { runScript } from "../../../src/supervisor/workload/script.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { alive } from "../../support/process_tree.ts";
import { until } from "../../support/until.ts";

/** Each client has a session of its own: as behind `su -`, an orphan of `su`, and an orphan with a process title. */
const CHECK = `client='echo $$ >>pids; exec sleep 1000'
while [ "$(prlimit --locks --noheadings --output SOFT)" = unlimited ]; do :; done
setsid prlimit --locks=unlimited env -i sh -c "$client" &
setsid --fork prlimit --locks=unlimited sh -c "$client"
setsid --fork env -i sh -c "$client"
wait`;

function clientsIn({ homeDir }: MasterdHome): Promise<number[]> {
  return until(
    async () => (await Deno.readTextFile(`${homeDir}/pids`)).trim().split("\n").map(Number),
    ({ length }) => length === 3,
  );
}

Deno.test("runScript() kills processes that have left the session and lost a mark", async () => {
  await using home = await MasterdHome.create({});
  const stop = new AbortController();
  const script = { environment: {}, timeoutMs: 600_000, cwd: home.homeDir };
  const running = runScript({ ...script, argv: ["sh", "-c", CHECK] }, { signal: stop.signal });
  const pids = await clientsIn(home);
  stop.abort(new Error("enough"));
  assert.equal(await running, "enough");
  await until(() => alive(pids), ({ length }) => length === 0);
});

Deno.test("a hung host check ends with its master", async () => {
  await using cluster = await twoMasters({});
  for (const [index, signal] of (["SIGKILL", "SIGTERM"] as const).entries()) {
    const master = cluster.masters[index]!;
    await Deno.writeTextFile(`${master.home.homeDir}/check`, CHECK);
    await master.configure(`
masterd.jobmanager.check: "exec: sh check"
masterd.jobmanager.check-interval: 1 min`);
    master.start();
    const pids = await clientsIn(master.home);
    // After an answer, it has also passed the check to its killer.
    await until(() => master.status(), Boolean);
    master.process.signal(signal);
    await until(() => alive(pids), ({ length }) => length === 0);
  }
});
