import assert from "node:assert/strict";
import { completeZooCfg } from "../../../../src/config/zoo_cfg/apache_server.ts";
import {
  admitsStrangers,
  parseZooCfg,
  type ZooCfg,
} from "../../../../src/config/zoo_cfg/zoo_cfg.ts";

const SECURE = "secureClientPort=2181\nmasterd.secure=true\n";
const parse = (text: string): ZooCfg => parseZooCfg(text, "zoo.cfg", { confDir: "/etc/masterd" });
const complete = (text: string): string =>
  completeZooCfg(parse(text), { peerId: 1, dataDir: "/data" });

Deno.test("masterd.secure gives all ports the key beside zoo.cfg", () => {
  const text = complete(SECURE);
  assert.equal(text.match(/Store\.location=\/etc\/masterd\/zookeeper\.pem$/gm)?.length, 4);
  assert.match(text, /^sslQuorum=true$/m);
  assert.doesNotMatch(text, /^clientPort/m);
});

Deno.test("masterd.secure rejects settings that would leave a port open", () => {
  for (
    const line of [
      "clientPort=2182",
      "server.1=a:2888:3888;2182",
      "sslQuorum=false",
      "ssl.clientAuth=none",
    ]
  ) {
    assert.throws(() => parse(SECURE + line), /cannot be combined/, line);
  }
  assert.throws(() => parse("masterd.secure=true"), /needs a port/);
});

Deno.test("servers with sslQuorum close sockets asynchronously, unless zoo.cfg says otherwise", () => {
  const closing = (text: string) => complete(text).match(/^.*closeSocketAsync.*/gm);
  assert.equal(closing(""), null);
  assert.deepEqual(closing(SECURE), [
    "leader.closeSocketAsync=true",
    "learner.closeSocketAsync=true",
  ]);
  assert.deepEqual(closing("sslQuorum=true\nleader.closeSocketAsync=false"), [
    "leader.closeSocketAsync=false",
    "learner.closeSocketAsync=true",
  ]);
});

Deno.test("admitsStrangers() is true only for a plain port beyond loopback", () => {
  const files = ["", "clientPortAddress=10.0.0.1", "clientPortAddress=localhost", SECURE];
  assert.deepEqual(files.map(parse).map(admitsStrangers), [true, true, false, false]);
});
