import assert from "node:assert/strict";
import { trySignal } from "../../../src/os/processes.ts";
import { findSignalTargets } from "../../../src/supervisor/workload/signal_targets.ts";
import { TestProcess } from "../../support/process.ts";

/** Each prints its PID when it is set up. */
const HANDLER = `perl -e '$| = 1; $SIG{HUP} = sub {}; print "pid $$\\n"; sleep 300'`;
const BLOCKER =
  `perl -MPOSIX -e '$| = 1; sigprocmask(SIG_BLOCK, POSIX::SigSet->new(SIGHUP)); print "pid $$\\n"; sleep 300'`;
const PLAIN = `perl -e '$| = 1; print "pid $$\\n"; sleep 300'`;

const CASES: Record<string, [script: string, target: "program" | "shell" | "none"]> = {
  "a program with a handler": [`exec ${HANDLER}`, "program"],
  "a program that blocks the signal to read it": [`exec ${BLOCKER}`, "program"],
  "a program without a handler": [`exec ${PLAIN}`, "none"],
  "a program that ignores the signal": [`trap '' HUP; exec ${PLAIN}`, "none"],
  "a program in a pipeline": [`${HANDLER} | cat`, "program"],
  "a program without a handler behind a shell": [`${PLAIN}; exit`, "none"],
  "a shell with a trap for the signal": [`trap : HUP; ${HANDLER}; exit`, "shell"],
  "a shell with a trap for its exit": [`trap : EXIT; ${HANDLER}; exit`, "program"],
};

for (const [name, [script, target]] of Object.entries(CASES)) {
  Deno.test(`findSignalTargets() for ${name}`, async () => {
    await using shell = TestProcess.start("bash", { args: ["-c", script] });
    await shell.waitForLine("pid ");
    const pid = Number(/pid (\d+)/.exec(shell.text)![1]);
    const found = findSignalTargets(shell.pid, "SIGHUP").map(({ pid }) => pid);
    trySignal(pid, "SIGKILL");
    assert.deepEqual(found, { program: [pid], shell: [shell.pid], none: [] }[target]);
  });
}
