/**
 * Reads the files that tools/build/binary.sh appends to the base of the single binary. Unlike those that Deno embeds,
 * they take no memory until they are read. Other forms of the program have none.
 * @module
 */

/** The build adds the offset of the first file in the binary, and `NAME:SIZE` of each file. */
const INDEX = "@masterd-appended@";

export interface AppendedFile {
  readonly name: string;
  readonly offset: number;
  readonly size: number;
}

export function appendedFiles(): AppendedFile[] {
  const [, start, ...entries] = INDEX.split(" ");
  let end = Number(start);
  return entries.map((entry) => {
    const [name, size] = entry.split(":");
    const offset = end;
    end += Number(size);
    return { name: name!, offset, size: Number(size) };
  });
}

export function readAppendedFile({ name, offset, size }: AppendedFile): Uint8Array {
  using binary = Deno.openSync(Deno.execPath());
  const bytes = new Uint8Array(size);
  binary.seekSync(offset, Deno.SeekMode.Start);
  for (let at = 0; at < size;) {
    const count = binary.readSync(bytes.subarray(at));
    if (count === null) throw new Error(`${Deno.execPath()} is damaged: it ends within ${name}`);
    at += count;
  }
  return bytes;
}
