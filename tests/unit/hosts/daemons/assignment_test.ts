import assert from "node:assert/strict";
import {
  type AssignmentFacts,
  findMisplacement,
  type HostLists,
  type StartingDaemon,
} from "../../../../src/hosts/daemons/assignment.ts";
import {
  ownUnitHost,
  parseUnitHost,
  type UnitHost,
  unitHostOf,
  unitHostRecord,
} from "../../../../src/hosts/daemons/unit_host.ts";
import { isLocalHost } from "../../../../src/net/locality.ts";
import { EXAMPLE, Installation } from "../../../support/command_line.ts";

const HOSTS = ["one", "two", "three"];
const DNS = { one: ["192.0.2.1"], two: ["192.0.2.2"], three: ["192.0.2.3"] };
const SERVER: StartingDaemon = { kind: "server", id: 2, host: "two" };
const MASTER: StartingDaemon = { kind: "master", host: "two" };
const WORKER: StartingDaemon = { kind: "worker", host: undefined };
const LISTED: readonly StartingDaemon[] = [MASTER, WORKER];
const ALL = [SERVER, ...LISTED];
const RECORDED: UnitHost = { name: "two", hostname: "two", machine: "a", isAddress: false };

interface Start {
  hostname?: string;
  address?: string;
  machine?: string;
  dns?: Record<string, string[]>;
  lists?: Partial<HostLists>;
  /** Without a record, the daemon runs in an old unit, or in none. */
  recorded?: UnitHost | "old unit" | "no unit";
}

/** By default, the host `two` starts a daemon in its own unit. */
async function outcomeOf(daemon: StartingDaemon, start: Start = {}): Promise<string> {
  const { hostname = "two", address = "192.0.2.2", machine = "a", recorded = RECORDED } = start;
  const dns: Record<string, string[]> = start.dns ?? DNS;
  const facts: AssignmentFacts = {
    lists: { master: HOSTS, server: HOSTS, worker: ["two"], ...start.lists },
    isInUnit: recorded !== "no unit",
    unit: typeof recorded === "string" ? undefined : {
      recorded,
      current: { ...recorded, hostname, machine, isAddress: recorded.name === address },
    },
    isLocal: (host) => isLocalHost(host, { hostname, addresses: [address] }),
    resolve: (host) =>
      /^\d|:/.test(host) || dns[host]
        ? Promise.resolve(dns[host] ?? [host])
        : Promise.reject(new Error("unknown")),
  };
  const problem = await findMisplacement(daemon, facts);
  return problem === undefined
    ? "starts"
    : `${problem.mayPass ? "retries" : "fails"}: ${problem.message}`;
}

const COPY = { hostname: "four", address: "192.0.2.4", machine: "b" };
const THIRD = { hostname: "three", address: "192.0.2.3" };

Deno.test("a host starts its daemons without a name server, also behind NAT", async () => {
  for (const daemon of ALL) {
    assert.equal(await outcomeOf(daemon, { dns: {} }), "starts");
    const behindNat = { hostname: "inner", address: "10.0.0.2" };
    const recorded = { ...RECORDED, hostname: "inner" };
    assert.equal(await outcomeOf(daemon, { ...behindNat, recorded }), "starts");
    assert.equal(await outcomeOf(daemon, { ...behindNat, recorded: "old unit" }), "starts");
  }
});

Deno.test("a restored or renamed host starts its daemons if their name leads to it", async () => {
  for (const daemon of ALL) {
    assert.equal(await outcomeOf(daemon, { machine: "b" }), "starts");
    assert.equal(await outcomeOf(daemon, { machine: "b", dns: { two: ["127.0.1.1"] } }), "starts");
    assert.equal(await outcomeOf(daemon, { hostname: "renamed" }), "starts");
  }
});

Deno.test("a copy that conf does not list starts no daemon", async () => {
  for (const daemon of ALL) {
    assert.match(await outcomeOf(daemon, COPY), /^fails: .*written for two.*masterd apply/);
    assert.match(await outcomeOf(daemon, { ...COPY, machine: "a" }), /^retries/);
    assert.match(await outcomeOf(daemon, { ...COPY, dns: {} }), /^retries/);
    assert.match(await outcomeOf(daemon, { ...COPY, dns: { two: ["127.0.1.1"] } }), /^retries/);
  }
});

Deno.test("a copy that has kept its name starts no server if that name leads elsewhere", async () => {
  assert.match(await outcomeOf(SERVER, { ...COPY, hostname: "two" }), /another machine ID/);
});

Deno.test("a listed host does not start the server or master of another, in any unit or none", async () => {
  for (const recorded of [RECORDED, "old unit", "no unit"] as const) {
    for (const daemon of [SERVER, MASTER]) {
      assert.match(
        await outcomeOf(daemon, { ...THIRD, recorded }),
        /^fails: .*this host is three in conf\/zoo\.cfg, and not two/,
      );
    }
  }
});

Deno.test("a host may have different names in different files, and two in one", async () => {
  const lists = { server: ["one", "public", "three"] };
  const start = { lists, recorded: "old unit" } as const;
  const server = { ...SERVER, host: "public" };
  assert.equal(await outcomeOf(server, { ...start, dns: { public: ["203.0.113.2"] } }), "starts");
  const both = { lists: { server: ["two", "public"] }, recorded: "no unit" as const };
  assert.equal(await outcomeOf(server, { ...both, dns: { public: ["192.0.2.2"] } }), "starts");
  assert.equal(await outcomeOf(server, { ...both, dns: {} }), "starts");
});

Deno.test("a copy starts its worker if conf/workers lists it", async () => {
  const lists = { worker: ["two", "four"] };
  assert.equal(await outcomeOf(WORKER, { ...COPY, lists }), "starts");
});

Deno.test("a unit waits for the address that conf names, which a copy never gets", async () => {
  for (const name of ["192.0.2.2", "2001:db8::2"]) {
    const recorded = { ...RECORDED, name, isAddress: true };
    const start = { recorded, lists: { server: [name] } };
    const server: StartingDaemon = { ...SERVER, host: name };
    assert.equal(await outcomeOf(server, { ...start, address: name }), "starts");
    assert.match(
      await outcomeOf(server, { ...start, address: "192.0.2.4" }),
      /^retries: .*does not have the address/,
    );
  }
});

Deno.test("a unit does not start a daemon that conf has taken from its host", async () => {
  const lists = { master: ["one", "three"], worker: [], server: ["one", "five", "three"] };
  const dns = { ...DNS, five: ["192.0.2.5"] };
  for (const daemon of [{ ...SERVER, host: "five" }, MASTER, WORKER]) {
    assert.match(await outcomeOf(daemon, { lists, dns }), /no longer gives it to this host/);
  }
});

Deno.test("another name for the same host, or an unreadable list, prevents no start", async () => {
  for (const hosts of [["192.0.2.2"], undefined]) {
    for (const daemon of LISTED) {
      assert.equal(await outcomeOf(daemon, { lists: { master: hosts, worker: hosts } }), "starts");
    }
  }
});

Deno.test("the record of a unit's host keeps its stored form", () => {
  assert.deepEqual(parseUnitHost("2001:db8::2,0123456789ab,ba9876543210,address"), {
    name: "2001:db8::2",
    hostname: "0123456789ab",
    machine: "ba9876543210",
    isAddress: true,
  });
  const MASTERD_UNIT_HOST = unitHostRecord("two");
  assert.deepEqual(ownUnitHost({ MASTERD_UNIT: "a", MASTERD_UNIT_HOST }), unitHostOf("two"));
  assert.equal(ownUnitHost({ MASTERD_UNIT_HOST }), undefined);
  assert.equal(unitHostRecord("localhost"), undefined);
});

Deno.test("the start of another host's server creates no data directory", async () => {
  await using installation = await Installation.create({
    ...EXAMPLE,
    "zoo.cfg": `server.1=${Deno.hostname()}\nserver.2=203.0.113.2\nserver.3=203.0.113.3\n`,
  });
  const { code, errors } = await installation.run(["zoo-cfg", "--install", "--peer-id", "2"]);
  assert.equal(code, 78);
  assert.match(errors.join("\n"), /ZooKeeper server 2 was not started, because this host is /);
  assert.equal((await Array.fromAsync(Deno.readDir(installation.homeDir))).length, 1);
});
