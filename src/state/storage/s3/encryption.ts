import { createHash } from "node:crypto";
import type { S3Encryption } from "../options.ts";

const HEADER = "x-amz-server-side-encryption";

/** The headers for server-side encryption. Servers reject them in requests that do not need them. */
export function encryptionHeaders(
  { method, key, query }: {
    method: string;
    key?: string;
    query?: Readonly<Record<string, string>>;
  },
  encryption: S3Encryption | undefined,
): Record<string, string> {
  if (encryption === undefined || key === undefined || method === "DELETE") return {};
  if (encryption.algorithm === "customer") {
    const md5 = createHash("md5").update(Uint8Array.fromBase64(encryption.key)).digest("base64");
    return {
      [`${HEADER}-customer-algorithm`]: "AES256",
      [`${HEADER}-customer-key`]: encryption.key,
      [`${HEADER}-customer-key-md5`]: md5,
    };
  }
  const startsObject = (method === "PUT" || method === "POST") && query?.uploadId === undefined;
  if (!startsObject) return {};
  const { algorithm, keyId } = encryption;
  return { [HEADER]: algorithm, ...(keyId ? { [`${HEADER}-aws-kms-key-id`]: keyId } : {}) };
}
