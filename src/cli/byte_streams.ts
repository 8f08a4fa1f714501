import { abortable } from "../base/async/abortable.ts";
import { writeAll } from "../base/bytes.ts";
import type { Bytes } from "../state/storage/storage.ts";
import { asLocalFileError, LocalFileError } from "./errors.ts";

/** Standard input, as bytes. */
export interface ByteInput {
  readonly isTerminal: boolean;
  /**
   * Reads the input until its end. It can be read only once.
   * @throws {LocalFileError}
   */
  chunks(options: { signal: AbortSignal }): Bytes;
}

/** Standard output, as bytes. */
export interface ByteOutput {
  readonly isTerminal: boolean;
  /**
   * Writes a whole chunk; false if the reader closed the output.
   * @throws {LocalFileError}
   */
  write(chunk: Uint8Array): Promise<boolean>;
}

/** A terminal that can show progress, with the interface of Node's streams. */
export interface Terminal {
  readonly isTTY: true;
  /** The width in characters. */
  readonly columns: number;
  write(text: string): void;
}

/** Standard output on a terminal, for a display that is updated. */
export interface Screen {
  readonly columns: number;
  readonly rows: number;
  write(text: string): void;
}

const CHUNK_BYTES = 256 * 1024;

export function standardInput(): ByteInput {
  return {
    isTerminal: Deno.stdin.isTerminal(),
    chunks: ({ signal }) => readChunks(Deno.stdin, { shown: "standard input", signal }),
  };
}

/** @throws {LocalFileError} with the name `shown` */
export async function* readChunks(
  file: Pick<Deno.FsFile, "read">,
  { shown, signal }: { shown: string; signal: AbortSignal },
): AsyncGenerator<Uint8Array, void, void> {
  while (true) {
    signal.throwIfAborted();
    const chunk = new Uint8Array(CHUNK_BYTES);
    const reading = asLocalFileError(`read ${shown}`, () => file.read(chunk));
    const count = await abortable(reading, signal);
    if (count === null) return;
    yield chunk.subarray(0, count);
  }
}

export function standardOutput(): ByteOutput {
  return {
    isTerminal: Deno.stdout.isTerminal(),
    async write(chunk) {
      try {
        await writeAll(Deno.stdout, chunk);
        return true;
      } catch (error) {
        if (error instanceof Deno.errors.BrokenPipe) return false;
        throw cannotWrite(error);
      }
    },
  };
}

/** Creates the error of a failed write to standard output or standard error, for example on a full disk. */
function cannotWrite(cause: unknown): LocalFileError {
  return new LocalFileError(`Cannot write the output: ${(cause as Error).message}`, { cause });
}

/** Writes a line; false if the output is closed. */
export function writeLine(output: ByteOutput, line: string): Promise<boolean> {
  return output.write(new TextEncoder().encode(`${line}\n`));
}

/** Standard output or standard error, if it is a terminal. */
export function terminalOf(stream: typeof Deno.stderr): Terminal & Screen | undefined {
  if (!stream.isTerminal()) return undefined;
  return {
    isTTY: true,
    get columns() {
      return Deno.consoleSize().columns;
    },
    get rows() {
      return Deno.consoleSize().rows;
    },
    write: (text) => writeText(stream, text),
  };
}

/** Writes to standard output or standard error, and ignores that it is closed. */
export function writeText(stream: Pick<Deno.FsFile, "writeSync">, text: string): void {
  let bytes = new TextEncoder().encode(text);
  try {
    while (bytes.length > 0) bytes = bytes.subarray(stream.writeSync(bytes));
  } catch (error) {
    // The reader closed the pipe, as in `masterd workers | head -1`.
    if (!(error instanceof Deno.errors.BrokenPipe)) throw cannotWrite(error);
  }
}
