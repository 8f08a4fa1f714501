/** Writes all bytes; one call to the sink may write only a part. */
export async function writeAll(sink: Pick<Deno.Conn, "write">, bytes: Uint8Array): Promise<void> {
  for (let rest = bytes; rest.length > 0;) rest = rest.subarray(await sink.write(rest));
}

/** Unlike `Buffer.concat()`, returns an array whose `slice()` copies. */
export function concatenate(pieces: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let offset = 0;
  for (const piece of pieces) {
    all.set(piece, offset);
    offset += piece.length;
  }
  return all;
}

/** Frees bytes that nothing else uses, without waiting for a garbage collection. Does nothing for a part of a buffer. */
export function discard({ buffer, length }: Uint8Array): void {
  if (length > 0 && length === buffer.byteLength) (buffer as ArrayBuffer).transfer(0);
}
