/**
 * Tells the files that change in place from those that are only replaced or appended to. The evidence is a checksum of
 * each content that was read, because a write through `mmap` need not change any timestamp.
 * @module
 */
import { crc32 } from "node:zlib";
import { monotonicNow } from "../../base/clock.ts";
import type { FileStat } from "./disk_program.ts";
import type { LocalFile } from "./local_files.ts";

/** What is known of one file. A replaced file gets a new record. Times come from `monotonicNow()`. */
export interface KnownFile {
  stat: FileStat;
  /** Of the content that was read last. */
  checksum?: { length: number; crc: number };
  /** When it was first seen, or seen to have changed. */
  changedAt: number;
  /** Set if it changes in place. */
  overwrittenAt?: number;
  /** When its content or a smaller size last proved that. An append sets the time before the size. */
  provenAt?: number;
  /** It was there at the first scan, so its past is unknown. */
  isOfFirstScan: boolean;
}

/**
 * For how long a file is watched after a change. Linux updates the timestamps of a mapped file at the first write to a
 * page after it has written that page to the disk, which by default it does within 35 s.
 */
export const WATCH_MS = 120_000;

/** The files of all configured paths during one leadership. */
export class FileHistory {
  #files = new Map<string, KnownFile>();
  #hasScanned = false;

  get(path: string): Readonly<KnownFile> | undefined {
    return this.#files.get(path);
  }

  /** The paths of the files that change in place. */
  get inPlace(): Set<string> {
    const paths = new Set<string>();
    this.#files.forEach((known, path) => known.overwrittenAt !== undefined && paths.add(path));
    return paths;
  }

  /** `files` are all that exist. */
  noteScan(files: readonly LocalFile[]): void {
    for (const { path, stat } of files) this.noteStat(path, stat);
    this.#hasScanned = true;
    if (this.#files.size === files.length) return;
    this.#files = new Map(files.map(({ path }) => [path, this.#files.get(path)!]));
  }

  /** Without a `stat`, the file is gone. */
  noteStat(path: string, stat: FileStat | undefined): void {
    if (stat === undefined) return void this.#files.delete(path);
    const known = this.#files.get(path);
    if (known?.stat === stat) return;
    if (known === undefined || !isSameFile(known.stat, stat)) {
      const isOfFirstScan = !this.#hasScanned;
      return void this.#files.set(path, { stat, changedAt: monotonicNow(), isOfFirstScan });
    }
    if (!isUnchanged(known.stat, stat)) {
      known.changedAt = monotonicNow();
      const { size, modifiedMs } = known.stat;
      if (stat.size < size) noteOverwrite(known);
      else if (stat.isFile && stat.size === size && stat.modifiedMs !== modifiedMs) {
        known.overwrittenAt = known.changedAt;
      }
    }
    known.stat = stat;
  }

  /** Without a `content`, the file was overwritten while it was read. */
  noteRead(path: string, { stat, content }: { stat: FileStat; content?: Uint8Array }): void {
    this.noteStat(path, stat);
    const known = this.#files.get(path)!;
    if (content === undefined) return noteOverwrite(known);
    const before = known.checksum ?? { length: 0, crc: 0 };
    const start = extend(0, content, 0, before.length);
    if (content.length < before.length || start !== before.crc) noteOverwrite(known);
    known.checksum = { length: content.length, crc: extend(start, content, before.length) };
  }

  /** Gives a file of the first scan a past: the next read shows whether it was only appended to since. */
  assumeEarlier(path: string, content: Uint8Array): void {
    const known = this.#files.get(path);
    if (!known?.isOfFirstScan) return;
    known.checksum = { length: content.length, crc: extend(0, content) };
  }

  /** Call this only after a save of all files, because the others must stay together until then. */
  forgetOldOverwrites(): void {
    const now = monotonicNow();
    for (const known of this.#files.values()) {
      if (now - (known.overwrittenAt ?? now) > WATCH_MS) known.overwrittenAt = undefined;
    }
  }
}

/** Inode numbers alone are reused immediately. */
export function isSameFile(one: FileStat, other: FileStat): boolean {
  return one.ino === other.ino && one.createdMs === other.createdMs;
}

/** As far as timestamps can tell. */
export function isUnchanged(one: FileStat, other: FileStat): boolean {
  return isSameFile(one, other) && one.size === other.size && one.changedMs === other.changedMs &&
    one.modifiedMs === other.modifiedMs;
}

function noteOverwrite(known: KnownFile): void {
  if (known.stat.isFile) known.provenAt = known.overwrittenAt = known.changedAt = monotonicNow();
}

/** zlib can answer an empty buffer with 0. */
function extend(crc: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
  if (start >= Math.min(end, bytes.length)) return crc;
  return crc32(start === 0 && end >= bytes.length ? bytes : bytes.subarray(start, end), crc);
}
