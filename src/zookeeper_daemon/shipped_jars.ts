/**
 * Finds the Apache ZooKeeper that masterd ships: in the installation, or inside the single binary. A build without
 * Maven has none.
 * @module
 */
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { readError } from "../base/file_error.ts";
import { ignoreMissing } from "../os/files.ts";
import { builtProgram, ownPackage } from "../os/own_program.ts";

/** Below `bin`, which all releases deploy. */
export const JARS_DIRECTORY = "bin/lib/zookeeper";
/** Only the jars in this list count, because a tarball that is unpacked over another leaves the old ones. */
export const JAR_LIST = "SHA256SUMS";

/** tools/build/binary.sh appends the offset of the first file in the binary, and `NAME:SIZE` of each file. */
const INDEX = "@masterd-jars@";

export interface ShippedJars {
  readonly version: string;
  /** Absent if they are only inside the binary, as with Flink, where masterd has no installation. */
  readonly directory?: string;
  /** Checksums by file name. */
  readonly sums: ReadonlyMap<string, string>;
}

export async function findShippedJars(homeDir: string): Promise<ShippedJars | undefined> {
  const program = builtProgram();
  // The installation comes first, because an upgrade may have replaced the version of this process.
  const directories = [join(ownPackage()?.directory ?? homeDir, JARS_DIRECTORY)];
  if (program === undefined) {
    directories.push(fileURLToPath(new URL("../../.tools/zookeeper", import.meta.url)));
  } else if (!Deno.build.standalone) directories.push(join(dirname(program), JARS_DIRECTORY));
  for (const directory of directories) {
    const path = join(directory, JAR_LIST);
    const list = await Deno.readTextFile(path).catch(ignoreMissing).catch((cause) => {
      throw readError(path, cause);
    });
    if (list) return { ...parseList(list), directory };
  }
  const names = containedFiles().map(({ name }) => name);
  return names.length > 0 ? { version: versionIn(names), sums: new Map() } : undefined;
}

/** The jars inside the single binary by their names, and last their list. Empty for any other program. */
export function readContainedJars(): Map<string, Uint8Array> {
  const files = containedFiles().sort((a, b) =>
    Number(a.name === JAR_LIST) - Number(b.name === JAR_LIST)
  );
  if (files.length === 0) return new Map();
  using binary = Deno.openSync(Deno.execPath());
  return new Map(files.map(({ name, offset, size }) => {
    const bytes = new Uint8Array(size);
    binary.seekSync(offset, Deno.SeekMode.Start);
    for (let at = 0; at < size;) {
      const count = binary.readSync(bytes.subarray(at));
      if (count === null) throw new Error(`${Deno.execPath()} is damaged: it ends within ${name}`);
      at += count;
    }
    return [name, bytes];
  }));
}

function containedFiles(): { name: string; offset: number; size: number }[] {
  const [, start, ...entries] = INDEX.split(" ");
  let end = Number(start);
  return entries.map((entry) => {
    const [name, size] = entry.split(":");
    const offset = end;
    end += Number(size);
    return { name: name!, offset, size: Number(size) };
  });
}

function parseList(text: string): ShippedJars {
  const sums = new Map(
    text.matchAll(/^([0-9a-f]{64}) {2}([\w.-]+)$/gm).map(([, sum, name]) => [name!, sum!]),
  );
  return { version: versionIn([...sums.keys()]), sums };
}

/** The version of ZooKeeper according to the names of its jars. */
export function versionIn(names: readonly string[]): string {
  return /^zookeeper-(\d+(?:\.\d+)+).*\.jar$/m.exec(names.join("\n"))?.[1] ?? "of unknown version";
}
