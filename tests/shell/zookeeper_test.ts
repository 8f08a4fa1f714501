import assert from "node:assert/strict";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { firstOrAll, fullTest } from "../support/full_run.ts";
import { freePort } from "../support/ports.ts";
import { RawServer } from "../support/raw_server.ts";
import { SilentServer } from "../support/silent_server.ts";
import { fakeJava, fakeSsh, flinkConf, Installation, lines } from "./installation.ts";

Deno.test("zookeeper.sh start refuses a port in use", async () => {
  await using server = RawServer.start((visit) => visit.say("Zookeeper version: 3\n"));
  await using installation = await configured(await Installation.create(), server.port);
  const outcome = await installation.run("zookeeper.sh", ["start", "7"]);
  assert.equal(outcome.code, 1);
  assert.match(
    outcome.errors,
    new RegExp(`a server already responds at localhost:${server.port}\\.\n$`),
  );
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

fullTest("zookeeper.sh start does not check the port if the server only accepts TLS", async () => {
  await using server = SilentServer.start();
  await using installation = await configured(
    await Installation.create(),
    server.port,
    "secureClientPort",
  );
  const outcome = await installation.run("zookeeper.sh", ["start", "7"]);
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /a server already responds at localhost:\d+\.\n$/);
});

Deno.test("zookeeper.sh start reports why the server exited", async () => {
  await using installation = await configured(await Installation.create());
  const java = await fakeJava(installation);
  const outcome = await installation.run("zookeeper.sh", ["start", "7"], java);
  assert.equal(outcome.code, 1);
  assert.match(
    outcome.errors,
    /^Error starting zookeeper daemon on host .*\nAddress already in use\n$/,
  );
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

Deno.test("zookeeper.sh start uses ZOOKEEPER_HOME, ZK_HEAP and JVMFLAGS", async () => {
  await using installation = await configured(await Installation.create("a home"));
  const java = await fakeJava(installation);
  const zookeeper = installation.path("zookeeper 3");
  await mkdir(join(zookeeper, "lib"), { recursive: true });
  await installation.run("zookeeper.sh", ["start", "7"], {
    environment: {
      ...java.environment,
      ZOOKEEPER_HOME: zookeeper,
      ZK_HEAP: "64",
      JVMFLAGS: "-XX:+UseG1GC -Da=b -Dc=*",
      JDK_JAVA_OPTIONS: "-XX:TieredStopAtLevel=4 -XX:MinHeapFreeRatio=50",
    },
  });
  const args = await java.arguments();
  assert.deepEqual(args.filter((arg) => arg.startsWith("-X")), [
    "-Xmx64m",
    "-Xms8m",
    "-XX:+UseG1GC",
  ]);
  assert.deepEqual(args.slice(-6), [
    "-Da=b",
    "-Dc=*",
    "-cp",
    `${zookeeper}/conf:${zookeeper}/lib/*:${zookeeper}/*`,
    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    installation.path("data", "masterd-zoo.cfg"),
  ]);
});

for (
  const [what, environment, expected] of [
    ["raises the default heap to the initial one", { JVMFLAGS: "-Xms1g" }, ["-Xmx1024m", "-Xms1g"]],
    [
      "prefers ZK_HEAP to the options for all Java programs",
      { ZK_HEAP: "512", JAVA_TOOL_OPTIONS: "-Xmx64m" },
      ["-Xmx512m", "-Xms8m"],
    ],
  ] as const
) {
  fullTest(`zookeeper.sh start ${what}`, async () => {
    await using installation = await configured(await Installation.create());
    const java = await fakeJava(installation);
    await installation.run("zookeeper.sh", ["start", "7"], {
      environment: { ...java.environment, ...environment },
    });
    assert.deepEqual((await java.arguments()).filter((arg) => arg.startsWith("-Xm")), expected);
  });
}

for (
  const [what, environment, code, message] of [
    ["an invalid heap size", { ZK_HEAP: "1g" }, 78, /ZK_HEAP=1g is not a number of megabytes/],
    [
      "no ZooKeeper",
      { ZOOKEEPER_HOME: "/nowhere" },
      1,
      /ZOOKEEPER_HOME=\/nowhere is not a ZooKeeper/,
    ],
  ] as const
) {
  Deno.test(`zookeeper.sh start with ${what} starts nothing`, async () => {
    await using installation = await configured(await Installation.create());
    const outcome = await installation.run("zookeeper.sh", ["start", "7"], { environment });
    assert.equal(outcome.code, code);
    assert.match(outcome.errors, message);
    assert.deepEqual(await installation.files(installation.path("run")), []);
  });
}

Deno.test("zookeeper.sh start requires the ID of the server", async () => {
  await using installation = await configured(await Installation.create());
  const outcome = await installation.run("zookeeper.sh", ["start"]);
  assert.equal(outcome.code, 1);
  assert.match(outcome.errors, /^\[ERROR\] Missing peer id argument\. Usage: zookeeper\.sh /);
});

fullTest("zookeeper.sh start starts nothing if zoo.cfg is invalid", async () => {
  await using installation = await configured(await Installation.create());
  await installation.configure({ "zoo.cfg": "server.7=localhost:none" });
  const outcome = await installation.run("zookeeper.sh", ["start", "7"]);
  assert.deepEqual([outcome.code, outcome.lines], [78, []]);
  assert.match(outcome.errors, /^conf\/zoo\.cfg:1: /);
  assert.deepEqual(await installation.files(installation.path("state")), []);
});

for (const script of firstOrAll(1, [
  "stop-cluster.sh",
  "start-zookeeper-quorum.sh",
  "stop-zookeeper-quorum.sh",
])) {
  Deno.test(`${script} does nothing if it gets too many arguments`, async () => {
    await using installation = await Installation.create();
    const outcome = await installation.run(script, ["now"]);
    assert.deepEqual([outcome.code, outcome.lines], [1, []]);
    assert.ok(outcome.errors.startsWith(`Usage: ${script}\n`), outcome.errors);
  });
}

fullTest("start-zookeeper-quorum.sh uses ssh, and skips unreachable hosts", async () => {
  await using installation = await configured(await Installation.create());
  const servers = ["dark1", "node2", "dark3"].map((host, index) => `server.${index + 1}=${host}`);
  // Servers with TLS only are not asked for their state.
  await installation.configure({
    "zoo.cfg": lines(`secureClientPort=${freePort()}`, ...servers),
  });
  await fakeJava(installation);
  await installation.configure(
    { ".profile": `export JAVA_HOME=${installation.path("jre")}` },
    "fake",
  );
  const ssh = await fakeSsh(installation);
  const outcome = await installation.run("stop-zookeeper-quorum.sh", [], ssh);
  assert.equal(outcome.code, 255);
  assert.deepEqual(outcome.lines, ["node2: No zookeeper daemon to stop on host node2."]);
  assert.match(outcome.errors, /^dark1 .*No route to host$/m);
  assert.match(outcome.errors, /^dark3 .*No route to host$/m);
  // Each is asked what is deployed. Only the reachable one is called again, for its rights and for the stop.
  assert.equal((await ssh.calls()).length, 5);
  const started = await installation.run("start-zookeeper-quorum.sh", [], ssh);
  assert.equal(started.code, 255);
  assert.equal(started.lines[0], "node2: Starting zookeeper daemon on host node2.");
});

/** Configures server 7 of Apache ZooKeeper. */
async function configured(
  installation: Installation,
  port = freePort(),
  portKey = "clientPort",
): Promise<Installation> {
  await installation.configure({
    "flink-conf.yaml": flinkConf({ "masterd.zookeeper.server": "apache" }),
    "zoo.cfg": lines("dataDir=data", `${portKey}=${port}`, "server.7=localhost"),
  });
  return installation;
}

Deno.test("zookeeper.sh start starts the embedded server if the binary selects it", async () => {
  await using installation = await Installation.create();
  await installation.configure({
    "flink-conf.yaml": flinkConf({ "masterd.zookeeper.server": "embedded" }),
    "zoo.cfg": lines("dataDir=data", "server.7=localhost"),
  });
  const outcome = await installation.run("zookeeper.sh", ["start", "7"], {
    environment: { ZK_HEAP: "no number", JAVA_HOME: "/nowhere" },
  });
  assert.deepEqual([outcome.code, outcome.errors], [0, ""]);
  const [server] = await installation.instances("zookeeper");
  assert.equal(server!.name, "7");
  assert.deepEqual(await installation.noted("arguments"), [
    "zookeeper",
    "--configDir",
    installation.path("conf"),
    "--peer-id",
    "7",
  ]);
  await installation.run("zookeeper.sh", ["stop-all"]);
});
