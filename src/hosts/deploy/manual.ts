import { readdir } from "node:fs/promises";
import { isManualPage } from "../bundled_files.ts";
import { explained, type ShellSession } from "./shell_session.ts";

const DIRECTORIES = ["docs", "docs/reference"];

/** Copies the pages to which advice refers, if the source has them. They are not part of a version. */
export async function sendManual(session: ShellSession, sourceDir: string): Promise<void> {
  const commands = [];
  const contents: Uint8Array[] = [];
  const listings = await Promise.all(DIRECTORIES.map(async (directory) => {
    const names = await readdir(`${sourceDir}/${directory}`).catch(() => []);
    return names.map((name) => `${directory}/${name}`);
  }));
  for (const path of listings.flat().filter(isManualPage)) {
    const bytes = await Deno.readFile(`${sourceDir}/${path}`).catch(() => undefined);
    if (bytes === undefined) continue;
    commands.push(`head -c ${bytes.length} <&3 >${path}`);
    contents.push(bytes);
  }
  if (contents.length === 0) return;
  const script = ["umask 022", `mkdir -p ${DIRECTORIES.join(" ")}`, ...commands].join(" && ");
  await session.run(explained(script, "Cannot write docs"), ReadableStream.from(contents));
}
