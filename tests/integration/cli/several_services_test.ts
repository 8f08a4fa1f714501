import assert from "node:assert/strict";
import { findHostName } from "../../../src/hosts/host_names.ts";
import { EmbeddedServer } from "../../support/embedded_server.ts";
import { freePorts } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { MasterdHome, PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { fullStep } from "../../support/full_run.ts";

// Two names of this machine stand for two hosts.
const [A, B] = ["localhost", "127.0.0.1"];

/** A service that A leads. Its command fails on B while the file `broken` exists. */
async function startService(id: string, quorum: string, stack: AsyncDisposableStack) {
  const [a, b] = freePorts(2);
  const home = stack.use(
    await MasterdHome.create({
      "conf/flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: ${quorum}
high-availability.cluster-id: ${id}
high-availability.storageDir: "zookeeper:"
env.pid.dir: run
masterd.failsafe: false
masterd.jobmanager.command: sleep 999
masterd.jobmanager.address: ${id}.example:7000
masterd.jobmanager.before-start: sh -c '[ $MASTERD_WEBUI_PORT = ${a} -o ! -e broken ]'
masterd.jobmanager.validate: test ! -e invalid
masterd.jobmanager.restart-attempts: 1
masterd.jobmanager.restart-delay: 50 ms
masterd.jobmanager.cool-down: 1 s
`,
      "conf/masters": `${A}:${a}\n${B}:${b}\n`,
      "conf/workers": "",
    }),
  );
  await home.start("jobmanager", "--host", A, "--webui-port", `${a}`).waitForLine(PUBLISHED);
  return { home, standby: home.start("jobmanager", "--host", B, "--webui-port", `${b}`) };
}

Deno.test("several services on the same hosts", async (test) => {
  await using stack = new AsyncDisposableStack();
  // The steps rely on who leads, and one stop of a command moves the leadership. If the server shortened the
  // default session to 10 s, the stop grace period would leave a late heartbeat only a second of the lease.
  const settings = { maxSessionTimeoutMs: 60_000 };
  const { address } = stack.use(await EmbeddedServer.start({ settings }));
  const one = await startService("one", address, stack);
  const two = await startService("two", address, stack);
  const masterd = async (expected: number, words: string, { home } = one) => {
    const { code, text } = await home.run(...words.split(" "));
    assert.equal(code, expected, text);
    return text;
  };
  const untilCheck = (expected: number) =>
    until(() => one.home.run("clusters", "--check"), ({ code }) => code === expected, {
      intervalMs: 1000,
    });
  const leaders = async () =>
    [...(await masterd(0, "clusters")).matchAll(/http:\/\/([^:]+)/g)].map(([, host]) => host);

  await test.step("clusters shows program, address and verdict", async () => {
    const { text } = await untilCheck(0);
    assert.match(text, /^\/two +alive .* sleep +two\.example:7000 +ok +\w+$/m);
  });

  await test.step("--all changes nothing if one service cannot move", async () => {
    await masterd(0, "pause", two);
    assert.match((await untilCheck(1)).text, /^\/two: warning: Failovers are paused/m);
    assert.match(
      await masterd(1, `maintenance on ${A} --all`),
      /^masterd: nothing was changed: \/two: failovers are paused\. With --force/,
    );
    await masterd(0, "resume", two);
    assert.match(await masterd(1, "maintenance on localhots --all"), /did you mean localhost/);
    await masterd(64, `maintenance on ${A}:1 --all`);
  });

  await fullStep(test, "--all does not recommend --force after a failed validation", async () => {
    await Deno.writeTextFile(`${two.home.homeDir}/invalid`, "");
    const text = await masterd(1, `maintenance on ${A} --all`);
    await Deno.remove(`${two.home.homeDir}/invalid`);
    assert.match(text, /nothing was changed: \/two: [^]*--no-validate/);
    assert.doesNotMatch(text, /--force/);
  });

  await test.step("--all undoes its changes if a switchover fails", async () => {
    await Deno.writeTextFile(`${two.home.homeDir}/broken`, "");
    const text = await masterd(1, `maintenance on ${A} --all`);
    assert.match(text, /switching back to localhost[^]*all changes were undone: \/two: /);
    assert.deepEqual(await leaders(), [A, A]);
    await Deno.remove(`${two.home.homeDir}/broken`);
    await untilCheck(0);
  });

  await test.step("without --all, the other services are named; with it, all move", async () => {
    assert.match(await masterd(0, `maintenance on ${A}`), /localhost still leads \/two;/);
    await masterd(0, `maintenance on ${A} --all --reason disk`);
    assert.deepEqual(await leaders(), [B, B]);
    assert.match(
      await masterd(1, `maintenance on ${B} --all`),
      /\/one: no other .*\/two: no other/,
    );
    // The command waits only briefly for the masters to join, and remarks on those that are late.
    assert.match(await masterd(0, `maintenance off ${A} --all`), /ended for \/one .*and \/two/);
    await untilCheck(0);
  });

  await fullStep(test, "--check follows the worst service", async () => {
    await masterd(0, "pause");
    await masterd(0, `maintenance on ${A}`, two);
    await two.standby.stop();
    // The lines of the two streams can be interleaved.
    const { text } = await untilCheck(2);
    assert.match(text, /^\/one: warning: /m);
    assert.match(text, /^\/two: critical: /m);
  });
});

Deno.test("a host is found under the name that another service uses", async () => {
  const find = (host: string, ...names: string[]) => findHostName(host, names, testTimeout());
  assert.equal(await find(A, "127.0.0.2:1", `${B}:1`), B);
  assert.equal(await find(A, `${B}:1`, `${A}:1`), A);
  assert.equal(await find(A, "127.0.0.2:1"), undefined);
});
