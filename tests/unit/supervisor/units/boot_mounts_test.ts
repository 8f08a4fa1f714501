import assert from "node:assert/strict";
import { findBootMounts } from "../../../../src/supervisor/units/boot_mounts.ts";

const UNITS: Record<string, string> = {
  "auto.mount": "RequiredBy=local-fs.target app.service",
  "custom.mount": "WantedBy=appliance.target",
  "hotplug.mount": "WantedBy=dev-sdb.device",
  "indirect.mount": "RequiredBy=indirect-below.mount",
  "indirect-below.mount": "BoundBy=backup.service",
  "backup.service": "WantedBy=multi-user.target",
  "listed.mount": "RequiredBy=local-fs.target",
  "of-listed.mount": "RequiredBy=app.service",
  "app.service": "WantedBy=multi-user.target",
  "of-dependent.mount": "RequiredBy=report.service",
  "report.service":
    "WantedBy=multi-user.target\nDropInPaths=/etc/systemd/system/report.service.d/zz-masterd.conf",
  "cycle.mount": "WantedBy=cycle.service",
  "cycle.service": "WantedBy=cycle.mount",
  "manual.mount": "WantedBy=",
};

function run(argv: readonly string[]): Promise<string> {
  const blocks = argv.slice(argv.indexOf("--") + 1).map((name) =>
    name === "default.target" ? "Id=appliance.target" : `Id=${name}\n${UNITS[name]}`
  );
  return Promise.resolve(`${blocks.join("\n\n")}\n`);
}

Deno.test("findBootMounts() follows each dependency to the boot, but none through a unit of the leader", async () => {
  const mounts = Object.keys(UNITS).filter((name) => name.endsWith(".mount"));
  const listed = ["listed.mount", "app.service"];
  const found = await findBootMounts(mounts, { listed, run, signal: new AbortController().signal });
  assert.deepEqual(
    [...found],
    ["auto.mount", "custom.mount", "hotplug.mount", "indirect.mount", "indirect-below.mount"],
  );
});
