import assert from "node:assert/strict";
import { load, warningsOf } from "../../../support/conf_dir.ts";

const keys = (...lines: string[]) => lines.map((line) => `masterd.jobmanager.${line}\n`).join("");

Deno.test("a host check needs no command, and has its own defaults", async () => {
  const loaded = await load(keys('check: "80"'));
  const target = { kind: "tcp", host: "localhost", port: 80 };
  assert.deepEqual(loaded.configuration.hostCheck, {
    target,
    intervalMs: 1000,
    timeoutMs: 1000,
    failures: 3,
    successes: 1,
  });
  assert.deepEqual(warningsOf(loaded), []);
});

Deno.test("a host check of what only the leader has causes a warning", async () => {
  const cases: [string[], RegExp][] = [
    [["check: http://10.0.0.9/", "virtual-ip: 10.0.0.9/24"], /the leader answers at 10.0.0.9/],
    [["check: http://localhost/", 'ready: "80"', "command: app"], /standbys would fail it/],
    [["check-failures: 5"], /no effect without masterd.jobmanager.check/],
  ];
  for (const [lines, warning] of cases) {
    assert.match(warningsOf(await load(keys(...lines))).join(), warning);
  }
});
