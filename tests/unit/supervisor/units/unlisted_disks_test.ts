import assert from "node:assert/strict";
import { SILENT_LOGGER } from "../../../../src/base/log/logger.ts";
import { DiskHolders } from "../../../../src/supervisor/units/disk_holders.ts";
import { isSharedDisk } from "../../../../src/supervisor/units/unlisted_disks.ts";

const unit = "srv-data.mount";

/** `uuids` has that of each other master, or `silent`, or `self` for another name of this one. */
async function judge(uuids: string[], isShared: boolean | undefined): Promise<boolean | undefined> {
  const holders = new DiskHolders({
    others: () => uuids,
    ask: () => Promise.resolve([]),
    askUnlisted: (uuid) =>
      uuid === "silent"
        ? Promise.reject(new Error("no answer"))
        : Promise.resolve(uuid === "self" ? undefined : [{ unit, uuid }]),
  }, SILENT_LOGGER);
  return isSharedDisk(
    { name: unit, anchor: "db.service", kind: "mount", unlisted: { uuid: "own", isShared } },
    await holders.unlistedOfOthers(new AbortController().signal),
  );
}

Deno.test("an unlisted disk is local only if each other master has another one", async () => {
  assert.equal(await judge(["other", "self"], undefined), false);
  assert.equal(await judge(["other", "own"], false), true);
  assert.equal(await judge(["self"], undefined), undefined);
  for (const before of [true, false, undefined]) {
    assert.equal(await judge(["other", "silent"], before), before);
  }
});
