import assert from "node:assert/strict";
import {
  describeQuorumRisk,
  type OwnServer,
  routesBetween,
} from "../../../src/hosts/closed_ports.ts";

function serversOf(count: number): OwnServer[] {
  return [..."abcde"].slice(0, count).map((name, index) => ({
    id: index + 1,
    host: { name, key: name, isLocal: false },
    peerPort: 2888,
    electionPort: 3888,
    isObserver: false,
  }));
}

/** `closed` matches the blocked connections, such as `a>b:2888`. */
const CASES: [what: string, count: number, closed: RegExp, stopped: string, risk?: RegExp][] = [
  ["open ports", 3, /none/, "a"],
  ["a closed port of the stopped server", 3, />a:/, "a"],
  [
    "one possible leader with a closed port",
    3,
    />c:2888/,
    "a",
    /b cannot connect to port 2888 of c$/,
  ],
  ["a closed port for the election", 3, />b:3888/, "a", /^without a, .* port 3888 of b$/],
  ["an election port that only the lower ID calls", 3, />c:3888/, "a"],
  ["one closed connection among five", 5, /b>c:2888/, "a"],
  ["a closed connection among the last three", 5, /d>c:2888/, "ab", /^without a and b, /],
  ["no quorum for another reason", 3, />c:2888/, "ab"],
  ["no stopped server", 3, />c:2888/, ""],
];

for (const [what, count, closed, stopped, expected] of CASES) {
  Deno.test(`describeQuorumRisk() judges ${what}`, () => {
    const servers = serversOf(count);
    const connections = routesBetween(servers).map((route) => ({
      ...route,
      result: closed.test(`${route.from.name}>${route.name}:${route.port}`)
        ? "blocked" as const
        : "refused" as const,
    }));
    const risk = describeQuorumRisk(
      { servers, voterCount: count, connections },
      ({ host }) => stopped.includes(host.name),
    );
    assert.match(risk ?? "", expected ?? /^$/);
  });
}
