import { crc32 } from "node:zlib";
import { UnpublishedFile } from "./durable_files.ts";
import { CorruptDataError, wrapStorageErrors } from "./errors.ts";
import {
  encodeFileHeader,
  FILE_HEADER_BYTES,
  type FileHeader,
  type ReadHeader,
} from "./file_header.ts";
import { FileReader } from "./file_reader.ts";
import { writeAll } from "../../../base/bytes.ts";

/** The header of each chunk: length 4, checksum 4. */
export const CHUNK_HEADER_BYTES = 8;
/** This value instead of a length marks the end of a complete snapshot. */
export const END_LENGTH = 0xffff_ffff;
/** The end contains the zxid of the newest change that the snapshot may contain. */
export const END_BYTES = 8;

/**
 * The checksum of a chunk, based on that of the previous chunk, or on the file's seed for the
 * first.
 */
export function chunkChecksum(length: number, payload: Uint8Array, previous: number): number {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, length);
  return crc32(payload, crc32(bytes, previous));
}

/** Encodes a chunk. */
export function encodeChunk(
  length: number,
  payload: Uint8Array,
  previous: number,
): { bytes: Uint8Array; checksum: number } {
  const checksum = chunkChecksum(length, payload, previous);
  const bytes = new Uint8Array(CHUNK_HEADER_BYTES + payload.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, length);
  view.setUint32(4, checksum);
  bytes.set(payload, CHUNK_HEADER_BYTES);
  return { bytes, checksum };
}

/**
 * Flushes in portions of this size, so that a concurrent write to the log does not have to wait for
 * much more.
 */
const FLUSHED_BYTES = 8 * 1024 * 1024;

/**
 * Writes a snapshot. The file gets its name when it is durable and when all changes that it
 * contains are durable in the log, too: `finish` waits for them, and returns the newest zxid.
 * @throws {StorageFailedError} | the errors of `chunks` and `finish`; the file is deleted then.
 */
export async function writeSnapshot(
  path: string,
  header: FileHeader,
  { chunks, finish }: { chunks: Iterable<Uint8Array>; finish: () => Promise<bigint> },
): Promise<void> {
  const unnamed = await UnpublishedFile.create(path, async (file) => {
    const { bytes, seed } = encodeFileHeader(header);
    const out = new FlushingFile(path, file);
    await out.write(bytes);
    let checksum = seed;
    const writeChunk = async (length: number, payload: Uint8Array) => {
      const chunk = encodeChunk(length, payload, checksum);
      checksum = chunk.checksum;
      await out.write(chunk.bytes);
    };
    for (const payload of chunks) await writeChunk(payload.length, payload);
    const end = new Uint8Array(END_BYTES);
    new DataView(end.buffer).setBigUint64(0, await finish());
    await writeChunk(END_LENGTH, end);
  });
  await unnamed.publish();
  unnamed.file.close();
}

class FlushingFile {
  readonly #path: string;
  readonly #file: Deno.FsFile;
  #unflushed = 0;

  constructor(path: string, file: Deno.FsFile) {
    this.#path = path;
    this.#file = file;
  }

  async write(bytes: Uint8Array): Promise<void> {
    await wrapStorageErrors(`write ${this.#path}`, async () => {
      await writeAll(this.#file, bytes);
      this.#unflushed += bytes.length;
      if (this.#unflushed < FLUSHED_BYTES) return;
      await this.#file.syncData();
      this.#unflushed = 0;
    });
  }
}

/**
 * Returns copies of the chunks of a snapshot, and finally the zxid of the newest change that they
 * may contain.
 * @throws {CorruptDataError} | {StorageFailedError}
 */
export async function* readSnapshot(
  path: string,
  { seed }: ReadHeader,
): AsyncGenerator<Uint8Array, bigint, void> {
  using reader = await FileReader.open(path);
  await reader.seek(FILE_HEADER_BYTES);
  for (let checksum = seed;;) {
    const { position } = reader;
    const chunk = await nextChunk(reader);
    if (chunk === undefined) throw CorruptDataError.at(path, position, "the snapshot is truncated");
    checksum = chunkChecksum(chunk.length, chunk.payload, checksum);
    if (chunk.checksum !== checksum) {
      throw CorruptDataError.at(path, position, "the checksum of a chunk is wrong");
    }
    if (chunk.length !== END_LENGTH) {
      yield chunk.payload;
      continue;
    }
    if (reader.position < reader.size) {
      throw CorruptDataError.at(
        path,
        reader.position,
        "there is data after the end of the snapshot",
      );
    }
    return new DataView(chunk.payload.buffer).getBigUint64(0);
  }
}

/**
 * Reads a snapshot completely to verify its checksums, and returns the zxid of its newest change.
 * @throws {CorruptDataError} | {StorageFailedError}
 */
export async function verifySnapshot(path: string, header: ReadHeader): Promise<bigint> {
  const chunks = readSnapshot(path, header);
  while (true) {
    const { done, value } = await chunks.next();
    if (done) return value;
  }
}

async function nextChunk(
  reader: FileReader,
): Promise<{ length: number; checksum: number; payload: Uint8Array } | undefined> {
  const head = await reader.peek(CHUNK_HEADER_BYTES);
  if (head.length < CHUNK_HEADER_BYTES) return undefined;
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength);
  const length = view.getUint32(0);
  const checksum = view.getUint32(4);
  const bytes = CHUNK_HEADER_BYTES + (length === END_LENGTH ? END_BYTES : length);
  if (bytes > reader.size - reader.position) return undefined;
  const payload = (await reader.peek(bytes)).slice(CHUNK_HEADER_BYTES);
  reader.skip(bytes);
  return { length, checksum, payload };
}
