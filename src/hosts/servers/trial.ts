/**
 * Runs a whole Apache ZooKeeper beside a running server, to find out whether its next start would work.
 * @module
 */
import { join } from "node:path";
import { poll } from "../../base/async/delay.ts";
import { StartError } from "../../base/start_error.ts";
import { formatJavaProperty } from "../../config/zoo_cfg/java_properties.ts";
import type { ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import { stateOf } from "../../diagnosis/ensemble/server_state.ts";
import type { ApacheCopy } from "../../zookeeper_daemon/apache_choice.ts";
import type { NextStart } from "../../zookeeper_daemon/next_start.ts";
import { serverCommand } from "../daemons/apache_zookeeper.ts";
import { sharingJava } from "./java_trial.ts";
import { TRIAL_TIMEOUT_MS } from "./start_report.ts";

const PORT_ATTEMPTS = 3;
const LOOPBACK = "127.0.0.1";
/** Settings that lead to the real ensemble or its data. */
const OF_ENSEMBLE =
  /^(?:server\.|group|weight|peerType|dataLogDir|oraclePath|observerMasterPort|reconfigEnabled|quorumListenOnAllIPs)/;

/** Starts a server with the settings of zoo.cfg, but alone, without data and on other ports. Returns its version. */
export async function tryServer(
  apache: ApacheCopy,
  start: NextStart,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (let attempt = 1;; attempt++) {
    try {
      return await tryOnFreePorts(apache, start, signal);
    } catch (error) {
      // While Java starts, the kernel may give one of those ports to another program.
      const isPortTaken = error instanceof StartError && error.message.includes("BindException");
      if (!isPortTaken || attempt === PORT_ATTEMPTS) throw error;
    }
  }
}

async function tryOnFreePorts(
  apache: ApacheCopy,
  start: NextStart,
  signal: AbortSignal,
): Promise<string | undefined> {
  await using stack = new AsyncDisposableStack();
  const dataDir = await Deno.makeTempDir({ prefix: "masterd-trial-" });
  stack.defer(() => Deno.remove(dataDir, { recursive: true }));
  const ports = freePorts(5);
  const configFile = join(dataDir, "zoo.cfg");
  await Deno.writeTextFile(join(dataDir, "myid"), "1\n");
  await Deno.writeTextFile(configFile, trialConfig(start.zooCfg, { dataDir, ports }));
  // `timeout` also ends the server if this process is killed.
  // deno-lint-ignore masterd/run-tool -- the server is queried while it runs
  const child = new Deno.Command("timeout", {
    args: [
      "--kill-after=5",
      `${TRIAL_TIMEOUT_MS / 1000}`,
      ...await serverCommand(apache, {
        ...start,
        java: await sharingJava(apache, start),
        configFile,
      }),
    ],
    cwd: start.homeDir,
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  let hasExited = false;
  const ending = child.output().finally(() => hasExited = true);
  const state = await poll(
    () => stateOf({ host: LOOPBACK, port: ports[0]! }, { limitMs: 3000, signal }),
    ({ kind }) => kind === "serving" || hasExited,
    { timeoutMs: TRIAL_TIMEOUT_MS, intervalMs: 100, signal },
  ).finally(() => child[Symbol.asyncDispose]());
  const { stdout, stderr } = await ending;
  if (state.kind === "serving") return state.version;
  const log = await new Blob([stdout, stderr]).text();
  const cause = log.match(/^(?:Caused by: |Error|Exception|[\w.$]+(?:Exception|Error)).*/gm)?.at(
    -1,
  );
  throw new StartError(
    `A trial start with ${start.zooCfg.file} has failed: ${cause ?? "the server did not answer"}`,
  );
}

/** It is an ensemble of one, so that the settings for TLS and logins between servers are loaded, too. */
export function trialConfig(
  { settings, secureClient }: ZooCfg,
  { dataDir, ports: [client, secure, quorum, election, metrics] }: {
    dataDir: string;
    ports: readonly number[];
  },
): string {
  return Object.entries({
    initLimit: 10,
    syncLimit: 5,
    ...Object.fromEntries([...settings].filter(([key]) => !OF_ENSEMBLE.test(key))),
    dataDir,
    clientPort: client,
    clientPortAddress: LOOPBACK,
    ...secureClient && { secureClientPort: secure, secureClientPortAddress: LOOPBACK },
    "server.1": `${LOOPBACK}:${quorum}:${election}`,
    standaloneEnabled: false,
    "admin.enableServer": false,
    "metricsProvider.httpHost": LOOPBACK,
    "metricsProvider.httpPort": metrics,
    "4lw.commands.whitelist": "srvr",
  }).map(([key, value]) => `${formatJavaProperty(key, `${value}`)}\n`).join("");
}

function freePorts(count: number): number[] {
  using stack = new DisposableStack();
  return Array.from(
    { length: count },
    () => stack.use(Deno.listen({ hostname: LOOPBACK, port: 0 })).addr.port,
  );
}
