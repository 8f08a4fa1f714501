import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { fullTest } from "../../support/full_run.ts";
import { freePort, freePorts } from "../../support/ports.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { clusterConf, MasterdHome } from "../../support/daemons/masterd_home.ts";
import { quickKind } from "../../support/zookeeper_kind.ts";

const PUBLISHED = (line: string) => line.includes("leader address published");

/** Creates an installation with one master; each line of `conf` replaces or adds a setting. */
async function createHome(quorum: string, conf: string, files: Record<string, string> = {}) {
  const port = freePort();
  const settings = `high-availability.cluster-id: /test
masterd.zookeeper.tick-time: 500 ms
${conf}`;
  const home = await MasterdHome.create({
    "conf/flink-conf.yaml": clusterConf(quorum, "4 s", settings),
    "conf/masters": `localhost:${port}\n`,
    "conf/workers": "localhost\n",
    ...files,
  });
  return { home, port, master: () => home.start("jobmanager") };
}

async function checkConfig(home: MasterdHome, ...args: string[]) {
  return await home.run("check-config", ...args);
}

Deno.test("check-config --online and the master's log report a missing chroot", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  const { home, master } = await createHome(`${server.address}/apps/one`, "");
  await using _ = home;
  const running = master();
  await running.waitForLine(
    /configuration problem.*the path \/apps\/one does not exist in ZooKeeper/,
  );
  assert.ok(!running.lines.some(({ text }) => PUBLISHED(text)));
  assert.equal((await checkConfig(home)).code, 0);
  const { code, text } = await checkConfig(home, "--online");
  assert.equal(code, 78);
  assert.match(
    text,
    /flink-conf\.yaml:2: .*\/apps\/one does not exist.*masterd znode create \/\)/,
  );

  // The suggested fix works, even for a master that is already waiting.
  await using zk = await connect(server.address, { signal: AbortSignal.timeout(20_000) });
  await zk.create("/apps", new Uint8Array());
  await zk.create("/apps/one", new Uint8Array());
  assert.equal((await checkConfig(home, "--online")).code, 0);
  await running.waitForLine(PUBLISHED);
});

Deno.test("check-config --online and the master's log report a different tick time of the servers", async () => {
  await using server = await ZooKeeperServer.start({ tickTimeMs: 1000 });
  const { home, master } = await createHome(server.address, "");
  await using _ = home;
  const received =
    /tickTime of 1000 ms, .* with 500 ms: .*write masterd\.zookeeper\.tick-time: 1000 ms/;
  await master().waitForLine(received);
  const { code, text } = await checkConfig(home, "--online");
  assert.equal(code, 0);
  assert.match(text, received);
  const right = await checkConfig(home, "--online", "-Dmasterd.zookeeper.tick-time=1000 ms");
  assert.equal(right.code, 0);
  assert.doesNotMatch(right.text, /tickTime of/);
});

Deno.test("check-config --online exits with 69 if no server answers, and still checks the files", async () => {
  const { home } = await createHome(`localhost:${freePort()}`, "s3.sse.type: KMS\n");
  await using _ = home;
  const { code, text } = await checkConfig(home, "--online");
  assert.equal(code, 69);
  assert.match(text, /Connecting to ZooKeeper at localhost:\d+ took longer than/);
  assert.match(text, /s3\.sse\.type: has no effect in masterd/);
});

Deno.test("check-config warns about ZooKeeper keys without high-availability mode, which allows two leaders", async () => {
  const [one, two] = freePorts(2) as [number, number];
  const home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability.zookeeper.quorum: localhost:2181
high-availability.storageDir: state
jobmanager.rpc.port: ${freePort()}
`,
    "conf/masters": `localhost:${one}\nlocalhost:${two}\n`,
    "conf/workers": "localhost\n",
  });
  await using _ = home;
  const start = (port: number) =>
    home.start("jobmanager", "--webui-port", `${port}`, `-Djobmanager.rpc.port=${freePort()}`);
  await Promise.all([one, two].map((port) => start(port).waitForLine(PUBLISHED)));
  const { code, text } = await checkConfig(home);
  assert.equal(code, 0);
  assert.match(text, /high-availability: is not set.*write high-availability: zookeeper/);
});

Deno.test("check-config rejects a command that no leader can run", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  const { home, master } = await createHome(
    server.address,
    "masterd.jobmanager.command: bin/serve --port 1\nmasterd.jobmanager.ready: 'exec: ready'\n",
  );
  await using _ = home;
  const running = master();
  await running.waitForLine(/configuration problem.*cannot run bin\/serve/);
  await running.waitForLine(/could not start the command.*Cannot run bin\/serve/);
  const missing = await checkConfig(home);
  assert.equal(missing.code, 78);
  assert.match(
    missing.text,
    /:9: masterd\.jobmanager\.command: cannot run bin\/serve: no such file/,
  );
  assert.match(
    missing.text,
    /:10: masterd\.jobmanager\.ready: cannot run ready: no directory in PATH/,
  );
  await Deno.mkdir(`${home.homeDir}/bin`);
  await Deno.writeTextFile(`${home.homeDir}/bin/serve`, "#!/bin/sh\nexec sleep 600\n");
  assert.match(
    (await checkConfig(home)).text,
    /serve: it is not a file that this user may execute/,
  );
  await Deno.chmod(`${home.homeDir}/bin/serve`, 0o755);
  const right = await checkConfig(home, "-Dmasterd.jobmanager.ready=exec: true");
  assert.deepEqual([right.code, /cannot run/.test(right.text)], [0, false]);
});

Deno.test("check-config rejects every file with which a daemon would exit", async (t) => {
  const server = `localhost:${freePort()}`;
  const cases: [name: string, conf: string, exit: RegExp, received: RegExp][] = [
    [
      "a token file that does not exist",
      "masterd.token-file: conf/token\n",
      /Cannot use the token file .*conf\/token/,
      /:9: masterd\.token-file: .*conf\/token .*there is no such file/,
    ],
    [
      "a token file with an unknown role",
      "masterd.token-file: conf/tokens\n",
      /Cannot use the token file .*unknown role/,
      /:9: masterd\.token-file: .*unknown role/,
    ],
    [
      "hdfs:/// without a Hadoop configuration",
      "high-availability.storageDir: hdfs:///flink/recovery\n",
      /masterd: high-availability\.storageDir: Cannot use hdfs:\/\/\/flink/,
      /:8: high-availability\.storageDir: .*hdfs:\/\/\/flink\/recovery.*HADOOP_CONF_DIR/,
    ],
    [
      "a Hadoop configuration that is no XML",
      "high-availability.storageDir: hdfs:///flink/recovery\nmasterd.storage.hdfs.conf-dir: conf\n",
      /masterd: high-availability\.storageDir: Cannot use .*core-site\.xml/,
      /:8: high-availability\.storageDir: .*core-site\.xml/,
    ],
  ];
  for (const [name, conf, exit, received] of cases) {
    await t.step(name, async () => {
      const { home, master } = await createHome(server, conf, {
        "conf/tokens": "ann admin 0123456789abcdef\n",
        "conf/core-site.xml": "fs.defaultFS=hdfs://nn1\n",
      });
      await using _ = home;
      const process = master();
      assert.equal((await process.ends()).code, 1);
      assert.match(process.text, exit);
      const { code, text } = await checkConfig(home);
      assert.equal(code, 78);
      assert.match(text, received);
    });
  }
});

Deno.test("a master without a command reports this in its log, in status and in doctor", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  const { home, master } = await createHome(server.address, "", { "conf/workers": "" });
  await using _ = home;
  const running = master();
  const advice = /set for example masterd\.jobmanager\.command: \S/;
  await running.waitForLine((line) => /the leader runs no program/.test(line) && advice.test(line));
  await running.waitForLine(PUBLISHED);
  const status = await home.run("status");
  assert.match(status.text, /note: the leader runs no command/);
  assert.match(status.text, advice);
  const doctor = await home.run("doctor");
  assert.match(doctor.text, /leads but runs no command/);
  assert.match(doctor.text, advice);
  // Some users want this: a leader without a command that workers follow.
  assert.deepEqual([status.code, doctor.code], [0, 0]);
  assert.doesNotMatch((await checkConfig(home)).text, /runs no/);
});

Deno.test("check-config --online and the master's log report a session that shortens the stop", async () => {
  await using server = await ZooKeeperServer.start({ kind: quickKind });
  const { home, master } = await createHome(
    server.address,
    `high-availability.zookeeper.client.session-timeout: 60 s
masterd.jobmanager.command: sleep 600
masterd.jobmanager.stop-grace: 20 s
`,
  );
  await using _ = home;
  await master().waitForLine(/the stop grace period is reduced/);
  assert.match(
    (await checkConfig(home, "--online")).text,
    /grant at most 10000 ms, so masterd\.jobmanager\.stop-grace is reduced/,
  );
});

fullTest(
  "check-config prints each warning that a daemon logs about its configuration",
  async () => {
    await using data = await TestDirectory.create({}, { dir: "/tmp" });
    const port = freePort();
    const { home } = await createHome(
      `localhost:${port}`,
      `masterd.jobmanager.command: sleep 600
masterd.jobmanager.helth-interval: 1 s
masterd.notify: /nonexistent
masterd.zookeeper.server: embedded
s3.sse.type: KMS
`,
      {
        "conf/zoo.cfg": `tickTime=500\nclientPort=${port}\ndataDir=${data.path()}\nsnapcount=5\n`,
        "conf/witnesses": "localhost\n",
      },
    );
    await using _ = home;
    const daemons = [
      [home.start("zookeeper"), / serving /],
      [home.start("jobmanager"), /is no witness/],
      [home.start("taskmanager"), /is no witness/],
      [home.start("forward", "--listen", `127.0.0.1:${freePort()}`), /helth-interval/],
    ] as const;
    for (const [daemon, last] of daemons) await daemon.waitForLine(last);
    const { text } = await checkConfig(home);
    const logged = daemons.flatMap(([{ text }]) => [...text.matchAll(/ problem=(".*")$/gm)])
      .map(([, problem]): string => JSON.parse(problem!));
    assert.ok(new Set(logged).size >= 6, logged.join("\n"));
    for (const problem of logged) assert.ok(text.includes(problem), problem);
  },
);
