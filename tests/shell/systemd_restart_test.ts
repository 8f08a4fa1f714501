import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { fullTest } from "../support/full_run.ts";
import { SshCluster } from "./ssh_cluster.ts";

const SYSTEMCTL = `#!/bin/sh
case "$*" in
  restart*) echo "systemctl $*"; exit "$UNIT_EXIT_CODE" ;;
  *WorkingDirectory*) echo "$UNIT_DIRECTORY" ;;
  *ActiveState*) echo "$UNIT_STATE" ;;
  *UnitFileState*) echo disabled ;;
esac`;
const SUDO = '#!/bin/sh\nshift; [ "$1" = -l ] || exec "$@"';

/** Restarts one worker on a host with a fake systemd. */
async function restartWorker(unit: Record<string, string> = {}) {
  await using cluster = await SshCluster.create({
    masters: ["localhost:0"],
    workers: ["localhost"],
  });
  const { installation } = cluster;
  await writeFile(installation.path("fake", "systemctl"), SYSTEMCTL, { mode: 0o755 });
  await writeFile(installation.path("fake", "sudo"), SUDO, { mode: 0o755 });
  const environment = {
    UNIT_DIRECTORY: installation.home,
    UNIT_STATE: "active",
    UNIT_EXIT_CODE: "0",
    ...unit,
  };
  const { code, lines, errors } = await cluster.run("rolling-restart.sh", ["--force"], environment);
  const byUnit = lines.includes("systemctl restart masterd-taskmanager.service");
  const byScript = (await installation.instances("taskexecutor")).length > 0;
  return { result: { code, byUnit, byScript }, errors };
}

Deno.test("rolling-restart.sh restarts a running unit instead of starting a second daemon", async () => {
  assert.deepEqual((await restartWorker()).result, { code: 0, byUnit: true, byScript: false });
});

fullTest("rolling-restart.sh ignores a stopped unit and a foreign one", async () => {
  const expected = { code: 0, byUnit: false, byScript: true };
  assert.deepEqual((await restartWorker({ UNIT_STATE: "inactive" })).result, expected);
  assert.deepEqual((await restartWorker({ UNIT_DIRECTORY: "/" })).result, expected);
});

fullTest("rolling-restart.sh names the journal of a unit that does not start", async () => {
  const { result, errors } = await restartWorker({ UNIT_EXIT_CODE: "1" });
  assert.deepEqual(result, { code: 1, byUnit: true, byScript: false });
  assert.match(errors, /did not become ready: see journalctl -u masterd-taskmanager\.service/);
});
