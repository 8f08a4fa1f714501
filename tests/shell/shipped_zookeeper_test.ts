/** Real servers of Apache ZooKeeper, as the scripts start them. */
import assert from "node:assert/strict";
import { connect, retryOnConnectionLoss, type ZooKeeper } from "#zookeeper";
import { quoted } from "../../src/base/text/shell_word.ts";
import { modeOf, type ServerState, stateOf } from "../../src/diagnosis/ensemble/server_state.ts";
import { findShippedJars } from "../../src/zookeeper_daemon/shipped_jars.ts";
import { createCertificate } from "../support/certificates.ts";
import { clusterConf } from "../support/daemons/masterd_home.ts";
import { firstOrAll, fullStep, fullTest } from "../support/full_run.ts";
import { run } from "../support/login_shell.ts";
import { freePort, freePorts } from "../support/ports.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { until } from "../support/until.ts";
import { DEBIAN_HOME, findJava } from "../support/zookeeper_installation.ts";
import { crash, Installation, lines, realProgram } from "./installation.ts";

const SLOWLY = { intervalMs: 500 };

/** An installation with one master, and with the servers 1, 2 and so on. */
class Servers implements AsyncDisposable {
  readonly webPort = freePort();
  readonly environment: Record<string, string> = {
    MASTERD_START_TIMEOUT: "110",
    MASTERD_RESTART_TIMEOUT: "110",
  };

  private constructor(readonly home: Installation, readonly ports: readonly number[]) {}

  static async create(count: number, { conf = "", zooCfg = "" } = {}): Promise<Servers> {
    const servers = new Servers(
      await Installation.create(),
      Array.from({ length: count }, freePort),
    );
    const { home, ports, quorum, webPort } = servers;
    await Deno.writeTextFile(
      home.path("masterd"),
      `#!/bin/sh\nexec ${(await realProgram()).map(quoted).join(" ")} "$@"\n`,
    );
    await home.configure({
      "flink-conf.yaml": clusterConf(quorum, "40 s", `masterd.zookeeper.server: apache\n${conf}`),
      "masters": `localhost:${webPort}\n`,
      "workers": "",
      "zoo.cfg": lines(
        ...["tickTime=2000", "syncLimit=15", "dataDir=data", "admin.enableServer=false", zooCfg],
        ...ports.map((port, index) =>
          `server.${index + 1}=localhost:${freePorts(2).join(":")};${port}`
        ),
      ),
    });
    return servers;
  }

  get quorum(): string {
    return this.ports.map((port) => `localhost:${port}`).join(",");
  }

  /** Returns both streams. */
  async masterd(args: string, expected: number | "any" = 0): Promise<string> {
    const { code, lines, errors } = await run(this.home.path("masterd"), args.split(" "), {
      directory: this.home.home,
      environment: this.environment,
      timeoutMs: 500_000,
    });
    const text = `${lines.join("\n")}\n${errors}`;
    if (expected !== "any") assert.equal(code, expected, text);
    return text;
  }

  async control(verb: "start" | "stop", ...ids: number[]): Promise<void> {
    for (const id of ids) {
      const { code, errors } = await this.home.run("zookeeper.sh", [verb, `${id}`], this);
      assert.equal(code, 0, errors);
    }
  }

  state(id: number): Promise<ServerState> {
    return stateOf(
      { host: "localhost", port: this.ports[id - 1]! },
      { limitMs: 30_000, signal: testTimeout() },
    );
  }

  /** Waits until these servers serve, and returns their distinct versions. */
  async versions(...ids: number[]): Promise<string> {
    const states = await Promise.all(
      ids.map((id) => until(() => this.state(id), (state) => state.kind === "serving", SLOWLY)),
    );
    return [...new Set(states.map(({ version }) => version))].join();
  }

  async pid(id: number): Promise<number> {
    return (await this.home.instances("zookeeper")).find(({ name }) => name === `${id}`)!.pid;
  }

  async session<T>(act: (zk: ZooKeeper) => Promise<T>): Promise<T> {
    const signal = testTimeout();
    await using zk = await connect(this.quorum, { signal, sessionTimeoutMs: 40_000 });
    return await retryOnConnectionLoss(() => act(zk), { signal });
  }

  async get(path: string): Promise<string> {
    return await (await fetch(`http://localhost:${this.webPort}${path}`, { signal: testTimeout() }))
      .text();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.home[Symbol.asyncDispose]();
  }
}

fullTest("a new ensemble keeps a write if a server crashes while it catches up", async () => {
  await using servers = await Servers.create(3);
  await servers.control("start", 1, 2, 3);
  assert.equal(
    await servers.versions(1, 2, 3),
    (await findShippedJars(servers.home.home))!.version,
  );
  const states = await Promise.all([1, 2, 3].map((id) => servers.state(id)));
  const leader = states.findIndex((state) => modeOf({ state }) === "leader") + 1;
  const [behind, other] = [1, 2, 3].filter((id) => id !== leader) as [number, number];
  await servers.session((zk) => zk.createPath("/old"));
  await crash(await servers.pid(behind));
  await servers.session((zk) => zk.createPath("/new"));
  await crash(await servers.pid(other));
  await until(() => servers.state(leader), ({ kind }) => kind === "not-serving", SLOWLY);

  // Older versions store the new epoch before the writes, and win the next election without them.
  const readEpoch = () =>
    Deno.readTextFile(servers.home.path(`data/${behind}/version-2/currentEpoch`));
  const [epoch, leaderPid] = [await readEpoch(), await servers.pid(leader)];
  Deno.kill(leaderPid, "SIGSTOP");
  await servers.control("start", behind);
  const victims = [await servers.pid(behind), leaderPid];
  Deno.kill(leaderPid, "SIGCONT");
  await until(readEpoch, (now) => now !== epoch, { intervalMs: 1 });
  await Promise.all(victims.map(crash));
  await servers.control("start", behind, other);
  await servers.versions(behind, other);
  assert.ok(await servers.session((zk) => zk.exists("/new")));
});

fullTest("the shipped server takes a password, outlives JAVA_HOME, and is watched", async () => {
  await using servers = await Servers.create(1, {
    conf: "masterd.zookeeper.sasl.jaas-file: client.jaas\n",
    zooCfg: lines(
      "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      "java.security.auth.login.config=server.jaas",
    ),
  });
  const { home } = servers;
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  await Deno.writeTextFile(home.path("server.jaas"), `Server { ${module} user_bob="test"; };`, {
    mode: 0o600,
  });
  await Deno.writeTextFile(
    home.path("client.jaas"),
    `Client { ${module} username="bob" password="test"; };`,
    { mode: 0o600 },
  );
  servers.environment.JAVA_HOME = home.path("removed-by-an-update");
  servers.environment.PATH = `${findJava().replace(/\/java$/, "")}:${Deno.env.get("PATH")}`;
  assert.match(
    await servers.masterd("check-config"),
    /^# ZooKeeper server 1: .*shipped with masterd$/m,
  );
  await servers.control("start", 1);
  await servers.masterd("start-cluster --wait=110");
  assert.doesNotMatch(
    await servers.masterd("doctor", "any"),
    /would not start again|cannot test/,
  );

  await Deno.remove(home.path("server.jaas"));
  assert.match(
    await servers.masterd("doctor", 1),
    /would not start again: server 1: Cannot read \S+server\.jaas/,
  );
  await until(
    () => servers.get("/metrics"),
    (text) => text.includes("zookeeper-would-not-start"),
    SLOWLY,
  );
});

Deno.test("an ensemble with TLS keeps Debian's version until migrate-zookeeper finds the change safe", async (test) => {
  await using servers = await Servers.create(3, {
    zooCfg: lines(
      "sslQuorum=true",
      "ssl.quorum.keyStore.location=store.pem",
      "ssl.quorum.trustStore.location=server.pem",
    ),
  });
  const { home } = servers;
  const { certFile, keyFile } = await createCertificate(home.path("server"));
  await Deno.writeTextFile(
    home.path("store.pem"),
    await Deno.readTextFile(keyFile) + await Deno.readTextFile(certFile),
    { mode: 0o600 },
  );
  servers.environment.ZOOKEEPER_HOME = DEBIAN_HOME;
  await servers.control("start", 1, 2, 3);
  const old = await servers.versions(1, 2, 3);
  assert.match(
    await servers.masterd("migrate-zookeeper", 1),
    /ZOOKEEPER_HOME=\S+ selects its ZooKeeper/,
  );
  delete servers.environment.ZOOKEEPER_HOME;
  for (const verb of ["stop", "start"] as const) await servers.control(verb, 1);
  assert.equal(await servers.versions(1, 2, 3), old);

  await servers.masterd("start-cluster --wait=110");
  const views = ["status --wait=110", "status --json", "doctor", "doctor --json", "check-config"];
  for (const view of firstOrAll(1, views)) {
    await until(
      () => servers.masterd(view, "any"),
      (text) => /can lose state.*masterd migrate-zookeeper/.test(text),
    );
  }
  await until(
    () => servers.get("/api/v1/cluster"),
    (text) => text.includes("migrate-zookeeper"),
    SLOWLY,
  );
  await until(
    () => servers.get("/metrics"),
    (text) => text.includes(`version="${old}"} 1`),
    SLOWLY,
  );

  await fullStep(test, "a failed trial start changes no server", async () => {
    const before = await home.instances("zookeeper");
    const zooCfg = await Deno.readTextFile(home.path("conf/zoo.cfg"));
    await home.configure({ "zoo.cfg": `${zooCfg}serverCnxnFactory=org.example.Missing\n` });
    assert.match(
      await servers.masterd("migrate-zookeeper", 1),
      /trial start .* has failed: .*org\.example\.Missing/,
    );
    await home.configure({ "zoo.cfg": zooCfg });
    assert.deepEqual(await home.instances("zookeeper"), before);
  });

  await servers.session((zk) => zk.createPath("/kept"));
  assert.match(await servers.masterd("migrate-zookeeper --local"), /Switched: 3 servers/);
  assert.equal(await servers.versions(1, 2, 3), (await findShippedJars(home.home))!.version);
  assert.ok(await servers.session((zk) => zk.exists("/kept")));
  assert.doesNotMatch(await servers.masterd("status --wait=110"), /can lose state/);
});
