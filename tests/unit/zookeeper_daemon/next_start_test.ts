import assert from "node:assert/strict";
import { findJava } from "../../../src/zookeeper_daemon/apache_choice.ts";
import { readLastStart, withLastStart } from "../../../src/zookeeper_daemon/last_start.ts";
import {
  bootProblem,
  checkNextStart,
  type LocalServer,
  type NextStart,
  planNextStart,
} from "../../../src/zookeeper_daemon/next_start.ts";
import { TestDirectory } from "../../support/test_directory.ts";

const ZOO_CFG = "dataDir=data\nclientPort=2181\nserver.1=localhost\n";
const JAR = "bin/lib/zookeeper/zookeeper-9.9.9.jar";
/** Later releases must still read this. */
const STORED =
  "tickTime=2000\nmasterd.start.origin=shipped\nmasterd.start.JAVA_HOME=/opt/java\nmasterd.start.PATH=/bin\n";
const DATA = { "data/version-2/snapshot.0": "", "data/masterd-zoo.cfg": "tickTime=2000\n" };
const DEBIAN = { "debian.jar": "" };

async function installation(files: Record<string, string> = {}): Promise<TestDirectory> {
  const home = await TestDirectory.create({
    "conf/zoo.cfg": ZOO_CFG,
    "bin/lib/zookeeper/SHA256SUMS": `${"0".repeat(64)}  zookeeper-9.9.9.jar\n`,
    [JAR]: "PK\x05\x06".padEnd(22, "\0"),
    ...files,
  });
  await home.write("jre/bin/java", "", { mode: 0o755 });
  return home;
}

function plan(home: TestDirectory, more: Partial<LocalServer> = {}): Promise<NextStart> {
  return planNextStart({
    peerId: 1,
    choice: "apache",
    homeDir: home.path(),
    confDir: home.path("conf"),
    debianJar: home.path("debian.jar"),
    environment: { PATH: home.path("jre/bin") },
    ...more,
  });
}

for (
  const [what, files, more, origin] of [
    ["a new server", DEBIAN, { flinkDir: "/flink" }, "shipped"],
    ["a server with data", { ...DEBIAN, ...DATA }, {}, "host"],
    ["a server of Flink with data", DATA, { flinkDir: "/flink" }, "host"],
    ["a server whose package was removed", DATA, { choice: "auto" }, "shipped"],
    ["a switched server", { ...DEBIAN, ...DATA, "data/masterd-zoo.cfg": STORED }, {}, "shipped"],
    [
      "ZOOKEEPER_HOME",
      DEBIAN,
      { environment: { ZOOKEEPER_HOME: "/usr/share/zookeeper/" } },
      "home",
    ],
  ] as const
) {
  Deno.test(`planNextStart() chooses the origin ${origin} for ${what}`, async () => {
    await using home = await installation(files);
    assert.equal((await plan(home, more)).apache?.origin, origin);
  });
}

Deno.test("planNextStart() leaves out the jars of an earlier tarball", async () => {
  await using home = await installation({ "bin/lib/zookeeper/zookeeper-1.0.0.jar": "" });
  assert.deepEqual((await plan(home)).apache?.classPath, [home.path(JAR)]);
});

Deno.test("the record of the last start keeps its format", async () => {
  await using data = await TestDirectory.create({ "masterd-zoo.cfg": STORED });
  const start = await readLastStart(data.path());
  assert.deepEqual(start, {
    isShipped: true,
    environment: { ZOOKEEPER_HOME: undefined, JAVA_HOME: "/opt/java", PATH: "/bin" },
  });
  assert.equal(withLastStart(STORED, start), STORED);
});

Deno.test("findJava() uses the PATH if JAVA_HOME is gone", async () => {
  await using home = await installation();
  assert.equal(
    await findJava({ JAVA_HOME: home.path("old"), PATH: home.path("jre/bin") }),
    home.path("jre/bin/java"),
  );
});

for (const file of [JAR, "jre/bin/java", "store.pem", "server.jaas", "server.keytab"]) {
  Deno.test(`checkNextStart() notices the loss of ${file}`, async () => {
    await using home = await installation({
      "conf/zoo.cfg":
        `${ZOO_CFG}ssl.keyStore.location=store.pem\njava.security.auth.login.config=server.jaas\n`,
      "server.jaas":
        'Client { M required keyTab="unused"; };\nServer { M required keyTab="server.keytab"; };',
      "server.keytab": "",
      "store.pem": "",
    });
    await checkNextStart(await plan(home));
    await Deno.remove(home.path(file));
    await assert.rejects(
      checkNextStart(await plan(home)),
      new RegExp(`Cannot r.*${file.split("/").at(-1)}`),
    );
  });
}

Deno.test("checkNextStart() notices an empty or truncated jar", async () => {
  for (const text of ["", "PK\x03\x04".padEnd(100, "\0")]) {
    await using home = await installation({ [JAR]: text });
    await assert.rejects(checkNextStart(await plan(home)), /zookeeper-9.9.9.jar is damaged/);
  }
});

Deno.test("bootProblem() names a unit that is installed, but not enabled", async () => {
  await using home = await TestDirectory.create({});
  const unit = "masterd-test-zookeeper-1.service";
  const problem = () => bootProblem(unit, { HOME: home.path() });
  assert.equal(await problem(), undefined);
  await home.write(`.config/systemd/user/${unit}`, "");
  assert.match((await problem())!, /zookeeper-1.service is disabled/);
  await home.write(`.config/systemd/user/default.target.wants/${unit}`, "");
  assert.equal(await problem(), undefined);
});
