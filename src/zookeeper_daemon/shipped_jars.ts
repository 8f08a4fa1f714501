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
import { type AppendedFile, appendedFiles, readAppendedFile } from "../os/appended_files.ts";

/** Below `bin`, which all releases deploy. */
export const JARS_DIRECTORY = "bin/lib/zookeeper";
/** Only the jars in this list count, because a tarball that is unpacked over another leaves the old ones. */
export const JAR_LIST = "SHA256SUMS";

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
  return new Map(files.map((file) => [file.name, readAppendedFile(file)]));
}

function containedFiles(): AppendedFile[] {
  return appendedFiles().filter(({ name }) => name === JAR_LIST || name.endsWith(".jar"));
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
