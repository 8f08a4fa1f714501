import assert from "node:assert/strict";
import type { MastersEntry } from "../../../src/config/syntax/masters.ts";
import { parsePortRange } from "../../../src/config/values/port_range.ts";
import {
  type AddressRequest,
  type NodeAddress,
  possibleAddresses,
} from "../../../src/master/possible_addresses.ts";
import { testConfiguration } from "../../support/examples/configuration.ts";

const MASTERS: MastersEntry[] = [
  { host: "far.example", webuiPort: 8081, line: 1 },
  { host: "near.example", webuiPort: 8081, line: 2 },
  { host: "near.example", webuiPort: 8082, line: 3 },
  { host: "near.example", line: 4 },
];

function addresses(
  request: AddressRequest,
  changes: Parameters<typeof testConfiguration>[0] = { rest: { port: 9999 } },
): NodeAddress[] {
  return possibleAddresses(request, {
    configuration: testConfiguration(changes),
    masters: MASTERS,
    isLocal: (host) => host === "near.example",
  });
}

Deno.test("possibleAddresses() returns the lines of this host in order", () => {
  assert.deepEqual(addresses({}), [
    { host: "near.example", webuiPort: 8081 },
    { host: "near.example", webuiPort: 8082 },
    { host: "near.example", webuiPort: 9999 },
  ]);
});

Deno.test("possibleAddresses() returns exactly the given host and port", () => {
  const asked = { host: "other.example", webuiPort: 7 };
  assert.deepEqual(addresses(asked), [asked]);
  assert.deepEqual(addresses(asked, { mode: { kind: "none" } }), [asked]);
});

Deno.test("possibleAddresses() adds the port of the host's line, or rest.port", () => {
  assert.deepEqual(addresses({ host: "far.example" }), [{ host: "far.example", webuiPort: 8081 }]);
  assert.deepEqual(addresses({ host: "new.example" }), [{ host: "new.example", webuiPort: 9999 }]);
});

Deno.test("possibleAddresses() adds the host of the line with the given port", () => {
  assert.deepEqual(addresses({ webuiPort: 8082 }), [{ host: "near.example", webuiPort: 8082 }]);
});

Deno.test("possibleAddresses() returns nothing if no line contains this host", () => {
  assert.deepEqual(addresses({ webuiPort: 4 }), []);
});

Deno.test("possibleAddresses() prefers the port of -D to the lines, but not to --webui-port", () => {
  const near = (webuiPort: number) => ({ host: "near.example", webuiPort });
  const rest = { port: 8085, isPortGiven: true } as const;
  assert.deepEqual(addresses({}, { rest }), [near(8085)]);
  assert.deepEqual(addresses({ webuiPort: 8082 }, { rest }), [near(8082)]);
  assert.deepEqual(addresses({ host: "far.example" }, { rest }), [
    { host: "far.example", webuiPort: 8085 },
  ]);
  const range = { ...rest, portRange: parsePortRange("8085-8086") };
  assert.deepEqual(addresses({}, { rest: range }), [near(8085), near(8086)]);
});

Deno.test("possibleAddresses() ignores the masters file without high availability", () => {
  assert.deepEqual(addresses({}, { mode: { kind: "none" } }), [
    { host: "localhost", webuiPort: 8081 },
  ]);
});

Deno.test("possibleAddresses() returns every port of a range only for a line without a port", () => {
  const rest = { port: 9001, portRange: parsePortRange("9001-9003") };
  const near = (webuiPort: number) => ({ host: "near.example", webuiPort });
  const range = [near(9001), near(9002), near(9003)];
  assert.deepEqual(addresses({}, { rest }), [near(8081), near(8082), ...range]);
  // The scripts pass on the port that `masterd masters` prints.
  assert.deepEqual(addresses({ host: "near.example", webuiPort: 9001 }, { rest }), range);
  assert.deepEqual(addresses({ host: "near.example", webuiPort: 8081 }, { rest }), [near(8081)]);
  assert.deepEqual(addresses({}, { rest, mode: { kind: "none" } }), [
    { host: "localhost", webuiPort: 9001 },
    { host: "localhost", webuiPort: 9002 },
    { host: "localhost", webuiPort: 9003 },
  ]);
});
