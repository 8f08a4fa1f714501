import assert from "node:assert/strict";
import { delay } from "../../src/base/async/delay.ts";
import { stateClient, stateCluster } from "../support/daemons/state_api.ts";
import { createAuthority, createCertificate, openssl } from "../support/certificates.ts";
import { Kdc } from "../support/kdc.ts";
import { testTimeout } from "../support/test_timeout.ts";
import { HdfsCluster } from "./hdfs_cluster.ts";

const RENEW_INTERVAL_MS = 12_000;
const MAX_TOKEN_AGE_MS = 25_000;
const TICKET_LIFETIME_S = 20;

/** Writes Hadoop's keystore, with a certificate that has only a common name, as keytool makes them. */
async function writeKeystore(directory: string): Promise<string> {
  const issuer = await createAuthority(`${directory}/ca`);
  const { certFile, keyFile } = await createCertificate(`${directory}/hdfs`, { issuer, names: [] });
  const keystore = { location: `${directory}/hdfs.p12`, type: "pkcs12", password: "secret" };
  await openssl(
    ...["pkcs12", "-export", "-in", certFile, "-inkey", keyFile],
    ...["-out", keystore.location, "-passout", `pass:${keystore.password}`],
  );
  const properties = Object.entries(keystore).map(([name, value]) =>
    `<property><name>ssl.server.keystore.${name}</name><value>${value}</value></property>`
  );
  await Deno.writeTextFile(
    `${directory}/ssl-server.xml`,
    `<configuration>${properties.join("")}</configuration>`,
  );
  return issuer.certFile;
}

async function startSecureHdfs(kdc: Kdc): Promise<HdfsCluster> {
  // Its short name makes masterd the superuser.
  const hdfs = await kdc.addPrincipal("masterd/localhost");
  const http = await kdc.addPrincipal("HTTP/localhost");
  const properties = {
    "hadoop.security.authentication": "kerberos",
    "hadoop.http.authentication.type": "kerberos",
    "hadoop.http.authentication.kerberos.principal": http.principal,
    "hadoop.http.authentication.kerberos.keytab": http.keytab,
    "dfs.web.authentication.kerberos.principal": http.principal,
    "dfs.web.authentication.kerberos.keytab": http.keytab,
    "dfs.namenode.kerberos.principal": hdfs.principal,
    "dfs.namenode.keytab.file": hdfs.keytab,
    "dfs.datanode.kerberos.principal": hdfs.principal,
    "dfs.datanode.keytab.file": hdfs.keytab,
    "dfs.block.access.token.enable": true,
    "dfs.data.transfer.protection": "authentication",
    "dfs.http.policy": "HTTPS_ONLY",
    "dfs.namenode.https-address": "localhost:0",
    "dfs.datanode.https.address": "localhost:0",
    "dfs.datanode.hostname": "localhost",
    "dfs.namenode.delegation.token.renew-interval": RENEW_INTERVAL_MS,
    "dfs.namenode.delegation.token.max-lifetime": MAX_TOKEN_AGE_MS,
  };
  return await HdfsCluster.start({ properties, krb5Conf: kdc.krb5Conf, resources: kdc.directory });
}

Deno.test("a leader keeps its state in HDFS with Kerberos for three token lifetimes", async () => {
  await using kdc = await Kdc.start();
  const caFile = await writeKeystore(kdc.directory);
  await using hdfs = await startSecureHdfs(kdc);
  const login = await kdc.addPrincipal("masterd", { lifetimeS: TICKET_LIFETIME_S });
  await using cluster = await stateCluster(`high-availability.storageDir: hdfs:///masterd
masterd.storage.hdfs.conf-dir: ${hdfs.confDir}
masterd.storage.tls.ca-file: ${caFile}
security.kerberos.login.keytab: ${login.keytab}
security.kerberos.krb5-conf.path: ${login.krb5Conf}
`);
  const leader = cluster.master(cluster.ports[0]);
  await leader.waitForLine("leader address published");
  const state = await stateClient(cluster, cluster.ports[0]);
  let writes = 0;
  for (const activeNameNode of [0, 1, 0]) {
    await hdfs.order(`active ${activeNameNode}`);
    for (const end = performance.now() + MAX_TOKEN_AGE_MS; performance.now() < end;) {
      const { status, text } = await state.put("counter", `write ${++writes}`);
      assert.ok(status < 300, `${text}\n${leader.text}`);
      assert.equal((await state.get("counter")).text, `write ${writes}`);
      await delay(500, { signal: testTimeout() });
    }
  }
  const tokens = leader.lines.filter(({ text }) => text.includes("delegation token obtained"));
  console.log(`${writes} writes and reads with ${tokens.length} tokens`);
  // Without renewals, there would be one for each half of the interval.
  assert.ok(tokens.length >= 3 && tokens.length <= 9, leader.text);
  assert.doesNotMatch(leader.text, /could not be renewed/);

  await delay(RENEW_INTERVAL_MS, { signal: testTimeout() });
  assert.equal((await state.get("counter")).text, `write ${writes}`, "after an idle period");
  await leader.stop();
  const { code, text } = await cluster.home.run("state", "get", "counter");
  assert.ok(code === 0 && text.includes(`write ${writes}`), text);
});
