import assert from "node:assert/strict";
import { findAddressFor } from "../../../../src/config/local_host.ts";
import { formatProblem } from "../../../../src/base/config_error.ts";
import { checkEtcHosts, withoutOwnLoopback } from "../../../../src/config/zoo_cfg/etc_hosts.ts";
import { parseZooCfg } from "../../../../src/config/zoo_cfg/zoo_cfg.ts";

const DEBIAN = "127.0.0.1\tlocalhost\n127.0.1.1\thost1.example.com\thost1 # by the installer\n";
const THREE = ["host1", "host2", "host3"];
const ADDRESSES = ["127.0.0.1", "::1", "fe80::1", "2001:db8::1", "10.0.0.1"];

function check(
  hosts: string,
  options: { servers?: readonly string[]; hostname?: string; addresses?: string[]; more?: string } =
    {},
): string[] {
  const { servers = THREE, hostname = "host1", addresses = ADDRESSES, more = "" } = options;
  const lines = servers.map((host, index) => `server.${index + 1}=${host}:2888:3888\n`);
  const zooCfg = parseZooCfg(lines.join("") + more, "conf/zoo.cfg");
  return checkEtcHosts(hosts, { hostname, addresses, zooCfg }).map(formatProblem);
}

Deno.test("checkEtcHosts() reports Debian's loopback line and the line to write", () => {
  assert.deepEqual(check(DEBIAN), [
    "/etc/hosts:2: host1 (server 1 in conf/zoo.cfg) has the loopback address 127.0.1.1, at which " +
    "other hosts cannot reach this ZooKeeper server, so no quorum forms; " +
    'write "10.0.0.1 host1.example.com host1"',
  ]);
});

for (
  const { name, hosts, options } of [
    {
      name: "zoo.cfg has the full name",
      hosts: DEBIAN,
      options: { servers: ["Host1.example.com", "b"] },
    },
    {
      name: "the host name is the full name",
      hosts: DEBIAN,
      options: { hostname: "host1.example.com" },
    },
    { name: "an IPv6 line comes first", hosts: `2001:db8::1 host1\n${DEBIAN}`, options: {} },
  ]
) {
  Deno.test(`checkEtcHosts() finds the loopback address if ${name}`, () => {
    assert.match(
      check(hosts, options).join("\n"),
      /^\/etc\/hosts:\d: host1.* address 127\.0\.1\.1/i,
    );
  });
}

Deno.test("checkEtcHosts() keeps localhost if it is on the same line", () => {
  const [message] = check("127.0.0.1 localhost host1\n");
  assert.match(message!, /; write "127\.0\.0\.1 localhost" and "10\.0\.0\.1 host1"$/);
});

Deno.test("checkEtcHosts() does not choose among several addresses", () => {
  const [several] = check(DEBIAN, { addresses: ["10.0.0.1", "172.17.0.1"] });
  assert.match(several!, /"10\.0\.0\.1 host1.*", with the address at which the other hosts reach/);
  assert.match(
    check(DEBIAN, { addresses: [] })[0]!,
    /"192\.0\.2\.1 .*", with the address at which/,
  );
});

for (
  const { name, hosts, options } of [
    { name: "an address of the network", hosts: "10.0.0.1 host1\n127.0.1.1 host1\n", options: {} },
    { name: "no line for this host", hosts: "127.0.0.1 localhost\n", options: {} },
    { name: "a commented line", hosts: "#127.0.1.1 host1\n", options: {} },
    { name: "one server", hosts: DEBIAN, options: { servers: ["host1"] } },
    { name: "no server on this host", hosts: DEBIAN, options: { servers: ["host2", "host3"] } },
    { name: "all servers on this host", hosts: `${DEBIAN}127.0.0.1 host2 host3`, options: {} },
    {
      name: "quorumListenOnAllIPs",
      hosts: DEBIAN,
      options: { more: "quorumListenOnAllIPs=true\n" },
    },
    { name: "the line of another host", hosts: "127.0.1.1 host2\n", options: {} },
  ]
) {
  Deno.test(`checkEtcHosts() accepts ${name}`, () => {
    assert.deepEqual(check(hosts, options), []);
  });
}

Deno.test("withoutOwnLoopback() replaces only the own name of a server that listens on all addresses", async () => {
  const hostsOf = async (peerId: number, settings: string, address?: string) => {
    const zooCfg = parseZooCfg(`server.1=host1\nserver.2=host2\n${settings}`, "zoo.cfg");
    const findAddress = () => Promise.resolve(address);
    const { servers } = await withoutOwnLoopback(zooCfg, { peerId, etcHosts: DEBIAN, findAddress });
    return servers.map(({ endpoints }) => endpoints[0]!.host).join();
  };
  assert.equal(await hostsOf(1, "quorumListenOnAllIPs=true", "10.0.0.1"), "10.0.0.1,host2");
  assert.equal(await hostsOf(1, "quorumListenOnAllIPs=true"), "0.0.0.0,host2");
  assert.equal(await hostsOf(2, "quorumListenOnAllIPs=true"), "host1,host2");
  assert.equal(await hostsOf(1, "quorumListenOnAllIPs=true\nreconfigEnabled=true"), "host1,host2");
  assert.equal(await hostsOf(1, ""), "host1,host2");
});

Deno.test("findAddressFor() returns only an address that the other hosts can certainly reach", async () => {
  const find = (peers: string[], ...cidrs: string[]) =>
    findAddressFor(peers, {
      resolve: (host) => host === "gone" ? Promise.reject(new Error()) : Promise.resolve([host]),
      interfaces: cidrs.map((cidr) => ({ cidr, address: cidr.split("/")[0]! })),
    });
  const peers = ["10.0.0.2", "10.0.0.3"];
  assert.equal(await find(peers, "172.17.0.1/16", "10.0.0.9/32", "10.0.0.1/24"), "10.0.0.1");
  assert.equal(await find(["fd00::2"], "10.0.0.1/24", "fd00::1/64"), "fd00::1");
  assert.equal(await find(peers, "10.0.0.9/24", "10.0.0.1/24"), undefined);
  assert.equal(await find([...peers, "10.0.1.4"], "10.0.0.1/24"), undefined);
  assert.equal(await find([...peers, "gone"], "10.0.0.1/24"), undefined);
});
