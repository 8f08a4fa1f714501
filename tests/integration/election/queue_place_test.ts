import assert from "node:assert/strict";
import { joinPath, OPEN_ACL } from "#zookeeper";
import { RANKS } from "../../../src/election/fitness.ts";
import { campaign } from "../../../src/election/campaign.ts";
import { NO_MOVES, writeMoves } from "../../../src/election/move_record.ts";
import { encodeRegistration, register } from "../../../src/election/registration.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { layout, TestElection } from "./test_election.ts";

for (const [version, givesTurns] of [["0.2.0", false], ["0.3.0", true]] as const) {
  Deno.test(`an outage ${givesTurns ? "extends" : "does not extend"} a cool-down under a leader of ${version}`, async () => {
    await using election = await TestElection.start();
    const [leader, acl, signal] = [election.observer, OPEN_ACL, testTimeout()];
    const data = encodeRegistration({ participant: "a:1", version });
    await register(leader, { path: joinPath(layout.masters, "a"), data, acl }, signal);
    await leader.create(joinPath(layout.latch, "latch-"), new TextEncoder().encode("a:1"), {
      mode: "ephemeralSequential",
    });
    await writeMoves(leader, { ...NO_MOVES, tried: ["b:1"] }, { layout, acl, signal });

    await using standby = await election.candidate("b:1");
    const { zk, participant, heartbeat, logger } = standby;
    const reports: boolean[] = [];
    const fitness = {
      rank: () => RANKS.suspect,
      onMaintenance: () => {},
      onTried: (isTried: boolean) => void reports.push(isTried),
    };
    const stop = new AbortController();
    const ended = assert.rejects(
      campaign(zk, {
        layout,
        participant,
        heartbeat,
        logger,
        fitness,
        version: "0.3.0",
        signal: stop.signal,
      }),
    );
    await until(() => reports.length, Boolean).finally(() => stop.abort());
    await ended;
    assert.equal(reports[0], givesTurns);
  });
}
