import assert from "node:assert/strict";
import type { NodeStatus } from "../../../src/api/status.ts";
import { rankOf } from "../../../src/election/latch_order.ts";
import { connect } from "../../../src/zookeeper/mod.ts";
import { EmbeddedServer } from "../embedded_server.ts";
import { freePorts } from "../ports.ts";
import type { TestProcess } from "../process.ts";
import { TcpProxy } from "../tcp_proxy.ts";
import { testTimeout } from "../test_timeout.ts";
import { until } from "../until.ts";
import { childrenWithArgument } from "../process_tree.ts";
import { LONG_SESSION_MS, LONG_TICK_MS } from "./local_cluster.ts";
import { MasterdHome } from "./masterd_home.ts";

/** For a test that waits for the end of a session or a lease. */
export const EXPIRING = { sessionTimeout: "8 s" };

/** A master with its own installation, and its own link to ZooKeeper. */
export class TestMaster {
  process!: TestProcess;

  constructor(readonly home: MasterdHome, readonly link: TcpProxy, readonly port: number) {}

  /** Appends lines to what `init` has written. */
  async configure(lines: string): Promise<void> {
    const path = `${this.home.homeDir}/conf/flink-conf.yaml`;
    await Deno.writeTextFile(path, `${lines}\n`, { append: true });
  }

  start(prefix: readonly string[] = [], ...options: string[]): void {
    const address = ["--host", "localhost", "--webui-port", String(this.port)];
    this.process = this.home.startBy(prefix, "jobmanager", ...address, ...options);
  }

  async status(): Promise<NodeStatus> {
    const url = `http://127.0.0.1:${this.port}/api/v1/status`;
    return await (await fetch(url, { signal: testTimeout() })).json();
  }

  /** Waits for the role, a session and a guard. */
  becomes(role: "leader" | "standby"): Promise<NodeStatus> {
    return until(
      () => this.status(),
      (status) =>
        status.role === role && status.connection.kind === "connected" && status.leader !== null &&
        status.command?.protection !== undefined,
    ).catch((cause) => {
      throw new Error(`Not ${role}:\n${this.process.text}`, { cause });
    });
  }

  async guardPid(): Promise<number> {
    return (await until(
      () => childrenWithArgument(this.process.pid, "guard"),
      (all) => all.length === 1,
    ))[
      0
    ]!;
  }

  says(text: string | RegExp): Promise<unknown> {
    return this.process.waitForLine(text);
  }

  /** The wall clock time of the last log line with this text. */
  timeOf(text: string): number {
    const line = this.process.lines.findLast((line) => line.text.includes(text))!.text;
    return new Date(line.slice(0, 23).replace(" ", "T").replace(",", ".")).getTime();
  }
}

/** Configures two masters with `masterd init`, and a directory that they share. Does not start them. */
export async function twoMasters({ sessionTimeout = `${LONG_SESSION_MS} ms` } = {}) {
  await using stack = new AsyncDisposableStack();
  const shared = stack.use(await MasterdHome.create({})).homeDir;
  const server = stack.use(
    await EmbeddedServer.start({ settings: { maxSessionTimeoutMs: 600_000 } }),
  );
  const tickMs = sessionTimeout === `${LONG_SESSION_MS} ms` ? LONG_TICK_MS : 500;
  const ports = freePorts(2);
  const masters: TestMaster[] = [];
  for (const port of ports) {
    const link = stack.use(TcpProxy.start({ target: server.address }));
    const home = stack.use(await MasterdHome.create({}));
    // `init` would take the empty list for an edit.
    await Deno.remove(`${home.homeDir}/conf/workers`);
    const { code, text } = await home.run(
      ...["init", ...ports.map((port) => `localhost:${port}`), "--skip-checks", "-z", "test"],
      ...["--zookeeper", link.address, "--storage-dir", "zookeeper:"],
      ...["-D", `high-availability.zookeeper.client.session-timeout=${sessionTimeout}`],
      // A cut link stands for a partition of the host, in which masters cannot reach each other either.
      ...["-D", "masterd.failsafe=false", "-D", `masterd.zookeeper.tick-time=${tickMs} ms`],
    );
    assert.equal(code, 0, text);
    await Deno.writeTextFile(`${home.homeDir}/conf/workers`, "");
    masters.push(new TestMaster(home, link, port));
  }
  const zk = stack.use(await connect(server.address, { signal: testTimeout() }));
  const bothQueued = (minRank = -Infinity) =>
    until(
      () => zk.getChildren("/flink/test/leader/latch"),
      ({ children }) => children.length === 2 && children.every((name) => rankOf(name) >= minRank),
    );
  return Object.assign(stack.move(), {
    shared,
    zk,
    bothQueued,
    masters: masters as [TestMaster, TestMaster],
  });
}
