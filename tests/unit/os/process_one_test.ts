import assert from "node:assert/strict";
import { warnOfProcessOne } from "../../../src/os/process_one.ts";
import { createLogger } from "../../../src/base/log/logger.ts";

Deno.test("warnOfProcessOne() warns only the first process of a container", () => {
  const lines: string[] = [];
  const logger = createLogger("jobmanager", { write: (line) => void lines.push(line) });
  warnOfProcessOne(logger, 2);
  assert.deepEqual(lines, []);
  warnOfProcessOne(logger, 1);
  assert.match(lines.join(""), /WARN .* zombies, .* docker run --init/);
});
