import assert from "node:assert/strict";
import { resolve } from "node:path";
import { childrenWithArgument } from "../support/process_tree.ts";
import { until } from "../support/until.ts";
import { twoMasters } from "../support/daemons/two_masters.ts";

const EXAMPLES = resolve(import.meta.dirname!, "../../examples");
const DAY_S = 86_400;

/** Holds a lock until it may finish. */
const JOB = `cd "$(dirname "$0")"; trap '' TERM; exec 9>lock
flock -n 9 || echo overlap >>runs
echo "$MASTERD_WEBUI_PORT $SCHEDULED_AT" >>runs
until [ -e finish ]; do sleep 0.1; done`;

Deno.test("the scheduled job ends within the lease, and is repeated only if it was interrupted", async () => {
  await using cluster = await twoMasters({ sessionTimeout: "5 s" });
  const { shared, masters: [one, two] } = cluster;
  const due = Math.floor(Date.now() / 1000) - 60;
  const settings = await Deno.readTextFile(`${EXAMPLES}/scheduled-job/settings.yaml`);
  await Deno.writeTextFile(`${shared}/job`, JOB);
  for (const master of cluster.masters) {
    await Deno.copyFile(
      `${EXAMPLES}/scheduled-job/every.sh`,
      `${master.home.homeDir}/conf/every.sh`,
    );
    await master.configure(
      settings.replace("7200 /opt/app/bin/report", `${due % DAY_S} sh ${shared}/job`),
    );
  }
  const runs = () => Deno.readTextFile(`${shared}/runs`).catch(() => "");
  const isRecorded = () =>
    until(() => two.home.run("state", "get", "last-run"), ({ text }) => text.trim() === `${due}`);
  one.start();
  await one.becomes("leader");
  two.start();
  await isRecorded();
  assert.equal(await runs(), "");

  // As if no master had led at the scheduled time.
  await Deno.writeTextFile(`${shared}/yesterday`, `${due - DAY_S}`);
  assert.equal((await one.home.run("state", "put", "last-run", `${shared}/yesterday`)).code, 0);
  Deno.kill(Number((await one.status()).command!.pid), "SIGKILL");
  await until(runs, Boolean);
  one.process.signal("SIGSTOP");
  await until(runs, (text) => text.includes(`\n${two.port} `));
  one.process.signal("SIGCONT");
  await Deno.writeTextFile(`${shared}/finish`, "");
  await isRecorded();

  await one.becomes("standby");
  await two.process.stop();
  const { command } = await one.becomes("leader");
  await until(
    () => childrenWithArgument(Number(command!.pid), "sleep"),
    ({ length }) => length > 0,
  );
  assert.equal(await runs(), `${one.port} ${due}\n${two.port} ${due}\n`);
  await one.process.stop();
});
