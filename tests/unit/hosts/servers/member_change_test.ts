import assert from "node:assert/strict";
import {
  planMemberChange,
  type RollingChange,
  type Seat,
} from "../../../../src/hosts/servers/member_change.ts";

/** `1a 2b` are server 1 on host a, and server 2 on host b. */
function seats(text: string): Seat[] {
  return text.split(" ").map(([id, host]) => ({ id: Number(id), host: host! }));
}

/** `running` has the servers that run with each list. */
function plan(wanted: string, running: Record<string, string>) {
  const servers = Object.entries(running).flatMap(([list, own]) =>
    seats(own).map((seat) => ({ ...seat, view: seats(list) }))
  );
  return planMemberChange(seats(wanted), servers);
}

function summary(wanted: string, running: Record<string, string>): string {
  const { stops, outdated, costsQuorum } = plan(wanted, running) as RollingChange;
  return `${stops} ${outdated.map(({ id }) => id).join("")}${costsQuorum ? " no quorum" : ""}`;
}

Deno.test("planMemberChange() has nothing to do for servers that only have to start", () => {
  assert.equal(plan("1a 2b 3c", { "3c 2b 1a": "2b" }).kind, "none");
});

Deno.test("a server stops before another host takes its ID", () => {
  assert.equal(summary("1d 2b 3c", { "1a 2b 3c": "1a 2b 3c" }), "first 23");
  assert.equal(summary("1d 2b 3c", { "1a 2b 3c": "3c", "1d 2b 3c": "1d 2b" }), "first 3");
});

Deno.test("a successor that is lost halfway can be replaced", () => {
  const running = { "1a 2b 3c": "3c", "1d 2b 3c": "2b" };
  assert.equal(summary("1e 2b 3c", running), "first 32");
  assert.deepEqual((plan("1e 2b 3c", running) as RollingChange).leaving, seats("1a 1d"));
});

Deno.test("a server that gets a new ID keeps the quorum during the first restart", () => {
  assert.equal(summary("4a 2b 3c", { "1a 2b 3c": "1a 2b 3c" }), "after-one 23");
  assert.equal(summary("4a 2b 3c", { "1a 2b 3c": "3c", "4a 2b 3c": "2b" }), "after-one 3");
  assert.equal(summary("4d 2b 3c", { "1a 2b 3c": "2b 3c" }), "after-one 23 no quorum");
});

Deno.test("a server that leaves without a successor stops last", () => {
  assert.equal(summary("1a 2b 3c", { "1a 2b 3c 4d": "1a 2b 3c 4d" }), "last 123");
  assert.equal(summary("1a 2b 3c", { "1a 2b 3c 4d": "1a 2b 3c" }), "last 123 no quorum");
  assert.equal(summary("1a 2b", { "1a 2b 3c": "1a 2b 3c" }), "last 12 no quorum");
});

Deno.test("planMemberChange() refuses lists whose quorums need not overlap", () => {
  assert.equal(plan("1a 2b 3c 4d 5e", { "1a 2b 3c": "1a 2b 3c" }).kind, "unsafe");
  assert.equal(plan("1d 2e 3c", { "1a 2b 3c": "1a 2b 3c" }).kind, "unsafe");
  assert.equal(plan("1d 2e 3c", { "1a 2b 3c": "3c", "1d 2b 3c": "1d 2b" }).kind, "unsafe");
});
