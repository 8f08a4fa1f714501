import assert from "node:assert/strict";
import { readConfiguration } from "../../../../src/config/read_configuration.ts";
import { checkZooKeeperAccess } from "../../../../src/diagnosis/preflight/zookeeper_access.ts";
import { sourceIn, withConfDir } from "../../../support/conf_dir.ts";

const KERBEROS = [
  "security.kerberos.login.contexts=Client",
  "security.kerberos.login.keytab=/missing",
];

function resolve(...dynamicProperties: string[]) {
  return withConfDir({ "flink-conf.yaml": "" }, async (confDir) => {
    const loaded = await readConfiguration(sourceIn(confDir, { dynamicProperties }));
    const problems = [...loaded.problems, ...checkZooKeeperAccess(loaded).problems];
    return { ...loaded.configuration.zookeeper, problems: problems.map((it) => it.message).join() };
  });
}

Deno.test("Flink's keys enable an optional login, whose files may be missing", async () => {
  for (
    const keys of [KERBEROS, [
      "env.java.opts.all=-Xmx1g -Djava.security.auth.login.config=/missing",
    ]]
  ) {
    const { sasl, problems } = await resolve(...keys);
    assert.deepEqual([sasl?.isRequired, problems], [false, ""]);
    assert.equal((await resolve(...keys, "zookeeper.sasl.disable=true")).sasl, undefined);
  }
  assert.equal((await resolve("security.kerberos.login.contexts=KafkaClient")).sasl, undefined);
});

Deno.test("incomplete settings for TLS and required logins are errors", async () => {
  const tls = "masterd.zookeeper.tls.enabled=true";
  const cases: [string[], RegExp][] = [
    [[...KERBEROS, "high-availability.zookeeper.client.acl=creator"], /cannot read the keytab/],
    [["masterd.zookeeper.sasl.jaas-file=/missing"], /cannot read the JAAS file/],
    [["masterd.zookeeper.sasl.required=true"], /needs a login/],
    [[tls, "masterd.zookeeper.tls.cert-file=/missing"], /set both/],
    [[tls, "masterd.zookeeper.tls.ca-file=/missing"], /cannot read \/missing/],
  ];
  for (const [keys, message] of cases) assert.match((await resolve(...keys)).problems, message);
});
