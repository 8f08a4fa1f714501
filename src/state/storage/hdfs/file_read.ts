import { isStorageError } from "../errors.ts";
import { DataAttempts, DataNodeError } from "./data_nodes.ts";
import type { Act } from "./name_nodes.ts";
import type { OpenFile, WebHdfs } from "./webhdfs.ts";

/**
 * Reads a file. If the connection breaks, continues at the same offset, with a limit for
 * consecutive failures.
 * @throws {StorageError} `not-found` at the first chunk
 */
export async function* readFile(
  webHdfs: WebHdfs,
  path: string,
  act: Act,
): AsyncGenerator<Uint8Array, void, void> {
  const attempts = new DataAttempts(act);
  let offset = 0;
  while (true) {
    try {
      const file = await webHdfs.open(path, { ...act, offset, failed: attempts.failed });
      for await (const piece of piecesOf(file, act)) {
        offset += piece.length;
        attempts.progressed();
        yield piece;
      }
      return;
    } catch (error) {
      await attempts.waitAfter(error);
    }
  }
}

async function* piecesOf(
  { answer, host }: OpenFile,
  { act }: Act,
): AsyncGenerator<Uint8Array, void, void> {
  try {
    yield* answer.body;
  } catch (error) {
    if (!isStorageError(error, "unavailable", "timeout")) throw error;
    const message = `Cannot ${act}: the data node ${host} failed: ${error.message}`;
    throw new DataNodeError(error.kind, message, { host, cause: error });
  }
}
