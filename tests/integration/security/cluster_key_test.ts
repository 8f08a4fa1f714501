/** HTTPS with the key of a closed cluster. */
import assert from "node:assert/strict";
import { WebClient } from "../../../src/api/client/web_client.ts";
import { readConfiguration } from "../../../src/config/read_configuration.ts";
import { createLogger } from "../../../src/base/log/logger.ts";
import { HttpServer } from "../../../src/net/http/server/server.ts";
import { clusterKeyFiles } from "../../support/daemons/cluster_key.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { testTimeout } from "../../support/test_timeout.ts";

async function configurationWith(directory: TestDirectory, settings: string[]) {
  const { configuration, problems } = await readConfiguration({
    confDir: directory.path(),
    homeDir: directory.path(),
    environment: {},
    dynamicProperties: ["masterd.http.secure=true", ...settings],
  });
  assert.deepEqual(problems, []);
  return configuration;
}

Deno.test("the operator's certificates take precedence over the cluster's key", async () => {
  await using directory = await TestDirectory.create({ "flink-conf.yaml": "" });
  const { http } = await configurationWith(directory, [
    "security.ssl.enabled=true",
    ...["rest", "internal"].flatMap((port) =>
      ["cert", "key", "ca"].map((kind) => `masterd.${port}.tls.${kind}-file=/own.pem`)
    ),
  ]);
  for (const tls of [http.restTls, http.internalTls]) {
    assert.equal(tls?.server.certFile, "/own.pem");
  }
});

Deno.test("WebClient sends a token neither to a master with another key, nor to a proxy without TLS", async () => {
  const files = async () => ({ "flink-conf.yaml": "", ...await clusterKeyFiles() });
  await using own = await TestDirectory.create(await files());
  await using other = await TestDirectory.create(await files());
  const requests: string[] = [];
  const { keyTls } = (await configurationWith(other, [])).http;
  await using server = new HttpServer({
    hostname: "127.0.0.1",
    port: 0,
    tls: { ...keyTls!.server, acceptsPlain: true },
    logger: createLogger("test", { write: () => {} }),
    answer({ url, headers }) {
      requests.push(`${new URL(url).protocol} ${headers.get("authorization")}`);
      return Response.json(
        { error: "no token" },
        { status: headers.has("authorization") ? 200 : 401 },
      );
    },
  });
  const get = async (directory: TestDirectory, host: string, settings: string[] = []) =>
    new WebClient(await configurationWith(directory, settings), () => "secret")
      .get({ host, port: server.port }, "/api/v1/status", { signal: testTimeout() });

  await assert.rejects(get(own, "127.0.0.1"), { name: "TlsError" });
  await get(other, "127.0.0.1");
  // 0.0.0.0 leads to this machine, but is no loopback address.
  const proxy = ["rest.bind-address=127.0.0.1", "masterd.rest.public-url=http://0.0.0.0:{port}"];
  await assert.rejects(get(own, "elsewhere", proxy), /write masterd.rest.public-url with https/);
  assert.deepEqual(requests, ["https: Bearer secret", "http: null"]);
});
