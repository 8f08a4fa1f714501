import assert from "node:assert/strict";
import { delay } from "../../src/base/async/delay.ts";
import { freePort } from "../support/ports.ts";
import { until } from "../support/until.ts";
import { filesCluster } from "../support/daemons/files_cluster.ts";
import { requirePrograms } from "../support/programs.ts";
import { shortOrFull } from "../support/full_run.ts";

requirePrograms(["redis-server"]);

const OPERATIONS = Number(Deno.env.get("ROUNDS") ?? shortOrFull(4, 20));

/** Adds numbers to a set until it is disposed of, and remembers those that Redis has acknowledged. */
function startWriter(port: number): AsyncDisposable & { acknowledged: string[] } {
  const acknowledged: string[] = [];
  const stop = new AbortController();
  let number = 0;
  const write = async () => {
    using connection = await Deno.connect({ hostname: "127.0.0.1", port });
    const reply = new Uint8Array(200);
    while (true) {
      await connection.write(new TextEncoder().encode(`SADD numbers ${++number}\r\n`));
      if (await connection.read(reply) === null || reply[0] !== ":".charCodeAt(0)) return;
      acknowledged.push(String(number));
      await delay(10, stop);
    }
  };
  const running = (async () => {
    while (!stop.signal.aborted) await delay(20, stop).then(write).catch(() => {});
  })();
  return { acknowledged, [Symbol.asyncDispose]: () => (stop.abort(), running) };
}

Deno.test("planned operations on the Redis example lose no acknowledged write", async () => {
  const port = freePort();
  const example = (name: string) =>
    Deno.readTextFileSync(new URL(`../../examples/redis/${name}`, import.meta.url)).replaceAll(
      "6380",
      String(port),
    );
  await using cluster = await filesCluster(() => example("conf/flink-conf.yaml"));
  let { a: leader, b: standby } = cluster;
  for (const host of [leader, standby]) {
    await host.sh("mkdir -p examples/redis");
    await Deno.writeTextFile(
      `${host.home.homeDir}/examples/redis/redis.conf`,
      example("redis.conf"),
    );
  }
  await leader.start("leader");
  await standby.start("standby");
  await using writer = startWriter(port);
  const redis = `redis-cli -e -p ${port}`;
  let isTooLarge = false;
  const untilTakenOver = () =>
    standby.until(({ role, cannotLead }) =>
      isTooLarge ? cannotLead?.includes("newer files") : role === "leader"
    );
  const switchOver = async () => {
    await standby.until(({ cannotLead }) => cannotLead === undefined);
    const text = await leader.cli("switchover", isTooLarge ? 1 : 0);
    if (isTooLarge) assert.match(text, /Cannot save the files/);
  };
  const restartLeader = async () => {
    await leader.stop();
    await untilTakenOver();
    await leader.start(isTooLarge ? "leader" : "standby");
  };
  const restartCluster = async () => {
    await standby.stop();
    await leader.stop();
    await standby.start();
    await untilTakenOver();
    await leader.start(isTooLarge ? "leader" : "standby");
  };
  const verify = async () => {
    const before = writer.acknowledged.length;
    await until(() => writer.acknowledged.length, (count) => count > before + 20);
    const expected = new Set(writer.acknowledged);
    const found = new Set((await leader.sh(`${redis} smembers numbers`)).split("\n"));
    assert.deepEqual([...expected.difference(found)], []);
  };

  await verify();
  for (let operation = 0; operation < OPERATIONS; operation++) {
    if (operation === Math.ceil(OPERATIONS / 2)) {
      await leader.sh(
        `${redis} config set maxmemory 0; head -c 17M /dev/urandom | ${redis} -x set large`,
      );
      await leader.until(({ state }) => state?.kind === "degraded");
      isTooLarge = true;
      for (const host of [leader, standby]) {
        await host.sh("sed -i /^maxmemory/d examples/redis/redis.conf");
      }
    }
    if (!isTooLarge) await leader.sh(`${redis} bgrewriteaof`);
    await [switchOver, restartLeader, restartCluster][operation % 3]!();
    if (!isTooLarge) [leader, standby] = [standby, leader];
    await verify();
  }

  await leader.sh(`${redis} del large; ${redis} bgrewriteaof`);
  await leader.until(({ state }) => state?.kind === "healthy");
  isTooLarge = false;
  await switchOver();
  await verify();
  console.log(`${OPERATIONS} operations, ${writer.acknowledged.length} acknowledged writes`);
});
