import assert from "node:assert/strict";
import { parseStorageUrl } from "../../../src/config/values/storage_url.ts";
import { CHECKS_CLIENT_CERTIFICATES } from "../../../src/net/tls/errors.ts";
import { openStorage } from "../../../src/state/storage/open.ts";
import type { StorageOptions } from "../../../src/state/storage/options.ts";
import {
  type Certificate,
  createAuthority,
  createCertificate,
} from "../../support/certificates.ts";
import { TEST_TIMEOUT_MS } from "../../support/test_timeout.ts";
import { recordedLog } from "../../support/recorded_log.ts";
import { TestDirectory } from "../../support/test_directory.ts";
import { textOf } from "../../support/contents.ts";
import { signal } from "../../support/hdfs_directory.ts";

function serve({ certFile, keyFile }: Certificate, answer: (request: Request) => Response) {
  const [cert, key] = [Deno.readTextFileSync(certFile), Deno.readTextFileSync(keyFile)];
  return Deno.serve({ hostname: "127.0.0.1", port: 0, cert, key, onListen() {} }, answer);
}

async function read(url: string, options: Partial<StorageOptions>): Promise<string> {
  await using storage = await openStorage(parseStorageUrl(url, { homeDir: "/" }), {
    timeoutMs: TEST_TIMEOUT_MS,
    s3: { pathStyle: true },
    hdfs: { nameNodes: [] },
    logger: recordedLog().logger,
    ...options,
  });
  return await textOf(storage.read("job", { signal }));
}

for (const isSelfSigned of [true, false]) {
  const kind = isSelfSigned ? "is self-signed" : "has only a common name";
  Deno.test(`S3 and HDFS accept a certificate that ${kind} if it is configured`, async () => {
    await using directory = await TestDirectory.create();
    const issuer = isSelfSigned ? undefined : await createAuthority(directory.path("ca"));
    const certificate = await createCertificate(directory.path("server"), { issuer, names: [] });
    await using server = serve(certificate, () => new Response("content"));
    const address = `localhost:${server.addr.port}`;
    const s3 = { endpoint: `https://${address}`, accessKey: "a", secretKey: "s", pathStyle: true };
    for (const url of ["s3://bucket/state", `swebhdfs://${address}/state`]) {
      await assert.rejects(read(url, { s3 }), /add .* to masterd\.storage\.tls\.ca-file/);
      await assert.rejects(read(url, { s3, tls: { caFile: certificate.keyFile } }), {
        kind: "misconfigured",
      });
      const content = read(url, { s3, tls: { caFile: (issuer ?? certificate).certFile } });
      if (isSelfSigned && !CHECKS_CLIENT_CERTIFICATES) await assert.rejects(content, /CA:FALSE/);
      else assert.equal(await content, "content");
    }
  });
}

Deno.test("only the gateway gets its password, and only over HTTPS", async () => {
  await using directory = await TestDirectory.create();
  const issuer = await createAuthority(directory.path("ca"));
  const certificate = await createCertificate(directory.path("server"), { issuer });
  await using other = serve(
    certificate,
    ({ headers }) => new Response(headers.get("authorization") ?? "anonymous"),
  );
  const redirects: Record<string, string> = {
    "/gateway/default/webhdfs/v1/state/job": "/gateway/default/webhdfs/data/v1?_=abc",
    "/gateway/default/webhdfs/data/v1": `https://127.0.0.1:${other.addr.port}/`,
  };
  await using gateway = serve(
    certificate,
    ({ url, headers }) =>
      headers.get("authorization") === `Basic ${btoa("flink:a secret")}`
        ? Response.redirect(new URL(redirects[new URL(url).pathname]!, url), 307)
        : new Response(null, { status: 401 }),
  );
  const passwordFile = directory.path("password");
  const hdfs = { nameNodes: [], gatewayPath: "/gateway/default", user: "flink", passwordFile };
  const readWith = (scheme: string) =>
    read(`${scheme}://127.0.0.1:${gateway.addr.port}/state`, {
      hdfs,
      tls: { caFile: issuer.certFile },
    });
  await Deno.writeTextFile(passwordFile, "wrong");
  await assert.rejects(readWith("swebhdfs"), { kind: "denied", message: /with the password of/ });
  await Deno.writeTextFile(passwordFile, "\ufeffa secret\r\n");
  assert.equal(await readWith("swebhdfs"), "anonymous");
  await assert.rejects(readWith("webhdfs"), { kind: "misconfigured" });
});
