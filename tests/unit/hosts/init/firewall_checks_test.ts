import assert from "node:assert/strict";
import type { Connection } from "../../../../src/hosts/init/connections.ts";
import { checkConnections } from "../../../../src/hosts/init/firewall_checks.ts";
import { formatFinding } from "../../../../src/hosts/init/host_checks.ts";

const HOST = { name: "a", isLocal: false, key: "a" };
const OPEN: Connection = { from: HOST, name: "z", addresses: [], port: 2181, result: "open" };
const INCOMING = { from: { ...HOST, name: "b" }, to: HOST };

const CASES: [string, Partial<Connection>[], RegExp][] = [
  ["open ports", [INCOMING, { version: "3.10" }], /^$/],
  ["a blocked port", [{ ...INCOMING, result: "blocked" }], /^error: b cannot .*allow 2181\/tcp/],
  ["a blocked free port", [{ ...INCOMING, port: 0, result: "blocked" }], /^error: .*\.port=6123/],
  ["a host that cannot listen", [{ ...INCOMING, result: "refused" }], /^warning: cannot test/],
  [
    "a blocked port of the program",
    [{ ...INCOMING, port: 80, isService: true, result: "blocked" }],
    /^warning: b cannot .* 80 of your program.*allow 80\/tcp.*$/,
  ],
  ["a program that does not run", [{ ...INCOMING, isService: true, result: "refused" }], /^$/],
  ["one absent server", [{}, { result: "blocked" }], /^warning: .*ZooKeeper at z:2181/],
  ["only absent servers", [{ result: "refused" }], /^error: .*ZooKeeper at z:2181/],
  ["an old server", [{ version: "3.4" }], /^error: .*older than 3\.5/],
  ["a single server of 3.8.0", [{ version: "3.8.0" }], /^$/],
  ["an ensemble with 3.8.0", [{ version: "3.8.0" }, {}], /^note: ZooKeeper 3\.8\.0 at z:2181 can/],
];

for (const [what, changes, expected] of CASES) {
  Deno.test(`checkConnections() judges ${what}`, () => {
    const findings = checkConnections(HOST, changes.map((change) => ({ ...OPEN, ...change })));
    assert.match(findings.map(formatFinding).join("\n"), expected);
  });
}
