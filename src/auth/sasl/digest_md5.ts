/** DIGEST-MD5 (RFC 2831) as ZooKeeper uses it: with a fixed realm, and without a security layer. */
import { Buffer } from "node:buffer";
import { createHash, randomUUID, timingSafeEqual } from "node:crypto";
import { type SaslClient, SaslError, type SaslServer } from "./mechanism.ts";

const REALM = "zk-sasl-md5";
const URI = `zookeeper/${REALM}`;
const NONCE_COUNT = "00000001";
const MAX_TOKEN_BYTES = 4096;

/** What both sides hash. */
interface DigestInput {
  user: string;
  password: string;
  realm: string;
  nonce: string;
  cnonce: string;
  uri: string;
  authzid?: string;
}

export function digestClient(user: string, password: string): SaslClient {
  return {
    async logIn(exchange) {
      const { nonce, realm = "" } = decode(await exchange(new Uint8Array()));
      if (nonce === undefined) throw new SaslError("the server does not offer DIGEST-MD5");
      const cnonce = randomUUID();
      const proofs = digestProofs({ user, password, realm, nonce, cnonce, uri: URI });
      const response = encode(
        { username: user, realm, nonce, cnonce, "digest-uri": URI },
        `charset=utf-8,nc=${NONCE_COUNT},qop=auth,response=${proofs.client}`,
      );
      const { rspauth = "" } = decode(await exchange(response));
      if (!isEqual(rspauth, proofs.server)) {
        throw new SaslError("the server does not know this password");
      }
    },
    [Symbol.dispose]() {},
  };
}

/** Checks one login against the passwords, by user. */
export async function* digestServer(passwords: ReadonlyMap<string, string>): SaslServer {
  const nonce = randomUUID();
  const fields = decode(
    yield encode({ realm: REALM, nonce, qop: "auth" }, "charset=utf-8,algorithm=md5-sess"),
  );
  const { username: user = "", realm = "", cnonce = "", response = "", authzid } = fields;
  const { "digest-uri": uri = "" } = fields;
  // An unknown user takes as long as a wrong password.
  const password = passwords.get(user) ?? randomUUID();
  const proofs = digestProofs({ user, password, realm, nonce, cnonce, uri, authzid });
  if (!isEqual(response, proofs.client)) throw new SaslError("wrong user or password");
  return { user, lastToken: encode({}, `rspauth=${proofs.server}`) };
}

/** The values with which each side proves that it knows the password. */
function digestProofs(input: DigestInput): { client: string; server: string } {
  const { user, password, realm, nonce, cnonce, uri, authzid } = input;
  const secret = md5(legacyBytes(user), ":", legacyBytes(realm), ":", legacyBytes(password));
  const key = md5(secret, `:${nonce}:${cnonce}`, authzid ? `:${authzid}` : "").toString("hex");
  const proof = (method: string) => {
    const target = md5(`${method}:${uri}`).toString("hex");
    return md5([key, nonce, NONCE_COUNT, cnonce, "auth", target].join(":")).toString("hex");
  };
  return { client: proof("AUTHENTICATE"), server: proof("") };
}

function md5(...parts: (string | Uint8Array)[]): Buffer {
  return parts.reduce((hash, part) => hash.update(part), createHash("md5")).digest();
}

/** A text is hashed in ISO 8859-1 if that has all its characters (section 2.1.2.1). */
function legacyBytes(text: string): Uint8Array {
  return Buffer.from(text, /[\u0100-\uffff]/.test(text) ? "utf8" : "latin1");
}

function isEqual(one: string, other: string): boolean {
  return timingSafeEqual(md5(one), md5(other));
}

function encode(quoted: Record<string, string>, unquoted: string): Uint8Array {
  const fields = Object.entries(quoted)
    .map(([name, value]) => `${name}="${value.replace(/["\\]/g, "\\$&")}"`);
  return new TextEncoder().encode([...fields, unquoted].join());
}

function decode(token: Uint8Array): Partial<Record<string, string>> {
  if (token.length > MAX_TOKEN_BYTES) throw new SaslError("the token is too long");
  const fields = new TextDecoder().decode(token)
    .matchAll(/[\s,]*([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*))/gsy);
  return Object.fromEntries(
    fields.map(([, name, quoted, plain]) => [name!, quoted?.replace(/\\(.)/gs, "$1") ?? plain]),
  );
}
