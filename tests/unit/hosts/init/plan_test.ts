import assert from "node:assert/strict";
import { parseFlinkConf } from "../../../../src/config/syntax/flink_conf.ts";
import { planned, type Texts } from "../../../support/planned_init.ts";

const MAIN = "flink-conf.yaml";
const servers = (files: Texts) => files["zoo.cfg"]!.match(/^server.*(?=:2888:3888$)/gm) ?? [];

Deno.test("planCluster() without hosts accepts only local connections", async () => {
  const files = await planned("");
  assert.match(files.masters!, /\nlocalhost:8081\nlocalhost:8082\n$/);
  assert.match(files[MAIN]!, /^rest.bind-address: localhost$/m);
  assert.match(files["zoo.cfg"]!, /^clientPortAddress=localhost$/m);
});

Deno.test("planCluster() uses one or three ZooKeeper servers, also on hosts of workers", async () => {
  assert.deepEqual(servers(await planned("a b A:8082")), ["server.0=a"]);
  const files = await planned("a [fd00::2] --worker ann@c --worker d");
  assert.deepEqual(servers(files), ["server.1=a", "server.2=[fd00::2]", "server.3=c"]);
  assert.match(files.workers!, /\nann@c\nd\n$/);
  assert.match(files[MAIN]!, /storageDir: "zookeeper:"/);
  assert.deepEqual(servers(await planned("a --zookeeper z:1 -z /a")), []);
});

Deno.test("planCluster() gives a witness the third ZooKeeper server, and nothing else", async () => {
  for (const hosts of ["a b", "a b c"]) {
    const files = await planned(`${hosts} --witness 'ann@w ssh-port=2222'`);
    assert.deepEqual(servers(files), ["server.1=a", "server.2=b", "server.3=w"]);
    assert.match(files.witnesses!, /\nann@w ssh-port=2222\n$/);
    assert.doesNotMatch(files.masters! + files.workers, /^(ann@)?w\b/m);
  }
  assert.equal((await planned("a b")).witnesses, undefined);
});

const peerPorts = (files: Texts) => /^server\.\d=w:(.*)/m.exec(files["zoo.cfg"]!)?.[1];

Deno.test("planCluster() gives each client port its own ports between the servers", async () => {
  const found = [];
  for (const port of [2181, 2182, 2180, 12_181, 65_535]) {
    found.push(peerPorts(await planned(`a b --witness w --zookeeper-port ${port}`)));
  }
  assert.deepEqual(found, ["2888:3888", "2889:3889", "2887:3887", "12888:13888", "64828:63828"]);
});

Deno.test("planCluster() keeps the ports of an existing ensemble", async () => {
  for (const secure of ["", "--secure"]) {
    const files = await planned(`a b --witness w --zookeeper-port 2182 ${secure}`);
    const old = { ...files, "zoo.cfg": files["zoo.cfg"]!.replaceAll("2889:3889", "2900:3900") };
    assert.equal(peerPorts(await planned("a c", old)), "2900:3900");
    const moved = await planned("--zookeeper-port 2183", old);
    assert.equal(peerPorts(moved), "2890:3890");
    assert.deepEqual(moved["zoo.cfg"]!.match(/lientPort=.*/g), ["lientPort=2183"]);
  }
  const single = await planned("a b --zookeeper-port 2182");
  assert.deepEqual(servers(single), ["server.0=a"]);
  assert.equal(peerPorts(await planned("--witness w", single)), "2889:3889");
});

Deno.test("init writes values that are read back unchanged", async () => {
  for (
    const value of [
      "a #b",
      "a: b",
      "x\nrest.port: 1",
      '"b" \\',
      "[::1]:2181",
      "{host}:7",
      "null",
      "*",
    ]
  ) {
    const text = (await planned(`-D 'some.key=${value}'`))[MAIN]!;
    assert.equal((await parseFlinkConf(text, "file")).entries.at(-1)!.value, value);
  }
});

Deno.test("planCluster() limits no unit", async () => {
  assert.doesNotMatch((await planned("a b c --unit db"))[MAIN]!, /\.(stop|ready)-timeout/);
});

Deno.test("init chooses the health check and the times for OCF resources, unless they are given", async () => {
  const files = await planned("--unit ocf@a --unit app --unit ocf@b.service");
  assert.match(files[MAIN]!, /ready: "exec: \/usr\/local\/sbin\/ocf-run monitor a b"$/m);
  assert.match(files[MAIN]!, /health-timeout: 20 s\n.*after-stop-timeout: 10 s$/m);
  assert.match((await planned("--unit ocf@c", files))[MAIN]!, /monitor c"$/m);
  assert.doesNotMatch((await planned("--unit app", files))[MAIN]!, /ready|health-timeout/);
  const given = await planned(
    "--unit ocf@a -D masterd.jobmanager.after-stop-timeout=4s --ready 80",
  );
  for (const { [MAIN]: text } of [given, await planned("--unit ocf@c", given)]) {
    assert.deepEqual(text!.match(/(ready|after-stop-timeout): .*/g), [
      "after-stop-timeout: 4s",
      "ready: 80",
    ]);
  }
  assert.doesNotMatch(
    (await planned("--unit ocf@c", await planned("--ready ''", files)))[MAIN]!,
    /ready/,
  );
});

Deno.test("the watchdog replaces a fence device only on hosts that are known to be physical", async () => {
  const fallback = ({ [MAIN]: text }: Texts) => /fence-fallback: (.*)/.exec(text!)?.[1];
  const physical = { arePhysical: true };
  const files = await planned("a b c --fence x --watchdog", {}, physical);
  assert.equal(fallback(files), "watchdog");
  assert.equal(fallback(await planned("--ready 80", files)), "watchdog");
  assert.equal(fallback(await planned("a b d", files, physical)), "watchdog");
  assert.equal(fallback(await planned("a b d", files)), undefined);
  assert.equal(fallback(await planned("--no-watchdog", files, physical)), undefined);
  for (const option of ["--fence x", "--watchdog"]) {
    assert.equal(fallback(await planned(option, {}, physical)), undefined);
  }
  const given = "--fence x --watchdog -D masterd.jobmanager.fence-fallback=given";
  assert.equal(fallback(await planned(given, {}, physical)), "given");
});

Deno.test("init asks the hosts for the reserve only if nothing else decides it", async () => {
  const isShort = async (line: string, before: Texts = {}, endWithKill = true): Promise<boolean> =>
    (await planned(line, before, { endWithKill }))[MAIN]!.includes("cleanup-reserve: if-needed");
  assert.ok(await isShort("--unit a"));
  assert.ok(!await isShort("--unit a", {}, false));
  for (const other of ["--after-stop true", "--watchdog", "--fence x", "--unit b.mount"]) {
    assert.ok(!await isShort(`--unit a ${other}`));
  }
  assert.ok(!await isShort("--unit b", await planned("--unit a")));
  const short = await planned("--unit a --failover-time 6s", {}, { endWithKill: true });
  assert.ok(await isShort("--unit a --ready 80", short, false));
  assert.ok(!await isShort("--unit b", short, false));
  assert.ok(!await isShort("--after-stop true", short));
});
