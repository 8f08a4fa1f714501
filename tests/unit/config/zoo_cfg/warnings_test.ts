import assert from "node:assert/strict";
import { formatProblem } from "../../../../src/base/config_error.ts";
import { reviewZooCfg } from "../../../../src/config/zoo_cfg/warnings.ts";

function review(text: string): string[] {
  return reviewZooCfg({ file: "conf/zoo.cfg", text }).map(formatProblem);
}

const FLINK = `# The number of milliseconds of each tick
tickTime=2000

initLimit=10
syncLimit=5

# The directory where the snapshot is stored.
# dataDir=/tmp/zookeeper

clientPort=2181

# ZooKeeper quorum peers
server.1=localhost:2888:3888
# server.2=host:peer-port:leader-port
`;

Deno.test("reviewZooCfg() accepts the files of Flink and of the installation", async () => {
  assert.deepEqual(review(FLINK), []);
  const shipped = new URL("../../../../conf/zoo.cfg", import.meta.url);
  assert.deepEqual(review(await Deno.readTextFile(shipped)), []);
});

for (
  const { line, received } of [
    {
      line: "dataDir=/data/zk # the data",
      received:
        'dataDir: "# the data" is part of the value, because a comment needs its own line; ' +
        "write dataDir=/data/zk",
    },
    {
      line: "dataLogDir=/data/log // fast disk",
      received:
        'dataLogDir: "// fast disk" is part of the value, because a comment needs its own ' +
        "line; write dataLogDir=/data/log",
    },
    {
      line: "dataDir=/data/zk;",
      received: 'dataDir: ";" is part of the value; write dataDir=/data/zk',
    },
    {
      line: "4lw.commands.whitelist=ruok mntr",
      received:
        '4lw.commands.whitelist: "ruok mntr" is not a four-letter word of ZooKeeper; write ' +
        "them with commas between them, for example srvr,ruok, or * for all",
    },
  ]
) {
  Deno.test(`reviewZooCfg() warns about ${line}`, () => {
    assert.deepEqual(review(`tickTime=2000\n${line}\n`), [`conf/zoo.cfg:2: ${received}`]);
  });
}

const CASE = "keys of zoo.cfg are case-sensitive";
const UNKNOWN = "ZooKeeper has no such key";
const MISSPELLED: [line: string, reason: string, correct: string][] = [
  ["clientport=2182", CASE, "clientPort"],
  ["maxClientCnxn=5", UNKNOWN, "maxClientCnxns"],
  ["zookeeper.snapCount=5", UNKNOWN, "snapCount"],
  ["zookeeper.clientport=5", UNKNOWN, "clientPort"],
  ["connectionMaxTokens=5", UNKNOWN, "connection_throttle_tokens"],
  ["ssl.keystore.location=/k", CASE, "ssl.keyStore.location"],
  ["Server.1=a:2888:3888", CASE, "server.1"],
  ["server2=a:2888:3888", UNKNOWN, "server.2"],
  ["server 3=a:2888:3888", UNKNOWN, "server.3"],
  ["server[4]=a:2888:3888", UNKNOWN, "server.4"],
  ["export dataDir=/data/zk", UNKNOWN, "dataDir"],
];

for (const [line, reason, correct] of MISSPELLED) {
  Deno.test(`reviewZooCfg() suggests ${correct} for ${line}`, () => {
    const warning = `${line.split(/[= ]/)[0]}: has no effect, because ${reason}; write ${correct}`;
    assert.deepEqual(review(`tickTime=2000\n${line}\n`), [`conf/zoo.cfg:2: ${warning}`]);
  });
}

Deno.test("reviewZooCfg() warns about a key that is set twice", () => {
  assert.deepEqual(review("clientPort=1\ntickTime=9\nclientPort=2\n"), [
    "conf/zoo.cfg:3: clientPort: replaces the value of line 1; remove one of the two lines",
  ]);
});

for (
  const line of [
    ...["group.1=1:2", "weight.1=2", "superUser.1=admin", "authProvider.sasl=org.example.Provider"],
    ...["my.own.plugin=x", "metricsProvider.httpPort=7000", "dataDir=/data/zk#1", "dataDir=/a b"],
    ...["4lw.commands.whitelist=*, dirs", "ssl.keyStore.password=a #b", "4lw.commands.whitelist="],
    `DigestAuthenticationProvider.superDigest=super:${btoa("x".repeat(20))}`,
    `DigestAuthenticationProvider.superDigest=super:${btoa("x".repeat(32))}`,
  ]
) {
  Deno.test(`reviewZooCfg() accepts ${line}`, () => {
    assert.deepEqual(review(line), []);
  });
}

for (const digest of ["super:plain", "plain", "", "super:", `:${btoa("x".repeat(20))}`]) {
  Deno.test(`reviewZooCfg() does not repeat the unusable digest ${JSON.stringify(digest)}`, () => {
    const [message, ...more] = review(`DigestAuthenticationProvider.superDigest=${digest}`);
    assert.match(message!, /is not user:digest, so nobody can authenticate with it/);
    assert.doesNotMatch(message!, /plain/);
    assert.deepEqual(more, []);
  });
}
