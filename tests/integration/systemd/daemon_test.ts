import assert from "node:assert/strict";
import { NotifyReceiver } from "../../support/notify_receiver.ts";
import { freePorts } from "../../support/ports.ts";
import { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";

const WATCHDOG_USEC = String(300_000);

/** An installation, and a fake service manager that starts its daemons. */
async function installation(lines: readonly string[]) {
  const home = await MasterdHome.create({ "conf/flink-conf.yaml": `${lines.join("\n")}\n` });
  const receiver = await NotifyReceiver.open();
  const variables = [`NOTIFY_SOCKET=${receiver.path}`, `WATCHDOG_USEC=${WATCHDOG_USEC}`];
  return {
    receiver,
    start: (...words: string[]) =>
      home.startBy(["env", "-u", "MASTERD_READY_FILE", ...variables], ...words),
    async [Symbol.asyncDispose]() {
      await home[Symbol.asyncDispose]();
      await receiver[Symbol.asyncDispose]();
    },
  };
}

function standalone([webuiPort, rpcPort]: readonly number[]): string[] {
  return [
    "high-availability: NONE",
    "jobmanager.rpc.address: localhost",
    `jobmanager.rpc.port: ${rpcPort}`,
    `rest.port: ${webuiPort}`,
  ];
}

Deno.test("a master sends systemd READY, its status, WATCHDOG and STOPPING", async () => {
  await using masterd = await installation(standalone(freePorts(2)));
  const { receiver } = masterd;
  const master = masterd.start("jobmanager");
  await receiver.line("READY=1");
  await receiver.line("STATUS=leader, epoch 0, 0 workers");
  await receiver.line("WATCHDOG=1");
  await receiver.line("WATCHDOG=1", { from: receiver.lines.length });
  assert.equal((await master.stop()).code, 0);
  await receiver.line("STOPPING=1");
  await receiver.line("STATUS=stopping");
  const order = ["READY=1", "STOPPING=1"].map((line) => receiver.lines.indexOf(line));
  assert.ok(order[0]! < order[1]!, receiver.lines.join("\n"));
});

Deno.test("a frozen master sends systemd nothing until it resumes, T4", async () => {
  await using masterd = await installation(standalone(freePorts(2)));
  const { receiver } = masterd;
  const master = masterd.start("jobmanager");
  await receiver.line("WATCHDOG=1");
  master.signal("SIGSTOP");
  const before = receiver.lines.length;
  // Long enough for five heartbeats, none of which may arrive.
  await assert.rejects(receiver.line("WATCHDOG=1", {
    from: before + 1,
    signal: AbortSignal.timeout(500),
  }));
  master.signal("SIGCONT");
  await receiver.line("WATCHDOG=1", { from: before + 1 });
});

Deno.test("a worker reports to systemd whether it has a leader", async () => {
  const ports = freePorts(2);
  await using masterd = await installation(standalone(ports));
  const { receiver } = masterd;
  masterd.start("taskmanager");
  await receiver.line("READY=1");
  await receiver.line("STATUS=unregistered; no leader");
  masterd.start("jobmanager");
  await receiver.line(`STATUS=registered with localhost:${ports[0]}`);
});

Deno.test("a master is ready for systemd only once ZooKeeper is connected", async () => {
  await using server = await ZooKeeperServer.startQuick();
  await server.stop();
  await using masterd = await installation([
    "high-availability: zookeeper",
    `high-availability.zookeeper.quorum: ${server.address}`,
    "high-availability.storageDir: state",
  ]);
  const { receiver } = masterd;
  const [port] = freePorts(1);
  masterd.start("jobmanager", "--host", "localhost", "--webui-port", String(port));
  await receiver.line("STATUS=standby; not connected to ZooKeeper");
  assert.ok(!receiver.lines.includes("READY=1"));
  await server.restart();
  await receiver.line("READY=1");
  await receiver.line("WATCHDOG=1", { from: receiver.lines.length });
});

Deno.test("the kernel kills a frozen master if systemd is too old to kill its command", async () => {
  await using receiver = await NotifyReceiver.open();
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": standalone(freePorts(2)).join("\n"),
    "systemctl": "#!/bin/sh\necho KillMode=mixed\necho Id=test.service\n",
  });
  await Deno.chmod(`${home.homeDir}/systemctl`, 0o755);
  const master = home.startBy([
    ...["env", "-u", "MASTERD_READY_FILE", `PATH=${home.homeDir}:${Deno.env.get("PATH")}`],
    ...[`NOTIFY_SOCKET=${receiver.path}`, "WATCHDOG_USEC=8000000", "MASTERD_UNIT=test.service"],
  ], "jobmanager");
  await master.waitForLine("the kernel will kill this daemon");
  master.signal("SIGSTOP");
  assert.equal((await master.ends()).signal, "SIGKILL");
});
