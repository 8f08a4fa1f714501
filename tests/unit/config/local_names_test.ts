import assert from "node:assert/strict";
import { fullHostname } from "../../../src/config/zoo_cfg/etc_hosts.ts";
import { resolveLocalNames } from "../../../src/config/local_host.ts";

Deno.test("fullHostname() finds the domain on the line of the host only", () => {
  const text = "10.0.0.9 q1.other.example\n127.0.1.1 Q1.example.com q1\n";
  assert.equal(fullHostname(text, "q1"), "Q1.example.com");
  assert.equal(fullHostname(text, "q2"), "q2");
});

Deno.test("resolveLocalNames() accepts names that lead only to this machine", async () => {
  const addresses: Record<string, string[]> = {
    "q1.example.com": ["127.0.1.1"],
    "alias": ["10.0.0.1", "fd00:0::1"],
    "q1.other.example": ["10.0.0.9"],
    "all-masters": ["10.0.0.1", "10.0.0.2"],
    "blocked": ["127.0.0.1"],
  };
  const found = await resolveLocalNames([...Object.keys(addresses), "never-answered"], {
    identity: { hostname: "q1", addresses: ["127.0.0.1", "10.0.0.1", "fd00::1"] },
    resolve: (name) =>
      name in addresses ? Promise.resolve(addresses[name]!) : new Promise(() => {}),
  });
  assert.deepEqual([...found], ["q1.example.com", "alias"]);
});
