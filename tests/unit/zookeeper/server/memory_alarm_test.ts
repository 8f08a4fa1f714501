import assert from "node:assert/strict";
import { createLogger } from "../../../../src/base/log/logger.ts";
import { MemoryAlarm } from "../../../../src/zookeeper/server/memory_alarm.ts";

/** Returns the log output for these memory sizes and a limit of 100. */
function linesOf(bytes: readonly number[]): string[] {
  const lines: string[] = [];
  const logger = createLogger("test", { write: (line) => lines.push(line) });
  const alarm = new MemoryAlarm({ maxBytes: 100, logger });
  for (const used of bytes) alarm.observe(used);
  return lines.map((line) => line.replace(/^\S+ \S+ +(\w+) +test - /, "$1 ").trimEnd());
}

const NEARLY = "WARN nodes have almost reached their memory limit bytes=80 limit=100";
const FULL =
  "ERROR nodes have reached their memory limit: writes that need more memory are rejected bytes=100 limit=100";

for (
  const { bytes, lines } of [
    { bytes: [0, 50, 79], lines: [] },
    { bytes: [80], lines: [NEARLY] },
    { bytes: [80, 99, 76, 81], lines: [NEARLY] },
    {
      bytes: [80, 74],
      lines: [NEARLY, "INFO memory usage of nodes is normal again bytes=74 limit=100"],
    },
    { bytes: [100], lines: [FULL] },
    { bytes: [100, 99, 110, 95, 100], lines: [FULL] },
    {
      bytes: [100, 94],
      lines: [FULL, "WARN nodes have almost reached their memory limit bytes=94 limit=100"],
    },
    {
      bytes: [100, 78],
      lines: [FULL, "WARN nodes have almost reached their memory limit bytes=78 limit=100"],
    },
    {
      bytes: [100, 10],
      lines: [FULL, "INFO memory usage of nodes is normal again bytes=10 limit=100"],
    },
    {
      bytes: [80, 100, 70, 80, 100],
      lines: [
        NEARLY,
        FULL,
        "INFO memory usage of nodes is normal again bytes=70 limit=100",
        NEARLY,
        FULL,
      ],
    },
  ]
) {
  Deno.test(`MemoryAlarm reports ${bytes}, limit 100`, () => {
    assert.deepEqual(linesOf(bytes), lines);
  });
}
