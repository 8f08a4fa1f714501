import assert from "node:assert/strict";
import { resolveEmbeddedZooCfg } from "../../../src/config/zoo_cfg/embedded_server.ts";
import { parseZooCfg } from "../../../src/config/zoo_cfg/zoo_cfg.ts";
import { checkSecurityFiles, shortName } from "../../../src/zookeeper_daemon/security.ts";

Deno.test("shortName() removes only the realm of the server", () => {
  const rules = { removesHost: true, removesRealm: true, ownRealm: "A" };
  assert.equal(shortName("bob/host@A", rules), "bob");
  assert.equal(shortName("bob/host@B", rules), "bob@B");
  assert.equal(shortName("bob/host@A", { ...rules, removesHost: false }), "bob/host");
});

Deno.test("the embedded server does not start with incomplete protection", () => {
  const tls = "secureClientPort=2281\nssl.keyStore.location=/missing";
  const cases: [string, RegExp][] = [
    ["secureClientPort=2281", /needs a certificate/],
    ["ssl.keyStore.location=/k", /needs a port for TLS/],
    ["ssl.clientAuth=need", /needs a port for TLS/],
    ["ssl.trustStore.location=/c", /needs a port for TLS/],
    ["enforce.auth.schemes=sasl", /write enforce.auth.enabled=true/],
    [tls, /needs the CAs of the clients/],
    [`${tls}\nssl.clientAuth=none`, /cannot read \/missing/],
    [`${tls}\nssl.keyStore.type=JKS`, /ssl.keyStore.type/],
    [
      "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      /needs a JAAS file/,
    ],
    ["sessionRequireClientSASLAuth=true", /needs a JAAS file/],
    ["enforce.auth.enabled=true\nenforce.auth.schemes=sasl", /needs schemes that are configured/],
    ["java.security.auth.login.config=/missing", /cannot read the JAAS file/],
  ];
  for (const [text, message] of cases) {
    const resolve = () => resolveEmbeddedZooCfg(parseZooCfg(text, "zoo.cfg"), undefined);
    assert.throws(() => checkSecurityFiles(resolve(), "zoo.cfg"), message);
  }
});

Deno.test("the scheme digest is never suggested, and causes a warning", () => {
  const resolve = (line: string) =>
    resolveEmbeddedZooCfg(parseZooCfg(`enforce.auth.enabled=true\n${line}`, "zoo.cfg"), undefined);
  for (const line of ["", "java.security.auth.login.config=/jaas"]) {
    assert.throws(
      () => resolve(line),
      ({ message }: Error) => /schemes=sasl/.test(message) && !/digest/.test(message),
    );
  }
  assert.match(resolve("enforce.auth.schemes=digest").warnings[0]!.message, /any password/);
});
