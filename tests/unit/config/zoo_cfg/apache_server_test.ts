import assert from "node:assert/strict";
import { checkApacheZooCfg } from "../../../../src/config/zoo_cfg/apache_server.ts";
import { parseZooCfg } from "../../../../src/config/zoo_cfg/zoo_cfg.ts";
import { problemsOf } from "../../../support/config_problems.ts";

function check(text: string): void {
  checkApacheZooCfg(parseZooCfg(text, "conf/zoo.cfg"));
}

Deno.test("checkApacheZooCfg() reports each value with which Apache ZooKeeper does not start", () => {
  const text = "maxClientCnxns=many\nquorumListenOnAllIPs=yes\nelectionAlg=1\npeerType=voter\n" +
    "autopurge.snapRetainCount=3 # snapshots\n";
  assert.deepEqual(problemsOf(() => check(text)), [
    'conf/zoo.cfg:1: maxClientCnxns: "many" is not a whole number; write for example 60',
    'conf/zoo.cfg:2: quorumListenOnAllIPs: "yes" is neither true nor false; write one of them',
    'conf/zoo.cfg:3: electionAlg: "1" is not one of the possible values: 3',
    'conf/zoo.cfg:4: peerType: "voter" is not one of the possible values: participant, observer',
    'conf/zoo.cfg:5: autopurge.snapRetainCount: "3 # snapshots" includes a comment, which needs its ' +
    "own line; write autopurge.snapRetainCount=3",
  ]);
});

Deno.test("checkApacheZooCfg() accepts values that Apache ZooKeeper accepts", () => {
  const text =
    "maxClientCnxns=-1\nsyncEnabled=TRUE\nelectionAlg=3\npeerType=Observer\nsnapCount=x\n";
  check(text);
});

for (
  const { text, received } of [
    {
      text: "minSessionTimeout=90000\n",
      received:
        "conf/zoo.cfg: minSessionTimeout: 90000 is longer than maxSessionTimeout, 40000; write at " +
        "most that",
    },
    {
      text: "secureClientPortAddress=localhost\n",
      received:
        "conf/zoo.cfg: secureClientPortAddress: needs a port; write secureClientPort=2281, or " +
        "remove this line",
    },
    {
      text: "quorum.auth.serverRequireSasl=true\n",
      received:
        "conf/zoo.cfg: quorum.auth.serverRequireSasl: needs SASL between the servers; write " +
        "quorum.auth.enableSasl=true",
    },
    {
      text: "server.1=a\nserver.2=b:2888:3888:observer\n",
      received:
        "conf/zoo.cfg:2: server.2: is an observer, and only one server votes; observers need at " +
        "least two servers that vote",
    },
    {
      text: "autopurge.purgeInterval=daily\n",
      received:
        'conf/zoo.cfg:1: autopurge.purgeInterval: "daily" is not a number of hours; write for ' +
        "example 24",
    },
  ]
) {
  Deno.test(`checkApacheZooCfg() refuses ${JSON.stringify(text)}`, () => {
    assert.deepEqual(problemsOf(() => check(text)), [received]);
  });
}
