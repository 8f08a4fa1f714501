import assert from "node:assert/strict";
import { CommandLog, parseEntries } from "../../support/recorder/command_log.ts";

/** Creates a log from lines without a PID: there is one PID per epoch, unless one is given. */
function commandLog(...lines: string[]): CommandLog {
  const commandLog = new CommandLog();
  commandLog.add(parseEntries(lines.map((line) => `${line}\n`).join("")));
  return commandLog;
}

Deno.test("CommandLog finds no overlap between consecutive leaderships, and measures the gap", () => {
  const { overlaps, gapsMs, leaderships } = commandLog(
    "100.5 7 1 start",
    "105.5 7 1 beat",
    "110.5 7 1 exit",
    "150.0 9 2 start",
    "155.0 9 2 beat",
  );
  assert.deepEqual(overlaps, []);
  assert.deepEqual(gapsMs, [39.5]);
  assert.deepEqual(leaderships.map(({ epoch, starts }) => [epoch, starts]), [[7n, 1], [9n, 1]]);
});

Deno.test("CommandLog reports commands of two epochs that run at the same time, and for how long", () => {
  const { overlaps, gapsMs } = commandLog(
    "100 7 1 start",
    "120 9 2 start",
    "130 7 1 beat",
    "140 9 2 beat",
  );
  assert.deepEqual(
    overlaps.map(({ first, second, lengthMs }) => [first.pid, second.pid, lengthMs]),
    [
      [1, 2, 10],
    ],
  );
  assert.deepEqual(gapsMs, [-10]);
});

Deno.test("CommandLog reports a leadership that lies within another", () => {
  const { overlaps } = commandLog("100 7 1 start", "120 9 2 start", "121 9 2 exit", "130 7 1 beat");
  assert.equal(overlaps[0]?.lengthMs, 1);
});

Deno.test("CommandLog reports a command that writes again after a freeze as an overlap", () => {
  const { overlaps } = commandLog(
    "100 7 1 beat",
    "3000 9 2 start",
    "3100 9 2 beat",
    "6000 7 1 beat",
  );
  assert.deepEqual(overlaps.map(({ first }) => first.epoch), [7n]);
});

Deno.test("CommandLog reports two commands of one epoch as an overlap, but not a detached child process", () => {
  const { overlaps } = commandLog(
    "100 7 1 start",
    "101 7 2 stray",
    "110 7 3 start",
    "120 7 1 beat",
    "121 7 2 stray",
    "122 7 3 beat",
  );
  assert.deepEqual(overlaps.map(({ first, second }) => [first.pid, second.pid]), [[1, 3]]);
});

Deno.test("CommandLog reports a detached child process that survives its leadership as an overlap", () => {
  const { overlaps } = commandLog(
    "100 7 1 start",
    "101 7 2 stray",
    "110 9 3 start",
    "111 7 2 stray",
  );
  assert.deepEqual(overlaps.map(({ first, second }) => [first.pid, second.pid]), [[2, 3]]);
});

Deno.test("CommandLog reports when a command received SIGTERM, and counts its starts", () => {
  const { processes, leaderships } = commandLog(
    "100 7 1 start",
    "110 7 1 term",
    "112 7 1 beat",
    "115 7 1 exit",
    "120 7 2 start",
  );
  assert.deepEqual(processes.map(({ termMs }) => termMs), [110, undefined]);
  assert.equal(leaderships[0]?.starts, 2);
});

Deno.test("parseEntries() refuses an invalid line", () => {
  for (const line of ["100 7 1", "100 7 1 lunch", "100 x 1 beat", "100 7 1 beat100 7 1 beat"]) {
    assert.throws(() => parseEntries(`${line}\n`), /Cannot read the recorder's line/);
  }
});
