import assert from "node:assert/strict";
import { exchange } from "../../../src/net/http/client/client.ts";
import { createAuthority, createCertificate } from "../../support/certificates.ts";
import { RawServer } from "../../support/raw_server.ts";
import { TestDirectory } from "../../support/test_directory.ts";

const CHILD = new URL("https_child.ts", import.meta.url).pathname;

async function run(program: string, args: string[], env: Record<string, string> = {}) {
  const { success, stdout, stderr } = await new Deno.Command(program, { args, env }).output();
  const text = new TextDecoder();
  assert.ok(success, text.decode(stderr));
  return text.decode(stdout);
}

/** Creates a CA and a certificate for localhost and 127.0.0.1. */
async function makeCertificate(directory: TestDirectory) {
  const issuer = await createAuthority(directory.path("ca"));
  const { certFile, keyFile } = await createCertificate(directory.path("server"), { issuer });
  const [cert, key] = [await Deno.readTextFile(certFile), await Deno.readTextFile(keyFile)];
  return { cert, key, authority: issuer.certFile };
}

Deno.test("exchange() accepts TLS servers with a certificate from a CA of the host, by name and address", async () => {
  await using directory = await TestDirectory.create();
  const certificate = await makeCertificate(directory);
  await using server = RawServer.start(async (visit) => {
    await visit.count(1_000_000);
    await visit.say("HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\nyes");
  }, { certificate });
  const url = (host: string) => `https://${host}:${server.port}/`;
  const deno = ["run", "--allow-all", "--no-check", CHILD, url("127.0.0.1"), url("localhost")];
  const said = await run(Deno.execPath(), deno, { DENO_CERT: certificate.authority });
  assert.equal(said, "200 yes\n200 yes\n");
});

Deno.test("exchange() rejects an untrusted certificate and one of another name", async () => {
  await using directory = await TestDirectory.create();
  const certificate = await makeCertificate(directory);
  await using server = RawServer.start(async (visit) => void await visit.count(1), { certificate });
  await using plain = RawServer.start((visit) => visit.say("HTTP/1.1 400 Bad\r\n\r\n"));
  const { signal } = new AbortController();
  const url = new URL(`https://127.0.0.1:${server.port}/`);
  const request = { method: "GET", url, timeoutMs: 10_000, signal };
  const refused = { kind: "unavailable", wasSent: false };
  await assert.rejects(exchange(request), { ...refused, message: /unknown CA/ });
  await assert.rejects(
    exchange({ ...request, url: new URL(`https://127.0.0.1:${plain.port}/`) }),
    refused,
  );
  await using other = RawServer.start(async (visit) => void await visit.count(1), {
    certificate,
    hostname: "127.0.0.2",
  });
  const deno = ["run", "--allow-all", "--no-check", CHILD, `https://127.0.0.2:${other.port}/`];
  const said = await run(Deno.execPath(), deno, { DENO_CERT: certificate.authority });
  assert.match(said, /^unavailable .*for another host name/);
});
