import assert from "node:assert/strict";
import {
  formatLogLine,
  inOrder,
  logLineJson,
  parseLogLine,
  timeOf,
} from "../../../../../src/cli/commands/logs/log_line.ts";

Deno.test("timeOf() reads the formats of masterd, Flink and ZooKeeper", () => {
  const local = new Date(2026, 0, 2, 3, 4, 5, 678).getTime();
  assert.equal(timeOf("2026-01-02 03:04:05,678 INFO  jobmanager - starting"), local);
  assert.equal(
    timeOf("2026-01-02T03:04:05.678+00:00 [main] INFO x"),
    Date.UTC(2026, 0, 2, 3, 4, 5, 678),
  );
  assert.equal(timeOf("2026-01-02T03:04:05Z"), Date.UTC(2026, 0, 2, 3, 4, 5));
  for (const text of ["", "\tat Main.main(Main.java:1)", "2026-13-42 99:00:00"]) {
    assert.equal(timeOf(text), undefined);
  }
});

Deno.test("inOrder() keeps the order of lines with the same time", () => {
  const line = (at: number, text: string) => ({ at, host: "one", daemon: "zookeeper-1", text });
  const sorted = inOrder([line(2, "a"), line(1, "b"), line(2, "c")]);
  assert.deepEqual(sorted.map(({ text }) => text), ["b", "a", "c"]);
});

Deno.test("parseLogLine() reads what logLineJson() writes, and ignores other text", () => {
  const line = { at: 1_767_323_045_678, host: "localhost", daemon: "zookeeper-1", text: "a\tb" };
  assert.deepEqual(parseLogLine(logLineJson(line), "two"), { ...line, host: "two" });
  const first = { ...line, at: undefined };
  assert.deepEqual(parseLogLine(logLineJson(first), "localhost"), first);
  for (const text of ["Welcome!", "null", "{}", '{"daemon":1,"text":""}']) {
    assert.equal(parseLogLine(text, "two"), undefined);
  }
});

Deno.test("formatLogLine() replaces characters that control the terminal", () => {
  const line = { at: undefined, host: "one", daemon: "zookeeper-1", text: "a\tb\x1b[2J" };
  assert.equal(formatLogLine(line), "one zookeeper-1: a\tb?[2J");
});
