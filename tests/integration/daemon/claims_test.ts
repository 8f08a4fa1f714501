import assert from "node:assert/strict";
import { connect } from "#zookeeper";
import { createLogger } from "../../../src/base/log/logger.ts";
import {
  CLAIM_LEFT_MESSAGE,
  encodeClaim,
  readClaim,
  readClaims,
} from "../../../src/election/claims.ts";
import { printStopWarnings } from "../../../src/hosts/daemons/stop_warnings.ts";
import { UNFINISHED } from "../../../src/supervisor/holdings.ts";
import { releaseSession } from "../../../src/supervisor/release/release_session.ts";
import { SessionFile } from "../../../src/supervisor/release/session_file.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { EXPIRING, type TestMaster, twoMasters } from "../../support/daemons/two_masters.ts";
import { freePorts } from "../../support/ports.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";

const logger = createLogger("test", { write: () => {} });

Deno.test("a release notes a slow and a failed cleanup in the claim, and deletes it and the term only after a success", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await using home = await MasterdHome.create({});
  const signal = testTimeout();
  await using zk = await connect(server.address, { signal });
  await zk.create("/base", new Uint8Array());
  const [path, quorum] = [`${home.homeDir}/session`, `${server.address}/base`];
  await using dead = await connect(quorum, { signal });
  await dead.create("/latch", new Uint8Array(), { mode: "ephemeral" });
  const crash = async (): Promise<void> => {
    await zk.create(
      "/base/claim",
      encodeClaim({ participant: "a:1", memberId: "a/1", wasOn: true }),
    );
    await zk.create("/base/term", new Uint8Array());
    const file = await SessionFile.open(path);
    await file.write({
      quorum,
      sessions: [dead.credentials],
      workloads: [{ id: crypto.randomUUID() }],
      claim: "/claim",
      terms: ["/term"],
    });
    await file.leave();
  };
  const read = async () => (await readClaim(zk, "/base/claim", { signal }))?.claim;
  await crash();
  const killed = Promise.withResolvers<{ left: number }>();
  const failing = releaseSession(path, { kill: () => killed.promise, logger, signal });
  await until(read, (claim) => claim?.unreleased?.reason === UNFINISHED);
  killed.resolve({ left: 1 });
  assert.equal((await failing).kind, "processes-left");
  assert.match((await read())!.unreleased!.reason, /survive SIGKILL/);
  assert.equal((await read())!.wasOn, true);

  // The original of a copy may still lead.
  await Deno.copyFile(path, `${path}.copy`);
  await releaseSession(`${path}.copy`, { logger, signal });
  assert.ok(await read());

  const deleted: string[] = [];
  for (const name of ["latch", "claim", "term"]) {
    assert.ok(await zk.exists(`/base/${name}`, { watch: () => deleted.push(name) }));
  }
  assert.equal((await releaseSession(path, { logger, signal })).kind, "released");
  await until(() => Promise.resolve(deleted.length), (count) => count === 3);
  assert.deepEqual(deleted, ["claim", "term", "latch"]);

  await crash();
  assert.equal((await releaseSession(path, { logger, signal })).kind, "already-over");
  assert.deepEqual((await zk.getChildren("/base")).children, []);
});

Deno.test("with a fence agent, a leader starts only when the former one has confirmed its cleanup", async () => {
  await using cluster = await twoMasters(EXPIRING);
  const { masters: [a, b], bothQueued, zk } = cluster;
  for (const master of cluster.masters) {
    await master.configure(`
masterd.jobmanager.command: sleep 1000
masterd.jobmanager.after-stop: test ! -e stuck
env.identity.dir: ${master.home.homeDir}/identity
masterd.jobmanager.fence-agent: /bin/false
masterd.jobmanager.fence-wait: 1 h`);
  }
  const claims = async () =>
    (await readClaims(zk, "/flink/test/masterd/claims", { signal: testTimeout() })).map((
      { claim },
    ) => claim);
  const waits = (master: TestMaster) =>
    until(() => master.status(), ({ awaitedClaim }) => awaitedClaim?.inMs !== undefined);
  const stuck = `${a.home.homeDir}/stuck`;
  a.start();
  await a.becomes("leader");
  b.start();
  await bothQueued();

  // Only its guard can write the note.
  await Deno.writeTextFile(stuck, "");
  a.process.signal("SIGSTOP");
  await until(claims, ([claim]) => /after-stop hook failed/.test(claim?.unreleased?.reason ?? ""));
  assert.equal((await waits(b)).command?.kind, "idle");
  a.process.signal("SIGCONT");
  await a.process.stop();
  assert.ok(a.process.text.includes(CLAIM_LEFT_MESSAGE));
  const paused = await b.home.run("pause");
  assert.match(paused.text, /failovers are paused .* starts no fencing until `masterd resume`/);
  await until(() => b.status(), ({ awaitedClaim }) => awaitedClaim?.for === "obstacle");
  const stop = await b.home.run("program", "stop");
  assert.match(stop.text, /the stop is recorded, but localhost:\d+ has not confirmed its cleanup/);
  const warnings: string[] = [];
  const output = { print: () => {}, printError: (line: string) => void warnings.push(line) };
  printStopWarnings(a.process.text, { kind: "standalonesession", host: "host-name", output });
  assert.match(warnings.join(), /masterd fence confirm localhost --force/);
  const forced = await b.home.run("program", "start", "--force");
  assert.match(forced.text, /nothing starts until localhost:\d+ answers or is fenced/);
  await b.says(/program start requested.*--force/);

  assert.equal((await b.home.run("resume")).code, 0);
  assert.match(
    (await b.home.run("pause", "--force")).text,
    /is already elected, and can still start/,
  );
  assert.equal((await b.home.run("resume")).code, 0);

  // Without ZooKeeper, it can only answer.
  a.start([], "-D", `high-availability.zookeeper.quorum=127.0.0.1:${freePorts(1)[0]}`);
  await until(() => a.status(), ({ command }) => command?.unfinished !== undefined);
  await waits(b);
  // A pause prevents only the fencing.
  assert.equal((await b.home.run("pause")).code, 0);
  await Deno.remove(stuck);
  await b.becomes("leader");
  await b.says(/claim settled.*proof=answer/);
  assert.deepEqual((await claims()).map(({ participant }) => participant), [`localhost:${b.port}`]);

  await b.process.stop();
  assert.deepEqual(await claims(), []);
  assert.ok(!b.process.text.includes(CLAIM_LEFT_MESSAGE));
});
