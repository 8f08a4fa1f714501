import { Buffer } from "node:buffer";
import type { Codec } from "../../../src/zookeeper/wire/codec.ts";
import { JuteReader } from "../../../src/zookeeper/wire/jute_reader.ts";
import { JuteWriter } from "../../../src/zookeeper/wire/jute_writer.ts";

/** Encodes a value with jute. */
export function encode<T>(codec: Codec<T>, value: T): Uint8Array<ArrayBuffer> {
  const writer = new JuteWriter(1);
  codec.write(writer, value);
  return writer.finishPayload();
}

/** Encodes a value as a frame, which begins with its length. */
export function frameOf<T>(codec: Codec<T>, value: T): Uint8Array<ArrayBuffer> {
  const writer = new JuteWriter();
  codec.write(writer, value);
  return writer.finishFrame();
}

/** Decodes a value, and returns the number of remaining bytes. */
export function read<T>(codec: Codec<T>, bytes: Uint8Array): { value: T; remaining: number } {
  const reader = new JuteReader(bytes);
  return { value: codec.read(reader), remaining: reader.remaining };
}

/** Formats bytes as hexadecimal digits. */
export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

/** Parses hexadecimal digits; spaces are ignored. */
export function bytesOf(digits: string): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.from(digits.replaceAll(/\s/g, ""), "hex"));
}
