/** Measures large saved files, what saved files lose in a failover, and servers whose storage `zookeeper:` is at its limits. */
import assert from "node:assert/strict";
import { randomBytes, randomInt } from "node:crypto";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "../../src/api/status.ts";
import { memoryOptions } from "../../src/hosts/daemons/java_command.ts";
import { MasterdHome } from "../../tests/support/daemons/masterd_home.ts";
import { StateApiClient, TOKEN } from "../../tests/support/daemons/state_api.ts";
import { freePort } from "../../tests/support/ports.ts";
import { until } from "../../tests/support/until.ts";
import type { ZooKeeperKind } from "../../tests/support/zookeeper_kind.ts";
import { ZooKeeperServer } from "../../tests/support/zookeeper_server.ts";
import { cpuMs, residentMegabytes } from "../resource_usage.ts";
import { median } from "../statistics.ts";
import { printSqliteAges } from "./sqlite.ts";

const MIB = 1024 * 1024;
/** As the start scripts run Apache ZooKeeper. */
const SERVER = { tickTimeMs: 2000, jvmOptions: memoryOptions({ ZK_HEAP: "256" }) };
const CHANGE_EVERY_MS = 20;
const REWRITES = 50;
/** A changed file is read by two saves. */
const SETTLING_MS = 6000;
const COUNTS = [1, 100, 10_000];

/**
 * With the argument `large`, only large files, and with `sqlite`, only a database. With `losses BINARY...`, only small
 * files, for each binary in turn.
 */
export async function printStorage([only, ...binaries]: readonly string[] = []): Promise<void> {
  if (only === "losses") {
    for (const count of COUNTS) {
      for (const binary of binaries.length > 0 ? binaries : [undefined]) {
        await printLosses(count, binary && resolve(binary));
      }
    }
    return;
  }
  if (only === "sqlite") return await printSqliteAges();
  for (const sizeMiB of [6, 60]) await printLargeFile(sizeMiB);
  if (only === "large") return;
  for (const count of COUNTS) await printLosses(count);
  await printSqliteAges();
  for (const kind of ["apache", "embedded"] as const) await printLimits(kind);
}

/** A master on a host that is empty, or has an `outdated` file. */
async function startMaster(
  server: ZooKeeperServer,
  { storage = "zookeeper:", outdated, binary }: {
    storage?: string;
    outdated?: Uint8Array;
    binary?: string;
  } = {},
) {
  const port = freePort();
  const home = await MasterdHome.create({
    "conf/flink-conf.yaml": `high-availability: zookeeper
high-availability.zookeeper.quorum: ${server.address}
high-availability.zookeeper.client.session-timeout: 10 s
high-availability.storageDir: ${storage}
masterd.jobmanager.command: sleep infinity
masterd.jobmanager.files: data
masterd.token-file: token
`,
    "conf/masters": `localhost:${port}\n`,
    "token": TOKEN,
  });
  await Deno.chmod(`${home.homeDir}/token`, 0o600);
  if (outdated) await Deno.writeFile(`${home.homeDir}/data`, outdated);
  const args = ["jobmanager", "--host", "localhost", "--webui-port", String(port)];
  const process = binary ? home.startBinary(binary, ...args) : home.start(...args);
  await process.waitForLine((line) => line.includes("leadership acquired"));
  const electedAt = performance.now();
  await process.waitForLine((line) => line.includes("files restored"));
  return {
    process,
    restoreMs: performance.now() - electedAt,
    data: `${home.homeDir}/data`,
    status: async (): Promise<NodeStatus> =>
      (await fetch(`http://localhost:${port}/api/v1/status`)).json(),
    [Symbol.asyncDispose]: () => home[Symbol.asyncDispose](),
  };
}

/** Saves one file to a directory, and restores it over an older one. Growth is the peak above an idle leader. */
async function printLargeFile(sizeMiB: number): Promise<void> {
  await using server = await ZooKeeperServer.start(SERVER);
  await using shared = await MasterdHome.create({});
  const storage = shared.homeDir;
  await using first = await startMaster(server, { storage });
  await sleep(SETTLING_MS);
  const idle = await residentMegabytes(first.process.pid);
  const growthMiB = async ({ pid }: { pid: number }): Promise<string> => {
    await sleep(SETTLING_MS);
    return (((await residentMegabytes(pid)).peakMegabytes - idle.nowMegabytes) * 1e6 / MIB)
      .toFixed();
  };
  const content = randomBytes(sizeMiB * MIB);
  await Deno.writeFile(`${first.data}.next`, content);
  await Deno.rename(`${first.data}.next`, first.data);
  // The age of a save counts from its start.
  const { state } = await until(
    first.status,
    ({ state }) => state?.files?.bytes === content.length,
  );
  console.log(
    `${sizeMiB} MiB: saved in ${state!.files!.saveAgeMs} ms, growth ${await growthMiB(
      first.process,
    )} MiB`,
  );
  await first.process.stop();
  await using next = await startMaster(server, { storage, outdated: randomBytes(content.length) });
  assert.ok(content.equals(await Deno.readFile(next.data)));
  console.log(
    `  restored in ${next.restoreMs.toFixed()} ms, growth ${await growthMiB(next.process)} MiB`,
  );
}

/** Replaces a file with 100 bytes that contain the current time, and returns that time. */
function change(directory: string, file: number): number {
  const now = performance.now();
  Deno.writeTextFileSync(`${directory}.next`, String(now).padEnd(100));
  Deno.renameSync(`${directory}.next`, `${directory}/${file}`);
  return now;
}

export async function printLosses(count: number, binary?: string): Promise<void> {
  await using server = await ZooKeeperServer.start(SERVER);
  await using masters = new AsyncDisposableStack();
  let leader = masters.use(await startMaster(server, { binary }));
  Deno.mkdirSync(leader.data);
  for (let file = 0; file < count; file++) change(leader.data, file);
  await until(leader.status, ({ state }) => state?.files?.count === count);
  await sleep(10_000);
  const before = await cpuMs(leader.process.pid);
  await sleep(10_000);
  const idlePercent = (await cpuMs(leader.process.pid) - before) / 100;
  console.log(`${count} files${binary ? `, ${binary}` : ""}: ${idlePercent} % CPU without changes`);

  // What a single crash loses depends on chance, so the ages in between are the better measure.
  const agesMs: number[] = [];
  const busy = { cpuMs: 0, ms: 0 };
  for (const fault of ["kill", "kill", "kill", "stop"] as const) {
    const changes: { file: number; at: number }[] = [];
    const start = { cpuMs: await cpuMs(leader.process.pid), ms: performance.now() };
    for (let left = randomInt(400, 500); left > 0; left--) {
      await sleep(CHANGE_EVERY_MS);
      const file = randomInt(count);
      changes.push({ file, at: change(leader.data, file) });
      if (left % 10 === 0) agesMs.push((await leader.status()).state!.files!.saveAgeMs);
    }
    busy.cpuMs += await cpuMs(leader.process.pid) - start.cpuMs;
    busy.ms += performance.now() - start.ms;
    const faultAt = performance.now();
    const { saveAgeMs } = (await leader.status()).state!.files!;
    await leader.process[fault]();
    leader = masters.use(await startMaster(server, { binary }));
    const restored = Array.from(
      { length: count },
      (_, file) => Number(Deno.readTextFileSync(`${leader.data}/${file}`)),
    );
    assert.ok(restored.every((at) => at > 0));
    const lossMs = faultAt - (changes.find(({ file, at }) => at > restored[file]!)?.at ?? faultAt);
    console.log(
      `  ${fault}: lost ${lossMs.toFixed()} ms, age of the save ${saveAgeMs} ms, ` +
        `restored in ${leader.restoreMs.toFixed()} ms`,
    );
    assert.ok(lossMs <= (fault === "stop" ? 0 : saveAgeMs + CHANGE_EVERY_MS));
  }
  console.log(
    `  ${(100 * busy.cpuMs / busy.ms).toFixed(1)} % CPU with changes; age of the save: ` +
      `median ${median(agesMs)} ms, maximum ${Math.max(...agesMs)} ms`,
  );
}

export async function printLimits(kind: ZooKeeperKind): Promise<void> {
  await using server = await ZooKeeperServer.start({ ...SERVER, kind });
  await using master = await startMaster(server);
  const { node } = await master.status();
  const api = new StateApiClient(
    `http://localhost:${node.rpcPort}/rpc/v1/leaderships/current/state`,
    TOKEN,
  );
  const idle = await residentMegabytes(server.pid!);
  const content = randomBytes(4 * MIB);
  for (const name of ["a", "b", "c"]) await api.put(name, content);
  const startedAt = performance.now();
  for (let round = 0; round < REWRITES; round++) {
    const { status, text } = await api.put("rewritten", content);
    assert.ok(status < 300, text);
    assert.equal(await api.lengthOf("rewritten"), content.length);
  }
  const seconds = (performance.now() - startedAt) / 1000;
  const { peakMegabytes } = await residentMegabytes(server.pid!);
  const du = await new Deno.Command("du", { args: ["-sm", server.directory] }).output();
  console.log(
    `${kind}: ${
      4 * REWRITES
    } MiB in ${seconds.toFixed()} s; memory ${idle.nowMegabytes.toFixed()} MB, ` +
      `peak ${peakMegabytes.toFixed()} MB; disk ${
        parseInt(new TextDecoder().decode(du.stdout))
      } MiB`,
  );
  await api.put("d", content);
  for (const length of [4 * MIB, 4 * MIB + 1]) {
    const { status, text } = await api.put("e", new Uint8Array(length));
    console.log(`  ${status} ${text.trim()}`);
  }
}
