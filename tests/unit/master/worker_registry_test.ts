import assert from "node:assert/strict";
import { WorkerRegistry, type WorkerRegistryOptions } from "../../../src/master/worker_registry.ts";
import { recordedLog } from "../../support/recorded_log.ts";

function setUp(options: Partial<WorkerRegistryOptions> = {}) {
  const clock = { ms: 1000 };
  const log = recordedLog();
  const registry = new WorkerRegistry({
    heartbeatIntervalMs: 10,
    heartbeatTimeoutMs: 50,
    logger: log.logger,
    now: () => clock.ms,
    ...options,
  });
  const lost = new AbortController();
  registry.open({ leaderSessionId: "s-1", lost: lost.signal, deadline: () => Infinity });
  return { registry, clock, lost, log };
}

function worker(workerId = "w-1", leaderSessionId = "s-1") {
  return { workerId, host: "localhost", pid: 7, leaderSessionId };
}

Deno.test("register() returns the heartbeat interval and lists the worker", () => {
  const { registry, clock } = setUp();
  assert.deepEqual(registry.register(worker()), { kind: "registered", heartbeatIntervalMs: 10 });
  clock.ms += 5;
  const listed = { workerId: "w-1", host: "localhost", pid: 7, millisecondsSinceHeartbeat: 5 };
  assert.deepEqual(registry.list(), [listed]);
  registry.register({ ...worker(), address: "10.0.0.1" });
  assert.equal(registry.list()[0]?.address, "10.0.0.1");
});

Deno.test("register() can be called again by the same worker", () => {
  const { registry, log } = setUp();
  registry.register(worker());
  registry.register(worker());
  assert.equal(registry.list().length, 1);
  assert.equal(log.lines.length, 1);
});

Deno.test("register() rejects any token except that of the current leadership", () => {
  const { registry } = setUp();
  const answer = registry.register(worker("w-1", "s-0"));
  assert.equal(answer.kind, "refused");
  assert.equal(answer.kind === "refused" && answer.leaderSessionId, "s-1");
  assert.deepEqual(registry.list(), []);
});

Deno.test("register() rejects all workers once leadership is lost, closed or not", () => {
  const { registry, lost } = setUp();
  registry.register(worker());
  lost.abort();
  assert.equal(registry.heartbeat("w-1", "s-1").kind, "refused");
  registry.close();
  assert.equal(registry.register(worker()).kind, "refused");
});

Deno.test("register() limits the number of workers", () => {
  const { registry } = setUp({ maxWorkers: 1 });
  assert.equal(registry.register(worker("w-1")).kind, "registered");
  assert.deepEqual(registry.register(worker("w-2")), { kind: "full", limit: 1 });
  assert.equal(registry.register(worker("w-1")).kind, "registered");
});

Deno.test("register() counts the workers that it rejects until they stop trying or are accepted", () => {
  const { registry, clock, log } = setUp({ maxWorkers: 1 });
  registry.register(worker("w-1"));
  for (const id of ["w-2", "w-3", "w-2"]) registry.register(worker(id));
  assert.equal(registry.rejectedCount, 2);
  assert.match(log.lines.join(), /worker rejected: this leader accepts no more limit=1/);
  registry.unregister("w-1", "s-1");
  registry.register(worker("w-2"));
  assert.equal(registry.rejectedCount, 1);
  clock.ms += 51;
  assert.equal(registry.rejectedCount, 0);
});

Deno.test("register() accepts a worker in place of a silent one", () => {
  const { registry, clock } = setUp({ maxWorkers: 1 });
  registry.register(worker("w-1"));
  clock.ms += 51;
  assert.equal(registry.register(worker("w-2")).kind, "registered");
});

Deno.test("open() removes the workers of the previous leadership", () => {
  const { registry } = setUp();
  registry.register(worker());
  registry.open({
    leaderSessionId: "s-2",
    lost: new AbortController().signal,
    deadline: () => Infinity,
  });
  assert.deepEqual(registry.list(), []);
  assert.equal(registry.heartbeat("w-1", "s-2").kind, "unknown");
});

Deno.test("heartbeat() keeps a worker for one more timeout", () => {
  const { registry, clock, log } = setUp();
  registry.register(worker());
  clock.ms += 50;
  assert.equal(registry.heartbeat("w-1", "s-1").kind, "alive");
  clock.ms += 50;
  assert.equal(registry.list().length, 1);
  clock.ms += 1;
  assert.deepEqual(registry.list(), []);
  assert.equal(registry.heartbeat("w-1", "s-1").kind, "unknown");
  assert.match(log.lines.at(-1)!, /worker lost: no heartbeat workerId=w-1/);
});

Deno.test("unregister() removes a worker once", () => {
  const { registry } = setUp();
  registry.register(worker());
  assert.equal(registry.unregister("w-1", "s-0").kind, "refused");
  assert.equal(registry.unregister("w-1", "s-1").kind, "alive");
  assert.equal(registry.unregister("w-1", "s-1").kind, "unknown");
});

Deno.test("watch() removes silent workers without a request", async () => {
  const { registry, clock, log } = setUp({ heartbeatIntervalMs: 1 });
  registry.register(worker());
  const stop = new AbortController();
  const watching = registry.watch(stop.signal);
  clock.ms += 51;
  await log.line(/worker lost/);
  stop.abort();
  await assert.rejects(watching, { name: "AbortError" });
});

Deno.test("without tokens, an address that has filled the list makes room for other workers", () => {
  const { registry } = setUp({ isAnonymous: true, maxWorkers: 100 });
  const register = (id: string, address: string) =>
    registry.register({ ...worker(id), address }).kind;
  for (let index = 0; index < 100; index++) register(`fake-${index}`, "192.0.2.1");
  assert.equal(register("real", "192.0.2.2"), "registered");
  assert.equal(register("fake-100", "192.0.2.1"), "full");
  assert.equal(registry.heartbeat("real", "s-1").kind, "alive");
  assert.equal(registry.size, 100);
});

Deno.test("without tokens, another host can neither replace nor remove a worker", () => {
  const { registry } = setUp({ isAnonymous: true });
  registry.register({ ...worker(), address: "192.0.2.1" });
  registry.register({ ...worker(), host: "fake", address: "192.0.2.2" });
  assert.equal(registry.unregister("w-1", "s-1", "192.0.2.2").kind, "unknown");
  assert.equal(registry.list()[0]?.host, "localhost");
  assert.equal(registry.unregister("w-1", "s-1", "192.0.2.1").kind, "alive");
});
