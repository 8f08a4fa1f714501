import { basename, join } from "node:path";
import type { RandomSource } from "../../support/random_source.ts";
import { UnflushedFile } from "./unflushed_file.ts";

type NameChange =
  | { readonly kind: "appears"; readonly name: string; readonly file: UnflushedFile }
  | { readonly kind: "renamed"; readonly name: string; readonly to: string }
  | { readonly kind: "vanishes"; readonly name: string };

type Names = ReadonlyMap<string, UnflushedFile>;

/** Files by their names. */
export type Files = ReadonlyMap<string, Uint8Array>;

/** The state of a directory at one moment. */
export interface DirectoryState {
  /** What programs see, durable or not: the state after this process is killed. */
  readonly shown: Files;
  /** A possible state after a power failure. */
  readonly durable: Files;
}

/**
 * Records how this program changes a directory through Deno's functions, and generates states that
 * a power failure could leave at any moment: changes that were not flushed may be present, missing
 * or incomplete.
 */
export class PowerLossSimulation implements Disposable {
  readonly #path: string;
  readonly #changed: () => void;
  readonly #deno = { open: Deno.open, rename: Deno.rename, remove: Deno.remove };
  #names: Names = new Map();
  #durableNames: Names = new Map();
  #unflushed: readonly NameChange[] = [];

  /** `changed` is called before and after each change. */
  static async create(
    path: string,
    state: DirectoryState,
    changed: () => void,
  ): Promise<PowerLossSimulation> {
    await layOut(path, state.shown);
    return new PowerLossSimulation(path, state, changed);
  }

  private constructor(path: string, { shown, durable }: DirectoryState, changed: () => void) {
    this.#path = path;
    this.#changed = changed;
    const lost = (name: string) => new UnflushedFile(durable.get(name), shown.get(name));
    this.#names = this.#durableNames = new Map(
      [...durable.keys()].map((name) => [name, lost(name)]),
    );
    for (const name of shown.keys()) {
      if (!durable.has(name)) this.#rememberChange({ kind: "appears", name, file: lost(name) });
    }
    for (const name of durable.keys()) {
      if (!shown.has(name)) this.#rememberChange({ kind: "vanishes", name });
    }
    Object.assign(Deno, {
      open: (path: string, options: Deno.OpenOptions) => this.#open(path, options),
      rename: (from: string, to: string) => this.#rename(from, to),
      remove: (path: string, options?: Deno.RemoveOptions) => this.#remove(path, options),
    });
  }

  /** Returns the visible state, and a possible state after a power failure. */
  state(random: RandomSource): DirectoryState {
    const shown = new Map([...this.#names].map(([name, { content }]) => [name, content]));
    return { shown, durable: this.#afterPowerLoss(random) };
  }

  [Symbol.dispose](): void {
    Object.assign(Deno, this.#deno);
  }

  #afterPowerLoss(random: RandomSource): Files {
    const isOrderly = random.below(3) > 0;
    const kept = random.below(this.#unflushed.length + 1);
    const changes = this.#unflushed.filter((_, at) =>
      isOrderly ? at < kept : random.below(2) === 0
    );
    const names = changes.reduce(renamed, this.#durableNames);
    return new Map([...names].map(([name, file]) => [name, file.afterPowerLoss(random)]));
  }

  async #open(path: string, options: Deno.OpenOptions): Promise<Deno.FsFile> {
    const opened = await this.#deno.open(path, options);
    if (path === this.#path) return this.#watchDirectory(opened);
    if (!this.#isOurs(path) || !options.write) return opened;
    const name = basename(path);
    let file = this.#names.get(name);
    if (file === undefined) {
      this.#change({ kind: "appears", name, file: file = new UnflushedFile() });
    }
    if (options.truncate) file.edit({ kind: "resize", length: 0 });
    return this.#watchFile(opened, file);
  }

  async #rename(from: string, to: string): Promise<void> {
    await this.#deno.rename(from, to);
    if (!this.#isOurs(from)) return;
    this.#change({ kind: "renamed", name: basename(from), to: basename(to) });
  }

  async #remove(path: string, options?: Deno.RemoveOptions): Promise<void> {
    await this.#deno.remove(path, options);
    if (this.#isOurs(path)) this.#change({ kind: "vanishes", name: basename(path) });
  }

  #isOurs(path: string): boolean {
    return path === join(this.#path, basename(path));
  }

  #change(change: NameChange): void {
    this.#rememberChange(change);
    this.#changed();
  }

  #rememberChange(change: NameChange): void {
    this.#names = renamed(this.#names, change);
    this.#unflushed = [...this.#unflushed, change];
  }

  #watchDirectory(directory: Deno.FsFile): Deno.FsFile {
    return withCalls(directory, {
      sync: async () => {
        const changes = this.#unflushed;
        await directory.sync();
        this.#durableNames = changes.reduce(renamed, this.#durableNames);
        this.#unflushed = this.#unflushed.slice(changes.length);
        this.#changed();
      },
    });
  }

  #watchFile(opened: Deno.FsFile, file: UnflushedFile): Deno.FsFile {
    let position = 0;
    const flushed = async (flush: () => Promise<void>) => {
      const end = file.flush();
      this.#changed();
      await flush();
      end();
      this.#changed();
    };
    return withCalls(opened, {
      write: async (bytes) => {
        const count = await opened.write(bytes);
        file.edit({ kind: "write", at: position, bytes: bytes.slice(0, count) });
        position += count;
        this.#changed();
        return count;
      },
      truncate: async (length = 0) => {
        await opened.truncate(length);
        file.edit({ kind: "resize", length });
        this.#changed();
      },
      seek: async (offset, whence) => position = await opened.seek(offset, whence),
      sync: () => flushed(() => opened.sync()),
      syncData: () => flushed(() => opened.syncData()),
    });
  }
}

/** Creates a directory with these files. */
export async function layOut(path: string, files: Files): Promise<void> {
  await Deno.mkdir(path);
  for (const [name, bytes] of files) await Deno.writeFile(join(path, name), bytes);
}

function renamed(names: Names, change: NameChange): Names {
  const after = new Map(names);
  const file = after.get(change.name);
  after.delete(change.name);
  if (change.kind === "appears") after.set(change.name, change.file);
  // The system may have applied one change and not the other, so that a file may be missing.
  if (change.kind === "renamed" && file !== undefined) after.set(change.to, file);
  return after;
}

function withCalls(file: Deno.FsFile, calls: Partial<Deno.FsFile>): Deno.FsFile {
  return new Proxy(file, {
    get(target, key) {
      const own = Reflect.get(calls, key);
      if (own !== undefined) return own;
      const value = Reflect.get(target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
