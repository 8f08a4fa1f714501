import assert from "node:assert/strict";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import { limitUnregistered, type RegistrationState } from "../../../src/worker/registration.ts";
import { runWorker } from "../../../src/worker/worker.ts";
import { WorkerRegistry } from "../../../src/master/worker_registry.ts";
import { answerBy } from "../../../src/net/http/server/router.ts";
import { workerRoutes } from "../../../src/api/worker_calls.ts";
import { loadConfiguration } from "../../../src/config/read_configuration.ts";
import { LiveConfiguration, type Reloads } from "../../../src/reload/live_configuration.ts";
import { clusterConf } from "../../support/daemons/masterd_home.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { FakeServices } from "../../support/fakes/services.ts";
import { testConfiguration } from "../../support/examples/configuration.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { localServer } from "../../support/http/local_server.ts";
import { removeDirectory } from "../../support/remove_directory.ts";

/** The worker API of a leader: a registry and its routes. */
function startLeader(leaderSessionId: string, heartbeatIntervalMs = 5) {
  const registry = new WorkerRegistry({
    heartbeatIntervalMs,
    heartbeatTimeoutMs: 1000 * heartbeatIntervalMs,
    logger: recordedLog().logger,
  });
  const lost = new AbortController().signal;
  const forgetWorkers = () => registry.open({ leaderSessionId, lost, deadline: () => Infinity });
  forgetWorkers();
  const calls = new LatestValue<string[]>([]);
  const answer = answerBy(workerRoutes(registry));
  const server = localServer({
    answer: async (request) => {
      const response = await answer(request);
      calls.set([...calls.value, `${request.method} ${response.status}`]);
      return response;
    },
  });
  return {
    registry,
    forgetWorkers,
    information: {
      leaderSessionId,
      address: `http://localhost:${server.port}`,
      details: {
        host: "127.0.0.1",
        webuiPort: 1,
        rpcPort: server.port,
        epoch: 7n,
        version: "0.0.0",
      },
    },
    /** Waits until `count` requests got this response. */
    answered: (call: string, count = 1) =>
      calls.until((seen) => seen.filter((one) => one === call).length >= count, {
        signal: new AbortController().signal,
      }),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

function startWorker(changes: Parameters<typeof testConfiguration>[0] = {}, reloads?: Reloads) {
  const services = new FakeServices();
  const log = recordedLog();
  const stop = new AbortController();
  const running = runWorker({
    configuration: testConfiguration(changes),
    reloads,
    hostname: "host.example",
    logger: log.logger,
    openServices: () => Promise.resolve(services),
  }, stop.signal);
  return {
    services,
    log,
    running,
    async [Symbol.asyncDispose]() {
      stop.abort(new DOMException("stop", "AbortError"));
      await running;
    },
  };
}

Deno.test("runWorker() registers with the leader, sends heartbeats, and unregisters", async () => {
  await using leader = startLeader("s-1");
  const worker = startWorker();
  worker.services.leader.set(leader.information);
  await leader.answered("PUT 204", 3);
  assert.match(await worker.log.line(/registered with leader/), /address=http.* epoch=7/);
  assert.deepEqual(leader.registry.list().map(({ host, pid }) => ({ host, pid })), [
    { host: "host.example", pid: Deno.pid },
  ]);
  await worker[Symbol.asyncDispose]();
  await leader.answered("DELETE 204");
  assert.deepEqual(leader.registry.list(), []);
  assert.ok(worker.services.isDisposed);
});

Deno.test("runWorker() registers with the next leader without contacting the old one", async () => {
  await using first = startLeader("s-1");
  await using second = startLeader("s-2");
  await using worker = startWorker();
  worker.services.leader.set(first.information);
  await first.answered("PUT 204");
  worker.services.leader.set(undefined);
  worker.services.leader.set(second.information);
  await second.answered("PUT 204");
  assert.equal(first.registry.list().length, 1);
});

Deno.test("runWorker() reports a corrected configuration before its next heartbeat is due", async () => {
  const intervalMs = 2 * TEST_TIMEOUT_MS;
  await using stack = new AsyncDisposableStack();
  // The first heartbeat is due immediately, and the second one after the end of the test.
  const { setTimeout } = globalThis;
  const restore = () => void Object.assign(globalThis, { setTimeout });
  stack.defer(restore);
  Object.assign(globalThis, {
    setTimeout(act: () => void, ms?: number) {
      if (ms === intervalMs) restore();
      return setTimeout(act, ms === intervalMs ? 0 : ms);
    },
  });
  const homeDir = stack.adopt(
    await Deno.makeTempDir(),
    removeDirectory,
  );
  const source = { homeDir, confDir: homeDir, environment: {}, dynamicProperties: [] };
  const deploy = (key: string) =>
    Deno.writeTextFileSync(
      `${homeDir}/flink-conf.yaml`,
      clusterConf("localhost:2181", "8 s", `masterd.jobmanager.${key}: app\n`),
    );
  deploy("command");
  const live = await LiveConfiguration.open(await loadConfiguration(source), {
    role: "worker",
    source,
  });
  deploy("comand");
  await using leader = startLeader("s-1", intervalMs);
  await using worker = startWorker({ heartbeat: { intervalMs, timeoutMs: 2 * intervalMs } }, live);
  worker.services.leader.set(leader.information);
  const reported = () => leader.registry.list()[0]!.unapplied?.[0]?.needs;
  await until(reported, (needs) => needs === "spelling");
  deploy("command");
  await until(reported, (needs) => needs === undefined);
});

Deno.test("runWorker() stays registered while no leader is known", async () => {
  await using leader = startLeader("s-1");
  await using worker = startWorker();
  worker.services.leader.set(leader.information);
  await leader.answered("PUT 204");
  worker.services.leader.set(undefined);
  const calls = await leader.answered("PUT 204", 5);
  assert.deepEqual(calls.filter((call) => call !== "PUT 204"), ["POST 200"]);
});

Deno.test("runWorker() registers again when the leader has forgotten it", async () => {
  await using leader = startLeader("s-1");
  await using worker = startWorker();
  worker.services.leader.set(leader.information);
  await leader.answered("PUT 204");
  leader.forgetWorkers();
  await leader.answered("PUT 404");
  await leader.answered("POST 200", 2);
});

Deno.test("runWorker() retries after it was rejected", async () => {
  await using leader = startLeader("s-2");
  await using worker = startWorker();
  worker.services.leader.set({ ...leader.information, leaderSessionId: "s-1" });
  await leader.answered("POST 409", 2);
  assert.match(await worker.log.line(/registration refused/), /not that of the current/);
  worker.services.leader.set(leader.information);
  await leader.answered("PUT 204");
});

Deno.test("runWorker() retries after it could not connect", async () => {
  await using leader = startLeader("s-1");
  await using worker = startWorker();
  const { details } = leader.information;
  worker.services.leader.set({ ...leader.information, details: { ...details, rpcPort: 1 } });
  assert.match(await worker.log.line(/registration failed/), /refused/);
  worker.services.leader.set(leader.information);
  await leader.answered("PUT 204");
});

Deno.test("runWorker() waits for another leader if the leader is not masterd", async () => {
  await using leader = startLeader("s-1");
  await using worker = startWorker();
  worker.services.leader.set({ leaderSessionId: "s-0", address: "akka.tcp://flink@far:6123" });
  await worker.log.line(/not masterd.*akka/);
  worker.services.leader.set(leader.information);
  await leader.answered("PUT 204");
});

Deno.test("runWorker() abandons a silent leader after heartbeat.timeout", async () => {
  await using leader = startLeader("s-1");
  await using worker = startWorker({ heartbeat: { intervalMs: 5, timeoutMs: 30 } });
  worker.services.leader.set(leader.information);
  await leader.answered("PUT 204");
  await leader[Symbol.asyncDispose]();
  await worker.log.line(/heartbeat failed/);
  await worker.log.line(/leader lost: no answer to heartbeats/);
  await worker.log.line(/registration failed/);
});

Deno.test("limitUnregistered() waits for a leader until it is aborted if there is no timeout", async () => {
  const state = new LatestValue<RegistrationState>({ kind: "unregistered" });
  const stop = new AbortController();
  let hasEnded = false;
  const waiting = limitUnregistered(state, undefined, stop.signal).then(() => hasEnded = true);
  await limitUnregistered(state, 1, stop.signal).catch(() => {});
  assert.equal(hasEnded, false);
  stop.abort();
  await waiting;
});

Deno.test("runWorker() fails after taskmanager.registration.timeout without a leader", async () => {
  const worker = startWorker({ taskmanager: { registrationTimeoutMs: 5 } });
  await assert.rejects(worker.running, {
    name: "StartError",
    message: /none accepted this worker within 5 ms \(taskmanager\.registration\.timeout\)/,
  });
  assert.ok(worker.services.isDisposed);
});
