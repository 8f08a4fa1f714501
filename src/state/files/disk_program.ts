/** Fewer fields than `Deno.FileInfo`, because each one is copied between threads. */
export interface FileStat {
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
}

export type DiskCall = Exclude<keyof DiskProgram, "answer">;

/** One call for each of several paths. */
export interface DiskRequest {
  call: DiskCall;
  batch: readonly (readonly [path: string, ...unknown[]])[];
  /** Shared memory: the index of the running call, and 1 once the request is cancelled. */
  control: { position: Int32Array; cancelled: Int32Array };
}

export type DiskReply =
  | { values: unknown[] }
  | { failure: { name: string; message: string; code?: string } };

/**
 * The synchronous calls that the thread of a `Disk` makes. Those that can return undefined do so for a missing file.
 * The thread receives the source text of this class, so the class must not use anything else from this module.
 */
export class DiskProgram {
  readonly #block = new Uint8Array(65_536);

  answer({ call, batch, control }: DiskRequest): DiskReply {
    const method = this[call] as (...args: unknown[]) => unknown;
    try {
      const values = batch.map((args, index) => {
        if (Atomics.load(control.cancelled, 0) !== 0) throw new Error("The call was cancelled");
        Atomics.store(control.position, 0, index);
        return method.call(this, ...args);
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

  readLink(path: string): string {
    return Deno.readLinkSync(path);
  }

  /** The names in a directory; none if it is missing. */
  list(path: string): string[] {
    return this.#ifExists(() => Array.from(Deno.readDirSync(path), ({ name }) => name)) ?? [];
  }

  /** Does not follow a symbolic link. */
  examine(path: string): FileStat & { names?: string[] } | undefined {
    const stat = this.lstat(path);
    return stat?.isDirectory ? { ...stat, names: this.list(path) } : stat;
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

  /** Omits the content if the file has another owner, is too large, or is being overwritten. */
  readStable(
    path: string,
    { uid, maxBytes }: { uid?: number; maxBytes: number },
  ): { stat: FileStat; content?: Uint8Array } | undefined {
    const file = this.#ifExists(() => Deno.openSync(path));
    if (file === undefined) return undefined;
    try {
      // Checked on the open file, because its path may have become a link since the scan.
      const stat = this.#statOf(file.statSync());
      if (uid !== undefined && stat.uid !== uid || stat.size > maxBytes) return { stat };
      // Timestamps are too coarse to show a write during the read.
      const content = new Uint8Array(stat.size);
      return this.#fill(file, content) && this.#startsWith(file, content)
        ? { stat, content }
        : { stat };
    } finally {
      file.close();
    }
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

  createPrivateDirectories(path: string): void {
    Deno.mkdirSync(path, { recursive: true, mode: 0o700 });
  }

  /** If the copy `isOptional`, returns the message of a failure, so that the other files are still copied. */
  copy(target: string, source: string, isOptional: boolean): string | undefined {
    try {
      this.createPrivateDirectories(target.slice(0, target.lastIndexOf("/")));
      Deno.copyFileSync(source, target);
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

  /** Sets the owner, the time and the permissions, but not the set-user-ID and set-group-ID bits. */
  setAttributes(
    path: string,
    { uid, gid, mode, modifiedMs }: Pick<FileStat, "uid" | "gid" | "mode" | "modifiedMs">,
    isPrivileged: boolean,
  ): void {
    const stat = Deno.lstatSync(path);
    // Only a privileged daemon can change the files of other users, give files away, or choose any group.
    if (!isPrivileged && stat.uid !== Deno.uid()) return;
    const isOwned = stat.uid === uid && stat.gid === gid;
    try {
      if (!isOwned) Deno.chownSync(path, isPrivileged ? uid : null, gid);
    } catch (error) {
      if (isPrivileged || !(error instanceof Deno.errors.PermissionDenied)) throw error;
    }
    if (modifiedMs !== undefined && stat.mtime?.getTime() !== modifiedMs) {
      Deno.utimeSync(path, new Date(modifiedMs), new Date(modifiedMs));
    }
    // Stored data must not grant privileges.
    if ((stat.mode! ^ mode) & 0o1777) Deno.chmodSync(path, mode & 0o1777);
  }

  /** Returns false if the file ends first. */
  #fill(file: Deno.FsFile, buffer: Uint8Array): boolean {
    for (let length = 0; length < buffer.length;) {
      const count = file.readSync(buffer.subarray(length));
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
      for (let at = 0; at < block.length; at++) if (block[at] !== content[start + at]) return false;
    }
    return true;
  }

  #statOf(info: Deno.FileInfo): FileStat {
    return {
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
