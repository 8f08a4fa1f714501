import { basename, dirname, join, resolve } from "node:path";
import type { CommandContext } from "../../command_context.ts";
import { asLocalFileError, UsageError } from "../../errors.ts";
import { TextCheck } from "../../../base/text/printable.ts";

/** The destination of the content of an entry. */
export interface Target extends AsyncDisposable {
  /** Writes a chunk; false if the reader closed the output. */
  write(chunk: Uint8Array): Promise<boolean>;
  /** Called after the checksum was verified. Without this call, a file is not created or replaced. */
  complete(): Promise<void>;
}

/**
 * Opens a file for writing. `-` and undefined mean standard output. `mode` applies to a new file.
 * @throws {LocalFileError}
 */
export async function openTarget(
  path: string | undefined,
  context: CommandContext,
  { mode }: { mode?: number } = {},
): Promise<Target> {
  if (path === undefined || path === "-") return new OutputTarget(path, context);
  const place = resolve(context.workingDirectory, path);
  return await asLocalFileError(`write ${path}`, async () => {
    const info = await statOf(place);
    if (info?.isDirectory) throw new Error("it is a directory");
    // Write to a device or a pipe instead of replacing it.
    if (info !== undefined && !info.isFile) return await DirectTarget.open(path, place);
    // Replace the target of a symbolic link, not the link.
    const file = info === undefined ? place : await Deno.realPath(place);
    return await FileTarget.create(path, file, info?.mode ?? mode);
  });
}

class OutputTarget implements Target {
  readonly #output: CommandContext["output"];
  readonly #check: TextCheck | undefined;

  constructor(path: string | undefined, { output }: CommandContext) {
    this.#output = output;
    if (output.isTerminal && path === undefined) this.#check = new TextCheck();
  }

  async write(chunk: Uint8Array): Promise<boolean> {
    if (this.#check?.isText(chunk) === false) {
      throw new UsageError("the content is not text: specify a file, or - to print it anyway");
    }
    return await this.#output.write(chunk);
  }

  complete(): Promise<void> {
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }
}

class DirectTarget implements Target {
  readonly #shown: string;
  readonly #file: Deno.FsFile;

  private constructor(shown: string, file: Deno.FsFile) {
    this.#shown = shown;
    this.#file = file;
  }

  static async open(shown: string, path: string): Promise<DirectTarget> {
    return new DirectTarget(shown, await Deno.open(path, { write: true }));
  }

  write(chunk: Uint8Array): Promise<boolean> {
    return asLocalFileError(`write ${this.#shown}`, () => writeAll(this.#file, chunk));
  }

  complete(): Promise<void> {
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#file.close();
    return Promise.resolve();
  }
}

/** Writes a temporary file in the same directory and renames it, so that the file is never incomplete. */
class FileTarget implements Target {
  readonly #shown: string;
  readonly #path: string;
  readonly #temporary: string;
  readonly #file: Deno.FsFile;
  #isComplete = false;

  private constructor(
    shown: string,
    { path, temporary, file }: { path: string; temporary: string; file: Deno.FsFile },
  ) {
    this.#shown = shown;
    this.#path = path;
    this.#temporary = temporary;
    this.#file = file;
  }

  static async create(shown: string, path: string, mode: number | undefined): Promise<FileTarget> {
    const temporary = join(
      dirname(path),
      `.${basename(path).slice(0, 200)}.${crypto.randomUUID()}`,
    );
    const file = await Deno.open(temporary, { write: true, createNew: true, mode });
    return new FileTarget(shown, { path, temporary, file });
  }

  write(chunk: Uint8Array): Promise<boolean> {
    return asLocalFileError(`write ${this.#shown}`, () => writeAll(this.#file, chunk));
  }

  async complete(): Promise<void> {
    await asLocalFileError(`write ${this.#shown}`, async () => {
      await this.#file.syncData();
      await Deno.rename(this.#temporary, this.#path);
      this.#isComplete = true;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#file.close();
    if (!this.#isComplete) await Deno.remove(this.#temporary).catch(() => {});
  }
}

async function writeAll(file: Deno.FsFile, chunk: Uint8Array): Promise<boolean> {
  for (let at = 0; at < chunk.length;) at += await file.write(chunk.subarray(at));
  return true;
}

async function statOf(path: string): Promise<Deno.FileInfo | undefined> {
  try {
    return await Deno.stat(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
