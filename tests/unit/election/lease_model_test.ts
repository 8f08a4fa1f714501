import assert from "node:assert/strict";
import {
  acknowledged,
  type Lease,
  leaseBudget,
  newLease,
  reconnected,
} from "../../../src/election/lease.ts";
import { type Outcome, type Rule, runModel } from "./lease_model.ts";
import { randomSource } from "../../support/random_source.ts";

const RUNS = 20_000;

const RULE: Rule = { start: newLease, reconnected, acknowledged };

/** Treats the newest acknowledged write alone as proof of the session. */
const NEWEST_WRITE: Rule = {
  ...RULE,
  acknowledged: (lease, { sentAt }) => provenAt(lease, sentAt),
};

/** Treats the previous write as confirmed, however soon the newest one followed. */
const WRITE_BEFORE: Rule = {
  ...RULE,
  acknowledged: (lease, write) => {
    const { sentAt } = lease.writes.at(-1) ?? { sentAt: lease.attachSentAt };
    return { ...provenAt(lease, sentAt), writes: [write] };
  },
};

/** Treats the handshake as proof before any write was acknowledged. */
const NO_WRITE: Rule = {
  ...RULE,
  reconnected: (lease, attachment) => provenAt(reconnected(lease, attachment), attachment.sentAt),
};

function provenAt(lease: Lease, sentAt: number): Lease {
  const deadline = sentAt + lease.sessionTimeoutMs - leaseBudget(lease).marginMs;
  return { ...lease, deadline: Math.max(lease.deadline, deadline) };
}

function isUnsafe({ spareMs, marginMs, isClockTrue }: Outcome): boolean {
  // With equal clock rates no margin is needed, so that it cannot hide an error of the rule.
  return isClockTrue ? spareMs < marginMs : spareMs < 0;
}

Deno.test("acknowledged() never assumes a longer session than the servers do", () => {
  const random = randomSource();
  for (let run = 0; run < RUNS; run++) {
    const outcome = runModel(random, RULE);
    assert.ok(!isUnsafe(outcome), `${random.seed}, run ${run}: ${Deno.inspect(outcome)}`);
  }
});

for (
  const [name, rule] of Object.entries({ NEWEST_WRITE, WRITE_BEFORE, NO_WRITE })
) {
  Deno.test(`the model detects a rule that is too weak: ${name}`, () => {
    const random = randomSource();
    for (let run = 0; run < RUNS; run++) if (isUnsafe(runModel(random, rule))) return;
    assert.fail(`no run was unsafe: ${random.seed}`);
  });
}

Deno.test("acknowledged() never assumes a longer extended session than the servers do", () => {
  const random = randomSource();
  for (let run = 0; run < RUNS; run++) {
    const outcome = runModel(random, RULE, (1 + run % 4) / 8);
    assert.ok(!isUnsafe(outcome), `${random.seed}, run ${run}: ${Deno.inspect(outcome)}`);
  }
});
