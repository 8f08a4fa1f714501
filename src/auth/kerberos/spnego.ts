import { KRB5_OID } from "./gssapi.ts";

/** 1.3.6.1.5.5.2 */
const SPNEGO_OID = Uint8Array.fromHex("2b0601050502");
const [OCTET_STRING, OID, SEQUENCE, APPLICATION, FIELD] = [0x04, 0x06, 0x30, 0x60, 0xa0];

/**
 * Returns the value of an HTTP Authorization header (RFC 4559) for the first token of an Initiator: a NegTokenInit
 * (RFC 4178) that offers only Kerberos. The SPNEGO of the library would replace the error codes of Kerberos.
 */
export function negotiateHeader(token: Uint8Array): string {
  const mechanisms = der(FIELD, der(SEQUENCE, der(OID, KRB5_OID)));
  const offer = der(SEQUENCE, mechanisms, der(FIELD + 2, der(OCTET_STRING, token)));
  return `Negotiate ${der(APPLICATION, der(OID, SPNEGO_OID), der(FIELD, offer)).toBase64()}`;
}

function der(tag: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const content = parts.flatMap((part) => [...part]);
  const digits: number[] = [];
  for (let rest = content.length; rest > 0; rest >>= 8) digits.unshift(rest & 0xff);
  const length = content.length < 0x80 ? [content.length] : [0x80 | digits.length, ...digits];
  return Uint8Array.from([tag, ...length, ...content]);
}
