import assert from "node:assert/strict";
import type { Result } from "../../../src/cli/commands/maintenance/one_service.ts";
import { clusterConf, MasterdHome, PUBLISHED } from "../../support/daemons/masterd_home.ts";
import { freePorts } from "../../support/ports.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperEnsemble } from "../../support/zookeeper_ensemble.ts";
import { fullStep } from "../../support/full_run.ts";

// Each address of this machine stands for a host. A to C have a ZooKeeper server, and C is a witness.
const [A, B, C, D] = ["127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"];

/** The first host leads. */
async function startService(id: string, quorum: string, hosts: readonly string[]) {
  const ports = freePorts(hosts.length);
  const home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf(
      quorum,
      "20 s",
      `high-availability.cluster-id: ${id}
high-availability.storageDir: "zookeeper:"
rest.bind-address: 0.0.0.0
masterd.failsafe: false
`,
    ),
    "conf/masters": hosts.map((host, index) => `${host}:${ports[index]}\n`).join(""),
  });
  const start = (host: string) =>
    home.start("jobmanager", "--host", host, "--webui-port", `${ports[hosts.indexOf(host)]}`);
  return {
    home,
    start,
    masterOn: (host: string) => `${host}:${ports[hosts.indexOf(host)]}`,
    async maintenance(words: string): Promise<Result & { code: number }> {
      const { code, text } = await home.run("maintenance", ...words.split(" "), "--json");
      return { code, ...JSON.parse(/^\{.*/m.exec(text)?.[0] ?? assert.fail(text)) };
    },
    async inMaintenance(): Promise<string[]> {
      // A status that has had no answer from ZooKeeper in time says so, and cannot know who is in maintenance.
      const { text } = await until(
        () => home.run("status"),
        ({ text }) => !/ZooKeeper (is unreachable|has no quorum)/.test(text),
      );
      return [A, B, C].filter((host) => text.includes(`${host} is in maintenance since`));
    },
    [Symbol.asyncDispose]: () => home[Symbol.asyncDispose](),
  };
}

function assertRefused({ code, losesQuorum, message }: Result & { code: number }, why: RegExp) {
  assert.match(message, why);
  assert.deepEqual({ code, losesQuorum }, { code: 1, losesQuorum: true });
}

function assertApproved(result: Result & { code: number }, losesQuorum = false) {
  assert.deepEqual([result.code, result.losesQuorum], [0, losesQuorum], result.message);
  assert.equal(result.warning !== undefined, losesQuorum);
}

Deno.test("maintenance and the quorum", async (test) => {
  await using ensemble = await ZooKeeperEnsemble.start({
    maxSessionTimeoutMs: 60_000,
    settings: { clientPortAddress: "0.0.0.0" },
  });
  const quorum = [A, B, C].map((host, index) => `${host}:${ensemble.servers[index]!.port}`).join();
  const serverOfB = ensemble.servers[1]!;
  await using one = await startService("one", quorum, [D, B]);
  await using two = await startService("two", quorum, [D]);
  await Promise.all([one, two].map(({ start }) => start(D).waitForLine(PUBLISHED)));
  let masterOfB = one.start(B);
  await until(() => one.home.run("status"), ({ code }) => code === 0);

  await test.step("a host in maintenance counts as off, also for another service", async () => {
    assertApproved(await two.maintenance(`on ${C}`));
    assertRefused(
      await one.maintenance(`on ${B} --all --force`),
      /^nothing was changed: .*127.0.0.3 is in maintenance for the service \/two.*--allow-quorum-loss$/,
    );
    await two.maintenance(`off ${C}`);
  });

  await fullStep(test, "a master that is named with its port stands for its host", async () => {
    assertApproved(await one.maintenance(`on ${one.masterOn(B)}`));
    assertRefused(await one.maintenance(`on ${C}`), /`masterd maintenance off 127.0.0.2 --all`/);
    await one.maintenance(`off ${B} --all`);
    assertApproved(await one.maintenance(`on ${C}`));
    assertRefused(
      await one.maintenance(`on ${one.masterOn(B)}`),
      /if you stop or reboot 127.0.0.2,/,
    );
    await one.maintenance(`off ${C}`);
  });

  await test.step("of two operators at once, one is refused", async () => {
    const results = await Promise.all([A, C].map((host) => one.maintenance(`on ${host}`)));
    const winner = results.findIndex(({ code }) => code === 0);
    assertRefused(results[1 - winner]!, /Maintenance of .* is refused: .* is in maintenance\./);
    assert.deepEqual(await one.inMaintenance(), [[A, C][winner]]);
    await one.maintenance(`off ${[A, C][winner]}`);
  });

  await test.step("a stopped server is not refused, but any other is, unless that is accepted", async () => {
    await serverOfB.stop();
    await until(() => one.home.run("status"), ({ text }) => /1 of 3 ZooKeeper/.test(text));
    assertRefused(await one.maintenance(`on ${C} --force`), /does not serve on 127.0.0.2/);
    assertApproved(await one.maintenance(`on ${C} --allow-quorum-loss`), true);
    assertApproved(await one.maintenance(`on ${B}`));
    await one.maintenance(`off ${C}`);
  });

  await fullStep(
    test,
    "--wait needs the server of the host, and a master that has been away",
    async () => {
      const late = await one.maintenance(`off ${B} --wait 1`);
      assert.match(
        late.message,
        /nothing was changed: waited 1 s for the ZooKeeper server 127.0.0.2/,
      );
      assert.equal(late.code, 75);
      await serverOfB.restart();
      const waiting = one.home.start("maintenance", "off", B, "--all", "--wait", "300");
      await waiting.waitForLine(`waiting for a reboot of ${B}`);
      await masterOfB.stop();
      await waiting.waitForLine(`waiting for the master of /one on ${B}`);
      assert.deepEqual(await one.inMaintenance(), [B]);
      masterOfB = one.start(B);
      assert.equal((await waiting.ends()).code, 0, waiting.text);
      assert.doesNotMatch(waiting.text, /no reboot|no master/);
      assert.deepEqual(await one.inMaintenance(), []);
    },
  );

  await fullStep(test, "the host of the only server gets a warning", async () => {
    const single = `-Dhigh-availability.zookeeper.quorum=${ensemble.servers[0]!.address}`;
    const result = await one.maintenance(`on ${A} ${single}`);
    assertApproved(result, true);
    assert.match(result.warning!, /its only server runs there/);
  });
});
