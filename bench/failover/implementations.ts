import { success } from "../../tests/support/hosts/namespaces.ts";
import { CuratorCandidate } from "../../tests/interop/curator_candidate.ts";
import { freePort } from "../../tests/support/ports.ts";
import { TestProcess } from "../../tests/support/process.ts";
import { until } from "../../tests/support/until.ts";
import type { Candidate, Implementation } from "./candidate.ts";

const PYTHON = "/usr/bin/python3";
/** Shorter than the limit of `within`, whose error has no details. */
const READY_LIMIT_MS = 50_000;

export interface ElectionOptions {
  address: string;
  sessionTimeoutMs: number;
  tickTimeMs: number;
}

export interface MasterCandidate extends Candidate {
  /** Returns when it first printed this text. */
  printed(text: string): Promise<number>;
  /** Runs `masterd switchover`; returns when that has exited. */
  switchOver(): Promise<number>;
  stop(): Promise<unknown>;
}

export type MasterElection = Implementation<MasterCandidate>;

/**
 * masterd with a command that only the leader runs. A candidate counts as elected when its command
 * runs and connects to this process.
 */
export async function masterdElection(
  binary: string,
  options: ElectionOptions & { name: string },
): Promise<MasterElection> {
  const home = await Deno.makeTempDir({ prefix: "masterd_bench_" });
  const running: TestProcess[] = [];
  return {
    name: options.name,
    async startCandidate(round) {
      const directory = `${home}/${round}`;
      const webuiPort = freePort();
      const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
      await writeConfiguration(directory, {
        ...options,
        webuiPort,
        reportPort: listener.addr.port,
      });
      const elected = listener.accept().then((connection) => {
        const atMs = performance.now();
        connection.close();
        listener.close();
        return atMs;
      });
      elected.catch(() => {});
      const master = TestProcess.start(binary, {
        args: ["jobmanager", "--configDir", `${directory}/conf`],
        env: { MASTERD_HOME: directory },
      });
      running.push(master);
      return {
        elected,
        joined: untilReady(master, webuiPort),
        crash: () => crash(master),
        printed: async (text) => (await master.waitForLine((line) => line.includes(text))).atMs,
        async switchOver() {
          await success([binary, "switchover", "--configDir", `${directory}/conf`]);
          return performance.now();
        },
        stop: () => master.stop(),
      };
    },
    async [Symbol.asyncDispose]() {
      for (const master of running) await master.kill();
      await Deno.remove(home, { recursive: true });
    },
  };
}

export function kazooElection({ address, sessionTimeoutMs }: ElectionOptions): Implementation {
  const script = new URL("./kazoo_candidate.py", import.meta.url).pathname;
  const args = [script, address, "/bench/kazoo", String(sessionTimeoutMs / 1000)];
  const running: TestProcess[] = [];
  return {
    name: "Kazoo Election",
    startCandidate() {
      const python = TestProcess.start(PYTHON, { args });
      running.push(python);
      const printed = (word: string) =>
        python.waitForLine((line) => line === word, { limitMs: 120_000 });
      const elected = printed("LEADER").then(({ atMs }) => atMs);
      elected.catch(() => {});
      const joined = printed("READY").then(() => {});
      return Promise.resolve<Candidate>({ elected, joined, crash: () => crash(python) });
    },
    async [Symbol.asyncDispose]() {
      for (const python of running) await python.kill();
    },
  };
}

/** Curator's LeaderLatch, with its default policy for lost connections. */
export function curatorElection({ address, sessionTimeoutMs }: ElectionOptions): Implementation {
  const running: CuratorCandidate[] = [];
  return {
    name: "Curator LeaderLatch",
    async startCandidate(round) {
      const elected = Promise.withResolvers<number>();
      const curator = await CuratorCandidate.start({
        address,
        sessionTimeoutMs,
        latchPath: "/bench/curator",
        id: String(round),
        onLeader: elected.resolve,
        onNotLeader: () => {},
      });
      running.push(curator);
      return {
        elected: elected.promise,
        joined: curator.join(),
        async crash() {
          const atMs = performance.now();
          await curator.kill();
          return atMs;
        },
      };
    },
    async [Symbol.asyncDispose]() {
      for (const curator of running) await curator.kill();
    },
  };
}

async function crash(process: TestProcess): Promise<number> {
  const atMs = performance.now();
  await process.kill();
  return atMs;
}

async function untilReady(master: TestProcess, webuiPort: number): Promise<void> {
  const url = `http://127.0.0.1:${webuiPort}/ready`;
  try {
    await until(async () => await (await fetch(url)).json(), ({ ready }) => ready, {
      limitMs: READY_LIMIT_MS,
    });
  } catch (cause) {
    throw new Error(`${url} did not report a ready master; its output:\n${master.text}`, { cause });
  }
}

async function writeConfiguration(
  directory: string,
  options: ElectionOptions & { name: string; webuiPort: number; reportPort: number },
): Promise<void> {
  const { name, address, sessionTimeoutMs, tickTimeMs, webuiPort, reportPort } = options;
  const command = ["bash", "-c", `exec 3<>/dev/tcp/127.0.0.1/${reportPort}; exec sleep infinity`];
  await Deno.mkdir(`${directory}/conf`, { recursive: true });
  await Deno.writeTextFile(`${directory}/conf/masters`, `localhost:${webuiPort}\n`);
  await Deno.writeTextFile(
    `${directory}/conf/flink-conf.yaml`,
    [
      "high-availability: zookeeper",
      `high-availability.zookeeper.quorum: ${address}`,
      "high-availability.zookeeper.path.root: /bench",
      `high-availability.cluster-id: /${name.replaceAll(" ", "_")}`,
      `high-availability.storageDir: ${directory}/state`,
      `high-availability.zookeeper.client.session-timeout: ${sessionTimeoutMs} ms`,
      `masterd.zookeeper.tick-time: ${tickTimeMs} ms`,
      `masterd.jobmanager.command: ${JSON.stringify(command)}`,
      "",
    ].join("\n"),
  );
}
