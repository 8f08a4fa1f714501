import { type Acls, type FileDetails, NativeProgram, type Stamp } from "./native_program.ts";

/** Fewer fields than `Deno.FileInfo`, because each one is copied between threads. Only `examine` adds the details. */
export interface FileStat extends FileDetails {
  isFile: boolean;
  isDirectory: boolean;
  isSymlink: boolean;
  dev: number;
  ino: number;
  size: number;
  mode: number;
  uid: number;
  gid: number;
  modifiedMs?: number;
  changedMs?: number;
  createdMs?: number;
  /** A regular file has hard links. */
  hasOtherNames?: true;
  /** It was examined so long after its last change that any further one changes `changedMs`, also that of a detail. */
  isSettled?: true;
}

/** A call that gets a stamp answers briefly if the file still has it, because copying between threads is slow. */
export function stampOf(stat: FileStat): Stamp {
  const { dev, ino, size, mode, uid, gid, modifiedMs, changedMs, createdMs } = stat;
  return [dev, ino, size, mode, uid, gid, modifiedMs, changedMs, createdMs];
}

export type Examined = FileStat & { names?: string[] };

export interface Attributes extends Pick<FileStat, "uid" | "gid" | "mode" | "modifiedMs"> {
  /** Without this, the file keeps those that it has. */
  acls?: Acls;
  /** The mode for a file system without ACLs. */
  plainMode?: number;
}

export type DiskCall = Exclude<keyof DiskProgram, "answer">;

/** One call for each of several paths. */
export interface DiskRequest {
  call: DiskCall;
  batch: readonly (readonly [path: string, ...unknown[]])[];
  /** Shared memory: the index of the running call, and 1 once the request is cancelled. */
  control: { position: Int32Array; cancelled: Int32Array };
}

export interface ReadLimits {
  uid?: number;
  maxBytes: number;
}

/** What `readTogether()` reads. The more that is, the longer the program must leave its files alone. */
export interface Selection {
  inPlace: string[];
  others: string[];
  /** Files that are not among these names are read, too. */
  directories: { path: string; names: string[] }[];
}

/** What `readTogether()` waits for. */
export interface Rest {
  /** Of the kernel's clock for timestamps. */
  tickMs: number;
  /** The files in place that may become longer meanwhile. */
  growing: string[];
}

/** `before` has the files in place at the beginning of the last tick for which `readTogether()` has waited. */
export type Together =
  & { before: (FileStat | undefined)[] }
  & ({ readings: Reading[] } | { restless: string });

/** Memory for the contents of large files, by path. */
type Rooms = Map<string, Uint8Array<ArrayBuffer>>;

/** A result of `readStable()`. A missing file has only its path. */
export interface Reading {
  path: string;
  stat?: FileStat;
  content?: Uint8Array;
  /** Of a file in place, after the last comparison. */
  statAfter?: FileStat;
}

export type DiskReply =
  | { values: unknown[] }
  | { failure: { name: string; message: string; code?: string } };

/**
 * The synchronous calls that the thread of a `Disk` makes. Those that can return undefined do so for a missing file.
 * The thread receives the source text of this class, so its methods must not use anything else from this module.
 */
export class DiskProgram {
  readonly #block = new Uint8Array(65_536);
  readonly #neverChanged = new Int32Array(new SharedArrayBuffer(4));
  readonly #native: NativeProgram;
  /** The unused rest of the buffer that the small contents of this request share. */
  #pool: Uint8Array<ArrayBuffer> | undefined;
  /** The directory into which this request has copied last. */
  #copiedInto: string | undefined;

  constructor(native = new NativeProgram()) {
    this.#native = native;
  }

  answer({ call, batch, control }: DiskRequest): DiskReply {
    this.#copiedInto = this.#pool = undefined;
    const method = this[call] as (...args: unknown[]) => unknown;
    try {
      const values = batch.map((args, index) => {
        if (Atomics.load(control.cancelled, 0) !== 0) throw new Error("The call was cancelled");
        Atomics.store(control.position, 0, index);
        return method.apply(this, args as unknown as unknown[]);
      });
      return { values };
    } catch (error) {
      const { name, message, code } = error as Error & { code?: string };
      return { failure: { name, message, code } };
    }
  }

  stat(path: string): FileStat | undefined {
    return this.#ifExists(() => this.#statOf(Deno.statSync(path)));
  }

  lstat(path: string): FileStat | undefined {
    return this.#ifExists(() => this.#statOf(Deno.lstatSync(path)));
  }

  realPath(path: string): string | undefined {
    return this.#ifExists(() => Deno.realPathSync(path));
  }

  /** Follows the links of a path, and examines where they lead. One call, because each save asks. */
  resolve(path: string): { root: string; stat?: Examined } {
    const root = this.realPath(path) ?? path;
    return { root, stat: this.examine(root) };
  }

  /** The directory itself, or the nearest one above it that exists, without links. */
  nearestDirectory(path: string): string {
    const real = this.stat(path)?.isDirectory ? this.realPath(path) : undefined;
    return real ?? this.nearestDirectory(this.#parentOf(path));
  }

  mountPoint(path: string): string {
    let [point, dev] = ["/", undefined as number | undefined];
    for (let directory = this.nearestDirectory(path);; directory = this.#parentOf(directory)) {
      // The program may have deleted the nearest directory meanwhile.
      const found = this.stat(directory)?.dev ?? dev;
      if (found !== (dev ??= found)) return point;
      if ((point = directory) === "/") return point;
    }
  }

  readLink(path: string): string {
    return Deno.readLinkSync(path);
  }

  /** The names in a directory; none if it is missing. */
  list(path: string): string[] {
    return this.#ifExists(() => Array.from(Deno.readDirSync(path), ({ name }) => name)) ?? [];
  }

  /** Does not follow a symbolic link. */
  examine(path: string): Examined | undefined {
    for (let attempt = 1;; attempt++) {
      const stat = this.lstat(path);
      if (stat === undefined) return undefined;
      // A recent file can change again within the same tick of the file system's clock, which may be a second.
      if (stat.ino && Date.now() - (stat.changedMs ?? Infinity) > 2000) stat.isSettled = true;
      const details = this.#native.details(path, stat);
      if (details === undefined && attempt < 100) continue;
      if (details === undefined) throw new Error(`${path} is replaced faster than it can be read`);
      if (!stat.isDirectory) return Object.assign(stat, details);
      const { names, invalid } = this.#native.list(path);
      const omitted = invalid && { omitted: `a file whose name is not UTF-8, ${invalid}` };
      return { ...stat, ...details, ...omitted, names };
    }
  }

  /** Like `examine()`, but true if the file still has this stamp, which must be that of a settled one. */
  examineAgain(path: string, stamp?: Stamp): Examined | true | undefined {
    return stamp !== undefined && this.#native.hasStamp(path, stamp) || this.examine(path);
  }

  supportsAcls(path: string): boolean {
    return this.#native.supportsAcls(path);
  }

  /** `Deno.readFileSync()` needs twice the memory, so it reads only a file that has become shorter meanwhile. */
  read(path: string): Uint8Array {
    const file = Deno.openSync(path);
    try {
      const content = new Uint8Array(file.statSync().size);
      return this.#fill(file, content) ? content : Deno.readFileSync(path);
    } finally {
      file.close();
    }
  }

  /**
   * Omits the content if the file has another owner, is too large, or is being overwritten. A caller that provides
   * `room` for the content must find out the last itself.
   */
  readStable(
    path: string,
    { uid, maxBytes }: ReadLimits,
    room?: Uint8Array,
  ): { stat: FileStat; content?: Uint8Array } | undefined {
    const file = this.#ifExists(() => Deno.openSync(path));
    if (file === undefined) return undefined;
    try {
      // Checked on the open file, because its path may have become a link since the scan.
      const stat = this.#statOf(file.statSync());
      if (uid !== undefined && stat.uid !== uid || stat.size > maxBytes) return { stat };
      const content = room && room.length >= stat.size
        ? room.subarray(0, stat.size)
        : this.#allocate(stat.size);
      // Timestamps are too coarse to show a write during the read.
      return this.#fill(file, content) && (room !== undefined || this.#startsWith(file, content))
        ? { stat, content }
        : { stat };
    } finally {
      file.close();
    }
  }

  /** Like `readStable()`, but may return only the content if the file still has this stamp. */
  readAgain(
    path: string,
    limits: ReadLimits,
    stamp?: Stamp,
  ): Uint8Array | { stat: FileStat; content?: Uint8Array } | undefined {
    const size = stamp?.[2] ?? Infinity;
    if (stamp && size <= 4096 && stamp[4] === (limits.uid ?? stamp[4])) {
      const content = this.#allocate(size);
      if (this.#native.readStamped(path, stamp, content)) return content;
    }
    return this.readStable(path, limits);
  }

  /**
   * Waits until the files in place rest, reads them and then the others, and omits the content of a file in place that
   * differs afterwards. This must fit between two writes of the program, and on a busy host each message between the
   * threads waits for a core. So it is one call. See common_moment.ts.
   */
  readTogether(_: string, selection: Selection & Rest, limits: ReadLimits): Together {
    const { before, restless, rooms } = this.#awaitRest(selection, limits);
    if (restless !== undefined) {
      // An idle thread collects no garbage.
      for (const room of rooms?.values() ?? []) room.buffer.transfer(0);
      return { before, restless };
    }
    const read = (path: string, room?: Uint8Array): Reading => {
      const examined = this.examine(path);
      if (!examined?.isFile) return { path, stat: examined };
      const { stat, content } = this.readStable(path, limits, room) ?? {};
      return { path, content, stat: stat && { ...examined, ...stat } };
    };
    const inPlace = selection.inPlace.map((path) => read(path, rooms?.get(path)));
    const added = selection.directories.flatMap(({ path, names }) =>
      [...new Set(this.examine(path)?.names).difference(new Set(names))].map((name) =>
        `${path}/${name}`
      )
    );
    const others = [...selection.others, ...added].map((path) => read(path));
    // Few bytes can be equal again by chance, and cost little to compare more often.
    const cost = inPlace.reduce((sum, { content }) => sum + 16_384 + (content?.length ?? 0), 0);
    for (let rounds = Math.min(16, 2 ** 20 / cost); rounds > 0; rounds--) {
      for (const reading of inPlace) {
        const file = reading.content && this.#ifExists(() => Deno.openSync(reading.path));
        try {
          if (file && !this.#startsWith(file, reading.content!)) reading.content = undefined;
        } finally {
          file?.close();
        }
      }
    }
    const compared = inPlace.map((one) => ({ ...one, statAfter: this.lstat(one.path) }));
    return { before, readings: [...compared, ...others] };
  }

  /** Undefined if the file still has this stamp. */
  findChange(path: string, stamp: Stamp): { stat?: FileStat } | undefined {
    if (this.#native.hasStamp(path, stamp)) return undefined;
    const stat = this.lstat(path);
    // Deno rounds `changedMs` to seconds, so it is not enough.
    const isSame = stat !== undefined && stat.ino === stamp[1] && stat.size === stamp[2] &&
      stat.modifiedMs === stamp[6] && stat.changedMs === stamp[7];
    return isSame ? undefined : { stat };
  }

  /** Creates a file, or a directory if there is no content. Fails if the name exists, also as a symbolic link. */
  create(path: string, { content, mode }: { content?: Uint8Array; mode?: number }): void {
    if (content === undefined) return Deno.mkdirSync(path, { mode });
    // `Deno.writeFileSync()` would copy the content.
    const file = Deno.openSync(path, { write: true, createNew: true, mode });
    try {
      for (let at = 0; at < content.length;) at += file.writeSync(content.subarray(at));
    } finally {
      file.close();
    }
  }

  /** Gives a file a new content at once, by way of a draft. Creates its directory. */
  replace(
    path: string,
    { content, draft, isDurable }: { content: Uint8Array; draft: string; isDurable: boolean },
  ): void {
    this.createPrivateDirectories(this.#parentOf(path));
    try {
      this.create(draft, { content });
      if (isDurable) this.sync(draft);
      this.rename(draft, path);
    } catch (error) {
      try {
        this.remove(draft);
      } catch {
        // The draft may not exist. The first error is the one to report.
      }
      throw error;
    }
    if (isDurable) this.sync(this.#parentOf(path));
  }

  createLink(path: string, target: string): void {
    this.#native.createLink(path, target);
  }

  createPrivateDirectories(path: string): void {
    Deno.mkdirSync(path, { recursive: true, mode: 0o700 });
  }

  /**
   * Copies a file or link to its own path below `root`, and renames earlier copies that are in the way.
   * If the copy `isOptional`, returns the message of a failure, so that the other files are still copied.
   */
  copy(
    target: string,
    source: string,
    { root, isLink, isOptional }: { root: string; isLink: boolean; isOptional: boolean },
  ): string | undefined {
    try {
      const directory = target.slice(0, target.lastIndexOf("/"));
      if (directory !== this.#copiedInto) {
        let above = root;
        for (const name of directory.slice(root.length).split("/").slice(1)) {
          if (this.lstat(above += `/${name}`)?.isDirectory === false) this.#moveAside(above);
        }
        this.createPrivateDirectories(directory);
        this.#copiedInto = directory;
      }
      if (this.#native.exists(target)) this.#moveAside(target);
      if (isLink) this.#native.copyLink(target, source);
      else Deno.copyFileSync(source, target);
    } catch (error) {
      if (!isOptional) throw error;
      return (error as Error).message;
    }
  }

  rename(path: string, newPath: string): void {
    Deno.renameSync(path, newPath);
  }

  /** Makes a file or directory durable. */
  sync(path: string): void {
    const file = Deno.openSync(path);
    try {
      file.syncSync();
    } finally {
      file.close();
    }
  }

  remove(path: string): void {
    Deno.removeSync(path, { recursive: true });
  }

  chmod(path: string, mode: number): void {
    Deno.chmodSync(path, mode);
  }

  chown(path: string, uid: number, gid: number): void {
    Deno.chownSync(path, uid, gid);
  }

  /** Sets the owner, the time, the ACLs and the mode, but not the set-user-ID and set-group-ID bits. */
  setAttributes(
    path: string,
    { uid, gid, mode, modifiedMs, acls, plainMode = mode }: Attributes,
    isPrivileged: boolean,
  ): "acl-unsupported" | undefined {
    const stat = Deno.lstatSync(path);
    // Only a privileged daemon can change the files of other users, give files away, or choose any group.
    if (!isPrivileged && stat.uid !== Deno.uid()) return;
    if (stat.uid !== uid || stat.gid !== gid) {
      this.#native.chown(path, isPrivileged ? uid : undefined, gid);
    }
    if (modifiedMs !== undefined && stat.mtime?.getTime() !== modifiedMs) {
      this.#native.setTime(path, modifiedMs);
    }
    if (stat.isSymlink) return;
    const outcome = acls ? this.#native.setAcls(path, acls, stat.isDirectory) : "same";
    const wanted = outcome === "unsupported" ? plainMode : mode;
    // Stored data must not grant privileges.
    if (outcome === "changed" || (stat.mode! ^ wanted) & 0o1777) {
      Deno.chmodSync(path, wanted & 0o1777);
    }
    return outcome === "unsupported" ? "acl-unsupported" : undefined;
  }

  /** Waits for a tick without a write, for about 100 ms. Only the caller's later comparison proves anything. */
  #awaitRest(
    { inPlace, growing, tickMs }: Selection & Rest,
    { maxBytes }: ReadLimits,
  ): { before: Together["before"]; restless?: string; rooms?: Rooms } {
    let rooms: Rooms | undefined;
    for (let waitedMs = 0;;) {
      const before = inPlace.map((path) => this.lstat(path));
      const findWritten = (): string | undefined =>
        inPlace.find((path, index) => {
          const [first, last] = [before[index], this.lstat(path)];
          if (!first || !last) return true;
          return last.size > first.size
            ? !growing.includes(path)
            : last.size < first.size || last.modifiedMs !== first.modifiedMs;
        });
      // Some file systems store only seconds.
      const hasOnlySeconds = before.some((stat) =>
        stat &&
        [stat.changedMs, stat.modifiedMs, stat.createdMs].every((ms = 0) => ms % 1000 === 0)
      );
      const waitMs = tickMs + (hasOnlySeconds ? 1000 : 0);
      Atomics.wait(this.#neverChanged, 0, 0, waitMs);
      let restless = findWritten();
      if (restless === undefined && rooms === undefined) {
        // The first write to new memory takes several times longer than the read, so it precedes a later rest.
        rooms = new Map(inPlace.flatMap((path, index) => {
          const { size } = before[index]!;
          const slack = this.#block.length;
          return size > slack && size <= maxBytes
            ? [[path, new Uint8Array(size + slack).fill(0)]]
            : [];
        }));
        restless = findWritten();
      }
      if (restless === undefined || (waitedMs += waitMs) >= 100) return { before, restless, rooms };
    }
  }

  #parentOf(path: string): string {
    return path.replace(/\/[^/]*$/, "") || "/";
  }

  #moveAside(path: string): void {
    Deno.renameSync(path, `${path}.${crypto.randomUUID().slice(0, 8)}`);
  }

  /** A buffer costs both threads more than a few bytes in it. */
  #allocate(length: number): Uint8Array<ArrayBuffer> {
    if (length > 1024) return new Uint8Array(length);
    const pool = this.#pool && this.#pool.length >= length ? this.#pool : new Uint8Array(8192);
    this.#pool = pool.subarray(length);
    return pool.subarray(0, length);
  }

  /** Returns false if the file ends first. */
  #fill(file: Deno.FsFile, buffer: Uint8Array): boolean {
    for (let length = 0; length < buffer.length;) {
      const count = file.readSync(length === 0 ? buffer : buffer.subarray(length));
      if (count === null) return false;
      length += count;
    }
    return true;
  }

  #startsWith(file: Deno.FsFile, content: Uint8Array): boolean {
    file.seekSync(0, Deno.SeekMode.Start);
    for (let start = 0; start < content.length; start += this.#block.length) {
      const block = this.#block.subarray(0, content.length - start);
      if (!this.#fill(file, block)) return false;
      if (!this.#native.startsWith(content.subarray(start), block)) return false;
    }
    return true;
  }

  #statOf(info: Deno.FileInfo): FileStat {
    const stat: FileStat = {
      isFile: info.isFile,
      isDirectory: info.isDirectory,
      isSymlink: info.isSymlink,
      dev: info.dev,
      ino: info.ino!,
      size: info.size,
      mode: info.mode!,
      uid: info.uid!,
      gid: info.gid!,
      modifiedMs: info.mtime?.getTime(),
      changedMs: info.ctime?.getTime(),
      createdMs: info.birthtime?.getTime(),
    };
    if (info.isFile && info.nlink! > 1) stat.hasOtherNames = true;
    return stat;
  }

  #ifExists<T>(access: () => T): T | undefined {
    try {
      return access();
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      throw error;
    }
  }
}
