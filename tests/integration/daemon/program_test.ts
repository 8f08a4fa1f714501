import assert from "node:assert/strict";
import { fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { isAlive } from "../../support/process_tree.ts";
import { secretOf, tokenCluster } from "../../support/daemons/tokens.ts";
import { type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";

/** Records its starts and reloads. A reload obeys the files `fatal` and `sickening`. */
const PROGRAM =
  `trap 'echo $$ >>reloads; [ ! -e fatal ] || exit 3; [ ! -e sickening ] || touch sick' HUP
echo $$ >>starts
if [ "$MASTERD_ROLE" = standby ]; then
  until [ "$line" = end ]; do IFS= read -r line && line=\${line:-end}; done
fi
echo $$ >>activations
[ ! -e broken ] || exit 4
touch ready
while :; do sleep 1 & wait; done`;

/** One quick failure makes a leader give up, for good. */
async function cluster(settings: string) {
  const cluster = await twoMasters();
  for (const master of cluster.masters) {
    await put(master, "program.sh", PROGRAM);
    await master.configure(`masterd.jobmanager.ready: "exec: sh -c 'test -e ready -a ! -e sick'"
masterd.jobmanager.after-stop: rm -f ready
masterd.jobmanager.after-stop-timeout: 2 s
masterd.jobmanager.stop-grace: 1 s
masterd.jobmanager.health-interval: 1 h
masterd.jobmanager.health-failures: 1
masterd.jobmanager.restart-attempts: 1
masterd.jobmanager.cool-down: 1 h
${settings}`);
  }
  return cluster;
}

const put = ({ home }: TestMaster, name: string, text = "") =>
  Deno.writeTextFile(`${home.homeDir}/${name}`, text);
const remove = ({ home }: TestMaster, name: string) => Deno.remove(`${home.homeDir}/${name}`);

async function pids({ home }: TestMaster, name: string): Promise<number[]> {
  const text = await Deno.readTextFile(`${home.homeDir}/${name}`).catch(() => "");
  return text.split("\n").filter(Boolean).map(Number);
}

async function program({ home }: TestMaster, words: string, expected = 0): Promise<string> {
  const { code, text } = await home.run("program", ...words.split(" "));
  assert.equal(code, expected, text);
  return text;
}

const runs = (master: TestMaster) =>
  until(() => master.status(), ({ command }) => command?.isReady === true);

Deno.test("operators control the program without a failover", async (test) => {
  await using running = await cluster("masterd.jobmanager.command: sh -c 'sh program.sh; exit'");
  const { masters: [a, b], bothQueued } = running;
  a.start();
  const { leader } = await a.becomes("leader");
  const isSameLeadership = async () =>
    assert.equal((await runs(a)).leader?.leaderSessionId, leader!.leaderSessionId);
  b.start();
  await bothQueued();

  await test.step("--unit is refused without units, and for other actions", async () => {
    assert.match(await program(a, "stop --unit db", 1), /"db" is not in masterd.jobmanager.units/);
    assert.match(await program(a, "start --unit db", 64), /only with stop/);
  });

  await test.step("a reload reaches the program behind a shell, once", async () => {
    const [pid] = await pids(a, "starts");
    const text = await program(b, "reload");
    assert.match(text, new RegExp(`SIGHUP to sh \\(PID ${pid}\\); the health check passes`));
    assert.deepEqual(await until(() => pids(a, "reloads"), (all) => all.length > 0), [pid]);
    await a.says("program reload requested");
  });

  await test.step("a reload reports a failing check and an exit", async () => {
    await put(a, "sickening");
    assert.match(await program(b, "reload", 1), /but the health check fails/);
    for (const name of ["sickening", "sick"]) await remove(a, name);
    await put(a, "fatal");
    assert.match(await program(b, "reload", 1), /but it has exited/);
    await remove(a, "fatal");
    await isSameLeadership();
  });

  await test.step("a restart replaces the process, and the status shows its PID", async () => {
    const before = await pids(a, "starts");
    const [, pid] = /the program is running \(PID (\d+)\)/.exec(await program(b, "restart"))!;
    assert.ok(!await isAlive(before.at(-1)!));
    assert.equal((await pids(a, "starts")).length, before.length + 1);
    assert.match((await b.home.run("status")).text, new RegExp(`program: sh \\(PID ${pid}\\)`));
    await isSameLeadership();
  });

  await test.step("a stop outlasts a failover and a restart of all masters", async () => {
    const before = await pids(a, "starts");
    await program(b, "stop --reason repair");
    assert.ok(!await isAlive(before.at(-1)!));
    await program(b, "stop");
    assert.match(await program(b, "restart", 1), /the program is stopped/);
    a.process.signal("SIGKILL");
    await b.becomes("leader");
    await b.process.stop();
    a.start();
    await a.becomes("leader");
    b.start();
    const { code, text } = await b.home.run("status", "--wait=100");
    assert.equal(code, 0, text);
    assert.match(text, /warning: The program is stopped since \S+ by \S+ \(repair\)/);
    assert.deepEqual([await pids(a, "starts"), await pids(b, "starts")], [before, []]);
  });

  await test.step("a program that fails is reported, and a start ends the cool-down", async () => {
    assert.match(await program(b, "start"), new RegExp(`:${a.port}: the program is running`));
    await put(a, "broken");
    assert.match(await program(b, "restart", 1), /the program fails .*exit code 4/);
    await b.becomes("leader");
    assert.equal((await a.status()).command?.kind, "cooling-down");
    assert.match(await program(a, "start"), new RegExp(`:${b.port}: the program is running`));
    await bothQueued();
  });
});

fullTest("hot standbys are reloaded and stopped, too", async (test) => {
  await using running = await cluster(`masterd.jobmanager.command: sh program.sh
masterd.jobmanager.standby: hot`);
  const { masters: [a, b] } = running;
  const standbyOf = (master: TestMaster, count: number) =>
    until(() => pids(master, "starts"), (all) => all.length === count);
  a.start();
  await a.becomes("leader");
  b.start();
  await b.becomes("standby");
  const [standby] = await standbyOf(b, 1);

  await test.step("a reload signals both", async () => {
    assert.match(await program(a, "reload"), new RegExp(`\\(PID ${standby}\\), a hot standby`));
    for (const master of [a, b]) {
      await until(() => pids(master, "reloads"), (all) => all.length > 0);
    }
  });

  await test.step("nothing runs after a stop, also after a switchover and a restart", async () => {
    await program(a, "stop");
    for (const pid of [standby!, ...await pids(a, "starts")]) assert.ok(!await isAlive(pid));
    const { code, text } = await a.home.run("switchover");
    assert.equal(code, 0, text);
    await a.process.stop();
    a.start();
    await until(() => a.status(), ({ command }) => command?.kind === "stopped");
    for (const master of [a, b]) assert.equal((await pids(master, "starts")).length, 1);
  });

  await test.step("a start activates only the leader's", async () => {
    await program(a, "start");
    await standbyOf(a, 2);
    for (const master of [a, b]) assert.equal((await pids(master, "activations")).length, 1);
  });

  await test.step("a reload that kills the leader's program spares the standby", async () => {
    const before = await pids(a, "reloads");
    await put(b, "fatal");
    assert.match(await program(a, "reload", 1), /but it has exited/);
    assert.deepEqual(await pids(a, "reloads"), before);
  });

  await test.step("a stop does not vouch for the standby of a master that is away", async () => {
    await a.process.stop();
    assert.match(await program(b, "stop", 75), new RegExp(`no reply came from \\S+:${a.port}`));
    await program(b, "stop --force");
  });
});

Deno.test("a token controls the program over HTTP, under its name", async () => {
  await using cluster = await tokenCluster("masterd.jobmanager.command: sleep 1000\n");
  const [port] = cluster.ports;
  const master = await cluster.leader(port);
  const post = async (action: string, body?: unknown) => {
    const response = await cluster.fetch(port, `/api/v1/program/${action}`, {
      method: "POST",
      headers: { authorization: `Bearer ${secretOf("operate")}` },
      body: JSON.stringify(body),
    });
    return `${response.status} ${await response.text()}`;
  };
  assert.match(await post("kill"), /^404 /);
  assert.match(await post("stop", { reason: 1 }), /^400 /);
  assert.match(await post("reload"), /^409 .*does not handle SIGHUP/);
  assert.match(await post("reload", { force: true }), /^502 .*but it has exited/);
  assert.match(await post("stop", { reason: "repair", force: true }), /^200 .*"done"/);
  await master.waitForLine("program stop requested by=ann");
  assert.match((await cluster.home.run("doctor")).text, /stopped since \S+ by ann@\S+ \(repair\)/);
  assert.match(await post("start"), /^200 .*the program is running/);
});
