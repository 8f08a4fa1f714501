import { abortable } from "../../../base/async/abortable.ts";
import { isStateError } from "../../../state/errors.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import type { Options } from "../../options.ts";
import {
  entryJson,
  entryName,
  stateCommand,
  type StateCommandContext,
  versionOption,
} from "./state_command.ts";
import { openProgress, withProgress } from "./progress.ts";
import { openTarget, type Target } from "./content_target.ts";
import { UsageError } from "../../errors.ts";
import { counted } from "../../../base/text/phrases.ts";

export interface GetRequest {
  name: string;
  /** `-` and undefined mean standard output. */
  path: string | undefined;
  version: bigint | undefined;
}

/** Prints the content of an entry, or writes it to a file. */
export const get = stateCommand({ read: requestOf, act: getEntry });

function requestOf(options: Options): GetRequest {
  const name = entryName(options);
  const given = options.operands[1];
  // Do not open it as a file: Deno requires all permissions for it, and the result would be printed to it, too.
  const path = given === "/dev/stdout" ? "-" : given;
  const toOutput = path === undefined || path === "-";
  if (toOutput && options.flag("json")) {
    throw new UsageError("--json requires the name of a file to write");
  }
  return { name, path, version: versionOption(options, "version") };
}

export async function getEntry(
  { name, path, version }: GetRequest,
  run: StateCommandContext,
): Promise<number> {
  const { access, context, isJson, signal } = run;
  const reader = await access.reader({ signal });
  const { entry, content } = await reader.get(name, { version, signal });
  const isFile = path !== undefined && path !== "-";
  {
    using progress = await openProgress(`get ${name}`, isFile ? run : { context, isJson: true });
    await using target = await openTarget(path, context);
    const shown = withProgress(content, { progress, total: entry.length });
    await transfer(shown, target, { isFile, signal });
  }
  if (!isFile) return EXIT_OK;
  if (isJson) context.print(JSON.stringify({ ...entryJson(entry), file: path }));
  else context.print(`${path}: version ${entry.version} of ${name}, ${bytes(entry.length)}`);
  return EXIT_OK;
}

async function transfer(
  content: AsyncIterable<Uint8Array>,
  target: Target,
  { isFile, signal }: { isFile: boolean; signal: AbortSignal },
): Promise<void> {
  let written = 0;
  try {
    for await (const chunk of content) {
      // The reader of a pipe can block the write for any time.
      if (!await abortable(target.write(chunk), signal)) return;
      written += chunk.length;
    }
  } catch (error) {
    if (isFile || written === 0 || !isStateError(error, "broken")) throw error;
    error.message += `; do not use the ${bytes(written)} that were printed`;
    throw error;
  }
  await target.complete();
}

function bytes(count: number): string {
  return counted(count, "byte");
}
