import assert from "node:assert/strict";
import { isLoopback } from "../../../../src/net/locality.ts";
import { parseForwardAddress, serviceAddressOn } from "../../../../src/config/sections/service.ts";
import { KEYS } from "../../../../src/config/keys.ts";
import { parseVirtualIps } from "../../../../src/net/virtual_ip.ts";
import { checkLease, summarizeLease } from "../../../../src/diagnosis/preflight/lease_check.ts";
import { checkService } from "../../../../src/diagnosis/preflight/service.ts";
import { type ConfFiles, installationOf } from "./installation.ts";

const ADDRESS = "masterd.jobmanager.address";
const FORWARD = "masterd.taskmanager.forward";

async function problemsOf(files: ConfFiles): Promise<string> {
  const { problems } = await checkService(await installationOf(files), isLoopback);
  return problems.map(({ line, message }) => `${line}: ${message}`).join("\n");
}

Deno.test("the service address contains the host of its master", async () => {
  for (
    const [value, host, serviceAddress] of [
      ["7000", "a", "a:7000"],
      ["{host}:7000 # without quotes", "fd00::1", "[fd00::1]:7000"],
      ['"{host}.data:7000"', "a", "a.data:7000"],
      ["[fd00::9]:7000", "a", "[fd00::9]:7000"],
    ] as const
  ) {
    const { loaded } = await installationOf({ conf: `${ADDRESS}: ${value}\n` });
    assert.deepEqual(serviceAddressOn(host, loaded.configuration.service.address), {
      serviceAddress,
    });
  }
});

Deno.test("unusable addresses are rejected with an example", () => {
  for (const text of ["0", "70000", "{host}", "{name}:1", "0.0.0.0:1", "http://a:1"]) {
    assert.throws(() => KEYS.serviceAddress.parse(text, { homeDir: "/" }), /write/);
    assert.throws(() => parseForwardAddress(text.replace("0.0.0.0", "a")), /write/);
  }
  assert.deepEqual(parseForwardAddress("localhost:1"), { host: "127.0.0.1", port: 1 });
});

Deno.test("checkService() finds addresses that cannot work", async () => {
  const masters = "10.0.0.1:8081\n10.0.0.2:8081\n";
  assert.match(await problemsOf({ conf: `${ADDRESS}: localhost:1`, masters }), /^5: other hosts/);
  assert.match(await problemsOf({ conf: `${ADDRESS}: "{host}.a:1"`, masters }), /is an IP address/);
  assert.match(await problemsOf({ conf: `${FORWARD}: 7001` }), /no address to forward to/);
  const conf = `${ADDRESS}: 7000\n${FORWARD}: `;
  assert.match(await problemsOf({ conf: `${conf}7000` }), /^6: .* needs port 7000/);
  assert.match(await problemsOf({ conf: `${conf}8081` }), /needs port 8081/);
  assert.match(await problemsOf({ conf: `${conf}10.0.0.1:7001` }), /not an address of this host/);
  assert.equal(await problemsOf({ conf: `${conf}7000`, masters }), "");
});

Deno.test("parseVirtualIps() rejects what cannot be a virtual IP address", () => {
  for (
    const address of [
      "10.0.0.9",
      "10.0.0.9/33",
      "a/24",
      "127.0.0.1/8",
      "224.0.0.1/4",
      "::1/128",
      "ff02::1/64",
    ]
  ) {
    assert.throws(() => parseVirtualIps(`${address} on eth0`), /write for example/);
  }
  assert.throws(() => parseVirtualIps("10.0.0.9/24 on -all"), /write for example/);
  assert.throws(() => parseVirtualIps("fd00::9/64 on a, fd00:0::9/64 on b"), /twice/);
  assert.throws(() => parseVirtualIps("fe80::1/64 on a, fe80::1/64 on a"), /different interface/);
  assert.throws(() => parseVirtualIps("fe80::1/64 on a, fe80::1/64"), /different interface/);
  const tooMany = Array.from({ length: 257 }, (_, at) => `fd00::${at}/64`);
  assert.throws(() => parseVirtualIps(tooMany.join()), /at most 256/);
});

Deno.test("a virtual IP address must be unused, and needs a long enough lease", async () => {
  const conf =
    "masterd.jobmanager.virtual-ip: 10.0.0.9/24 on eth0\nhigh-availability.zookeeper.client.session-timeout: 5 s";
  assert.match(await problemsOf({ conf, masters: "10.0.0.9:8081\n" }), /address of a master/);
  const removalOf = async (conf: string) =>
    summarizeLease((await installationOf({ conf })).loaded)?.virtualIpRemoval;
  assert.equal(await removalOf(conf), "guard");
  assert.equal(await removalOf(conf.replace("5 s", "6 s")), "kernel");
  const { loaded } = await installationOf({
    conf: `${conf}\nmasterd.jobmanager.virtual-ip-removal: kernel`,
  });
  assert.match(checkLease(loaded).problems[0]!.message, /at least 6 s$/);
});

Deno.test("checkService() can accept an address that the host still has, but no wrong interface", async () => {
  const messages = async (device: string, acceptsTakenAddress: boolean) => {
    const conf = `masterd.jobmanager.virtual-ip: 10.0.0.9/24 on lo`;
    const { loaded, ...rest } = await installationOf({ conf, masters: "localhost:8081\n" });
    const { configuration } = loaded;
    // Every host has this address, which the parser rejects.
    const virtualIps = [{ address: "127.0.0.1", prefixLength: 8, device }];
    const changed = { ...configuration, service: { ...configuration.service, virtualIps } };
    const installation = { ...rest, loaded: { ...loaded, configuration: changed } };
    const { problems } = await checkService(installation, isLoopback, { acceptsTakenAddress });
    return problems.map(({ message }) => message).join("\n");
  };
  assert.match(await messages("lo", false), /already has/);
  assert.doesNotMatch(await messages("lo", true), /already has/);
  assert.match(await messages("missing0", true), /no interface/);
});
