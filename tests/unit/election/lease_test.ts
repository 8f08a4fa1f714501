import assert from "node:assert/strict";
import {
  acknowledged,
  type AcknowledgedWrite,
  type Lease,
  leaseBudget,
  newLease,
  reconnected,
} from "../../../src/election/lease.ts";

/**
 * T = 10 s and a tick of 2 s: the margin is 500 ms, and a confirming write must follow more than
 * 1170 ms later.
 */
const TERMS = { sessionTimeoutMs: 10_000, tickTimeMs: 2000 };

/** Returns the lease after a connection at `sentAt` and its writes as [sent, acknowledged]. */
function leaseAfter(sentAt: number, writes: [number, number][], start?: Lease): Lease {
  const { sessionTimeoutMs, tickTimeMs } = TERMS;
  return writes
    .map(([sentAt, acknowledgedAt]): AcknowledgedWrite => ({ sentAt, acknowledgedAt }))
    .reduce(acknowledged, reconnected(start ?? newLease(tickTimeMs), { sentAt, sessionTimeoutMs }));
}

const DEADLINES: { fact: string; writes: [number, number][]; deadline: number }[] = [
  { fact: "there is no lease without a write", writes: [], deadline: -Infinity },
  { fact: "any write confirms the handshake", writes: [[500, 510]], deadline: 9500 },
  {
    fact: "a second write does not extend the lease",
    writes: [[10, 20], [2000, 2010]],
    deadline: 9500,
  },
  {
    fact: "a third write confirms the first one",
    writes: [[10, 20], [1200, 1210], [1220, 1230]],
    deadline: 9510,
  },
  {
    fact: "the time of the third write does not matter",
    writes: [[10, 20], [1200, 1210], [7000, 7010]],
    deadline: 9510,
  },
  {
    fact: "the second write must not follow immediately",
    writes: [[10, 20], [30, 40], [1000, 1010]],
    deadline: 9500,
  },
  {
    fact: "the second write must follow more than half a tick and the delay of a PING later",
    writes: [[10, 20], [1190, 1195], [1196, 1199]],
    deadline: 9500,
  },
  {
    fact: "the interval starts at the acknowledgement",
    writes: [[10, 200], [1250, 1260], [1270, 1280]],
    deadline: 9500,
  },
  {
    fact: "a third write sent before the second was acknowledged does not count",
    writes: [[10, 20], [1200, 1300], [1250, 1310]],
    deadline: 9500,
  },
  {
    fact: "the second of two quick writes extends the lease further",
    writes: [[10, 20], [30, 40], [1300, 1310], [1320, 1330]],
    deadline: 9530,
  },
  {
    fact: "only the newest sequence of writes counts",
    writes: [[10, 20], [30, 40], [1300, 1310], [1320, 1330], [2600, 2610], [2620, 2630]],
    deadline: 10_820,
  },
];

for (const { fact, writes, deadline } of DEADLINES) {
  Deno.test(`acknowledged() moves the deadline: ${fact}`, () => {
    assert.equal(leaseAfter(0, writes).deadline, deadline);
  });
}

Deno.test("acknowledged() never moves the deadline backwards", () => {
  const earned = leaseAfter(0, [[10, 20], [1300, 1310], [1320, 1330]]);
  const late = acknowledged(earned, { sentAt: 9000, acknowledgedAt: 9010 });
  assert.ok(late.deadline >= earned.deadline);
});

Deno.test("reconnected() keeps the deadline and restarts the sequence of writes", () => {
  const earned = leaseAfter(0, [[10, 20], [1300, 1310], [1320, 1330]]);
  const again = reconnected(earned, { sentAt: 5000, sessionTimeoutMs: 10_000 });
  assert.equal(again.deadline, earned.deadline);
  assert.deepEqual(again.writes, []);
  assert.equal(acknowledged(again, { sentAt: 5010, acknowledgedAt: 5020 }).deadline, 14_500);
});

Deno.test("reconnected() to a server that grants a shorter session shortens the lease", () => {
  const earned = leaseAfter(0, [[10, 20], [1300, 1310], [1320, 1330]]);
  const shorter = reconnected(earned, { sentAt: 2000, sessionTimeoutMs: 4000 });
  assert.equal(shorter.deadline, 2000 + 4000 - 200);
});

Deno.test("reconnected() uses the shortest timeout that the session was ever granted", () => {
  const shorter = reconnected(newLease(2000), { sentAt: 0, sessionTimeoutMs: 4000 });
  const longer = reconnected(shorter, { sentAt: 1000, sessionTimeoutMs: 40_000 });
  const write = { sentAt: 1010, acknowledgedAt: 1020 };
  assert.equal(acknowledged(longer, write).deadline, 1000 + 4000 - 200);
});

Deno.test("reconnected() does not create a lease", () => {
  const lease = reconnected(newLease(2000), { sentAt: 0, sessionTimeoutMs: 4000 });
  assert.equal(lease.deadline, -Infinity);
});

Deno.test("acknowledged() stores a limited number of writes", () => {
  let lease = reconnected(newLease(2000), { sentAt: 0, sessionTimeoutMs: 10_000 });
  for (let at = 0; at < 1_000_000; at += 1300) {
    lease = acknowledged(lease, { sentAt: at, acknowledgedAt: at + 10 });
    lease = acknowledged(lease, { sentAt: at + 11, acknowledgedAt: at + 20 });
    assert.ok(lease.writes.length <= 4, `${lease.writes.length}`);
  }
});

const BUDGETS = [
  {
    terms: { sessionTimeoutMs: 10_000, tickTimeMs: 2000 },
    budget: {
      marginMs: 500,
      beatIntervalMs: 1200,
      singleIntervalMs: 2400,
      standbyIntervalMs: 2300,
      answerLimitMs: 10_000 / 3,
      heldMs: 7100,
    },
  },
  {
    terms: { sessionTimeoutMs: 4000, tickTimeMs: 2000 },
    budget: {
      marginMs: 200,
      beatIntervalMs: 1200,
      singleIntervalMs: 2400,
      standbyIntervalMs: 1200,
      answerLimitMs: 700,
      heldMs: 1400,
    },
  },
  {
    // A server cannot have a tick time of more than half the timeout.
    terms: { sessionTimeoutMs: 2000, tickTimeMs: 2000 },
    budget: {
      marginMs: 100,
      beatIntervalMs: 600,
      singleIntervalMs: 1200,
      standbyIntervalMs: 600,
      answerLimitMs: 350,
      heldMs: 700,
    },
  },
];

for (const { terms, budget } of BUDGETS) {
  Deno.test(`leaseBudget() of ${terms.sessionTimeoutMs} and ${terms.tickTimeMs} ms`, () => {
    assert.deepEqual(leaseBudget(terms), budget);
  });
}

Deno.test("leaseBudget() leaves a leader more than a quarter of its session timeout with any usual settings", () => {
  for (const sessionTimeoutMs of [2000, 4000, 6000, 10_000, 30_000, 60_000]) {
    for (const tickTimeMs of [500, 1000, 2000, 3000]) {
      const budget = leaseBudget({ sessionTimeoutMs, tickTimeMs });
      assert.ok(budget.heldMs > sessionTimeoutMs / 4);
      assert.ok(budget.standbyIntervalMs >= budget.beatIntervalMs);
      assert.ok(budget.answerLimitMs < budget.heldMs);
      assert.ok(budget.marginMs >= 100 && budget.marginMs >= sessionTimeoutMs / 20);
    }
  }
});

Deno.test("a new leader's first heartbeat is due well before its command would be stopped", () => {
  const cases = [[2000, 500], [4000, 250], [10_000, 2000], [40_000, 2000, 28_000]] as const;
  for (const [sessionTimeoutMs, tickTimeMs, graceMs = sessionTimeoutMs / 4] of cases) {
    const terms = { sessionTimeoutMs, tickTimeMs };
    const { standbyIntervalMs, beatIntervalMs, heldMs } = leaseBudget(terms, graceMs);
    // Too soon after the last heartbeat to prove it.
    const electedAt = 3 * standbyIntervalMs + tickTimeMs / 2;
    let lease = reconnected(newLease(tickTimeMs), { sentAt: 0, sessionTimeoutMs });
    for (const sentAt of [...[1, 2, 3].map((beat) => beat * standbyIntervalMs), electedAt]) {
      const write = { sentAt, acknowledgedAt: sentAt };
      lease = acknowledged(acknowledged(lease, write), write);
    }
    const spareMs = lease.deadline - graceMs - (electedAt + beatIntervalMs);
    assert.ok(spareMs >= (heldMs - graceMs) / 2, `${spareMs} ms of ${sessionTimeoutMs}`);
  }
});

Deno.test("acknowledged() ends an extended lease at the earlier of its two bounds", () => {
  const lease = reconnected(newLease(2000), { ...TERMS, sentAt: 0, extensionMs: 1000 });
  assert.equal(acknowledged(lease, { sentAt: 400, acknowledgedAt: 410 }).deadline, 400 + 9500);
  assert.equal(acknowledged(lease, { sentAt: 3000, acknowledgedAt: 3010 }).deadline, 1000 + 9500);
});

Deno.test("reconnected() uses the shortest extension that the session was ever granted", () => {
  const lease = [1000, 200, 1000].reduce(
    (lease, extensionMs) => reconnected(lease, { ...TERMS, sentAt: 0, extensionMs }),
    newLease(2000),
  );
  assert.equal(acknowledged(lease, { sentAt: 400, acknowledgedAt: 410 }).deadline, 200 + 9500);
});
