/**
 * The file of `masterd state export`: a line with the format; for each version of each entry a line of JSON and the
 * content; and a line with the SHA-256 of everything before. Unlike tar, it shows any truncation or damage.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import type { Bytes } from "./storage/storage.ts";
import { type Entry, isEntryName } from "./entry.ts";
import { StateError } from "./errors.ts";
import { decodeEntryVersion } from "./pointer.ts";
import { verified } from "./verified_content.ts";
import { asObject, parseJson } from "../base/json_document.ts";

/** One version of an entry. Read its content before you ask for the next one. */
export interface ExportedVersion {
  entry: Entry;
  content: Bytes;
}

const HEADER = "masterd state export, format 1\n";
const MAX_LINE_BYTES = 4096;
const CHUNK_BYTES = 256 * 1024;

/** The versions of each entry must be ordered from the newest to the oldest. */
export async function* encodeExport(versions: AsyncIterable<ExportedVersion>): Bytes {
  const hash = createHash("sha256");
  const hashed = (chunk: Uint8Array) => (hash.update(chunk), chunk);
  yield hashed(Buffer.from(HEADER));
  for await (const { entry, content } of versions) {
    yield hashed(
      jsonLine({ ...entry, version: String(entry.version), epoch: String(entry.epoch) }),
    );
    for await (const chunk of content) yield hashed(chunk);
  }
  yield jsonLine({ end: hash.digest("hex") });
}

/**
 * Verifies the whole file, and lists its versions. Their contents are read from the file on demand, one at a time.
 * @throws {StateError} `broken`
 */
export async function verifyExport(
  file: Deno.FsFile,
  { signal }: { signal: AbortSignal },
): Promise<ExportedVersion[]> {
  if (String(await readLine(file, 0)) !== HEADER) {
    throw invalid(
      "was not written by `masterd state export` of this or an earlier version, or is compressed",
    );
  }
  const hash = createHash("sha256").update(HEADER);
  const versions: ExportedVersion[] = [];
  const oldest = new Map<string, bigint>();
  const { size } = await file.stat();
  for (let offset = HEADER.length;;) {
    const line = await readLine(file, offset);
    const start = offset + line.length;
    const { name, end, ...fields } = asObject(parseJson(line)) ?? {};
    if (end !== undefined && end === hash.digest("hex") && start === size) return versions;
    const version = end === undefined ? decodeEntryVersion(fields) : undefined;
    const isValid = version && typeof name === "string" && isEntryName(name) &&
      start + version.length < size && version.version < (oldest.get(name) ?? Infinity);
    if (!isValid) throw invalid("is truncated or damaged");
    const content = () =>
      verified(readRange(file, start, version.length), {
        name: `${name} in the archive`,
        expected: version,
      });
    hash.update(line);
    for await (const chunk of content()) {
      signal.throwIfAborted();
      hash.update(chunk);
    }
    versions.push({ entry: { name, ...version }, content: content() });
    oldest.set(name, version.version);
    offset = start + version.length;
  }
}

function jsonLine(value: object): Uint8Array {
  return Buffer.from(`${JSON.stringify(value)}\n`);
}

/** Empty if there is no complete line. */
async function readLine(file: Deno.FsFile, offset: number): Promise<Buffer> {
  const bytes = Buffer.concat(await Array.fromAsync(readRange(file, offset, MAX_LINE_BYTES)));
  return bytes.subarray(0, bytes.indexOf(0x0a) + 1);
}

async function* readRange(file: Deno.FsFile, offset: number, length: number): Bytes {
  await file.seek(offset, Deno.SeekMode.Start);
  for (let left = length; left > 0;) {
    const chunk = new Uint8Array(Math.min(left, CHUNK_BYTES));
    const count = await file.read(chunk);
    if (count === null) return;
    left -= count;
    yield chunk.subarray(0, count);
  }
}

function invalid(problem: string): StateError {
  return new StateError("broken", `The archive ${problem}; nothing was changed`);
}
