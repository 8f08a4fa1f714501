import assert from "node:assert/strict";
import { isIP } from "node:net";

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
  isRsa?: boolean;
}

export async function openssl(...args: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command("openssl", { args, stdin: "null" }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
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
  await openssl(
    ...["x509", "-req", "-in", `${path}.csr`, "-extfile", `${path}.ext`, "-days", String(days)],
    ...issuer ? ["-CA", issuer.certFile, "-CAkey", issuer.keyFile] : ["-signkey", keyFile],
    ...["-out", certFile],
  );
  return { certFile, keyFile };
}
