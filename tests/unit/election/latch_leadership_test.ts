import assert from "node:assert/strict";
import type { SessionState } from "#zookeeper";
import { LatchNodeGoneError } from "../../../src/election/latch.ts";
import { aborted } from "../../../src/base/async/abortable.ts";
import { candidate, CONNECTED, leader, NODE, SESSION_ID, SUSPENDED } from "./leadership_fakes.ts";

const { signal } = new AbortController();

function reasonOf(lost: AbortSignal): string | undefined {
  return lost.aborted ? lost.reason.message.replace("Leadership ended: ", "") : undefined;
}

Deno.test("confirm() leaves no watch behind on a missing latch node", async () => {
  using candidacy = candidate();
  const { fake, leadership } = candidacy;
  fake.ensemble.remove(NODE.path);
  await assert.rejects(leadership.confirm(signal), LatchNodeGoneError);
  assert.equal(leadership.lost.aborted, true);
  assert.equal(fake.watcherCount, 0);
});

Deno.test("confirm() rejects when the latch node is missing at the write", async () => {
  using candidacy = candidate();
  const { heartbeat, leadership } = candidacy;
  heartbeat.refusal = "NoNode";
  await assert.rejects(leadership.confirm(signal), LatchNodeGoneError);
  assert.equal(heartbeat.held, undefined);
});

Deno.test("confirm() rejects with the error of the write", async () => {
  using candidacy = candidate();
  candidacy.heartbeat.refusal = "SessionExpired";
  await assert.rejects(candidacy.leadership.confirm(signal), { code: "SessionExpired" });
});

for (
  const [what, change] of Object.entries({
    "of another session (T6)": { owner: 8n },
    "created by another transaction": { czxid: 9n },
  })
) {
  Deno.test(`confirm() does not accept a node ${what} as its own`, async () => {
    using candidacy = candidate();
    candidacy.fake.ensemble.patch(NODE.path, change);
    await assert.rejects(candidacy.leadership.confirm(signal), LatchNodeGoneError);
  });

  Deno.test(`Leadership ends if its node is found after a reconnect to be ${what}`, async () => {
    using led = await leader();
    const { fake, leadership } = led;
    fake.changeState(SUSPENDED);
    fake.ensemble.patch(NODE.path, change);
    fake.changeState(CONNECTED);
    await new Promise((resolve) => setTimeout(resolve, 0));
    assert.equal(reasonOf(leadership.lost), "the latch node belongs to another session");
  });
}

Deno.test("Leadership.lost reports the deletion of a node that was changed first", async () => {
  using led = await leader();
  const { fake, leadership } = led;
  const lost = aborted(leadership.lost);
  fake.ensemble.put(NODE.path).remove(NODE.path);
  await lost;
  assert.equal(reasonOf(leadership.lost), "the latch node was deleted");
});

Deno.test("Leadership ends immediately when a heartbeat finds the latch node missing", async () => {
  using led = await leader();
  led.heartbeat.held!.onGone();
  assert.equal(reasonOf(led.leadership.lost), "the latch node was deleted");
});

Deno.test("Leadership survives a lost connection, and is extended by each heartbeat", async () => {
  using led = await leader();
  const { fake, heartbeat, clock, leadership } = led;
  const received: number[] = [];
  const unsubscribe = leadership.onRenewal(() => received.push(leadership.deadline()));
  assert.equal(leadership.deadline(), 1000);
  fake.changeState(SUSPENDED);
  clock.now = 999;
  assert.equal(leadership.lost.aborted, false);
  fake.changeState(CONNECTED);
  heartbeat.renew(2000);
  clock.now = 1500;
  heartbeat.renew(3000);
  unsubscribe();
  heartbeat.renew(4000);
  assert.deepEqual(received, [2000, 3000]);
  assert.equal(leadership.deadline(), 4000);
  assert.equal(leadership.lost.aborted, false);
});

Deno.test("Leadership ends at its deadline without being queried", async () => {
  using led = await leader();
  const { heartbeat, clock, leadership } = led;
  const { lost } = leadership;
  const ended = aborted(lost);
  heartbeat.renew(20);
  // The timer of the earlier deadline fires when the clock has already passed it.
  clock.now = 20;
  await ended;
  assert.equal(lost.reason.message, "Leadership ended: its lease expired");
});

/** Events that may run first in a process after a freeze; T5 in TRAPS.md. */
const WAKE_UPS: Record<string, (led: Awaited<ReturnType<typeof leader>>) => void> = {
  "the acknowledgement of a heartbeat": ({ heartbeat }) => heartbeat.renew(9000),
  "a lost connection": ({ fake }) => fake.changeState(SUSPENDED),
  "a new connection": ({ fake }) => fake.changeState(CONNECTED),
  "a watch": ({ fake }) => void fake.ensemble.put(NODE.path),
  "reading the deadline": ({ leadership }) => void leadership.deadline(),
  "reading the signal": ({ leadership }) => void leadership.lost,
};

for (const [what, wake] of Object.entries(WAKE_UPS)) {
  Deno.test(`Leadership that expired during a process pause is not revived by ${what} (T5)`, async () => {
    using led = await leader();
    const { heartbeat, clock, leadership } = led;
    const { lost } = leadership;
    const received: string[] = [];
    leadership.onRenewal(() => received.push("renewed"));
    lost.addEventListener("abort", () => received.push("lost"));
    clock.now = 1001;
    wake(led);
    assert.deepEqual(received, ["lost"]);
    heartbeat.renew(9000);
    assert.deepEqual(received, ["lost"]);
    assert.ok(leadership.deadline() <= 1000);
  });
}

Deno.test("Leadership.publish() fails after a process pause longer than the lease (T5)", async () => {
  using led = await leader();
  const { clock, leadership } = led;
  clock.now = 1000;
  const address = { host: "a", webuiPort: 1, rpcPort: 2 };
  await assert.rejects(leadership.publish(address, { signal }), /its lease expired/);
});

Deno.test("Leadership.deadline() moves forward when a server grants a shorter session", async () => {
  using led = await leader();
  led.heartbeat.renew(500);
  assert.equal(led.leadership.deadline(), 500);
  led.clock.now = 500;
  assert.equal(reasonOf(led.leadership.lost), "its lease expired");
});

Deno.test("Leadership without tolerance for disconnects ends when the connection is suspended", async () => {
  using led = await leader({ tolerateSuspendedConnections: false });
  led.fake.changeState(SUSPENDED);
  assert.equal(reasonOf(led.leadership.lost), "the session is suspended");
});

Deno.test("confirm() without tolerance repeats its check if the connection was lost meanwhile", async () => {
  using candidacy = candidate({ tolerateSuspendedConnections: false });
  const { fake, heartbeat, leadership } = candidacy;
  let proofs = 0;
  heartbeat.onProve = () => fake.state = ++proofs === 1 ? SUSPENDED : CONNECTED;
  await leadership.confirm(signal);
  assert.equal(proofs, 2);
  assert.equal(leadership.lost.aborted, false);
});

for (const kind of ["expired", "closed", "auth-failed"] as const) {
  Deno.test(`Leadership ends immediately when the session is ${kind}`, async () => {
    using led = await leader();
    led.fake.changeState({ kind, sessionId: SESSION_ID, cause: "refused" } as SessionState);
    assert.equal(reasonOf(led.leadership.lost), `the session is ${kind}`);
    assert.ok(led.leadership.deadline() <= led.clock.now);
  });
}

Deno.test("Leadership removes its listeners when it ends", async () => {
  using led = await leader();
  const { fake, heartbeat } = led;
  heartbeat.held!.onGone();
  assert.equal(fake.listeners.size, 0);
  assert.equal(heartbeat.renewals.size, 0);
  assert.equal(heartbeat.held, undefined);
});
