/**
 * When to warn that a certificate expires, and which certificates of a file matter.
 * @module
 */
import type { X509Certificate } from "node:crypto";
import { type Credentials, parseCertificate, pemBlocks, type TlsFiles } from "./files.ts";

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

/**
 * The own certificate, and its issuers up to a trusted CA. A ca-file often keeps CAs that nobody uses any more, so only
 * one of them counts: the own issuer if it is there, and otherwise the one that lasts longest.
 */
export function certificatesInUse(
  { ca, cert = "" }: Credentials,
  { caFile, certFile }: TlsFiles,
): DatedCertificate[] {
  const trusted = (caFile === undefined ? [] : ca).map(parseCertificate)
    .sort((one, other) => validityOf(other).to - validityOf(one).to);
  const used: DatedCertificate[] = [];
  let anchor: X509Certificate | undefined;
  for (const link of pemBlocks(cert, "CERTIFICATE").map(parseCertificate)) {
    const name = used.length === 0
      ? `the certificate ${certFile}`
      : `certificate ${used.length + 1} in ${certFile}`;
    used.push({ name, ...validityOf(link) });
    anchor = trusted.find(({ subject }) => subject === link.issuer);
    if (anchor !== undefined) break;
  }
  anchor ??= trusted[0];
  return anchor
    ? [...used, { name: `the CA certificate in ${caFile}`, ...validityOf(anchor) }]
    : used;
}

export function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  return { from: Date.parse(validFrom), to: Date.parse(validTo) };
}
