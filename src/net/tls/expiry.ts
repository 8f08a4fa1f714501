/**
 * When to warn that a certificate expires, and which certificates of a file matter.
 * @module
 */
import type { X509Certificate } from "node:crypto";
import { type Credentials, parseCertificate, pemBlocks, type TlsFiles } from "./files.ts";
import { hasSignatureOf } from "./peer.ts";

/** The dates of a certificate, in milliseconds of the wall clock. */
export interface Validity {
  readonly from: number;
  readonly to: number;
}

export interface DatedCertificate extends Validity {
  /** Where it is, as the subject of a sentence. */
  readonly name: string;
}

export interface ExpiryWarning {
  /** Whether peers still accept the certificate. */
  readonly isValid: boolean;
  readonly text: string;
}

const WARNING_MS = 14 * 86_400_000;

/** Certificates that last only days are renewed automatically, so only their last tenth counts. */
export function expiryWarning(
  { name, from, to }: DatedCertificate,
  now: number = Date.now(),
): ExpiryWarning | undefined {
  const text = (verb: string, time: number) => `${name} ${verb} ${new Date(time).toISOString()}`;
  if (to <= now) return { isValid: false, text: text("expired at", to) };
  if (now < from) return { isValid: false, text: text("is not valid before", from) };
  const isSoon = to - now < Math.min(WARNING_MS, (to - from) / 10);
  return isSoon ? { isValid: true, text: text("expires at", to) } : undefined;
}

interface Link extends DatedCertificate {
  readonly pem: string;
  readonly certificate: X509Certificate;
}

/**
 * The own certificate, and its issuers up to the root. A ca-file often keeps CAs that nobody uses any more, so only
 * those of this chain count. If it has none of them, the one that lasts longest counts.
 */
export function certificatesInUse(
  { ca, cert = "" }: Credentials,
  { caFile, certFile }: TlsFiles,
): DatedCertificate[] {
  const trusted = (caFile === undefined ? [] : ca)
    .map((pem, index) =>
      linkOf(
        pem,
        ca.length === 1
          ? `the CA certificate in ${caFile}`
          : `CA certificate ${index + 1} in ${caFile}`,
      )
    )
    .sort((one, other) => other.to - one.to);
  const own = pemBlocks(cert, "CERTIFICATE").map((pem, index) =>
    linkOf(
      pem,
      index === 0 ? `the certificate ${certFile}` : `certificate ${index + 1} in ${certFile}`,
    )
  );
  const chain = new Set(own.slice(0, 1));
  // The loop also visits what it adds. It ends with a root, which is its own issuer.
  for (const link of chain) {
    const issuer = issuerOf(link, trusted.includes(link) ? trusted : [...trusted, ...own]);
    if (issuer) chain.add(issuer);
  }
  const forPeers = trusted.some((link) => chain.has(link)) ? [] : trusted.slice(0, 1);
  return [...chain, ...forPeers].map(({ name, from, to }) => ({ name, from, to }));
}

function linkOf(pem: string, name: string): Link {
  const certificate = parseCertificate(pem);
  return { name, pem, certificate, ...validityOf(certificate) };
}

/** A new CA often has the name of the old one, so the signature decides, as far as the runtime can check it. */
function issuerOf(
  { pem, certificate: { issuer } }: Link,
  candidates: readonly Link[],
): Link | undefined {
  const named = candidates.filter(({ certificate }) => certificate.subject === issuer);
  if (named.length < 2) return named[0];
  const der = Uint8Array.fromBase64(pem.replace(/-----.*?-----|\s/g, ""));
  return named.find(({ certificate }) => hasSignatureOf(der, certificate)) ?? named[0];
}

export function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  return { from: Date.parse(validFrom), to: Date.parse(validTo) };
}
