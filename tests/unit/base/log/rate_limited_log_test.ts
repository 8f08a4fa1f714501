import assert from "node:assert/strict";
import { createLogger } from "../../../../src/base/log/logger.ts";
import { RateLimitedLog } from "../../../../src/base/log/rate_limited_log.ts";

Deno.test("RateLimitedLog limits the number of lines, and reports how many it suppressed", () => {
  const lines: string[] = [];
  let nowMs = 0;
  const logger = createLogger("test", { write: (line) => lines.push(line) });
  const log = new RateLimitedLog(logger, () => nowMs);
  for (let count = 0; count < 50; count++) log.warn("closing a connection", { reason: "x" });
  assert.equal(lines.length, 20);
  nowMs = 10_000;
  log.warn("closing a connection", { reason: "y" });
  assert.match(lines[20]!, /similar lines suppressed lines=30\n$/);
  assert.match(lines[21]!, /reason=y\n$/);
});

Deno.test("RateLimitedLog truncates long text", () => {
  const lines: string[] = [];
  const logger = createLogger("test", { write: (line) => lines.push(line) });
  new RateLimitedLog(logger).warn("closing a connection", { reason: "x".repeat(100_000) });
  assert.ok(lines[0]!.length < 400);
});
