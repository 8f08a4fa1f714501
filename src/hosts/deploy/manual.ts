import { readdir } from "node:fs/promises";
import { explained, type ShellSession } from "./shell_session.ts";

/** Copies the pages to which advice refers, if the source has them. They are not part of a version. */
export async function sendManual(session: ShellSession, sourceDir: string): Promise<void> {
  const commands = [];
  const contents: Uint8Array[] = [];
  const names = await readdir(`${sourceDir}/docs`).catch(() => []);
  for (const name of names.filter((name) => /^[\w-]+\.md$/.test(name))) {
    const bytes = await Deno.readFile(`${sourceDir}/docs/${name}`).catch(() => undefined);
    if (bytes === undefined) continue;
    commands.push(`head -c ${bytes.length} <&3 >docs/${name}`);
    contents.push(bytes);
  }
  if (contents.length === 0) return;
  const script = ["umask 022", "mkdir -p docs", ...commands].join(" && ");
  await session.run(explained(script, "Cannot write docs"), ReadableStream.from(contents));
}
