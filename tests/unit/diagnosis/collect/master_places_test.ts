import assert from "node:assert/strict";
import type { ConfiguredMaster } from "../../../../src/diagnosis/collect/configured_cluster.ts";
import {
  assignPlaces,
  leaderPlace,
  masterPlaces,
  parsePlaces,
} from "../../../../src/diagnosis/collect/master_places.ts";
import { answering, nameOf } from "../../../../src/diagnosis/snapshot.ts";
import { master, reports, silent } from "../../../support/examples/snapshots.ts";

/** A line of conf/masters. */
function line(host: string, port = 8081, isFixed = true): ConfiguredMaster {
  return { host, linePort: port, ports: isFixed ? [port] : [] };
}

const NOTHING = { registered: [], leader: undefined };

function summary(...[expected, known]: Parameters<typeof masterPlaces>) {
  return masterPlaces(expected, known).map(({ expected, host, ports, isRegistered }) => [
    expected?.host ?? "-",
    host,
    ports.join(" "),
    isRegistered,
  ]);
}

Deno.test("masterPlaces() returns the port of each line, and whether it is registered", () => {
  const registered = [{ host: "B", port: 8081 }];
  assert.deepEqual(summary([line("a"), line("b")], { ...NOTHING, registered }), [
    ["a", "a", "8081", false],
    ["b", "b", "8081", true],
  ]);
});

Deno.test("masterPlaces() assigns the registrations of a host to its lines without a fixed port", () => {
  const lines = [line("a", 0, false), line("a"), line("a", 0, false), line("b", 0, false)];
  const registered = [{ host: "a", port: 8081 }, { host: "a", port: 9001 }];
  assert.deepEqual(summary(lines, { ...NOTHING, registered }), [
    ["a", "a", "9001", true],
    ["a", "a", "8081", true],
    ["a", "a", "", false],
    ["b", "b", "", false],
  ]);
});

Deno.test("masterPlaces() adds other registered or published masters, each once", () => {
  const registered = [{ host: "a", port: 9001 }];
  const known = { registered, leader: { host: "c", port: 8081 } };
  const others = [["a", "a", "8081", false], ["-", "a", "9001", true]];
  assert.deepEqual(summary([line("a")], known), [...others, ["-", "c", "8081", false]]);
  assert.deepEqual(summary([line("a")], { ...known, leader: { host: "A", port: 8081 } }), others);
  assert.deepEqual(summary([line("a")], { ...known, leader: { host: "a", port: 9001 } }), others);
});

Deno.test("masterPlaces() returns every possible port of a master without high availability", () => {
  const lone = { host: "a", linePort: 8081, ports: [8081, 8082] };
  assert.deepEqual(summary([lone], NOTHING), [["a", "a", "8081 8082", false]]);
});

Deno.test("leaderPlace() returns the address of the published leader, unless it is invalid", () => {
  assert.deepEqual(leaderPlace({ host: "::1", webuiPort: 8081 }), { host: "::1", port: 8081 });
  assert.equal(leaderPlace({ host: "a\x9b2J", webuiPort: 8081 }), undefined);
  assert.equal(leaderPlace(undefined), undefined);
});

Deno.test("parsePlaces() skips invalid addresses", () => {
  const candidates = [
    "a:8081",
    "[::1]:8082",
    "a",
    "a:0",
    "a:99999",
    "-oProxyCommand=x:1",
    "$(id):2",
  ];
  assert.deepEqual(parsePlaces(candidates), [
    { host: "a", port: 8081 },
    { host: "::1", port: 8082 },
  ]);
});

function assigned(...[masters]: Parameters<typeof assignPlaces>) {
  return assignPlaces(masters).map((master) => [
    nameOf(master),
    master.expected?.host ?? "-",
    master.answer.kind,
  ]);
}

Deno.test("assignPlaces() assigns a master on another port of the host to a line without a master", () => {
  const moved = master("A:9001", reports({ name: "a:9001" }), { isListed: false });
  const gone = master("a:8081", silent(), { isRegistered: false });
  assert.deepEqual(assigned([gone, master("b:8081"), moved]), [
    ["A:9001", "a", "master"],
    ["b:8081", "b", "master"],
  ]);
  // It is still registered, so it was running a moment ago.
  assert.deepEqual(assigned([master("a:8081", silent()), moved]), [
    ["a:8081", "a", "unreachable"],
    ["A:9001", "-", "master"],
  ]);
});

Deno.test("assignPlaces() does not move a master from its line or to another host", () => {
  const other = master("a:9001", reports({ pid: 2, name: "a:8081" }), { isListed: false });
  assert.deepEqual(assigned([master("a:8081"), master("b:8081", silent()), other]), [
    ["a:8081", "a", "master"],
    ["b:8081", "b", "unreachable"],
    ["a:9001", "-", "master"],
  ]);
});

Deno.test("assignPlaces() counts one process once, under its own name", () => {
  const masters = [master("10.0.0.1:8081", reports({ name: "a:8081" })), master("a:8081")];
  const [alias, own] = assignPlaces(masters);
  assert.deepEqual(alias?.answer, { kind: "foreign", fact: "the master a:8081 answers there" });
  assert.equal(own?.answer.kind, "master");
  assert.equal(
    assignPlaces([master("10.0.0.1:8081", reports({ name: "a:8081" }))])[0]?.answer.kind,
    "master",
  );
});

Deno.test("answering() omits masters that did not answer", () => {
  assert.deepEqual(
    answering({ masters: [master("a:8081", silent()), master("b:8081")] }).map(nameOf),
    ["b:8081"],
  );
});

Deno.test("nameOf() writes IPv6 in brackets, and omits an unknown port", () => {
  assert.equal(nameOf({ host: "::1", port: 8081 }), "[::1]:8081");
  assert.equal(nameOf({ host: "a", port: undefined }), "a");
});
