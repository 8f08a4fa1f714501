import assert from "node:assert/strict";
import { certificatesInUse, expiryWarning } from "../../../src/net/tls/expiry.ts";
import { loadCredentials, type TlsFiles } from "../../../src/net/tls/files.ts";
import { type CertificateOptions, createCertificate } from "../../support/certificates.ts";
import { TestDirectory } from "../../support/test_directory.ts";

const DAY_MS = 86_400_000;

Deno.test("expiryWarning() warns two weeks ahead, but not during most of a short life", () => {
  const isValid = (lifeDays: number, day: number) =>
    expiryWarning({ name: "it", from: 0, to: lifeDays * DAY_MS }, day * DAY_MS)?.isValid;
  assert.deepEqual([-1, 350, 352, 365].map((day) => isValid(365, day)), [
    false,
    undefined,
    true,
    false,
  ]);
  assert.deepEqual([0, 0.85, 0.95].map((day) => isValid(1, day)), [undefined, undefined, true]);
});

Deno.test("certificatesInUse() has the chain and its CA, but no retired CA", async () => {
  await using directory = await TestDirectory.create();
  const issue = (commonName: string, options: CertificateOptions) =>
    createCertificate(directory.path(commonName), { commonName, ...options });
  const bundle = async (...names: string[]) =>
    await directory.write(
      names.join(),
      (await Promise.all(names.map((name) => directory.read(`${name}.pem`)))).join(""),
    );
  await issue("retired", { days: -1 });
  await issue("next", { days: 90 });
  const issuer = await issue("middle", {
    days: 20,
    isAuthority: true,
    issuer: await issue("root", { days: 30 }),
  });
  const { keyFile } = await issue("own", { days: 10, issuer });
  const caFile = await bundle("retired", "next", "root");
  const days = (files: TlsFiles) =>
    certificatesInUse(loadCredentials(files), files).map(({ from, to }) =>
      Math.round((to - from) / DAY_MS)
    );
  assert.deepEqual(days({ caFile, keyFile, certFile: await bundle("own", "middle") }), [
    10,
    20,
    30,
  ]);
  assert.deepEqual(days({ caFile }), [90]);
  const own = { keyFile, certFile: await bundle("own") };
  assert.deepEqual(days({ ...own, caFile: await bundle("next", "middle", "root") }), [10, 20, 30]);
});

for (const isRsa of [false, true]) {
  Deno.test(`certificatesInUse() tells its ${isRsa ? "RSA" : "ECDSA"} issuer from other CAs of the same name`, async () => {
    await using directory = await TestDirectory.create();
    const authorities = await Promise.all(
      [90, 30, 5].map((days) =>
        createCertificate(directory.path(`${days}`), { commonName: "ca", days, isRsa })
      ),
    );
    const texts = authorities.map(({ certFile }) => Deno.readTextFileSync(certFile));
    const files = {
      ...await createCertificate(directory.path("own"), { issuer: authorities[1] }),
      caFile: await directory.write("all", texts.join("")),
    };
    assert.deepEqual(certificatesInUse(loadCredentials(files), files).map(({ name }) => name), [
      `the certificate ${files.certFile}`,
      `CA certificate 2 in ${files.caFile}`,
    ]);
  });
}
