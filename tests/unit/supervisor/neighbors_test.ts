import assert from "node:assert/strict";
import { LatestValue } from "../../../src/base/async/latest_value.ts";
import { SILENT_LOGGER } from "../../../src/base/log/logger.ts";
import { Neighbors } from "../../../src/supervisor/virtual_ip/neighbors.ts";
import {
  isPlaced,
  placeAddress,
  type PlacedIp,
} from "../../../src/supervisor/virtual_ip/placement.ts";

Deno.test("Neighbors announces nothing after the deadline, even before the loss is signalled", async () => {
  const links = [{ index: 1, names: ["eth0"], hasNeighbors: true, isUp: true }];
  const ip = placeAddress(
    { address: "192.0.2.9", prefixLength: 24, device: "eth0" },
    { addresses: [], links },
  );
  const done = new AbortController();
  let announcements = 0;
  await new Neighbors({
    reachable: new LatestValue<readonly PlacedIp[]>([ip].filter(isPlaced)),
    lease: {
      deadline: () => announcements === 0 ? Infinity : -Infinity,
      lost: new AbortController().signal,
    },
    system: {
      announceAddress() {
        announcements++;
        return Promise.resolve();
      },
      // The first search is due after the second announcement.
      findConflicts() {
        done.abort();
        return Promise.resolve([]);
      },
    },
    logger: SILENT_LOGGER,
  }).run(done.signal);
  assert.equal(announcements, 1);
});
