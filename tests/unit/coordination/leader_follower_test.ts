import assert from "node:assert/strict";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import { followLeader } from "../../../src/coordination/leader_follower.ts";
import type { LeaderInformation } from "../../../src/election/leadership.ts";
import { runInBackground } from "../../support/background.ts";
import { FakeServices } from "../../support/fakes/services.ts";
import { recordedLog } from "../../support/recorded_log.ts";

const LEADER: LeaderInformation = { leaderSessionId: "s-1", address: "http://localhost:8081" };

function follow(services: Pick<FakeServices, "followLeader">) {
  const leader = new LatestValue<LeaderInformation | undefined>(undefined);
  const log = recordedLog();
  const pauses = { initialMs: 1, maxMs: 2 };
  const running = runInBackground((signal) =>
    followLeader({ services, leader, logger: log.logger, pauses }, signal)
  );
  return {
    leader,
    log,
    is: (information: LeaderInformation | undefined) =>
      leader.until((value) => value === information, { signal: new AbortController().signal }),
    ...running,
  };
}

Deno.test("followLeader() updates the value to the leader, or to none", async () => {
  const services = new FakeServices();
  await using follower = follow(services);
  services.leader.set(LEADER);
  await follower.is(LEADER);
  services.leader.set(undefined);
  await follower.is(undefined);
});

Deno.test("followLeader() reports no leader once it cannot read any more", async () => {
  const services = new FakeServices();
  services.leader.set(LEADER);
  const fail = Promise.withResolvers<never>();
  let attempts = 0;
  await using follower = follow({
    async *followLeader(options) {
      if (++attempts > 1) return yield* new LatestValue(undefined).changes(options);
      yield LEADER;
      await fail.promise;
    },
  });
  await follower.is(LEADER);
  fail.reject(new Error("not permitted"));
  await follower.log.line(/could not follow the leader.*not permitted/);
  assert.equal(follower.leader.value, undefined);
});

Deno.test("followLeader() restarts after a failure or an end", async () => {
  const services = new FakeServices();
  services.leader.set(LEADER);
  let attempts = 0;
  await using follower = follow({
    followLeader(options) {
      switch (++attempts) {
        case 1:
          throw new Error("no quorum");
        case 2:
          return new LatestValue(undefined).changes({ signal: AbortSignal.abort() });
        default:
          return services.followLeader(options);
      }
    },
  });
  await follower.log.line(/could not follow the leader.*no quorum/);
  await follower.is(LEADER);
});
