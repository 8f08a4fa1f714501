import assert from "node:assert/strict";
import { parseVirtualIps } from "../../../src/net/virtual_ip.ts";
import { EXPIRY_SLACK_MS, lifetimeFor } from "../../../src/supervisor/virtual_ip/address_guard.ts";
import { AddressTakenError, placeAddress } from "../../../src/supervisor/virtual_ip/placement.ts";

const LINKS = [["eth0", "ens3"], ["eth0.7"]]
  .map((names, at) => ({ index: at + 2, names, isUp: true, hasNeighbors: true }));
const ADDRESSES = ([
  [2, "10.0.0.8/32", "virtual"],
  [2, "10.0.0.1/16"],
  [2, "10.0.0.9/32", "virtual"],
  [2, "10.0.0.2/16"],
  [2, "fe80::1/64"],
  [3, "10.0.7.1/24"],
  [3, "fd00::1/128"],
  [3, "fe80::1/64"],
] as [number, string, string?][]).map(([index, text, kind]) => ({
  ...parseVirtualIps(text)[0]!,
  index,
  isVirtual: kind === "virtual",
}));

const place = (text: string) =>
  placeAddress(parseVirtualIps(text)[0]!, { addresses: ADDRESSES, links: LINKS });

Deno.test("placeAddress() finds the interface with the narrowest subnet, or asks for one", () => {
  assert.equal(place("10.0.1.9/32").device, "eth0");
  assert.equal(place("10.0.7.9/24").device, "eth0.7");
  assert.equal(place("fd00::9/64").device, "eth0.7");
  assert.equal(place("10.0.7.9/24 on ens3").device, "eth0");
  assert.throws(() => place("10.1.0.9/24"), /No interface .* 10.1.0.9\/24 on eth0$/);
  assert.throws(() => place("fe80::9/64"), /eth0 and eth0.7 are/);
  assert.throws(() => place("fd00:0::1/64"), /already has/);
  assert.throws(() => place("10.0.0.9/24 on eth9"), /no interface eth9/);
});

Deno.test("placeAddress() tells whether a taken address would have an interface after its removal", () => {
  assert.throws(() => place("10.0.0.2/16"), AddressTakenError);
  assert.throws(() => place("10.0.7.1/24 on eth0.7"), AddressTakenError);
  assert.throws(
    () => place("fd00::1/128"),
    (error: Error) => !(error instanceof AddressTakenError) && /No interface/.test(error.message),
  );
});

Deno.test("placeAddress() leaves the routes to the host", () => {
  assert.equal(place("10.0.0.9/24").needsRoute, false);
  assert.equal(place("10.1.0.9/24 on eth0").needsRoute, true);
  assert.equal(place("fd01::9/64 on eth0").needsRoute, true);
  assert.equal(place("fd01::9/128 on eth0").needsRoute, false);
  assert.equal(place("fe80::9/64 on eth0").needsRoute, false);
});

Deno.test("placeAddress() moves an address in service only with its subnet", () => {
  const ip = parseVirtualIps("10.0.7.9/24")[0]!;
  const held = place("10.0.7.9/24");
  const deviceWith = (...indexes: number[]) => {
    const addresses = ADDRESSES.flatMap((one) =>
      one.address === "10.0.7.1" ? indexes.map((index) => ({ ...one, index })) : [one]
    );
    return placeAddress(ip, { addresses, links: LINKS, held }).device;
  };
  assert.equal(deviceWith(), "eth0.7", "a wider subnet attracts it");
  assert.equal(deviceWith(2, 3), "eth0.7");
  assert.equal(deviceWith(2), "eth0");
});

Deno.test("placeAddress() follows a renamed interface, and leaves the port of a bond in a bridge", () => {
  const links = ["renamed", "bond0", "br0"].map((name, at) => (
    { ...LINKS[0]!, index: at + 2, names: [name], portOf: at < 2 ? at + 3 : undefined }
  ));
  for (const text of ["10.0.0.9/24", "10.0.0.9/24 on eth0"]) {
    const network = { addresses: ADDRESSES, links, held: place(text) };
    assert.equal(placeAddress(parseVirtualIps(text)[0]!, network).device, "br0");
  }
});

Deno.test("the kernel's lifetime ends before the lease, and a backstop soon after it", () => {
  for (let leftMs = -100; leftMs < 9000; leftMs += 37) {
    const [kernelMs, guardMs] = (["kernel", "guard"] as const).map((removal) =>
      1000 * lifetimeFor(leftMs, removal)
    );
    assert.equal(kernelMs! > 0, leftMs > 2300);
    assert.ok(kernelMs === 0 || kernelMs! + EXPIRY_SLACK_MS <= leftMs);
    assert.ok(leftMs <= 100 ? guardMs === 0 : guardMs! >= leftMs && guardMs! < leftMs + 2000);
  }
});
