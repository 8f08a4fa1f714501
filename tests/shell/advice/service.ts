/**
 * The cluster of most rows: two masters and an embedded server on this host, set up by `init` and started by the scripts.
 * @module
 */
import assert from "node:assert/strict";
import { connect, type ZooKeeper } from "#zookeeper";
import type { NodeStatus } from "../../../src/api/status.ts";
import { electionLayout } from "../../../src/election/layout.ts";
import { sourceScript } from "../../support/hosts/installation.ts";
import { run } from "../../support/login_shell.ts";
import { freePorts } from "../../support/ports.ts";
import { signalProcess } from "../../support/process.ts";
import { isAlive } from "../../support/process_tree.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { Installation } from "../installation.ts";
import type { Site } from "./row.ts";

export const LAYOUT = electionLayout("/flink/advice");

/** Fails while the file `broken` or `broken-PORT` exists. */
const PROGRAM = `#!/bin/sh
cd "$(dirname "$0")"
[ ! -e broken ] && [ ! -e "broken-$MASTERD_WEBUI_PORT" ] || exit 1
trap : HUP
while :; do sleep 1000 & wait; done
`;

export class Service implements Site {
  readonly ports = freePorts(2) as [number, number];
  readonly serverPort: number = freePorts(1)[0]!;
  readonly home: string;
  /** What a row has opened to cause its finding. */
  held: AsyncDisposableStack = new AsyncDisposableStack();
  readonly #installation: Installation;

  private constructor(installation: Installation) {
    this.#installation = installation;
    this.home = installation.home;
  }

  static async open(): Promise<Service> {
    await using stack = new AsyncDisposableStack();
    const service = stack.use(new Service(await Installation.create()));
    const { home, ports, serverPort } = service;
    await Deno.writeTextFile(`${home}/masterd`, sourceScript());
    await Deno.writeTextFile(`${home}/program`, PROGRAM, { mode: 0o755 });
    await service.sh(`mv conf conf.example
      masterd init --skip-checks localhost:${ports[0]} localhost:${
        ports[1]
      } -z advice --no-workers \
        --zookeeper-port ${serverPort} --failover-time 20s --storage-dir ${home}/storage \
        --command '${home}/program ${home}/conf/program.conf' --ready 'exec:test ! -e ${home}/slow' \
        -D masterd.zookeeper.server=embedded
      touch conf/program.conf
      cp -r conf conf.original`);
    await service.sh("masterd start-cluster");
    stack.move();
    return service;
  }

  async type(line: string): Promise<{ code: number; text: string }> {
    const { home } = this;
    const environment = { MASTERD_HOME: home, PATH: `${home}:${Deno.env.get("PATH")}` };
    const { code, lines, errors } = await run("sh", ["-ec", line], {
      environment,
      directory: home,
    });
    return { code, text: [...lines, errors].join("\n") };
  }

  /** Like `type()`, but the lines must succeed. */
  async sh(lines: string): Promise<void> {
    const { code, text } = await this.type(lines);
    assert.equal(code, 0, `${lines}\n${text}`);
  }

  /** Changes a key in the file only. */
  set(key: string, value: string): Promise<void> {
    return this.sh(
      `sed -i '/^${key}:/d' conf/flink-conf.yaml; echo '${key}: ${value}' >>conf/flink-conf.yaml`,
    );
  }

  /** Restores the files that `init` wrote, and then runs these lines. */
  revert(lines = ""): Promise<void> {
    return this.sh(
      `cp conf.original/flink-conf.yaml conf.original/masters conf.original/workers conf\n${lines}`,
    );
  }

  async status(port: number): Promise<NodeStatus> {
    return await (await fetch(`http://localhost:${port}/api/v1/status`, { signal: testTimeout() }))
      .json();
  }

  async portOf(role: "leader" | "standby"): Promise<number> {
    const [first, second] = this.ports;
    return (await this.status(first)).role === role ? first : second;
  }

  /** Stops a master in an orderly way. */
  async stop(port: number): Promise<void> {
    const { pid } = (await this.status(port)).node;
    signalProcess(pid, "SIGTERM");
    await until(() => isAlive(pid), (alive) => !alive);
  }

  /** Kills a master with all that would close its session. */
  async crash(port: number): Promise<void> {
    const tree = async (pid: number): Promise<number[]> => {
      signalProcess(pid, "SIGSTOP");
      const { lines } = await run("pgrep", ["-P", `${pid}`]);
      return [...(await Promise.all(lines.map((child) => tree(Number(child))))).flat(), pid];
    };
    for (const pid of await tree((await this.status(port)).node.pid)) signalProcess(pid, "SIGKILL");
  }

  /** Opens a session that lasts until `release()`. */
  async connect(): Promise<ZooKeeper> {
    return this.held.use(await connect(`localhost:${this.serverPort}`, { signal: testTimeout() }));
  }

  async release(): Promise<void> {
    await this.held.disposeAsync();
    this.held = new AsyncDisposableStack();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
    await this.type("masterd stop-cluster");
    await this.#installation[Symbol.asyncDispose]();
  }
}
