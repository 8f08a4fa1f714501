import assert from "node:assert/strict";
import { SILENT_LOGGER } from "../../../../src/base/log/logger.ts";
import { HostCheck } from "../../../../src/supervisor/health/host_check.ts";

const SETTINGS = {
  target: { kind: "tcp", host: "gateway", port: 1 },
  intervalMs: 1,
  timeoutMs: 7000,
  failures: 1,
  successes: 2,
} as const;

Deno.test("a host check has its own timeout, and needs its successes in a row, except at the start", async () => {
  const results = [true, false, true, false, true, true];
  const done = new AbortController();
  const kinds: unknown[] = [];
  const check: HostCheck = new HostCheck({
    settings: () => SETTINGS,
    probe(_, { timeoutMs }) {
      kinds.push(check.status.value?.kind);
      if (results.length === 0) done.abort();
      const passes = results.shift() && timeoutMs === SETTINGS.timeoutMs;
      return passes ? Promise.resolve() : Promise.reject(new Error("refused"));
    },
    logger: SILENT_LOGGER,
  });
  await assert.rejects(check.run(done.signal));
  assert.deepEqual(kinds.slice(1), ["passing", ...Array(4).fill("failing"), "recovering"]);
});
