import assert from "node:assert/strict";
import { commandOf } from "../../../../src/diagnosis/rules/command.ts";
import { tryParse } from "../../../../src/base/schema.ts";
import { CommandStatus } from "../../../../src/supervisor/command_status.ts";

Deno.test("commandOf() describes how a command ended", () => {
  const ends: [unknown, string | undefined][] = [
    [{ cause: "exit", code: 3, signal: null }, "exit code 3"],
    [{ cause: "exit", code: null, signal: "SIGSEGV" }, "killed by SIGSEGV"],
    [{ cause: "not-started", error: "no such program" }, "no such program"],
    [{ cause: "guard-died", code: null, signal: null }, "guard-died"],
    [{ cause: "deadline", signal: "SIGTERM" }, "stopped because the lease was not renewed in time"],
    [undefined, undefined],
    [7, undefined],
  ];
  for (const [lastEnd, text] of ends) {
    const command = tryParse(CommandStatus, { kind: "waiting", lastEnd });
    assert.equal(commandOf({ command })?.lastEnd, text);
  }
  assert.equal(commandOf({ command: null }), null);
  assert.equal(commandOf({ command: undefined }), undefined);
});
