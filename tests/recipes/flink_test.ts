import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { FLINK_DAEMONS } from "../../src/flink/distribution.ts";
import type { FlinkSnapshot } from "../../src/flink/snapshot.ts";
import { ownProgram } from "../../src/os/own_program.ts";
import { freePorts } from "../support/ports.ts";
import { TestProcess } from "../support/process.ts";
import { until } from "../support/until.ts";
import { ZooKeeperServer } from "../support/zookeeper_server.ts";

const FAKE = join(import.meta.dirname!, "fake_jobmanager.ts");

/** A directory that looks like a Flink with three JobManagers. */
async function fakeFlink(quorum: string) {
  const home = await Deno.makeTempDir({ prefix: "masterd flink " });
  const ports = freePorts(3);
  const write = async (name: string, ...lines: string[]) => {
    await Deno.mkdir(dirname(join(home, name)), { recursive: true });
    await Deno.writeTextFile(join(home, name), `${lines.join("\n")}\n`, { mode: 0o755 });
  };
  for (const name of ["bin/flink-console.sh", "lib/flink-dist-1.jar", "conf/workers"]) {
    await write(name);
  }
  await write("bin/java", "#!/bin/sh");
  await write(
    "bin/jobmanager.sh",
    "#!/bin/sh",
    `exec '${Deno.execPath()}' run --allow-all '${FAKE}' ${FLINK_DAEMONS.jobmanager.mainClass} --configDir "$FLINK_CONF_DIR" "$@"`,
  );
  await write("conf/masters", ...ports.map((port) => `localhost:${port}`));
  await write(
    "conf/config.yaml",
    "high-availability.type: zookeeper",
    `high-availability.zookeeper.quorum: ${quorum}`,
    "high-availability.storageDir: gs://only/for/flink",
    `env.java.home: ${home}`,
  );
  const masterd = async (line: string, code = 0) => {
    const env = { PATH: `${home}/bin:${Deno.env.get("PATH")}` };
    await using process = TestProcess.start(ownProgram()[0]!, {
      args: line.split(" "),
      cwd: home,
      env,
    });
    assert.equal((await process.ends({ limitMs: 240_000 })).code, code, process.text);
    return process.text;
  };
  return {
    home,
    ports,
    write,
    masterd,
    [Symbol.asyncDispose]: () => Deno.remove(home, { recursive: true }),
  };
}

Deno.test("commands say why they cannot act on a Flink", async () => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using flink = await fakeFlink(server.address);
  assert.match(await flink.masterd("pause", 1), /Flink elects its leader itself/);
  assert.match(await flink.masterd("status --flink conf", 64), /not a Flink distribution/);
  assert.match(
    await flink.masterd("start-cluster -D high-availability.type=none", 78),
    /must be zookeeper/,
  );
  await Deno.remove(`${flink.home}/bin/java`);
  assert.match(await flink.masterd("start-cluster", 78), /Flink needs Java/);
  await server.kill();
  assert.match(await flink.masterd("doctor", 69), /^critical: ZooKeeper has no quorum[^\n]*\n/);
  // Without its programs, the directory configures masterd, which does not support this storage.
  await Deno.remove(`${flink.home}/lib`, { recursive: true });
  assert.match(await flink.masterd("status", 78), /storageDir/);
});

Deno.test("the systemd units of a Flink are used instead of background daemons", async () => {
  await using server = await ZooKeeperServer.start({ kind: "embedded" });
  await using flink = await fakeFlink(server.address);
  await flink.write("bin/sudo", "#!/bin/sh", 'shift; exec "$@"');
  await flink.write(
    "bin/systemctl",
    "#!/bin/sh",
    'case $1 in show) pwd ;; start | stop) echo "$*" >>calls ;; esac',
  );
  assert.match(await flink.masterd("start-cluster --wait=0.1", 75), /No JobManager is running/);
  await flink.masterd("stop-cluster");
  assert.deepEqual(
    (await Deno.readTextFile(`${flink.home}/calls`)).trim().split("\n"),
    ["start", "stop"].flatMap((verb) =>
      flink.ports.map((port) => `${verb} masterd-flink-jobmanager@${port}.service`)
    ),
  );
});

Deno.test("supervised JobManagers", async (test) => {
  await using server = await ZooKeeperServer.start({
    kind: "embedded",
    maxSessionTimeoutMs: 600_000,
  });
  await using flink = await fakeFlink(server.address);
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void await flink.masterd("stop-cluster"));
  const queue = async () => {
    const { jobManagers }: FlinkSnapshot = JSON.parse(
      await flink.masterd("status --json --wait 120"),
    );
    return jobManagers.toSorted((one, other) => one.position! - other.position!);
  };
  assert.match(
    await flink.masterd("start-cluster -D masterd.flink.unresponsive-timeout=4s"),
    /leader +yes[^]*^counting[ -~]+ RUNNING/m,
  );

  await test.step("a frozen leader is killed and restarted, and its session is closed", async () => {
    const [leader] = await queue();
    Deno.kill(leader!.supervisor!.pid!, "SIGSTOP");
    const last = (await queue()).at(-1)!;
    assert.equal(last.name, leader!.name);
    assert.match(last.supervisor!.lastExit!, /^killed after 4 s/);
  });
  await test.step("a switchover needs --force without a checkpoint, and reaches the last standby", async () => {
    const { name } = (await queue()).at(-1)!;
    assert.match(await flink.masterd(`switchover ${name}`, 1), /has no checkpoint/);
    await flink.masterd(`switchover ${name} --force`);
    assert.equal((await queue())[0]!.name, name);
  });
  await test.step("a REST API that denies access is reported", async () => {
    await flink.write("deny");
    assert.match(await flink.masterd("doctor", 1), /REST API: .* HTTP status 401/);
    await Deno.remove(`${flink.home}/deny`);
  });
  await test.step("the JobManager and its session end with a killed supervisor", async () => {
    const [leader, next] = await queue();
    const [, pid] = new RegExp(`${leader!.port} is one of them \\(pid: (\\d+)`).exec(
      await flink.masterd("start-cluster"),
    )!;
    Deno.kill(Number(pid), "SIGKILL");
    await until(() => flink.masterd("leader"), (text) => text.endsWith(`:${next!.port}`));
    await until(
      () => flink.masterd("doctor", 1),
      (text) => text.includes("Run `masterd start-cluster`"),
    );
  });
});
