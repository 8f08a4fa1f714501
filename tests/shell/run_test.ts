import assert from "node:assert/strict";
import { chmod, cp, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fullTest } from "../support/full_run.ts";
import { Installation, lines } from "./installation.ts";
import { run } from "../support/login_shell.ts";

const tools = join(import.meta.dirname!, "..", "..", "tools");

/** An installation with tools/run.sh and an available ZooKeeper that is not running. */
async function sourceTree(): Promise<Installation> {
  const installation = await Installation.create("a home");
  await mkdir(installation.path("tools"));
  await cp(join(tools, "run.sh"), installation.path("tools", "run.sh"));
  await cp(join(tools, "demo"), installation.path("tools", "demo"), { recursive: true });
  // The started servers are tested elsewhere.
  await writeFile(installation.path("bin", "start-zookeeper-quorum.sh"), "#!/bin/sh\n");
  for (const [name, code] of [["deno.sh", 1], ["zookeeper.sh", 0]] as const) {
    const file = installation.path("tools", name);
    await writeFile(
      file,
      `#!/bin/sh\necho ${name} >>'${installation.path("asked")}'\nexit ${code}\n`,
    );
    await chmod(file, 0o755);
  }
  await installation.configure({ "zoo.cfg": "" });
  await installation.answer({
    "check-config": "",
    "zoo-cfg": lines("embedded"),
    leader: lines("http://localhost:8081"),
  });
  return installation;
}

Deno.test("run.sh starts neither ZooKeeper nor masterd if the configuration is invalid", async () => {
  await using installation = await sourceTree();
  await installation.answer({ "check-config": null });
  const outcome = await run(installation.path("tools", "run.sh"));
  assert.deepEqual(
    { ...outcome, lines: withoutTimes(outcome.lines) },
    {
      code: 78,
      lines: ["-- Deno and settings"],
      errors: "conf/check-config:3: the line has no host\n",
    },
  );
  assert.deepEqual(await installation.noted("asked"), []);
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

Deno.test("run.sh reports the URL of a cluster without high availability", async () => {
  await using installation = await sourceTree();
  await installation.configure({
    "flink-conf.yaml": "",
    masters: null,
  });
  const outcome = await run(installation.path("tools", "run.sh"));
  assert.deepEqual([outcome.code, outcome.errors], [0, ""]);
  assert.deepEqual(withoutTimes(outcome.lines), [
    "-- Deno and settings",
    "-- configuration",
    "The cluster is already running.",
    "Leader: http://localhost:8081",
    "alias",
    "Stop with: make stop",
  ]);
});

Deno.test("run.sh starts ZooKeeper and the cluster, whatever CDPATH contains", async () => {
  await using installation = await sourceTree();
  await installation.configure({ masters: lines("localhost:1") });
  await mkdir(installation.path("conf", "tools"));
  const outcome = await run("bash", ["tools/run.sh"], {
    directory: installation.home,
    environment: { CDPATH: `${installation.path("conf")}:.` },
  });
  assert.equal(outcome.code, 0, outcome.errors);
  assert.deepEqual(withoutTimes(outcome.lines), [
    "-- Deno and settings",
    "-- configuration",
    "-- ZooKeeper",
    "Starting HA cluster with 1 masters and 1 peers in ZooKeeper quorum.",
    "Starting standalonesession daemon on host localhost.",
    "Starting taskexecutor daemon on host localhost.",
    "-- cluster",
    "-- leader",
    "Leader: http://localhost:8081",
    "Status of the masters:",
    "  http://localhost:1/",
    "alias",
    "Stop with: make stop",
  ]);
  assert.deepEqual(await installation.noted("asked"), ["deno.sh", "deno.sh"]);
  const stopped = await run(installation.path("tools", "run.sh"), ["stop"]);
  assert.equal(stopped.code, 0);
  assert.deepEqual(await installation.files(installation.path("run")), []);
});

fullTest("run.sh restarts ZooKeeper under a running cluster", async () => {
  await using installation = await sourceTree();
  using master = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = master.addr as Deno.NetAddr;
  await installation.configure({ masters: lines(`127.0.0.1:${port}`) });
  const outcome = await run(installation.path("tools", "run.sh"));
  assert.equal(outcome.code, 0, outcome.errors);
  const received = withoutTimes(outcome.lines);
  assert.deepEqual(received.slice(0, 4), [
    "-- Deno and settings",
    "-- configuration",
    "-- ZooKeeper",
    "The cluster is already running.",
  ]);
  assert.deepEqual(await installation.noted("asked"), ["deno.sh", "deno.sh"]);
});

fullTest("run.sh installs Apache ZooKeeper only if it is configured", async () => {
  await using installation = await sourceTree();
  await installation.configure({ masters: lines("localhost:1") });
  await installation.answer({ "zoo-cfg": lines("apache") });
  const outcome = await run(installation.path("tools", "run.sh"));
  assert.equal(outcome.code, 0, outcome.errors);
  assert.deepEqual(await installation.noted("asked"), ["deno.sh", "zookeeper.sh", "deno.sh"]);
  await run(installation.path("tools", "run.sh"), ["stop"]);
});

/** Removes the durations of the steps. */
function withoutTimes(lines: readonly string[]): string[] {
  return lines.map((line) =>
    line.replace(/: \d+\.\d{3} s$/, "").replace(/^To run commands .* alias masterd=.*/, "alias")
  );
}
