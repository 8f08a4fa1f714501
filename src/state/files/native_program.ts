/** The ACLs of a file, each as its extended attribute in hexadecimal. */
export interface Acls {
  acl?: string;
  /** What a directory hands down to new files. */
  defaultAcl?: string;
}

/** What `lstat` does not tell about a file. */
export interface FileDetails extends Acls {
  /** The text of a symbolic link. */
  target?: string;
  /** A property that is not saved, as the object of "has". */
  omitted?: string;
  /** Its SELinux type is not that of its directory, which a restored file gets. */
  hasOwnLabel?: true;
}

/** What identifies a state of a file. The times are in milliseconds. */
export type Stamp = readonly [
  dev: number,
  ino: number,
  size: number,
  mode: number,
  uid: number,
  gid: number,
  modified?: number,
  changed?: number,
  created?: number,
];

/**
 * The calls for files that Deno lacks, in which it hides bytes that are not UTF-8, or which it makes too slowly for
 * thousands of files. Only `readStamped()` follows a symbolic link.
 * The thread of a `Disk` receives the source text of this class, so the class must not use anything else from this
 * module. It needs the permission `ffi`.
 */
export class NativeProgram {
  static #library: ReturnType<typeof NativeProgram.load> | undefined;
  /** The kernel limits an attribute and a list of attributes to this size. */
  readonly #buffer = new Uint8Array(65_536);
  readonly #view = new DataView(this.#buffer.buffer);
  readonly #words = new Uint32Array(this.#buffer.buffer);
  readonly #noPath = new Uint8Array(1);
  /** The path of the running call. The kernel knows none that is longer. */
  readonly #examined = new Uint8Array(4096);
  readonly #position = new BigInt64Array(1);
  readonly #encoder = new TextEncoder();
  readonly #decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  readonly #aclNames = { acl: "system.posix_acl_access", defaultAcl: "system.posix_acl_default" };
  /** Attributes that the kernel derives from the file, or uses only to store it. */
  readonly #ofKernel = /^(security\.(ima|evm)$|btrfs\.|trusted\.SGI_ACL_)/;
  /** Created in advance, because a garbage collection after a call can change `errno`. */
  readonly #expected = {
    /** ENOENT and ENOTDIR. */
    gone: [2, 20],
    /** Also EINVAL. */
    noLink: [2, 20, 22],
    /** Also ENODATA and ENOTSUP. */
    noAttribute: [2, 20, 61, 95],
    unsupported: [95],
    notPermitted: [1],
  };

  static load() {
    const { symbols } = Deno.dlopen("libc.so.6", {
      __errno_location: { parameters: [], result: "pointer" },
      close: { parameters: ["i32"], result: "i32" },
      getdirentries64: { parameters: ["i32", "buffer", "usize", "buffer"], result: "i32" },
      lchown: { parameters: ["buffer", "u32", "u32"], result: "i32" },
      lgetxattr: { parameters: ["buffer", "buffer", "buffer", "usize"], result: "i32" },
      llistxattr: { parameters: ["buffer", "buffer", "usize"], result: "i32" },
      lremovexattr: { parameters: ["buffer", "buffer"], result: "i32" },
      lsetxattr: { parameters: ["buffer", "buffer", "buffer", "usize", "i32"], result: "i32" },
      lutimes: { parameters: ["buffer", "buffer"], result: "i32" },
      memcmp: { parameters: ["buffer", "buffer", "usize"], result: "i32" },
      open: { parameters: ["buffer", "i32"], result: "i32" },
      pread: { parameters: ["i32", "buffer", "usize", "i64"], result: "i32" },
      readlink: { parameters: ["buffer", "buffer", "usize"], result: "i32" },
      // It needs glibc 2.28.
      statx: {
        parameters: ["i32", "buffer", "i32", "u32", "buffer"],
        result: "i32",
        optional: true,
      },
      strerror: { parameters: ["i32"], result: "pointer" },
      symlink: { parameters: ["buffer", "buffer"], result: "i32" },
    });
    const errno = Deno.UnsafePointerView.getArrayBuffer(symbols.__errno_location()!, 4);
    return { ...symbols, errno: new Int32Array(errno) };
  }

  get #libc(): ReturnType<typeof NativeProgram.load> {
    return NativeProgram.#library ??= NativeProgram.load();
  }

  startsWith(bytes: Uint8Array, start: Uint8Array): boolean {
    return start.length <= bytes.length &&
      this.#libc.memcmp(bytes, start, BigInt(start.length)) === 0;
  }

  /** The names in a directory; none if it is missing. One that is not UTF-8 is `invalid`, with U+FFFD for its bytes. */
  list(path: string): { names: string[]; invalid?: string } {
    const { open, getdirentries64, close } = this.#libc;
    const O_CLOEXEC = 0o2000000;
    const found: { names: string[]; invalid?: string } = { names: [] };
    // The slash does what O_DIRECTORY would, whose value depends on the architecture.
    const fd = open(this.#cString(`${path}/`), O_CLOEXEC);
    if (!this.#succeeds(fd, "list", path, this.#expected.gone)) return found;
    try {
      while (true) {
        const length = getdirentries64(fd, this.#buffer, 65_536n, this.#position);
        if (!this.#succeeds(length, "list", path, this.#expected.gone) || length === 0) {
          return found;
        }
        // A struct dirent64 has its length at 16, and the name at 19.
        for (let at = 0; at < length; at += this.#view.getUint16(at + 16, true)) {
          const bytes = this.#buffer.subarray(at + 19, this.#buffer.indexOf(0, at + 19));
          const name = this.#decoder.decode(bytes);
          if (!this.#isExact(name, bytes)) found.invalid = name;
          else if (name !== "." && name !== "..") found.names.push(name);
        }
      }
    } finally {
      close(fd);
    }
  }

  /** Undefined if the path no longer has this inode. */
  details(path: string, file: { ino: number; isSymlink: boolean }): FileDetails | undefined {
    const name = this.#select(path);
    const details = file.isSymlink ? this.#linkDetails(path) : this.#attributeDetails(path);
    const [AT_FDCWD, AT_SYMLINK_NOFOLLOW, STATX_INO] = [-100, 0x100, 0x100];
    const result = this.#libc.statx?.(AT_FDCWD, name, AT_SYMLINK_NOFOLLOW, STATX_INO, this.#buffer);
    if (result === -1 && this.#expected.gone.includes(this.#libc.errno[0]!)) return undefined;
    if (details === undefined || result !== 0) return details;
    // A struct statx has the flags at 8, and the inode at 32. Deno rounds or drops larger numbers.
    const ino = Number(this.#view.getBigUint64(32, true));
    if (Number.isSafeInteger(ino) && ino !== file.ino) return undefined;
    const flags = this.#view.getUint32(8, true);
    if (flags & 0x10) details.omitted = "the immutable flag";
    if (flags & 0x20) details.omitted = "the append-only flag";
    return details;
  }

  /** False also in doubt, and after a failure. */
  hasStamp(path: string, stamp: Stamp): boolean {
    const AT_FDCWD = -100;
    const AT_SYMLINK_NOFOLLOW = 0x100;
    return this.#matches(AT_FDCWD, this.#select(path), AT_SYMLINK_NOFOLLOW, stamp);
  }

  /** Fills `content` from a file that has this stamp. True only if a second read gives the same. For up to 64 KiB. */
  readStamped(path: string, stamp: Stamp, content: Uint8Array<ArrayBuffer>): boolean {
    const { open, pread, close } = this.#libc;
    const O_CLOEXEC = 0o2000000;
    const AT_EMPTY_PATH = 0x1000;
    const fd = open(this.#select(path), O_CLOEXEC);
    if (fd < 0) return false;
    const { length } = content;
    const again = this.#buffer;
    const isRead = this.#matches(fd, this.#noPath, AT_EMPTY_PATH, stamp) &&
      pread(fd, content, BigInt(length), 0n) === length &&
      pread(fd, again, BigInt(length), 0n) === length;
    close(fd);
    if (!isRead) return false;
    for (let at = 0; at < length; at++) if (content[at] !== again[at]) return false;
    return true;
  }

  supportsAcls(path: string): boolean {
    const [name, attribute] = [this.#cString(path), this.#cString(this.#aclNames.acl)];
    const { lgetxattr, errno } = this.#libc;
    return lgetxattr(name, attribute, null, 0n) >= 0 ||
      !this.#expected.unsupported.includes(errno[0]!);
  }

  /** Also removes the ACLs that are not given. Changes nothing on a file system without ACLs. */
  setAcls(path: string, acls: Acls, isDirectory: boolean): "same" | "changed" | "unsupported" {
    const { lsetxattr, lremovexattr } = this.#libc;
    let outcome: "same" | "changed" = "same";
    for (const kind of isDirectory ? ["acl", "defaultAcl"] as const : ["acl"] as const) {
      if (this.#readAcl(path, kind) === acls[kind]) continue;
      const [name, attribute] = [this.#cString(path), this.#cString(this.#aclNames[kind])];
      const value = Uint8Array.from(acls[kind]?.match(/../g) ?? [], (byte) => parseInt(byte, 16));
      const result = value.length === 0
        ? lremovexattr(name, attribute)
        : lsetxattr(name, attribute, value, BigInt(value.length), 0);
      if (!this.#succeeds(result, "set the ACL of", path, this.#expected.unsupported)) {
        return "unsupported";
      }
      outcome = "changed";
    }
    return outcome;
  }

  /** Without `uid`, the owner stays, and so does a group that this user may not choose. */
  chown(path: string, uid: number | undefined, gid: number): void {
    const UNCHANGED = 0xffffffff;
    const expected = uid === undefined ? this.#expected.notPermitted : undefined;
    const result = this.#libc.lchown(this.#cString(path), uid ?? UNCHANGED, gid);
    this.#succeeds(result, "change the owner of", path, expected);
  }

  setTime(path: string, ms: number): void {
    const time = [Math.floor(ms / 1000), (ms % 1000 + 1000) % 1000 * 1000].map(BigInt);
    const result = this.#libc.lutimes(this.#cString(path), new BigInt64Array([...time, ...time]));
    this.#succeeds(result, "set the time of", path);
  }

  /** Also true for a link that leads nowhere. Much faster than the exception of `Deno.lstatSync()`. */
  exists(path: string): boolean {
    const { readlink, errno } = this.#libc;
    return readlink(this.#cString(path), this.#buffer, 1n) >= 0 ||
      !this.#expected.gone.includes(errno[0]!);
  }

  createLink(path: string, target: string): void {
    const result = this.#libc.symlink(this.#cString(target), this.#cString(path));
    this.#succeeds(result, "create the link", path);
  }

  copyLink(path: string, source: string): void {
    const { readlink, symlink } = this.#libc;
    const length = readlink(this.#cString(source), this.#buffer, 65_535n);
    this.#succeeds(length, "read the link", source);
    this.#buffer[length] = 0;
    this.#succeeds(symlink(this.#buffer, this.#cString(path)), "create the link", path);
  }

  #select(path: string): Uint8Array<ArrayBuffer> {
    this.#examined[this.#encoder.encodeInto(path, this.#examined).written] = 0;
    return this.#examined;
  }

  /** The indexes are those of 32-bit words in a struct statx. */
  #matches(fd: number, name: Uint8Array<ArrayBuffer>, flags: number, stamp: Stamp): boolean {
    const STATX_ALL = 0xfff;
    if (this.#libc.statx?.(fd, name, flags, STATX_ALL, this.#buffer) !== 0) return false;
    const words = this.#words;
    const minor = words[35]!;
    const dev = words[34]! * 0x100 + (minor >>> 8) * 0x100000 + (minor & 0xff);
    const hasCreated = (words[0]! & 0x800) !== 0;
    return dev === stamp[0] && this.#long(8) === stamp[1] && this.#long(10) === stamp[2] &&
      (words[7]! & 0xffff) === stamp[3] && words[5] === stamp[4] && words[6] === stamp[5] &&
      this.#timeMs(28) === stamp[6] &&
      // Deno rounds this one to seconds.
      (this.#long(24) * 1000 === stamp[7] || this.#timeMs(24) === stamp[7]) &&
      (hasCreated ? this.#timeMs(20) : undefined) === stamp[8];
  }

  #long(index: number): number {
    return this.#words[index]! + this.#words[index + 1]! * 2 ** 32;
  }

  #timeMs(index: number): number {
    return this.#long(index) * 1000 + Math.floor(this.#words[index + 2]! / 1e6);
  }

  #linkDetails(path: string): FileDetails | undefined {
    const length = this.#libc.readlink(this.#examined, this.#buffer, 65_536n);
    if (!this.#succeeds(length, "read the link", path, this.#expected.noLink)) return undefined;
    const bytes = this.#buffer.subarray(0, length);
    const target = this.#decoder.decode(bytes);
    return this.#isExact(target, bytes) ? { target } : { omitted: "a target that is not UTF-8" };
  }

  #attributeDetails(path: string): FileDetails {
    const details: FileDetails = {};
    const [{ llistxattr }, file] = [this.#libc, this.#examined];
    // Most files have none, and the kernel allocates the size that it is offered.
    const length = llistxattr(file, null, 0n) && llistxattr(file, this.#buffer, 65_536n);
    if (
      length === 0 ||
      !this.#succeeds(length, "list the attributes of", path, this.#expected.noAttribute)
    ) return details;
    for (const name of this.#decoder.decode(this.#buffer.subarray(0, length - 1)).split("\0")) {
      if (name === this.#aclNames.acl) details.acl = this.#readAcl(path, "acl");
      else if (name === this.#aclNames.defaultAcl) {
        details.defaultAcl = this.#readAcl(path, "defaultAcl");
      } else if (name === "security.capability") details.omitted = "file capabilities";
      else if (name === "security.selinux") {
        const parent = path.slice(0, path.lastIndexOf("/") + 1);
        const [own, inherited] = [path, parent].map((path) =>
          this.#decoder.decode(this.#read(path, name)).split(":")[2]
        );
        if (own !== inherited) details.hasOwnLabel = true;
      } else if (!this.#ofKernel.test(name)) details.omitted ??= `the extended attribute ${name}`;
    }
    return details;
  }

  #readAcl(path: string, kind: keyof Acls): string | undefined {
    const bytes = this.#read(path, this.#aclNames[kind]);
    return bytes && Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  }

  /** The result is valid until the next call. */
  #read(path: string, attribute: string): Uint8Array | undefined {
    const { lgetxattr } = this.#libc;
    const [name, key] = [this.#cString(path), this.#cString(attribute)];
    let length = lgetxattr(name, key, null, 0n);
    if (length > 0) length = lgetxattr(name, key, this.#buffer, 65_536n);
    return this.#succeeds(length, "read an attribute of", path, this.#expected.noAttribute)
      ? this.#buffer.subarray(0, length)
      : undefined;
  }

  /** Throws for errors that are not `expected`. */
  #succeeds(result: number, act: string, path: string, expected?: readonly number[]): boolean {
    if (result >= 0) return true;
    const errno = this.#libc.errno[0]!;
    if (expected?.includes(errno)) return false;
    const reason = Deno.UnsafePointerView.getCString(this.#libc.strerror(errno)!);
    const code = { 1: "EPERM", 13: "EACCES", 30: "EROFS" }[errno];
    throw Object.assign(new Error(`${reason} (os error ${errno}): ${act} '${path}'`), { code });
  }

  #isExact(text: string, bytes: Uint8Array): boolean {
    return !text.includes("\ufffd") || this.#encoder.encode(text).join() === bytes.join();
  }

  #cString(text: string): Uint8Array<ArrayBuffer> {
    return this.#encoder.encode(`${text}\0`);
  }
}
