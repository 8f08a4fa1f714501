import assert from "node:assert/strict";
import { ProgressLine } from "../../../../../src/cli/screen.ts";
import { showWaiting } from "../../../../../src/cli/commands/status/waiting.ts";

const NO_LEADER = {
  name: "no-leader",
  severity: "critical",
  advice: null,
  sentence: "no leader is known",
} as const;

function waitingLine(columns: number): string[] {
  const written: string[] = [];
  const write = (text: string) => void written.push(text);
  {
    using line = new ProgressLine({ isTTY: true, columns, write });
    showWaiting({ obstacles: [NO_LEADER, NO_LEADER] }, line);
  }
  return written;
}

Deno.test("showWaiting() shows missing daemons on one line of the terminal, and clears it", () => {
  assert.deepEqual(waitingLine(80), [
    "\r\x1b[2Kwaiting: no leader is known (and 1 more)",
    "\r\x1b[2K",
  ]);
  assert.equal(waitingLine(0)[0], waitingLine(80)[0]);
  assert.equal(waitingLine(30)[0], "\r\x1b[2Kwaiting: no lea… (and 1 more)");
});

Deno.test("showWaiting() writes nothing without missing daemons", () => {
  using line = new ProgressLine({ isTTY: true, columns: 80, write: (text) => assert.fail(text) });
  showWaiting({ obstacles: [] }, line);
});

Deno.test("showWaiting() works without a terminal", () => {
  using line = new ProgressLine(undefined);
  assert.doesNotThrow(() => showWaiting({ obstacles: [NO_LEADER] }, line));
});
