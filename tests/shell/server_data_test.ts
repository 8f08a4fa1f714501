/** Real servers, which must keep their data while the ensemble grows and loses disks. */
import assert from "node:assert/strict";
import { rename, rm, writeFile } from "node:fs/promises";
import { connect, joinPath, type ZooKeeper } from "#zookeeper";
import { quoted } from "../../src/base/text/shell_word.ts";
import { stateOf } from "../../src/diagnosis/ensemble/server_state.ts";
import { fullStep } from "../support/full_run.ts";
import { run } from "../support/login_shell.ts";
import { freePorts } from "../support/ports.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { crash, flinkConf, Installation, lines, realProgram } from "./installation.ts";

const SLOWLY = { timeoutMs: 180_000, intervalMs: 200 };
const ALL = [0, 1, 2];

Deno.test("an ensemble that grows from one server, loses two disks and shrinks keeps its data", async (test) => {
  await using servers = await Servers.create();
  await servers.configure([0]);
  await servers.sh("bin/zookeeper.sh start 0");
  await servers.write(0, "/single");
  await servers.sh("bin/zookeeper.sh stop 0");

  // The server with the data is late.
  await servers.configure(ALL);
  const early = await servers.sh("bin/zookeeper.sh start 1 && bin/zookeeper.sh start 2");
  assert.match(early, /2 on localhost \(no data\) do not vote\. Start server 0 on localhost/);
  assert.match(
    await servers.sh("./masterd form-quorum", 1),
    /Nothing was changed\. Start server 0/,
  );
  await servers.sh("bin/start-zookeeper-quorum.sh");
  await servers.haveEqualTrees(["/single"]);

  await servers.write(2, "/ensemble");
  await servers.haveEqualTrees(["/ensemble", "/single"]);
  await servers.sh("bin/zookeeper.sh stop-all && rm -r state/zookeeper-{0,2}");
  const waits = /0 on localhost and 2 on localhost \(no data\) do not vote.*`masterd form-quorum`/;
  assert.match(await servers.sh("bin/start-zookeeper-quorum.sh", 1), waits);
  assert.match(await servers.sh("./masterd form-quorum"), /with the data of server 1 on localhost/);
  await servers.haveEqualTrees(["/ensemble", "/single"]);

  await fullStep(test, "a server that has run alone cannot rejoin with its data", async () => {
    await servers.sh("bin/zookeeper.sh stop-all");
    await servers.configure([1]);
    await servers.sh("bin/zookeeper.sh start 1");
    await servers.write(1, "/later");
    await servers.sh("bin/zookeeper.sh stop");
    await servers.configure(ALL);
    assert.match(
      await servers.sh("bin/start-zookeeper-quorum.sh", 1),
      /may lack the newest data/,
    );
    await servers.sh("bin/zookeeper.sh stop-all && rm -r state/zookeeper-{0,2}/version-2");
    await servers.sh("bin/start-zookeeper-quorum.sh");
    await servers.haveEqualTrees(["/ensemble", "/later", "/single"]);
  });
});

Deno.test("a single server does not leave its data behind, and stays empty only for a command", async () => {
  await using servers = await Servers.create("embedded");
  await servers.configure([0], "dataDir=first");
  await servers.sh("bin/zookeeper.sh start 0");
  await servers.write(0, "/kept");
  await servers.sh("bin/zookeeper.sh stop");
  for (const command of ["bin/zookeeper.sh start 0", "./masterd zookeeper"]) {
    await servers.configure([0], "dataDir=second");
    assert.match(
      await servers.sh(command, 78),
      /second is empty, and the data of this host is in \S+first\./,
    );
  }
  await rename(servers.home.path("first"), servers.home.path("second"));
  await servers.sh("bin/zookeeper.sh start 0");
  assert.ok("/kept" in await servers.tree(0));

  await servers.sh("bin/zookeeper.sh stop");
  await rm(servers.home.path("second"), { recursive: true });
  const boot = () => servers.sh("bin/zookeeper.sh start-foreground 0 &>boot.log &");
  const state = (kind: string) => until(() => servers.state(0), (now) => now.kind === kind, SLOWLY);
  await boot();
  assert.deepEqual(await state("not-serving"), { kind: "not-serving", wait: { kind: "empty" } });
  await crash((await servers.home.instances("zookeeper"))[0]!.pid);
  await state("unreachable");
  await boot();
  await state("not-serving");
  await servers.sh("bin/zookeeper.sh start 0");
  assert.equal((await servers.state(0)).kind, "serving");
});

/** Up to three servers on this host. */
class Servers implements AsyncDisposable {
  readonly #ports = ALL.map(() => freePorts(3));

  private constructor(readonly home: Installation, readonly kind: string) {}

  static async create(kind = "apache"): Promise<Servers> {
    const home = await Installation.create();
    const program = (await realProgram()).map(quoted).join(" ");
    await writeFile(home.path("masterd"), `#!/bin/sh\nexec ${program} "$@"\n`);
    return new Servers(home, kind);
  }

  async configure(ids: readonly number[], ...settings: string[]): Promise<void> {
    const servers = ids.map((id) => {
      const [client, peer, election] = this.#ports[id]!;
      return `server.${id}=localhost:${peer}:${election};${client}`;
    });
    await this.home.configure({
      "flink-conf.yaml": flinkConf({ "masterd.zookeeper.server": this.kind }),
      "masters": "localhost:8081\n",
      "workers": "",
      "zoo.cfg": lines("syncLimit=15", "admin.enableServer=false", ...servers, ...settings),
    });
  }

  /** Returns both streams. */
  async sh(script: string, expected = 0): Promise<string> {
    const { code, lines, errors } = await run("bash", ["-c", script], {
      directory: this.home.home,
      environment: { MASTERD_START_TIMEOUT: "120" },
      timeoutMs: 400_000,
    });
    const text = `${lines.join("\n")}\n${errors}`;
    assert.equal(code, expected, text);
    return text;
  }

  state(id: number): ReturnType<typeof stateOf> {
    const address = { host: "localhost", port: this.#ports[id]![0]! };
    return stateOf(address, { limitMs: 30_000, signal: testTimeout() });
  }

  async write(id: number, path: string): Promise<void> {
    await using zk = await this.#connect(id);
    const data = new TextEncoder().encode(path);
    await zk.create(path, data, { mode: "persistent", signal: testTimeout() });
  }

  /** The content and the metadata of all nodes but ZooKeeper's own. */
  async tree(id: number): Promise<Record<string, unknown>> {
    await using zk = await this.#connect(id);
    const options = { signal: testTimeout() };
    const tree: Record<string, unknown> = {};
    for (const name of (await zk.getChildren("/", options)).children) {
      const path = joinPath("/", name);
      if (name !== "zookeeper") tree[path] = await zk.getData(path, options);
    }
    return tree;
  }

  async haveEqualTrees(paths: readonly string[]): Promise<void> {
    const trees: Record<string, unknown>[] = [];
    for (const id of ALL) trees.push(await this.tree(id));
    assert.deepEqual(Object.keys(trees[0]!).sort(), paths);
    assert.deepEqual(trees, ALL.map(() => trees[0]));
  }

  /** The creation of a session is a write, so the server then has all earlier ones. */
  async #connect(id: number): Promise<ZooKeeper> {
    await until(() => this.state(id), ({ kind }) => kind === "serving", SLOWLY);
    const address = `localhost:${this.#ports[id]![0]}`;
    return await connect(address, { sessionTimeoutMs: 30_000, signal: testTimeout() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _ = this.home;
    await Promise.all((await this.home.instances("zookeeper")).map(({ pid }) => crash(pid)));
  }
}
