import assert from "node:assert/strict";
import { withFallback } from "../../../../src/hosts/init/fence_files.ts";

Deno.test("withFallback() needs an agent and a watchdog, and keeps the operator's choice", () => {
  const fallbackWith = (...names: string[]): string | undefined => {
    const settings = names.map((name) => [`masterd.jobmanager.${name}`, "given"] as const);
    const request = withFallback({ masters: [], workers: [], clientPort: 2181, settings });
    return new Map(request.settings).get("masterd.jobmanager.fence-fallback");
  };
  assert.equal(fallbackWith("fence-agent", "watchdog"), "watchdog");
  assert.equal(fallbackWith("fence-agent"), undefined);
  assert.equal(fallbackWith("watchdog"), undefined);
  assert.equal(fallbackWith("fence-agent", "watchdog", "fence-fallback"), "given");
});
