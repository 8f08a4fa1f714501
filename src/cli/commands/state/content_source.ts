import { resolve } from "node:path";
import type { Bytes } from "../../../state/storage/storage.ts";
import { readChunks } from "../../byte_streams.ts";
import type { CommandContext } from "../../command_context.ts";
import { asLocalFileError, LocalFileError } from "../../errors.ts";

/** The content of a new version. */
export interface Source {
  /** The length in bytes; undefined if it is unknown before the content is read. */
  readonly length: number | undefined;
  /** Whether the content can still be read from its beginning. */
  canRepeat(): boolean;
  /** Reads the content from its beginning in chunks, so that it does not have to fit into memory. */
  chunks(options: { signal: AbortSignal }): Bytes;
}

/**
 * Opens a file. `-` and undefined mean standard input.
 * @throws {LocalFileError}
 */
export async function openSource(
  path: string | undefined,
  context: CommandContext,
): Promise<Source> {
  if (path !== undefined && path !== "-") {
    return await fileSource(path, resolve(context.workingDirectory, path));
  }
  const { input } = context;
  if (input.isTerminal) context.printError("reading from the terminal until Ctrl-D");
  return singleUseSource((options) => input.chunks(options));
}

/** A source that can be read only once, such as a pipe. */
function singleUseSource(read: Source["chunks"]): Source {
  let wasRead = false;
  return {
    length: undefined,
    canRepeat: () => !wasRead,
    async *chunks(options) {
      wasRead = true;
      yield* read(options);
    },
  };
}

async function fileSource(shown: string, path: string): Promise<Source> {
  const info = await asLocalFileError(`read ${shown}`, () => Deno.stat(path));
  if (info.isDirectory) throw new LocalFileError(`Cannot read ${shown}: it is a directory`);
  const read: Source["chunks"] = async function* ({ signal }) {
    using file = await asLocalFileError(`read ${shown}`, () => Deno.open(path));
    yield* readChunks(file, { shown, signal });
  };
  if (!info.isFile) return singleUseSource(read);
  const { size: length } = info;
  return {
    length,
    canRepeat: () => true,
    chunks: (options) => exactly(length, read(options), shown),
  };
}

// The request already contains the length. With a different one, the leader would report a damaged transfer.
async function* exactly(
  length: number,
  content: Bytes,
  shown: string,
): AsyncGenerator<Uint8Array, void, void> {
  let seen = 0;
  for await (const chunk of content) {
    seen += chunk.length;
    if (seen > length) break;
    yield chunk;
  }
  if (seen !== length) throw new LocalFileError(`${shown} changed while it was read`);
}
