import assert from "node:assert/strict";
import type { Configuration } from "../../../src/config/configuration.ts";
import type {
  PlannedSwitchover,
  PlannedSwitchoverOptions,
} from "../../../src/switchover/planned_switchover.ts";
import { SwitchoverService, TICKET_MS } from "../../../src/switchover/switchover_service.ts";
import { recordedLog } from "../../support/recorded_log.ts";

const ACTOR = { by: "ann", from: "192.0.2.1" };
const CONFIGURATION = { rest: { port: 8081 }, jobmanager: {} } as Configuration;
const LEADER = { address: "http://a:8081", leaderSessionId: "x", details: undefined };
const REFUSED: PlannedSwitchover = { kind: "refused", refusal: { kind: "no-standby" } };

type RunSwitchover = (options: PlannedSwitchoverOptions) => Promise<PlannedSwitchover>;

function service(carry: RunSwitchover, now?: () => number) {
  const log = recordedLog();
  return new SwitchoverService({
    configuration: CONFIGURATION,
    logger: log.logger,
    now,
    planAndSwitchOver: (_, options) => carry(options),
  });
}

Deno.test("SwitchoverService runs a switchover and returns its outcome", async () => {
  const targets: (string | undefined)[] = [];
  const results: PlannedSwitchover[] = [{ kind: "leads-already", leader: LEADER }, REFUSED];
  await using switchovers = service(({ to }) => {
    targets.push(to);
    return Promise.resolve(results.shift()!);
  });
  assert.deepEqual(await switchovers.switchOver("b", ACTOR), {
    outcome: "done",
    message: "http://a:8081 is already the leader",
  });
  assert.deepEqual(await switchovers.switchOver(undefined, ACTOR), {
    outcome: "refused",
    message: "No other master takes part in the election",
  });
  assert.deepEqual(targets, ["b:8081", undefined]);
});

Deno.test("SwitchoverService rejects an invalid name before it does anything", async () => {
  await using switchovers = service(() => assert.fail());
  await assert.rejects(switchovers.switchOver("b:x", ACTOR), { name: "RequestError", status: 400 });
});

Deno.test("SwitchoverService takes a request for late if its ticket is old, used or unknown", async () => {
  let nowMs = 0;
  const lateness: boolean[] = [];
  await using switchovers = service(({ isLate }) => {
    lateness.push(isLate!());
    return Promise.resolve(REFUSED);
  }, () => nowMs);
  const [fresh, old] = [switchovers.issueTicket(), switchovers.issueTicket()];
  nowMs = TICKET_MS - 1;
  switchovers.issueTicket();
  for (const ticket of [fresh, fresh, "", undefined]) {
    await switchovers.switchOver("b", ACTOR, { ticket });
  }
  nowMs = TICKET_MS;
  await switchovers.switchOver("b", ACTOR, { ticket: old });
  assert.deepEqual(lateness, [false, true, true, false, true]);
});

Deno.test("SwitchoverService runs one switchover at a time", async () => {
  const under = Promise.withResolvers<PlannedSwitchover>();
  await using switchovers = service(() => under.promise);
  const first = switchovers.switchOver("b", ACTOR);
  const second = await switchovers.switchOver("b", ACTOR);
  assert.equal(second.outcome, "refused");
  assert.match(second.message, /already/);
  under.resolve(REFUSED);
  assert.match((await first).message, /No other master/);
  assert.match((await switchovers.switchOver("b", ACTOR)).message, /No other master/);
});

Deno.test("SwitchoverService reports an unknown outcome if a switchover fails", async () => {
  await using switchovers = service(() => Promise.reject(new Error("the wire was cut")));
  assert.deepEqual(await switchovers.switchOver("b", ACTOR), {
    outcome: "undone",
    message: "The outcome is unknown: the wire was cut",
  });
});

Deno.test("SwitchoverService aborts the running switchover when its master stops, and accepts no more", async () => {
  const asked = Promise.withResolvers<AbortSignal>();
  const switchovers = service(({ signal }) => {
    asked.resolve(signal);
    return new Promise((_, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  });
  const running = switchovers.switchOver("b", ACTOR);
  const signal = await asked.promise;
  const end = switchovers[Symbol.asyncDispose]();
  assert.equal(signal.aborted, true);
  assert.equal((await running).outcome, "undone");
  await end;
  assert.deepEqual(await switchovers.switchOver("b", ACTOR), {
    outcome: "undone",
    message: "This master is stopping",
  });
});
