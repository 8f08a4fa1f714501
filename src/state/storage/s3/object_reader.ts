import { isStorageError, StorageError } from "../errors.ts";
import type { HttpAnswer } from "../../../net/http/client/client.ts";
import { Attempts } from "../retry.ts";
import type { ObjectOptions, S3Client } from "./s3_client.ts";

/**
 * Reads an object. If the connection breaks, continues at the same position, provided that the
 * object has not changed. The number of retries without progress is limited.
 */
export async function* readObject(
  client: S3Client,
  { name, key, signal }: ObjectOptions,
): AsyncGenerator<Uint8Array, void, void> {
  const act = `read ${name}`;
  const { limits, isRetriable } = client.retries({ signal });
  let received = 0;
  let tag: string | undefined;
  const canContinue = (error: unknown) =>
    isRetriable(error) && (received === 0 || tag !== undefined);
  const attempts = new Attempts({ limits, isRetriable: canContinue, signal });
  while (true) {
    try {
      const headers = received === 0 ? {} : fromByte(received, tag!);
      const answer = await client.sendOnce({ act, method: "GET", key, headers }, { signal });
      tag ??= strongTag(answer.headers);
      for await (const piece of withoutReceived(answer, received, act)) {
        received += piece.length;
        attempts.progressed();
        yield piece;
      }
      return;
    } catch (error) {
      if (isStorageError(error, "exists")) {
        throw new StorageError("failed", `Cannot ${act}: it was changed during the transfer`, {
          cause: error,
        });
      }
      await attempts.waitAfter(error);
    }
  }
}

/** Returns the ETag if it is strong. A weak one never matches `if-match` (RFC 9110, 13.1.1). */
function strongTag(headers: Headers): string | undefined {
  const tag = headers.get("etag");
  return tag === null || tag.startsWith("W/") ? undefined : tag;
}

function fromByte(position: number, tag: string): Record<string, string> {
  return { range: `bytes=${position}-`, "if-match": tag };
}

/** Skips bytes that were already received: some servers ignore `range` and send the whole object. */
async function* withoutReceived(
  answer: HttpAnswer,
  received: number,
  act: string,
): AsyncGenerator<Uint8Array, void, void> {
  const { status, headers, body } = answer;
  const range = headers.get("content-range") ?? "";
  if (status === 206 && !range.startsWith(`bytes ${received}-`)) {
    answer.discard();
    throw new StorageError("failed", `Cannot ${act}: the server sent the wrong range`);
  }
  let left = status === 206 ? 0 : received;
  for await (const piece of body) {
    const rest = piece.subarray(left);
    left -= piece.length - rest.length;
    if (rest.length > 0) yield rest;
  }
}
