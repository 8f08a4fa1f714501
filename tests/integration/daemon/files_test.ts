import assert from "node:assert/strict";
import { rankOf } from "../../../src/election/latch_order.ts";
import { SHORT_SESSION_MS } from "../../support/daemons/local_cluster.ts";
import { fullStep, fullTest } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";
import { filesCluster } from "../../support/daemons/files_cluster.ts";
import { stateClient, stateCluster } from "../../support/daemons/state_api.ts";

const COMMAND = `cp data seen
trap 'echo ended >data; exit' TERM
echo running >data
while :; do sleep 1 & wait; done
`;

Deno.test("files are saved after the command has stopped, and restored before it starts", async () => {
  const conf = "masterd.jobmanager.command: sh command\nmasterd.jobmanager.files: data\n";
  await using cluster = await stateCluster(conf, { "command": COMMAND, "conf/workers": "" });
  const { home, ports: [port] } = cluster;
  const untilSaved = () =>
    cluster.untilStatus(port, ({ state }) => state?.files?.bytes === "running\n".length);
  const first = cluster.master(port);
  await untilSaved();
  assert.match((await home.run("status")).text, /1 file \(8 B\) saved \d+\.\d s ago/);
  assert.equal(
    (await (await stateClient(cluster, port)).call("DELETE", "/masterd.files")).status,
    400,
  );
  await Deno.truncate(`${home.homeDir}/data`, 65 * 2 ** 20);
  const { state } = await cluster.untilStatus(port, ({ state }) => state?.kind === "degraded");
  assert.match(state!.lastError!, /^Cannot save the files: /);
  await first.stop();

  await Deno.remove(`${home.homeDir}/data`);
  cluster.master(port);
  await untilSaved();
  assert.equal(await Deno.readTextFile(`${home.homeDir}/seen`), "ended\n");
});

Deno.test("a command that was never ready gets its token and files again, in the same leadership", async () => {
  const conf = `masterd.jobmanager.command: sh command
masterd.jobmanager.ready: "exec: test -e serves"
masterd.jobmanager.files: data
`;
  const command = `if rm loses; then rm data "$MASTERD_STATE_TOKEN_FILE"; exit 1; fi
test -s data -a -s "$MASTERD_STATE_TOKEN_FILE" && touch serves && exec sleep 1000`;
  await using cluster = await stateCluster(conf, { command, data: "saved" });
  const { home: { homeDir }, ports: [port] } = cluster;
  await (await cluster.leader(port)).stop();
  await Deno.rename(`${homeDir}/serves`, `${homeDir}/loses`);
  const master = await cluster.leader(port);
  assert.match(master.text, /restarting the command/);
  assert.equal(master.text.match(/leadership acquired/g)?.length, 1);
  assert.equal(await Deno.readTextFile(`${homeDir}/data`), "saved");
});

/** A command that runs the script `on-stop` once, when it is stopped. */
const CONF =
  `masterd.jobmanager.command: sh -c 'trap "sh on-stop; rm -f on-stop; exit" TERM; mkdir -p data; touch data/jobs; sleep 999 & wait'
masterd.jobmanager.ready: "exec: test -e data/jobs"
masterd.jobmanager.files: data/
masterd.jobmanager.files-interval: 100 ms`;

const SHORT_SESSION = `high-availability.zookeeper.client.session-timeout: ${SHORT_SESSION_MS} ms
masterd.zookeeper.tick-time: 250 ms`;

Deno.test("newer files are not replaced without the operator's decision", async (t) => {
  await using cluster = await filesCluster(() => CONF);
  const { a, b } = cluster;

  await t.step("originals are reported, and can be chosen", async () => {
    await b.sh("mkdir data; echo original >data/jobs");
    await a.start("leader");
    await b.start("standby");
    await b.until(({ stateAccess }) => stateAccess?.files);
    assert.match(await a.cli("status", 1), /data has files that were never saved/);
    assert.match(await a.cli("switchover", 1), /never saved.*--force/);
    assert.match(await b.cli("state save", 1), /while masters are running/);
    await b.stop();
    await a.stop();
    await b.cli("state save");
    await a.start("leader");
    assert.equal(await a.sh("cat data/jobs; echo old >data/jobs"), "original");
    await b.start("standby");
  });

  await t.step("leadership returns if the last save fails", async () => {
    await a.sh("echo 'truncate -s 17M data/log; echo new >data/jobs' >on-stop");
    await a.until(({ state }) => state?.files?.bytes === 4);
    assert.match(await a.cli("switchover", 75), /rolled back.*Cannot save the files/);
    assert.equal(await a.sh("cat data/jobs"), "new");
  });

  await t.step("a switchover is refused while saves fail, unless it is forced", async () => {
    await b.until(({ cannotLead }) => cannotLead === undefined);
    // It takes a new node for its new rank, which would end a switchover to the former one.
    await until(
      () => cluster.candidates(),
      (names) => names.length === 2 && names.every((name) => rankOf(name) === 0),
    );
    assert.match(await a.cli("switchover", 1), /Cannot save the files: they have 18 MiB/);
    assert.match(await a.cli("rolling-restart", 1), /Cannot save the files/);
    await a.cli("switchover --force");
    assert.equal(await b.sh("cat data/jobs"), "old");
  });

  await t.step(
    "a stopped leader's unsaved files block others until they are discarded",
    async () => {
      await b.sh("truncate -s 17M data/log");
      await b.stop();
      await a.until(({ cannotLead }) =>
        cannotLead?.includes(`localhost:${b.port} has newer files`)
      );
      const isAdvised = ({ text }: { text: string }) =>
        /wait for localhost.*state restore last.*discards/s.test(text);
      for (const view of ["status", "doctor"]) await until(() => a.home.run(view), isAdvised);
      await until(() => a.home.run("state", "restore", "last"), ({ code }) => code === 0);
      await a.until(({ role }) => role === "leader");
      assert.equal(await a.sh("cat data/*"), "old");
    },
  );

  await fullStep(t, "maintenance is refused while saves fail, unless it is forced", async () => {
    await b.start("standby");
    await a.sh("truncate -s 17M data/log");
    await a.until(({ state }) => state?.lastError);
    const words = `maintenance on localhost:${a.port}`;
    assert.match(
      await a.cli(words, 1),
      /Cannot save the files.*--force.*unsaved files.*outage if after-stop fails/,
    );
    assert.match(await a.cli(`${words} --force`), new RegExp(`localhost:${b.port} leads`));
    assert.equal(await b.sh("cat data/*"), "old");
  });

  await fullStep(t, "a master leads after a forced maintenance without a switchover", async () => {
    await a.stop();
    await a.cli(`maintenance off localhost:${a.port}`);
    await b.sh("truncate -s 17M data/log");
    await b.cli(`maintenance on localhost:${b.port} --force`);
    await a.start("leader");
  });
});

Deno.test("a leader keeps its files after an outage of ZooKeeper", async () => {
  await using cluster = await filesCluster(() => `${CONF}\n${SHORT_SESSION}`);
  const { a } = cluster;
  await a.start("leader");
  await a.until(({ state }) => state?.files?.count === 1);
  await cluster.withoutZooKeeper(async () => {
    await a.sh("echo unsaved >data/jobs");
    await a.until(({ command }) => command?.kind === "idle");
  });
  await a.until(({ role }) => role === "leader");
  assert.equal(await a.sh("cat data/jobs"), "unsaved");
});

fullTest("a standby waits for a leader that was stopped in failsafe mode", async () => {
  await using cluster = await filesCluster(() =>
    `${CONF}\n${SHORT_SESSION}\nmasterd.failsafe: true`
  );
  const { a, b } = cluster;
  await a.start("leader");
  await b.start("standby");
  await a.until(({ failsafe, state }) => failsafe?.kind === "ready" && state?.files?.count === 1);
  await cluster.withoutZooKeeper(async () => {
    await a.sh("echo unsaved >data/jobs");
    await a.until(({ failsafe }) => failsafe?.kind === "active");
    await a.stop();
  });
  await b.until(({ cannotLead }) => cannotLead?.includes("has newer files"));
  await a.start("leader");
  await a.until(({ state }) => state?.files?.bytes === "unsaved\n".length);
  await a.stop();
  await b.until(({ role }) => role === "leader");
  assert.equal(await b.sh("cat data/jobs"), "unsaved");
});

Deno.test("a stop without ZooKeeper and without a standby loses no files silently", async () => {
  await using cluster = await filesCluster(() => `${CONF}\n${SHORT_SESSION}`);
  const { a, b } = cluster;
  await a.start("leader");
  await a.until(({ state }) => state?.files?.count === 1);
  await cluster.withoutZooKeeper(async () => {
    await a.sh("echo unsaved >data/jobs");
    await a.until(({ role }) => role === "standby");
    await a.stop();
  });
  assert.match(a.process!.text, /stopping with unsaved files/);
  await b.start("leader");
  await a.start("standby");
  await a.until(({ stateAccess }) => stateAccess?.files?.kind === "originals");
  await b.stop();
  await a.until(({ role }) => role === "leader");
  assert.equal(await a.sh("find log -path '*-originals/*' -type f -exec cat {} +"), "unsaved");
});

Deno.test("the recovery procedures of the manual", async (t) => {
  await using cluster = await filesCluster((directory) =>
    `${CONF}\nhigh-availability.storageDir: ${directory}/storage`
  );
  const { a, b, directory } = cluster;
  const generations = async () => JSON.parse(await a.cli("state files --json")).generations;
  const checksum = await a.sh("mkdir data; seq 100000 >data/jobs; cksum data/*");
  const assertLeadsWithFiles = async (host: typeof a) => {
    await host.start("leader");
    assert.equal(await host.sh("cksum data/*"), checksum);
  };
  await a.start("leader");
  await a.until(({ state }) => state?.files?.count === 1);
  for (const file of ["data/jobs", "conf/masters"]) await a.cli(`state put entry ${file}`);

  await t.step("a lost directory comes back from the last save", async () => {
    await a.sh("rm -r data");
    await a.until(({ state }) => state?.lastError?.includes("data has disappeared"));
    await a.stop();
    await assertLeadsWithFiles(b);
  });

  await t.step("a generation replaces a bad save", async () => {
    await b.sh("echo bad >data/jobs");
    await b.stop();
    const [, { id }] = await generations();
    await b.cli(`state restore ${id} --to copy`);
    assert.equal(await b.sh("cd copy; cksum data/*"), checksum);
    await b.cli(`state restore ${id}`);
    await assertLeadsWithFiles(b);
    await b.stop();
  });

  await t.step("the files of a host replace a damaged save", async () => {
    await b.sh(`for blob in ${directory}/storage/*/*/masterd.files.*; do echo x >$blob; done`);
    await b.cli("state save");
    await assertLeadsWithFiles(a);
    await a.until(({ state }) => state?.kind === "healthy");
    await a.stop();
  });

  await t.step("an export survives the loss of ZooKeeper and the storage", async () => {
    const describe = () =>
      Promise.all(
        ["ls --json", "history entry", "get entry"].map((words) => a.cli(`state ${words}`)),
      );
    const before = await describe();
    await a.cli("state export backup");
    assert.equal(await a.sh("head -c -80 backup >truncated; stat -c %a backup"), "600");
    assert.match(await a.cli("state import truncated --force", 1), /truncated or damaged/);
    assert.match(await a.cli("state import backup", 1), /--force/);
    assert.equal(await a.cli("state ls --json"), before[0]);

    await cluster.withoutZooKeeper(() => a.sh(`rm -r ${directory}/*`));
    await a.cli("state export backup", 1);
    await a.cli("state import backup");
    assert.deepEqual(await describe(), before);
    await a.sh("echo later >>data/jobs");
    // The other master stays stopped.
    await a.cli("confirm-election --force");
    await assertLeadsWithFiles(a);
    await a.stop();
  });

  await t.step("an export replaces a lost storage with another one", async () => {
    await a.sh(
      `rm -r data ${directory}/storage; sed -i 's|${directory}/storage|zookeeper:|' conf/flink-conf.yaml`,
    );
    await a.cli("state import backup --force");
    await a.cli("state fsck");
    await assertLeadsWithFiles(a);
    await a.stop();
  });

  await t.step(
    "the last leader's files survive the loss of ZooKeeper without an export",
    async () => {
      await cluster.withoutZooKeeper(() => a.sh(`rm -r ${directory}/*`));
      await a.cli("state save");
      await a.cli(`state move ${directory}/storage`);
      await b.sh("rm -r data");
      await b.cli("confirm-election --force");
      await assertLeadsWithFiles(b);
    },
  );
});
