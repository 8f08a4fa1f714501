import assert from "node:assert/strict";
import { call } from "../../../src/api/client/call.ts";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import type { NodeStatus } from "../../../src/api/status.ts";
import type { TlsClientSettings } from "../../../src/net/tls/connect.ts";
import { createAuthority, createCertificate } from "../../support/certificates.ts";
import { SHORT_SESSION, SHORT_SESSION_MS } from "../../support/daemons/local_cluster.ts";
import { firstOrAll } from "../../support/full_run.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { MasterdHome } from "../../support/daemons/masterd_home.ts";
import { StateApiClient, stateCluster } from "../../support/daemons/state_api.ts";

const FILES = ["rest", "internal"].map((port) => `masterd.${port}.tls.cert-file: host.pem
masterd.${port}.tls.key-file: host.key
masterd.${port}.tls.ca-file: ca.pem
`).join("");
const MUTUAL =
  `${FILES}security.ssl.enabled: true\nsecurity.ssl.rest.authentication-enabled: true\n`;

async function issue({ homeDir }: MasterdHome, days?: number): Promise<TlsClientSettings> {
  const issuer = await createAuthority(`${homeDir}/ca`);
  const own = await createCertificate(`${homeDir}/host`, { issuer, names: ["localhost"], days });
  return { ...own, caFile: issuer.certFile };
}

function get(port: number, path: string, tls?: TlsClientSettings) {
  const url = `${tls ? "https" : "http"}://localhost:${port}${path}`;
  return call(url, { method: "GET", tls, signal: testTimeout() });
}

Deno.test("masters, workers, the command and the command line work with client certificates on both ports", async () => {
  await using cluster = await stateCluster(
    `${MUTUAL}masterd.jobmanager.command: sh command`,
    {
      "conf/workers": "localhost\n",
      "command":
        'echo "$MASTERD_STATE_URL $MASTERD_LEADER_ADDRESS $(cat "$MASTERD_STATE_TOKEN_FILE")" >seen\nexec sleep 600',
      "content": "x".repeat(3_000_000),
    },
  );
  const { home, ports: [one, other] } = cluster;
  const tls = await issue(home);
  const run = async (...args: string[]) => {
    const { code, text } = await home.run(...args);
    assert.equal(code, 0, text);
    return text;
  };
  const leader = cluster.master(one);
  await leader.waitForLine("leader address published");
  cluster.master(other);
  home.start("taskmanager");
  assert.match(await run("status", "--wait", "60"), /workers: 1 registered/);
  assert.match(await run("leader"), new RegExp(`localhost:${one}`));
  assert.match(await run("events"), /worker/);
  await run("state", "put", "entry", "content");

  const seen = await until(() => Deno.readTextFile(`${home.homeDir}/seen`), Boolean);
  const [stateUrl, address, token] = seen.trim().split(" ");
  assert.equal(address, `https://localhost:${one}`);
  assert.equal(await new StateApiClient(stateUrl!, token).lengthOf("entry"), 3_000_000);
  assert.equal((await new StateApiClient(stateUrl!, undefined).get("entry")).status, 401);
  const workers = new StateApiClient(new URL("/rpc/v1/workers", stateUrl).href, token);
  assert.equal((await workers.call("POST", "")).status, 404);

  const { masters } = await until(
    async () => (await get(other, "/api/v1/cluster", tls)).body as ClusterDocument,
    ({ hasLeaderAnswered, leader }) => hasLeaderAnswered && leader?.address === address,
  );
  assert.equal(masters[0]!.url, `${address}/`);

  const { node } = (await get(one, "/api/v1/status", tls)).body as NodeStatus;
  const issuer = await createAuthority(`${home.homeDir}/other`);
  const foreign = await createCertificate(`${home.homeDir}/foreign`, { issuer });
  for (const port of [one, node.rpcPort!]) {
    for (const client of [{ ...tls, ...foreign }, { caFile: tls.caFile }, undefined]) {
      await assert.rejects(get(port, "/leader", client), /certificate|security\.ssl/);
    }
  }
  for (const reason of ["unknown CA", "no certificate", "does not use TLS"]) {
    await leader.waitForLine(reason);
  }

  await issue(home);
  await run("switchover");
  assert.match(await run("status", "--wait", "60"), new RegExp(`${other} leads.*1 registered`));
});

Deno.test("check-config names unusable and expired certificates, and a port that stays plain", async () => {
  await using home = await MasterdHome.create({
    "conf/flink-conf.yaml": MUTUAL,
    "conf/workers": "",
  });
  const missing = await home.run("check-config");
  assert.equal(missing.code, 78);
  assert.match(missing.text, /cannot read .*ca.pem: No such file/);
  await issue(home, -1);
  const none = ["cert", "key", "ca"].map((name) => `-Dmasterd.internal.tls.${name}-file=`);
  const { text } = await home.run("check-config", ...none);
  assert.match(text, /host.pem expired at/);
  assert.match(text, /not encrypted, because masterd.internal.tls.cert-file is not set/);
});

for (const isSecure of firstOrAll(1, [false, true])) {
  Deno.test(`a leader keeps its lease beside slow clients and 5,000 idle connections on each port, TLS: ${isSecure}`, async () => {
    await using cluster = await stateCluster(SHORT_SESSION + (isSecure ? MUTUAL : ""));
    const tls = isSecure ? await issue(cluster.home) : undefined;
    const [web] = cluster.ports;
    const master = cluster.home.startWithOpenFiles(
      4096,
      "jobmanager",
      "--host",
      "localhost",
      "--webui-port",
      `${web}`,
    );
    await master.waitForLine("leader address published");
    const status = async () => (await get(web, "/api/v1/status", tls)).body as NodeStatus;
    const { node, leader } = await status();
    let slowestMs = 0;
    const check = async () => {
      const startMs = performance.now();
      assert.equal((await get(web, "/leader", tls)).status, 200);
      slowestMs = Math.max(slowestMs, performance.now() - startMs);
      assert.equal((await get(node.rpcPort!, "/", tls)).status, 404);
    };
    using crowd = new DisposableStack();
    const join = async (port: number, isSlow: boolean) => {
      const connection = crowd.use(await Deno.connect({ hostname: "127.0.0.1", port }));
      if (isSlow) await connection.write(new TextEncoder().encode(isSecure ? "\x16" : "GET"));
    };
    // In batches, or the first would time out on a busy machine before the limit is reached.
    const batch = 50;
    for (let count = batch; count <= 5100; count += batch) {
      for (const port of [web, node.rpcPort!]) {
        await Promise.all(Array.from({ length: batch }, () => join(port, count > 5000)));
      }
      if (count % 250 === 0) await check();
    }
    // A lease that was not renewed has ended by then.
    const endMs = performance.now() + SHORT_SESSION_MS;
    await until(check, () => performance.now() > endMs);
    assert.equal((await status()).leader?.leaderSessionId, leader!.leaderSessionId);
    assert.match(master.text, /too many connections/);
    assert.doesNotMatch(master.text, /open files/);
    console.log(`slowest answer to /leader: ${Math.round(slowestMs)} ms`);
  });
}
