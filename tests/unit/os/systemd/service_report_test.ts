import assert from "node:assert/strict";
import {
  reportToServiceManager,
  type ServiceManager,
} from "../../../../src/os/systemd/service_manager.ts";
import { aborted } from "../../../../src/base/async/abortable.ts";
import { FakeServices } from "../../../support/fakes/services.ts";

Deno.test("reportToServiceManager() reports a daemon as ready only when it is connected", async () => {
  const services = new FakeServices();
  services.connection.set({ kind: "connecting" });
  const received: string[] = [];
  const ready = Promise.withResolvers<void>();
  const manager = {
    reportStatus: async (describe: () => string, signal: AbortSignal) => {
      received.push(describe());
      await aborted(signal);
    },
    watchdog: (signal: AbortSignal) => aborted(signal),
    backUpWatchdog: (signal: AbortSignal) => aborted(signal),
    ready: () => {
      received.push("ready");
      ready.resolve();
      return Promise.resolve();
    },
  } as unknown as ServiceManager;
  const stop = new AbortController();
  const describe = () => services.connection.value.kind;
  const reporting = reportToServiceManager(manager, { services, describe }, stop.signal);
  services.connection.set({ kind: "suspended", sessionId: "0x1" });
  assert.deepEqual(received, ["connecting"]);
  services.connection.set({
    kind: "connected",
    sessionId: "0x1",
    server: "localhost:2181",
    sessionTimeoutMs: 10_000,
  });
  await ready.promise;
  stop.abort();
  await reporting;
  assert.deepEqual(received, ["connecting", "ready"]);
});
