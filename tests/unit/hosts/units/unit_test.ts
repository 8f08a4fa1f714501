import assert from "node:assert/strict";
import type { Systemd } from "../../../../src/hosts/units/systemd.ts";
import { launchUnit } from "../../../../src/hosts/units/unit.ts";

/** What a start prints if systemctl does not return in time, and the unit then has these properties. */
async function lateStart(properties: Record<string, string>): Promise<string> {
  const systemd: Partial<Systemd> = {
    control: () => Promise.reject(new Error("not done within 30 seconds")),
    property: (_, name) => Promise.resolve(properties[name] ?? ""),
    journal: () => Promise.resolve(""),
  };
  const lines: string[] = [];
  await launchUnit(
    { name: "a.service", kind: "standalonesession", instance: "1", systemd: systemd as Systemd },
    { timeouts: { startMs: 30_000 }, output: { printError: (line) => void lines.push(line) } },
  );
  return lines.join("\n");
}

Deno.test("launchUnit() only warns about a daemon that waits for ZooKeeper", async () => {
  assert.match(
    await lateStart({ SubState: "start", StatusText: "standby" }),
    /^\[WARN\] a.service runs, but has not reached ZooKeeper within 30 s/,
  );
});

Deno.test("launchUnit() fails if the daemon has exited, or hangs before it runs", async () => {
  await assert.rejects(lateStart({ SubState: "auto-restart", StatusText: "old" }), /did not start/);
  await assert.rejects(lateStart({ SubState: "start" }), /did not start/);
});
