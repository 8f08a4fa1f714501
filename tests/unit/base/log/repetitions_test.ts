import assert from "node:assert/strict";
import { createLogger } from "../../../../src/base/log/logger.ts";
import { limitRepetitions } from "../../../../src/base/log/repetitions.ts";

Deno.test("limitRepetitions() omits and counts repeated events only while it is limited", () => {
  const lines: string[] = [];
  let isLimited = true;
  const write = (line: string) => lines.push(line.split(" - ")[1]!.trim());
  const logger = limitRepetitions(createLogger("master", { write }), () => isLimited);
  for (let turn = 0; turn < 100; turn++) logger.named("command").warn("failed", { turn });
  logger.info("new");
  isLimited = false;
  logger.warn("failed");
  logger.warn("failed");
  assert.deepEqual(lines, ["failed turn=0", "new", "failed omitted=99", "failed"]);
});
