import assert from "node:assert/strict";
import type { NotifyEvent } from "../../../src/master/notify/event.ts";
import { decodeRecord } from "../../../src/master/notify/shared_record.ts";
import { fullTest } from "../../support/full_run.ts";
import { isAlive } from "../../support/process_tree.ts";
import { until } from "../../support/until.ts";
import { twoMasters } from "../../support/daemons/two_masters.ts";

const RECORD = "/flink/test/masterd/notify";
/** A slow start causes other events first, which must not hold up that of the leader. */
const ONLY_LEADER = "[ $MASTERD_EVENT = leader ] || exit 0";

/** Two masters whose notify command records each event, and then runs the file `after`. */
async function start(sessionTimeout = "60 s") {
  const cluster = await twoMasters({ sessionTimeout });
  const { shared, masters } = cluster;
  const setAfter = (script: string) => Deno.writeTextFile(`${shared}/after`, script);
  await setAfter("");
  for (const master of masters) await master.configure("masterd.jobmanager.command: sleep 999");
  const notify = `masterd.notify: sh -c 'cd ${shared}; cat >>events; . ./after'\n` +
    "masterd.notify-timeout: 10 min";
  const events = async (kind: string): Promise<NotifyEvent[]> =>
    (await Deno.readTextFile(`${shared}/events`)).trim().split("\n")
      .map((line) => JSON.parse(line)).filter(({ event }) => event === kind);
  const sees = (kind: string, count: number) =>
    until(() => events(kind), ({ length }) => length >= count);
  const hasVerdict = (test: (event: NotifyEvent) => boolean) =>
    until(() => events("verdict"), (all) => all.length > 0 && test(all.at(-1)!));
  return Object.assign(cluster, { notify, setAfter, events, sees, hasVerdict });
}

fullTest(
  "a standby notifies for a leader without the key, and for the lack of one without ZooKeeper",
  async () => {
    await using cluster = await start("8 s");
    const { masters: [a, b], sees, events, hasVerdict } = cluster;
    await b.configure(cluster.notify);
    a.start();
    await a.becomes("leader");
    b.start();
    const [first] = await sees("leader", 1);
    assert.deepEqual(
      [first!.leader, first!.reportedBy, first!.mayBeDuplicate],
      [`localhost:${a.port}`, `localhost:${b.port}`, false],
    );

    await a.configure(cluster.notify);
    Deno.kill(a.process.pid, "SIGHUP");
    await until(
      () => cluster.zk.getChildren(RECORD),
      (node) => node.children.length === 2,
    );
    // Masters agree on IDs only if they have read the same record.
    const record = async () => decodeRecord((await cluster.zk.getData(RECORD)).data);
    const isSettled = async () => {
      const { token } = await until(record, ({ announced }) => announced.verdict.name === "well");
      await a.home.run("status", "--wait=60");
      return token === (await record()).token;
    };
    await until(isSettled, Boolean);
    for (const { link } of [a, b]) await link.setMode("drop");
    const [one, other] = await sees("no-leader", 2);
    assert.deepEqual([one!.id, one!.mayBeDuplicate, one!.severity], [other!.id, true, "critical"]);
    assert.notEqual(one!.reportedBy, other!.reportedBy);

    for (const { link } of [a, b]) await link.setMode("pass");
    await hasVerdict(({ severity }) => severity === "ok");
    const leaders = await events("leader");
    assert.ok(leaders.length > 1);
    const certain = leaders.filter(({ mayBeDuplicate }) => !mayBeDuplicate);
    assert.equal(new Set(certain.map(({ epoch }) => epoch)).size, certain.length);
  },
);

Deno.test("a crash is one event, an unfinished event is repeated, and a failure is a finding", async () => {
  await using cluster = await start();
  const { masters: [a, b], sees, events, hasVerdict } = cluster;
  for (const master of [a, b]) await master.configure(cluster.notify);
  await cluster.setAfter(`${ONLY_LEADER}; echo $$ >hanging; exec sleep 999`);
  a.start();
  const [unfinished] = await sees("leader", 1);
  assert.equal(unfinished!.service?.state, "up");
  assert.ok(unfinished!.message.startsWith(`The service is up on localhost:${a.port}. `));
  const pid = await until(
    async () => +await Deno.readTextFile(`${cluster.shared}/hanging`),
    Boolean,
  );
  await cluster.setAfter("");
  b.start();
  await b.becomes("standby");
  await cluster.bothQueued();
  Deno.kill(a.process.pid, "SIGKILL");
  await b.becomes("leader");
  // The notify command ends with its daemon.
  await until(() => isAlive(pid), (alive) => !alive);
  await hasVerdict(({ finding, leader }) =>
    finding === "masters-missing" && leader === `localhost:${b.port}`
  );
  const [, ...later] = await events("leader");
  assert.deepEqual(
    later.map(({ id, leader, mayBeDuplicate }) => [id === unfinished!.id, leader, mayBeDuplicate]),
    [[true, `localhost:${a.port}`, true], [false, `localhost:${b.port}`, false]],
  );

  await cluster.setAfter("echo no route; exit 7");
  // A master that waits for a slow write can miss a single restart.
  await until(async () => {
    if ((await events("verdict")).some(({ finding }) => finding === "command-failing")) return true;
    const { command } = await b.status();
    if (command?.isReady) Deno.kill(command.pid as number, "SIGKILL");
  }, Boolean);
  const { notifyProblem } = await until(() => b.status(), (status) => "notifyProblem" in status);
  assert.match(notifyProblem!, /^its exit code is 7; its output: \[hidden \w+]$/);
  Deno.kill(b.process.pid, "SIGHUP");
  await b.says("configuration reloaded");
  await cluster.setAfter("");
  await sees("test", 1);
  await until(() => b.status(), (status) => !("notifyProblem" in status));
});

fullTest(
  "neither a slow run nor a retry of a former leader arrives after the event of the new one",
  async () => {
    await using cluster = await start();
    const { masters: [a, b], shared, sees, events } = cluster;
    for (const master of [a, b]) await master.configure(cluster.notify);
    await cluster.setAfter(
      `${ONLY_LEADER}; [ $MASTERD_REPORTED_BY = localhost:${a.port} ] || exit 0; ` +
        "while [ -e after ] && [ ! -e fail ]; do sleep 0.1; done; exit 1",
    );
    a.start();
    await sees("leader", 1);
    b.start();
    await b.becomes("standby");
    await cluster.bothQueued();
    await a.home.run("switchover");
    const record = async () => decodeRecord((await cluster.zk.getData(RECORD)).data);
    await until(record, ({ announced }) => announced.leader?.name === `localhost:${b.port}`);
    await Deno.writeTextFile(`${shared}/fail`, "");
    await until(record, ({ pending }) => pending.length === 0);
    assert.equal((await events("leader")).at(-1)!.leader, `localhost:${b.port}`);
  },
);
