/**
 * A starting master answers questions for promises between its steps. It runs in this process, so that the test can
 * hold its thread at a step: an answer that arrives then was sent before, however busy the machine is.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { loadHighAvailability } from "../../../src/coordination/open.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { Signer } from "../../../src/election/failsafe/messages.ts";
import { FAILSAFE_PATH } from "../../../src/master/failsafe_calls.ts";
import { runMaster } from "../../../src/master/master.ts";
import { sourceIn } from "../../support/conf_dir.ts";
import { clusterConf } from "../../support/daemons/masterd_home.ts";
import { secretOf } from "../../support/daemons/tokens.ts";
import { freePorts } from "../../support/ports.ts";
import { TestDirectory } from "../../support/test_directory.ts";

const SECRET = secretOf("cluster");
/** A step on a slow host. */
const STEP_MS = 200;
const LIMIT_MS = 30_000;
const ASK = `exec 3<>"/dev/tcp/127.0.0.1/$1" && printf %s "$2" >&3 && : >"$3.sent" &&
  read -r _ status _ <&3 && : >"$3.$status"`;

type Step = "port bound" | "routes open" | "services open" | "running";

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function blockUntilExists(path: string): boolean {
  for (let waitedMs = 0; waitedMs < LIMIT_MS && !existsSync(path); waitedMs += 10) block(10);
  return existsSync(path);
}

function question(port: number): string {
  const peers = { secrets: () => [SECRET] };
  const signer = new Signer(
    { participant: `127.0.0.1:${port}`, memberId: "unknown" },
    { cluster: "/flink/cluster_one", peers },
  );
  const terms = { leader: "other:8081", epoch: 7n, serial: 1, promiseMs: 600_000 };
  const body = JSON.stringify(signer.request(terms));
  return `POST ${FAILSAFE_PATH} HTTP/1.1\r\nhost: master\r\ncontent-type: application/json\r\n` +
    `content-length: ${body.length}\r\n\r\n${body}`;
}

/** Starts a master without ZooKeeper, and stops it when it runs. */
async function start(
  home: TestDirectory,
  { ports: [port, unused], onStep }: { ports: number[]; onStep: (step: Step) => void },
): Promise<void> {
  const more = `masterd.token-file: ${home.path("conf/tokens")}\n`;
  await Deno.mkdir(home.path("conf"));
  await Deno.writeTextFile(home.path("conf/tokens"), SECRET, { mode: 0o600 });
  await Deno.writeTextFile(
    home.path("conf/flink-conf.yaml"),
    clusterConf(`127.0.0.1:${unused}`, "30 s", `${more}rest.bind-address: 127.0.0.1\n`),
  );
  const stop = new AbortController();
  const write = (line: string): void => {
    if (line.includes("RPC server")) onStep("port bound");
    if (line.includes("master bound")) onStep("routes open");
  };
  await runMaster({
    configuration: (await loadConfiguration(sourceIn(home.path("conf")))).configuration,
    addresses: [{ host: "127.0.0.1", webuiPort: port! }],
    sessionFile: home.path("session"),
    logger: createLogger("test", { level: "info", write }),
    async loadServices(configuration) {
      const open = await loadHighAvailability(configuration);
      return (options) => open(options).finally(() => onStep("services open"));
    },
    ready: () => Promise.resolve().then(() => onStep("running")).then(() => stop.abort()),
  }, stop.signal);
}

async function isPromisedBetween(first: Step, second: Step): Promise<boolean> {
  await using home = await TestDirectory.create();
  const [ports, mark] = [freePorts(2), home.path("question")];
  await using stack = new AsyncDisposableStack();
  let isPromised = false;
  const onStep = (step: Step): void => {
    if (step === second) isPromised = blockUntilExists(`${mark}.200`);
    if (step !== first) return;
    const args = ["-c", ASK, "ask", `${ports[0]}`, question(ports[0]!), mark];
    stack.use(new Deno.Command("bash", { args }).spawn());
    assert.ok(blockUntilExists(`${mark}.sent`));
    block(STEP_MS);
  };
  await start(home, { ports, onStep });
  return isPromised;
}

Deno.test("a starting master gives a promise before it has loaded its other routes", async () => {
  assert.ok(await isPromisedBetween("port bound", "routes open"));
});

Deno.test("a starting master gives a promise while it opens its components", async () => {
  assert.ok(await isPromisedBetween("services open", "running"));
});
