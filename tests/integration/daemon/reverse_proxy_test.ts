import assert from "node:assert/strict";
import { call } from "../../../src/api/client/call.ts";
import type { ClusterDocument } from "../../../src/api/cluster_document.ts";
import { fullTest } from "../../support/full_run.ts";
import { createAuthority, createCertificate } from "../../support/certificates.ts";
import { freePort } from "../../support/ports.ts";
import { TestProcess } from "../../support/process.ts";
import { testTimeout } from "../../support/test_timeout.ts";
import { until } from "../../support/until.ts";
import { stateCluster } from "../../support/daemons/state_api.ts";

function proxyConfiguration(port: number, masterPorts: readonly number[]): string {
  return `global
  maxconn 100
defaults
  mode http
  retries 0
  timeout connect 30s
  timeout client 60s
  timeout server 60s
userlist people
  user ops insecure-password secret
frontend web
  bind 127.0.0.1:${port} ssl crt proxy.pem
  http-request auth unless { http_auth(people) }
  use_backend %[path,field(2,/)]
${
  masterPorts.map((port, index) => `backend node${index}.invalid
  http-request replace-path /[^/]+(.*) \\1
  server master localhost:${port}
`).join("")
}`;
}

fullTest(
  "masters on loopback have the right status and links behind a proxy with a password",
  async () => {
    const port = freePort();
    const origin = `https://localhost:${port}`;
    await using cluster = await stateCluster(
      `masterd.rest.public-url: ${origin}/{host}/
masterd.rest.proxy.ca-file: ca.pem
masterd.rest.proxy.password-file: login
`,
      { "login": "ops:secret\r\n", "wrong": "ops:other", "conf/workers": "" },
    );
    const { home, home: { homeDir }, ports } = cluster;
    // The names do not resolve, so only the proxy can reach the masters.
    await Deno.writeTextFile(
      `${homeDir}/conf/masters`,
      ports.map((port, index) => `node${index}.invalid:${port}\n`).join(""),
    );
    await createCertificate(`${homeDir}/proxy`, { issuer: await createAuthority(`${homeDir}/ca`) });
    await Deno.rename(`${homeDir}/proxy.key`, `${homeDir}/proxy.pem.key`);
    await Deno.writeTextFile(`${homeDir}/proxy.cfg`, proxyConfiguration(port, ports));
    await using _ = TestProcess.start("/usr/sbin/haproxy", {
      args: ["-f", "proxy.cfg"],
      cwd: homeDir,
    });
    const start = (index: number, ...args: string[]) =>
      home.start(
        "jobmanager",
        "--host",
        `node${index}.invalid`,
        "--webui-port",
        `${ports[index]}`,
        ...args,
      );
    const ofStandby = async () => {
      const url = `http://localhost:${ports[1]}/api/v1/cluster`;
      return (await call(url, { method: "GET", signal: testTimeout() })).body as ClusterDocument;
    };
    await start(0).waitForLine("leader address published");
    const standby = start(1);

    const status = await home.run("status", "--wait", "60");
    assert.equal(status.code, 0, status.text);
    const { masters } = await until(ofStandby, ({ hasLeaderAnswered }) => hasLeaderAnswered);
    assert.deepEqual(
      masters.map(({ url }) => url),
      [0, 1].map((index) => `${origin}/node${index}.invalid/`),
    );
    await home.start("events", "--follow").waitForLine(/epoch/);
    const refused = await home.run("status", "-Dmasterd.rest.proxy.password-file=wrong");
    assert.match(refused.text, /HTTP 401; check masterd.rest.proxy.password-file/);

    await standby.stop();
    assert.match(
      (await home.run("status")).text,
      /node1.invalid:\d+ +unreachable.*proxy.*HTTP 503/,
    );

    // Without the URL, a standby does not say that the leader is silent.
    start(1, "-Dmasterd.rest.public-url=");
    await until(ofStandby, ({ verdict, leader }) => leader !== null && verdict.severity === "ok");
  },
);
