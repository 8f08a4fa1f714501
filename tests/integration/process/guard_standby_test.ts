import assert from "node:assert/strict";
import { TestGuard } from "./test_guard.ts";

// It survives SIGTERM, so that it would see an activation that is sent too late.
const STANDBY = `trap '' TERM; echo ready=$$
read -r line; read -r _; echo "got $line"
timeout 0.2 cat; echo "input $?"; exec sleep 1000`;
const ACTIVATE = { kind: "activate", environment: { A: "b=c d" }, stopGraceMs: 0 } as const;

Deno.test("an activated standby receives the variables, and its input does not end", async () => {
  await using guard = await TestGuard.start();
  await guard.run(STANDBY, { isStandby: true });
  await guard.report("started");
  await guard.order({ ...ACTIVATE, deadline: null });
  await guard.report("activated");
  assert.match(await guard.output(/input \d+\n/), /got A=b=c d\ninput 124\n/);
});

Deno.test("a standby is killed instead of activated if its deadline is within the grace period", async () => {
  await using guard = await TestGuard.start();
  await guard.run(STANDBY, { isStandby: true });
  await guard.pids("ready");
  await guard.order({ ...ACTIVATE, deadline: await guard.later(500), stopGraceMs: 1000 });
  assert.equal((await guard.report("ended")).cause, "deadline");
  await guard.ended;
  assert.doesNotMatch(await guard.output(/ready/), /got/);
});
