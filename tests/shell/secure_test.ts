/** `init` and `secure` on one host, under the scripts. tests/systemd has several hosts and the units. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { appendFile, cp, rename } from "node:fs/promises";
import { firstOrAll, fullStep, fullTest } from "../support/full_run.ts";
import { sourceScript } from "../support/hosts/installation.ts";
import { run } from "../support/login_shell.ts";
import { freePort } from "../support/ports.ts";
import { requirePrograms } from "../support/programs.ts";
import { Installation } from "./installation.ts";

requirePrograms(["java"]);

const KEY = "conf/zookeeper.pem";

async function unpacked(): Promise<Installation> {
  const home = await Installation.create();
  await rename(home.path("conf"), home.path("conf.example"));
  await Deno.writeTextFile(home.path("masterd"), sourceScript());
  return home;
}

/** Returns both streams, which never contain a key. */
async function masterd(home: Installation, args: string, expected = 0): Promise<string> {
  const { code, lines, errors } = await run(home.path("masterd"), args.split(" "), {
    directory: home.home,
    environment: { MASTERD_HOME: home.home, MASTERD_START_TIMEOUT: "110" },
  });
  const text = `${lines.join("\n")}\n${errors}`;
  assert.equal(code, expected, `${args}: ${text}`);
  assert.doesNotMatch(text, /PRIVATE KEY/);
  return text;
}

const read = (home: Installation, name: string): string => Deno.readTextFileSync(home.path(name));
const modeOf = (home: Installation, name: string): number =>
  Deno.statSync(home.path(name)).mode! & 0o777;
const initLocal = (port: number): string =>
  `init localhost:${freePort()} --skip-checks --no-workers --failover-time 30s --zookeeper-port ${port} --storage-dir zookeeper:`;

/** Java 24 and newer would warn of Netty, which a server loads for TLS. */
async function assertNoWarningOfJava(home: Installation): Promise<void> {
  const logs = (await home.files(home.path("log"))).filter((name) => name.includes("-zookeeper-"));
  assert.notDeepEqual(logs, []);
  for (const name of logs) assert.doesNotMatch(read(home, `log/${name}`), /^WARNING:|VM warning/m);
}

async function assertSameStatusWithoutKey(home: Installation): Promise<void> {
  await cp(home.path("conf"), home.path("keyless"), { recursive: true });
  await Deno.remove(home.path("keyless/zookeeper.pem"));
  const [own, keyless] = await Promise.all(["conf", "keyless"].map(async (conf) => {
    const status = JSON.parse(await masterd(home, `status --json --wait=100 -c ${conf}`));
    return [status.verdict, status.service, status.servers];
  }));
  assert.deepEqual(keyless, own);
}

/** The program of the first example speaks no TLS, and has no key. */
async function assertRunsAsInManual(home: Installation): Promise<void> {
  const page = await Deno.readTextFile(new URL("../../docs/run.md", import.meta.url));
  const example = /^masterd (run .*)/m.exec(page)![1]!;
  await Deno.writeTextFile(
    home.path("server"),
    `#!/bin/sh\nexec ./masterd clusters -c conf.example -D high-availability.zookeeper.quorum="$2"\n`,
    { mode: 0o755 },
  );
  const args = example.replace("/opt/masterd/", "").replace("/opt/app/bin", ".");
  assert.match(await masterd(home, args), /localhost:\d+/);
}

Deno.test("init closes a new cluster in a network, and no option opens it", async () => {
  await using home = await unpacked();
  const init = "init --skip-checks dark1 dark2";
  await masterd(home, `${init} --secure --no-secure`, 64);
  await masterd(home, `${init} -D masterd.failsafe=maybe`, 78);
  assert.doesNotMatch(await masterd(home, init), /everybody|masterd secure/);
  assert.equal(modeOf(home, KEY), 0o600);
  assert.doesNotMatch(read(home, "conf/zoo.cfg"), /^clientPort/m);
  assert.match(await masterd(home, `${init} --secure`), /is up to date/);
  assert.match(await masterd(home, `${init} --no-secure`, 1), /this cluster is closed/);
});

Deno.test("init closes no server that has data on this host, and its advice does", async () => {
  await using home = await unpacked();
  await masterd(home, initLocal(freePort()));
  await Deno.mkdir(home.path("state/zookeeper-0/version-2"), { recursive: true });
  const grow = "init --skip-checks dark1 dark2";
  assert.match(await masterd(home, grow, 1), /zookeeper-0 .* --no-secure, and run masterd secure/);
  await masterd(home, `${grow} --no-secure`);
  assert.match(await masterd(home, `${grow} --secure`, 1), /is open and has data.* masterd secure/);
  assert.ok(!existsSync(home.path(KEY)));
  await masterd(home, "secure --local");
  assert.match(await masterd(home, `${grow} --secure`), /is up to date/);
});

fullTest("init warns of an open ZooKeeper, and keeps the key of a secure one", async () => {
  await using home = await unpacked();
  const init = "init --skip-checks dark1 dark2 dark3";
  assert.match(await masterd(home, `${init} --no-secure`), /warning: everybody .* masterd secure/);
  assert.match(await masterd(home, init), /is up to date/);
  await masterd(home, `${init} --secure --dry-run`);
  assert.ok(!existsSync(home.path(KEY)));
  assert.doesNotMatch(await masterd(home, `${init} --secure`), /everybody/);
  const key = read(home, KEY);
  assert.equal(modeOf(home, KEY), 0o600);
  const { validFrom, validTo } = new X509Certificate(key.slice(key.indexOf("-----BEGIN CERT")));
  assert.match(`${validFrom} ${validTo}`, /1970.*9999/);
  await masterd(home, `${init} dark4`);
  assert.equal(read(home, KEY), key);
  assert.doesNotMatch(read(home, "conf/zoo.cfg"), /^clientPort/m);
  await Deno.remove(home.path(KEY));
  assert.match(await masterd(home, init, 1), /Copy it from another host/);
});

fullTest("init keeps the timing of a closed cluster, and adds a missing setting", async () => {
  await using home = await unpacked();
  const init = "init --skip-checks dark1 dark2 dark3";
  assert.match(await masterd(home, `${init} --dry-run`), /session-timeout: 4 s/);
  await masterd(home, `${init} --no-secure`);
  assert.match(await masterd(home, "secure --local --replace-key"), /secure --replace-tokens/);
  await appendFile(home.path("conf/flink-conf.yaml"), "# mine\n");
  assert.match(await masterd(home, init), /is up to date/);
  const main = read(home, "conf/flink-conf.yaml");
  assert.match(main, /session-timeout: 3300 ms/);
  await home.configure({
    "flink-conf.yaml": main.replace(/^masterd.zookeeper.secure:.*\n/m, ""),
  });
  await masterd(home, `${init} --no-secure`, 1);
  await masterd(home, init);
  assert.match(read(home, "conf/flink-conf.yaml"), /^masterd.zookeeper.secure: true$/m);
});

fullTest("init gives only a new second service the time that the servers allow", async () => {
  await using first = await unpacked();
  await using second = await unpacked();
  await using older = await unpacked();
  const timesOf = (home: Installation): string[] =>
    read(home, "conf/flink-conf.yaml").match(/^.*(session-timeout|tick-time|stop-grace):.*/gm)!;
  const options = "--skip-checks --no-workers --command true";
  await masterd(first, `init dark1 dark2 dark3 ${options}`);
  const init = `init dark1:8082 dark2:8082 ${options} --zookeeper dark1,dark2,dark3 -z /two`;
  assert.doesNotMatch(await masterd(second, `${init} --key-from ${first.home}`), /tick/);
  assert.deepEqual(timesOf(second), timesOf(first));
  assert.match(await masterd(second, init), /is up to date/);

  await masterd(older, init);
  const before = timesOf(older);
  await masterd(older, `${init} --key-from ${first.home}`);
  assert.deepEqual(timesOf(older), before);

  // Servers that have not been restarted still have the longer ticks of flink-conf.yaml.
  const main = read(first, "conf/flink-conf.yaml").replace(/tick-time: .*/, "tick-time: 2 s");
  await first.configure({ "flink-conf.yaml": main });
  const refusal = await masterd(second, `${init} --key-from ${first.home}`, 78);
  assert.match(refusal, /tick-time of 2000 ms; give --failover-time \d+s/);
  await masterd(second, `${init} --key-from ${first.home} --failover-time 10s`);
  assert.deepEqual(timesOf(second), before);
});

fullTest("secure keeps edits, which init accepts, and writes nothing after errors", async () => {
  await using home = await unpacked();
  const init = initLocal(freePort());
  await masterd(home, init);
  const zooCfg = `${read(home, "conf/zoo.cfg")}snapCount=5000`;
  await home.configure({ "zoo.cfg": `${zooCfg}\nportUnification=true` });
  assert.match(await masterd(home, "secure", 78), /portUnification: cannot be combined/);
  assert.ok(!existsSync(home.path(KEY)));
  await home.configure({ "zoo.cfg": zooCfg });
  await masterd(home, "secure");
  assert.doesNotMatch(await masterd(home, "secure"), /Wrote/);
  assert.match(await masterd(home, init), /is up to date/);
  assert.match(read(home, "conf/zoo.cfg"), /^snapCount=5000\nmasterd.secure=true$/m);
});

Deno.test("a secure server serves only the services with its current key", async (test) => {
  await using first = await unpacked();
  await using second = await unpacked();
  const port = freePort();
  await masterd(
    first,
    `${initLocal(port)} --secure -D high-availability.zookeeper.client.acl=creator`,
  );
  await masterd(first, "start-cluster --wait=100");
  await masterd(first, "state put entry conf/masters");
  await assertNoWarningOfJava(first);
  assert.equal(modeOf(first, "state/zookeeper-0"), 0o700);
  await fullStep(test, "status needs no key", () => assertSameStatusWithoutKey(first));
  await assertRunsAsInManual(first);
  await fullStep(test, "an ACL cannot lock masterd out", async () => {
    await masterd(first, "znode set-acl /flink x509:CN=ann,O=Example:r,x509:CN=masterd:cdrwa");
    assert.match(
      await masterd(first, "znode set-acl /flink x509:CN=ann,O=Example:cdrwa", 1),
      /lock masterd out/,
    );
  });

  const init = `init localhost:${freePort()} --no-workers --zookeeper localhost:${port} -z /two`;
  assert.match(await masterd(second, init, 1), /require a key: add --key-from/);
  assert.match(await masterd(second, `${init} --secure`, 64), /add --key-from/);
  await masterd(second, `${init} --key-from ${first.home}`);
  await masterd(second, "start-cluster --wait=100");
  // As init writes it for hosts in a network.
  await second.configure({ "zoo.cfg": `clientPort=${port}\n` });
  assert.doesNotMatch(await masterd(second, "doctor"), /everybody/);
  await masterd(first, "stop-cluster");
  assert.match(await masterd(first, "secure --replace-key", 1), /Another service/);
  await masterd(second, "stop-cluster");

  await Deno.remove(first.path(KEY));
  assert.match(await masterd(first, "status", 69), /this user lacks its key/);
  for (const command of firstOrAll(1, ["doctor", "quorum-status"])) {
    assert.match(
      await masterd(first, command, 77),
      /needs the key.*status page http:\/\/localhost/,
    );
  }
  assert.match(await masterd(first, "stop-cluster"), /keeps running for possible other clients/);
  await masterd(first, "stop-zookeeper-quorum");
  await masterd(first, "secure --replace-key");
  await masterd(first, "start-zookeeper-quorum");
  await masterd(first, "quorum-status --wait=100");
  assert.match(await masterd(first, "state get entry"), /One master per line/);
  assert.match(await masterd(second, "state ls", 69), /it has another key than/);
});

fullTest("an embedded server's data is private, and moves as the manual says", async () => {
  await using home = await unpacked();
  await masterd(home, initLocal(freePort()));
  const settings = read(home, "conf/flink-conf.yaml");
  await appendFile(home.path("conf/flink-conf.yaml"), "masterd.zookeeper.server: embedded\n");
  await masterd(home, "start-cluster --wait=100");
  await masterd(home, "state put entry conf/masters");
  const data = "state/zookeeper-0";
  assert.equal(modeOf(home, data), 0o700);
  for (const name of [data, `${data}/masterd-zookeeper`]) {
    await Deno.chmod(home.path(name), 0o755);
  }
  assert.ok((await masterd(home, "doctor")).includes(`run: chmod 700 ${home.path(data)}\n`));

  await home.configure({ "flink-conf.yaml": settings });
  assert.match(await masterd(home, "secure", 1), /masterd stop-cluster/);
  await masterd(home, "stop-cluster");
  assert.match(await masterd(home, "secure", 1), /data of the embedded server/);
  const page = await Deno.readTextFile(new URL("../../docs/security.md", import.meta.url));
  for (const line of /```sh\n([^`]*state export[^`]*)\n```/.exec(page)![1]!.split("\n")) {
    const [program, ...args] = line.split(" ");
    if (program === "mv") await rename(home.path(args[0]!), home.path(args[1]!));
    else await masterd(home, args.join(" "));
  }
  assert.match(await masterd(home, "state get entry"), /One master per line/);
  assert.equal(modeOf(home, data), 0o700);
});
