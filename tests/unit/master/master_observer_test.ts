import assert from "node:assert/strict";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import {
  type FollowedValues,
  type MasterObserver,
  observeTogether,
} from "../../../src/master/master_observer.ts";
import type { Leadership } from "../../../src/election/leadership.ts";
import { recordedLog } from "../../support/recorded_log.ts";

const VALUES: FollowedValues = {
  leader: new LatestValue(undefined),
  connection: new LatestValue({ kind: "none" }),
};

Deno.test("observeTogether() notifies all observers even if one throws, and logs the error", () => {
  const received: string[] = [];
  const broken: MasterObserver = {
    published: () => {
      throw new Error("no room");
    },
    follow: () => Promise.resolve(),
  };
  const sound: MasterObserver = {
    published: () => received.push("published"),
    follow: () => Promise.resolve(),
  };
  const log = recordedLog();
  observeTogether([broken, sound], log.logger).published?.({} as Leadership);
  assert.deepEqual(received, ["published"]);
  assert.match(
    log.lines.join("\n"),
    /ERROR .*cannot record an event of this master error=.*no room/,
  );
});

Deno.test("observeTogether() keeps the other observers running if one fails or ends", async () => {
  const end = new AbortController();
  const ended: string[] = [];
  const observer = (name: string, follow: MasterObserver["follow"]): MasterObserver => ({
    published: () => {},
    follow: (values, signal) => follow(values, signal).finally(() => ended.push(name)),
  });
  const waiting = observer(
    "waiting",
    (_, signal) => new Promise((resolve) => signal.addEventListener("abort", () => resolve())),
  );
  const log = recordedLog();
  const all = observeTogether([
    observer("failing", () => Promise.reject(new Error("no room"))),
    observer("ending", () => Promise.resolve()),
    waiting,
  ], log.logger);
  const following = all.follow(VALUES, end.signal);
  await log.line(/no room/);
  assert.deepEqual(ended.sort(), ["ending", "failing"]);
  end.abort();
  await following;
  assert.deepEqual(ended.sort(), ["ending", "failing", "waiting"]);
});
