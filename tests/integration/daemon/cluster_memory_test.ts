/** No edited file starts a second copy, and no empty ZooKeeper lets a program start without its data. */
import assert from "node:assert/strict";
import { filesCluster, type FilesHost } from "../../support/daemons/files_cluster.ts";
import { fullStep } from "../../support/full_run.ts";
import { until } from "../../support/until.ts";

const RENAME = "echo 'high-availability.cluster-id: /shop' >>conf/flink-conf.yaml";
const UNDO = "sed -i '$d' conf/flink-conf.yaml";
/** Notes how many jobs it has found. */
const WITH_FILES = (directory: string): string => `masterd.failsafe: true
masterd.jobmanager.command: sh -c 'mkdir -p data; touch data/jobs; wc -l <data/jobs >>${directory}.starts; exec sleep 1000'
masterd.jobmanager.files: data/`;

const oneLine = (text: string): string => text.replace(/\s+/g, " ");

async function restart(host: FilesHost, script: string): Promise<void> {
  await host.stop();
  await host.sh(script);
  await host.start();
}

Deno.test("a changed cluster ID starts no second copy", async (t) => {
  await using cluster = await filesCluster(() => "masterd.jobmanager.command: sleep 1000");
  const { a, b } = cluster;
  await a.start("leader");
  await b.start("standby");

  await fullStep(t, "after a mere edit, the status does not call the service down", async () => {
    await b.sh(RENAME);
    assert.match(oneLine(await b.cli("status", 1)), /service is unknown: localhost:\d+ may lead/);
    await b.sh(UNDO);
  });

  await t.step(
    "one host with another file waits, and no confirmation overrides the leader",
    async () => {
      await restart(b, RENAME);
      const { electionChange } = await b.until(({ electionChange }) => electionChange);
      assert.deepEqual(electionChange?.rivals, [`localhost:${a.port}`]);
      const report = oneLine(await b.cli("status", 1));
      assert.match(report, /has changed from \/flink\/default to \/flink\/shop/);
      assert.match(report, /service is unknown: localhost:\d+ may lead in another election/);
      assert.doesNotMatch(report, /Other programs|is not there/);
      assert.match(
        oneLine(await a.cli("doctor", 1)),
        /warning: localhost:\d+ does not lead: its election has changed/,
      );
      assert.match(await a.cli("doctor --json", 1), /"election-changed"/);
      assert.match(
        await b.cli("confirm-election --force", 1),
        /another election still has localhost/,
      );
    },
  );

  await t.step("so does one whose file turns ZooKeeper off", async () => {
    await restart(b, `${UNDO}; echo 'high-availability: NONE' >>conf/flink-conf.yaml`);
    await b.until(({ cannotLead }) => cannotLead?.includes("without ZooKeeper"));
    assert.doesNotMatch(b.process!.text, /leadership acquired/);
    await restart(b, `${UNDO}; ${RENAME}`);
  });

  await t.step("a stopped master needs a confirmation", async () => {
    await a.stop();
    await b.until(({ electionChange }) => electionChange?.rivals.length === 0);
    assert.match(oneLine(await b.cli("status", 1)), /run `masterd confirm-election --force`/);
    assert.match(await b.cli("confirm-election", 1), RegExp(`localhost:${a.port} may still lead`));
    assert.doesNotMatch(b.process!.text, /leadership acquired/);
    await b.cli("confirm-election --force");
    await b.until(({ role }) => role === "leader");
  });

  await t.step("that master returns with the old file, and does not lead even alone", async () => {
    await b.stop();
    await a.start();
    await a.until(({ electionChange }) => electionChange?.movedTo === "/flink/shop");
    assert.doesNotMatch(a.process!.text, /leadership acquired/);
  });

  await t.step("masters that all have the same file need no command", async () => {
    await b.sh(UNDO);
    await b.start();
    for (const host of [a, b]) await host.until(({ leader, cannotLead }) => leader && !cannotLead);
    assert.match(await a.cli("confirm-election"), /remembers another election/);
  });
});

Deno.test("after a loss of ZooKeeper's data, no master serves without the state", async (t) => {
  await using cluster = await filesCluster(WITH_FILES);
  const { a, b, directory } = cluster;
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(`${directory}.starts`) };
  const starts = async (): Promise<string[]> => (await a.sh(`cat ${directory}.starts`)).split("\n");
  const untilStart = async (): Promise<string> =>
    (await until(starts, ([first]) => first !== ""))[0]!;
  const loseData = async (): Promise<void> => {
    for (const host of [a, b]) await host.stop();
    await cluster.withoutZooKeeper(() => a.sh(`rm -r ${directory}/*; : >${directory}.starts`));
  };
  const startAndWait = async (): Promise<void> => {
    for (const host of [a, b]) await host.start();
    for (const host of [a, b]) await host.until(({ fitness }) => fitness?.code === "lost-state");
    assert.deepEqual(await starts(), [""]);
  };
  await a.start("leader");
  await b.start("standby");
  await a.sh("mkdir -p data; seq 10 >data/jobs");
  await a.cli("switchover");
  await a.cli("state export export");
  await b.sh("seq 100 >data/jobs");

  await t.step(
    "the status names the host with the newest files, which `state save` keeps",
    async () => {
      await loseData();
      await startAndWait();
      for (const view of ["status", "doctor"]) {
        const text = oneLine(await a.cli(view, 1));
        assert.match(
          text,
          RegExp(`localhost:${b.port} has led last, so its host has the newest files`),
        );
        assert.doesNotMatch(text, /move these files/i);
      }
      assert.match(await a.cli("doctor --json", 1), /"state-lost"/);
      await b.cli("state save");
      assert.equal(await untilStart(), "100");
    },
  );

  await t.step("a host without a record learns of the loss, and an import ends it", async () => {
    await loseData();
    await a.sh("rm state/masterd-host-*.cluster");
    await b.start();
    await b.until(({ electionChange }) => electionChange);
    await a.start();
    await a.until(({ fitness }) => fitness?.code === "lost-state");
    assert.deepEqual(await starts(), [""]);
    await a.cli("state import export");
    assert.equal(await untilStart(), "10");
  });

  await t.step("only --force accepts the loss", async () => {
    await loseData();
    await a.sh("echo damaged >$(echo state/masterd-host-*.cluster)");
    await b.start();
    await b.until(({ lostState }) => lostState);
    assert.match(await b.cli("state accept-loss", 1), /With --force/);
    await b.cli("state accept-loss --force");
    await a.start();
    await untilStart();
  });

  await t.step("a copy of a host for a new cluster starts without a command", async () => {
    await loseData();
    await a.sh(`rm state/masterd-host-*; echo localhost:${a.port} >conf/masters`);
    await a.start("leader");
  });
});
