/** Who gets which nice value. tests/systemd/peak_load.sh shows what that achieves. */
import assert from "node:assert/strict";
import { getPriority } from "node:os";
import { doctorFinds } from "../../support/daemons/doctor.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";
import { firstOrAll } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

const UNIT = ["env", "MASTERD_OWN_NICE=-20"];
const WITHOUT_RIGHTS = ["prlimit", "--nice=0", "setpriv", "--bounding-set=-sys_nice"];
const withNice = (value: number): string[] => ["nice", "-n", String(value - getPriority())];

/** The words before the master, its nice value, and that of the user's programs. */
const STARTS: Record<string, [string[], number, number]> = {
  "by root": [withNice(0), -20, 0],
  "by a unit": [[...withNice(-20), ...UNIT, ...WITHOUT_RIGHTS], -20, 0],
  "by a unit with Nice=0": [[...withNice(0), ...UNIT], 0, 0],
  "with nice": [withNice(-2), -2, -2],
  "without rights": [[...withNice(0), ...WITHOUT_RIGHTS], 0, 0],
};
const SCRIPTS = {
  "jobmanager.command": "",
  "jobmanager.before-start": "",
  "jobmanager.after-stop": "",
  "jobmanager.validate": "",
  "jobmanager.ready": "exec: ",
  "jobmanager.check": "exec: ",
  "notify": "",
};

function valuesOfThreads(pid: number): string {
  const threads = [...Deno.readDirSync(`/proc/${pid}/task`)];
  return [...new Set(threads.map(({ name }) => getPriority(Number(name))))].join();
}

for (const [how, [words, own, inherited]] of firstOrAll(1, Object.entries(STARTS))) {
  const name =
    `a master that is started ${how} has the nice value ${own}, and its programs ${inherited}`;
  Deno.test(name, { ignore: Deno.uid() !== 0 }, async () => {
    await using cluster = await twoMasters({ sessionTimeout: "60 s" });
    const { masters: [a, b], shared } = cluster;
    await Deno.writeTextFile(
      `${shared}/note`,
      `echo "$1 $(nice)$MASTERD_OWN_NICE" >>notes; [ $1 != jobmanager.command ] || exec sleep 1000`,
    );
    const lines = Object.entries(SCRIPTS).map(([key, kind]) =>
      `masterd.${key}: "${kind}sh ${shared}/note ${key}"`
    );
    for (const master of [a, b]) await master.configure(lines.join("\n"));
    a.start(words);
    const { lacksPriority = false } = await a.becomes("leader");
    assert.equal(lacksPriority, how === "without rights");
    for (const pid of [a.process.pid, await a.guardPid()]) {
      await until(() => valuesOfThreads(pid), (values) => values === String(own));
    }
    await until(() => a.home.run("program", "restart"), ({ code }) => code === 0);
    const notes = await until(
      async () => new Set((await Deno.readTextFile(`${a.home.homeDir}/notes`)).trim().split("\n")),
      ({ size }) => size >= lines.length,
    );
    assert.deepEqual(notes, new Set(Object.keys(SCRIPTS).map((key) => `${key} ${inherited}`)));
    if (!lacksPriority) return;
    b.start();
    // With the short ticks of the fixture, doctor would warn of the long session.
    const { verdict } = await doctorFinds(a, "well", "-D", "masterd.zookeeper.tick-time=3 s");
    assert.match(verdict.advice!, /cannot raise the CPU priority/);
  });
}
