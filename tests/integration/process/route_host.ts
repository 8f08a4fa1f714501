/** The steps of own_routes_test.ts. They need a network namespace of their own. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { SILENT_LOGGER } from "../../../src/base/log/logger.ts";
import { LINUX } from "../../../src/supervisor/virtual_ip/address_system.ts";
import { placeAddresses } from "../../../src/supervisor/virtual_ip/addresses.ts";
import {
  findEndangered,
  OwnRoutes,
  readRoutes,
} from "../../../src/supervisor/virtual_ip/own_routes.ts";
import { isPlaced } from "../../../src/supervisor/virtual_ip/placement.ts";
import { until } from "../../support/until.ts";

function ip(commands: string, ...options: string[]): void {
  execFileSync("ip", [...options, "-batch", "-"], { input: `${commands}\n` });
}

function commandsIn(page: string, pattern: RegExp): string {
  const text = Deno.readTextFileSync(new URL(`../../../docs/${page}`, import.meta.url));
  const commands = [...text.matchAll(pattern)].map(([, command]) => command!);
  assert.ok(commands.length > 0);
  return commands.join("\n");
}

assert.deepEqual(await readRoutes(), [], "This is not a new network namespace");
ip(`link add eth0 up type veth peer eth1
  link set eth1 up
  address add 10.0.0.1/24 dev eth0
  address add fd00::1/64 dev eth0 nodad
  route add default via 10.0.0.254
  route add default via fd00::fe
  route add 10.2.0.0/16 via 10.0.0.254 table 300
  route add 10.3.0.0/16 via 10.0.0.254
  route add 10.4.0.0/16 via 10.0.0.254
  route add fd03::/64 via fd00::fe
  route add fd04::/64 via fd00::fe`);
const ips = (await placeAddresses([
  { address: "10.0.0.9", prefixLength: 24, device: "eth0" },
  { address: "fd00:0::9", prefixLength: 64, device: "eth0" },
  { address: "10.9.0.9", prefixLength: 24, device: "eth1" },
  { address: "fd09::9", prefixLength: 64, device: "eth1" },
])).filter(isPlaced);
const routes = new OwnRoutes(LINUX, SILENT_LOGGER);
const before = await routes.before;
const ended = new AbortController();
const watching = routes.watch(() => ips, ended.signal);

async function expect(destinations: string[]): Promise<void> {
  assert.deepEqual(findEndangered(before, { now: await readRoutes(), ips }), destinations);
  await until(() => routes.endangered.join(), (found) => found === destinations.join());
}

ip(`address add 10.0.0.9/32 dev eth0
  address add fd00::9/128 dev eth0 nodad
  address add 10.9.0.9/24 dev eth1
  address add fd09::9/64 dev eth1 nodad`);
ip(commandsIn("migration.md", /before-start: ip (.*)/g));
ip(commandsIn("clients.md", /^ExecStart=ip (.*)/gm));
ip(commandsIn("clients.md", /`ip -6 (route replace.*?)`/g));
// The kernel keeps this route, and only forgets its source.
ip("route replace fd00::/64 dev eth0 src fd00::9 metric 256");
ip("route delete 10.3.0.0/16");
await expect([]);

// As a network manager does. The kernel deletes the IPv4 routes from that address.
const fromAddress = async (): Promise<number> =>
  (await readRoutes()).filter(({ source }) => source === "10.0.0.9").length;
const expectLost = (count: number) => until(() => routes.lost.length, (found) => found === count);
const flap = (): void =>
  ip("address delete 10.0.0.9/32 dev eth0\naddress add 10.0.0.9/32 dev eth0");
// An endangered route shows that the watch has seen the others.
ip("route replace 10.4.0.0/16 dev eth1");
await expect(["10.4.0.0/16"]);
flap();
await until(() => routes.lost.join(), (found) => found.includes("0.0.0.0/0 dev eth0 via"));
ip(routes.lost.map((route) => `route prepend ${route}`).join("\n"));
await expectLost(0);
assert.ok(await fromAddress() >= 2);

// A program that stops removes its routes.
routes.noteProgram(false);
ip(commandsIn("clients.md", /^ExecStop=ip (.*)/gm));
routes.noteProgram(true);
ip(commandsIn("clients.md", /`ip -6 (route flush.*?)`/g), "-6");
assert.equal((await readRoutes()).filter(({ destination }) => destination === "::/0").length, 1);
ip(`route replace 10.0.0.0/24 dev eth0 src 10.0.0.9
  route replace default via 10.0.0.254 src 10.0.0.9
  route replace 10.2.0.0/16 via 10.0.0.254 src 10.0.0.9 table 300
  route replace 10.4.0.0/16 dev eth1
  route replace fd04::/64 via fd09::fe
  route delete fd03::/64
  route add fd03::/64 from fd00::9 via fd00::fe`);
const lost = [
  "0.0.0.0/0",
  "10.0.0.0/24",
  "10.2.0.0/16 table 300",
  "10.4.0.0/16",
  "fd03::/64",
  "fd04::/64",
];
await expect(lost);
assert.deepEqual(routes.lost, []);
ip("route append default via 10.0.0.254");
await expect(lost.slice(1));
ended.abort();
await watching;

ip(
  Array.from({ length: 6000 }, (_, n) => `route add 11.${n >> 8}.${n & 255}.0/24 dev eth0`).join(
    "\n",
  ),
);
assert.deepEqual(await new OwnRoutes(LINUX, SILENT_LOGGER).before, []);
