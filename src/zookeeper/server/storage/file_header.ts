import { crc32 } from "node:zlib";

/** The types of data files. */
export type FileKind = "log" | "snapshot";

/** The header of each data file. */
export interface FileHeader {
  readonly kind: FileKind;
  /** 16 random bytes, the same in all files of one database. */
  readonly databaseId: Uint8Array;
  readonly zxid: bigint;
  /**
   * The checksum of the last batch in the previous log file; 0 for the first log file and for
   * snapshots.
   */
  readonly previousChecksum: number;
}

/** A header with the seed for all checksums of its file, which is different for each file. */
export interface ReadHeader extends FileHeader {
  readonly seed: number;
}

export const FILE_HEADER_BYTES = 64;
export const DATABASE_ID_BYTES = 16;
const FORMAT_VERSION = 1;
const MAGIC = new TextEncoder().encode("MASTERDQ");
const KINDS: readonly FileKind[] = ["log", "snapshot"];
const CHECKSUM_AT = FILE_HEADER_BYTES - 4;

/**
 * Encodes a new header: magic 8, version 4, kind 4, id 16, zxid 8, previous checksum 4, random 16,
 * checksum 4.
 */
export function encodeFileHeader(header: FileHeader): { bytes: Uint8Array; seed: number } {
  const bytes = new Uint8Array(FILE_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  bytes.set(MAGIC);
  view.setUint32(8, FORMAT_VERSION);
  view.setUint32(12, KINDS.indexOf(header.kind));
  bytes.set(header.databaseId, 16);
  view.setBigUint64(32, header.zxid);
  view.setUint32(40, header.previousChecksum);
  // Without random bytes, a deleted file of the same name would have had the same seed.
  crypto.getRandomValues(bytes.subarray(44, CHECKSUM_AT));
  const seed = crc32(bytes.subarray(0, CHECKSUM_AT));
  view.setUint32(CHECKSUM_AT, seed);
  return { bytes, seed };
}

/** Decodes a header, or returns what is wrong with it. */
export function decodeFileHeader(bytes: Uint8Array): ReadHeader | string {
  if (bytes.length < FILE_HEADER_BYTES) return "the header is truncated";
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (!MAGIC.every((byte, index) => bytes[index] === byte)) return "this is not a file of masterd";
  const seed = view.getUint32(CHECKSUM_AT);
  if (crc32(bytes.subarray(0, CHECKSUM_AT)) !== seed) return "the checksum of the header is wrong";
  const version = view.getUint32(8);
  if (version !== FORMAT_VERSION) {
    return `format ${version} is not supported; this version supports ${FORMAT_VERSION}`;
  }
  return {
    kind: KINDS[view.getUint32(12)]!,
    databaseId: bytes.slice(16, 16 + DATABASE_ID_BYTES),
    zxid: view.getBigUint64(32),
    previousChecksum: view.getUint32(40),
    seed,
  };
}
