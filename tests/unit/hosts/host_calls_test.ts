import assert from "node:assert/strict";
import { localHost } from "../../../src/hosts/host.ts";
import { HostCalls, mergeNotes } from "../../../src/hosts/host_calls.ts";
import { until } from "../../support/until.ts";
import { RecordedOutput, remote, SSH } from "./example_hosts.ts";

function hostCalls(parallel = 16): { calls: HostCalls; output: RecordedOutput } {
  const output = new RecordedOutput();
  return {
    calls: new HostCalls({
      ssh: { ...SSH, parallel },
      output,
      signal: new AbortController().signal,
    }),
    output,
  };
}

Deno.test("HostCalls continues behind a slow host, names it as progress, and prints in order", async () => {
  const { calls, output } = hostCalls(2);
  const slow = Promise.withResolvers<void>();
  const running = calls.forEach(["a", "b", "c"].map(remote), async ({ name }, { print }) => {
    print("one");
    if (name === "a") await slow.promise;
    print("two");
    return name === "b" ? undefined : { exitCode: name === "a" ? 3 : 4, reason: "failed" };
  });
  await until(() => output.shown, (text) => text === "2 of 3 hosts done; waiting for a");
  slow.resolve();
  await running;
  calls.printSummary();
  assert.deepEqual(output.lines, ["a: one", "a: two", "b: one", "b: two", "c: one", "c: two"]);
  assert.deepEqual(output.errors, ["HOST  RESULT", "a     failed", "b     ok", "c     failed"]);
  assert.deepEqual([calls.exitCode, output.shown], [3, ""]);
});

Deno.test("HostCalls runs all commands of a host, and keeps the first failure", async () => {
  const { calls, output } = hostCalls();
  const commands = ["(exit 3)", "(exit 4)", "echo last"];
  await calls.run(
    commands.map((command) => ({ host: localHost(), precondition: "echo once", command })),
  );
  await calls.run([{ host: localHost(), command: "true" }]);
  assert.deepEqual(output.lines, ["once", "last"]);
  assert.equal(calls.failureOf(localHost())?.exitCode, 3);
});

Deno.test("HostCalls with brief output omits routine lines, but nothing unusual", async () => {
  const { calls, output } = hostCalls();
  Object.assign(output, { isBrief: true });
  const command = "echo Stopping zookeeper daemon on host a.; echo Killing it.";
  await calls.run([{ host: localHost(), command }]);
  calls.record(remote("a"));
  calls.printSummary();
  assert.deepEqual([output.lines, output.errors], [["Killing it."], []]);
  calls.record(remote("b"), { exitCode: 1, reason: "failed" });
  calls.printSummary();
  assert.match(output.errors.at(-1)!, /^b +failed$/);
});

Deno.test("mergeNotes() has each text once, with all its hosts", () => {
  const notes = [..."aabcdef"].map((name) => ({
    host: remote(name),
    text: name === "b" ? "late" : "ok",
  }));
  assert.deepEqual(mergeNotes(notes), ["a, c, d, e, f: ok", "b: late"]);
});
