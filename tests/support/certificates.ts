import assert from "node:assert/strict";
import { isIP } from "node:net";
import { dirname } from "node:path";

/** PEM files of a certificate and its key. */
export interface Certificate {
  certFile: string;
  keyFile: string;
}

export interface CertificateOptions {
  commonName?: string;
  /** Host names and IP addresses; an empty list omits the extension. By default, those of the loopback interface. */
  names?: readonly string[];
  /** Without one the certificate is self-signed. */
  issuer?: Certificate;
  /** By default true for a self-signed certificate, as with `openssl req -x509`. */
  isAuthority?: boolean;
  /** Negative for an expired certificate. */
  days?: number;
  /** For how long it has been valid. Needs an issuer. */
  ageDays?: number;
  isRsa?: boolean;
}

export async function openssl(...args: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command("openssl", { args, stdin: "null" }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
}

/** Before OpenSSL 3.4, only its command `ca` can set the start of a certificate. */
async function signBackdated(
  path: string,
  { issuer, days, ageDays }: { issuer: Certificate; days: number; ageDays: number },
): Promise<void> {
  const date = (days: number) =>
    new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, "");
  await Deno.writeTextFile(`${path}.db`, "");
  await Deno.writeTextFile(
    `${path}.cnf`,
    `[test]\nrand_serial=yes\ndatabase=${path}.db\n[names]\nCN=optional\n`,
  );
  await openssl(
    ...["ca", "-batch", "-config", `${path}.cnf`, "-name", "test", "-policy", "names"],
    ...["-md", "sha256", "-outdir", dirname(path), "-extfile", `${path}.ext`],
    ...["-cert", issuer.certFile, "-keyfile", issuer.keyFile, "-in", `${path}.csr`],
    ...["-startdate", date(-ageDays), "-enddate", date(days), "-notext", "-out", `${path}.pem`],
  );
}

/** Writes a CA to `PATH.pem` and `PATH.key`. */
export function createAuthority(path: string): Promise<Certificate> {
  return createCertificate(path, { commonName: path.split("/").at(-1), names: [] });
}

/** Writes a certificate for servers and clients to `PATH.pem` and `PATH.key`, or replaces it. */
export async function createCertificate(
  path: string,
  options: CertificateOptions = {},
): Promise<Certificate> {
  const { commonName = "localhost", names = ["localhost", "127.0.0.1", "::1"], issuer } = options;
  const { isAuthority = issuer === undefined, days = 2 } = options;
  const [certFile, keyFile] = [`${path}.pem`, `${path}.key`];
  const typed = names.map((name) => `${isIP(name) ? "IP" : "DNS"}:${name}`);
  await Deno.writeTextFile(
    `${path}.ext`,
    `basicConstraints=CA:${isAuthority}\n${typed.length > 0 ? `subjectAltName=${typed}` : ""}\n`,
  );
  const kind = options.isRsa ? ["rsa:2048"] : ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"];
  await openssl(
    ...["req", "-newkey", ...kind, "-nodes", "-keyout", keyFile],
    ...["-subj", `/CN=${commonName}`, "-out", `${path}.csr`],
  );
  if (options.ageDays !== undefined) {
    await signBackdated(path, { issuer: issuer!, days, ageDays: options.ageDays });
    return { certFile, keyFile };
  }
  await openssl(
    ...["x509", "-req", "-in", `${path}.csr`, "-extfile", `${path}.ext`, "-days", String(days)],
    ...issuer ? ["-CA", issuer.certFile, "-CAkey", issuer.keyFile] : ["-signkey", keyFile],
    ...["-out", certFile],
  );
  return { certFile, keyFile };
}
