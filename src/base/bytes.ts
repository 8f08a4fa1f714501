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

/** Small buffers can be a pool that others use, too. */
const MAX_POOL_BYTES = 65_536;

/** Frees the whole buffer of these bytes without waiting for a garbage collection. Nothing may use it afterwards. */
export function discard({ buffer }: Uint8Array): void {
  if (buffer.byteLength > MAX_POOL_BYTES) (buffer as ArrayBuffer).transfer(0);
}
