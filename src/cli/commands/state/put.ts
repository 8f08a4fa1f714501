import type { Entry, EntryVersion, Expectation } from "../../../state/entry.ts";
import { isStateError, StateError } from "../../../state/errors.ts";
import { type Measure, measured } from "../../../state/verified_content.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import type { Options } from "../../options.ts";
import {
  entryJson,
  entryName,
  stateCommand,
  type StateCommandContext,
  versionOption,
} from "./state_command.ts";
import { LeaderCalls } from "./leader_calls.ts";
import { openProgress, withProgress } from "./progress.ts";
import { requireWritten } from "./write_outcome.ts";
import { openSource, type Source } from "./content_source.ts";
import { UsageError } from "../../errors.ts";
import { counted } from "../../../base/text/phrases.ts";

export interface PutRequest {
  name: string;
  /** `-` and undefined mean standard input. */
  path: string | undefined;
  expect: Expectation | undefined;
}

/** Stores a file or standard input as an entry. */
export const put = stateCommand({ read: requestOf, act: putEntry });

function requestOf(options: Options): PutRequest {
  const name = entryName(options);
  const given = options.operands[1];
  // Do not open it as a file, because Deno requires all permissions for it.
  const path = given === "/dev/stdin" ? "-" : given;
  const version = versionOption(options, "if-match");
  const isNew = options.flag("if-absent");
  if (isNew && version !== undefined) {
    throw new UsageError("--if-match and --if-absent cannot be combined");
  }
  const expect = isNew ? "absent" : version === undefined ? undefined : { version };
  return { name, path, expect };
}

export async function putEntry(request: PutRequest, run: StateCommandContext): Promise<number> {
  const { context, isJson } = run;
  const source = await openSource(request.path, context);
  const { entry, isNew } = await store(request, source, run);
  const { name, version, length } = entry;
  if (isJson) context.print(JSON.stringify({ ...entryJson(entry), isNew }));
  else context.print(`${name}: version ${version}, ${counted(length, "byte")}`);
  return EXIT_OK;
}

async function store(
  { name, expect }: PutRequest,
  source: Source,
  run: StateCommandContext,
): Promise<{ entry: Entry; isNew: boolean }> {
  const { access, context, signal } = run;
  const { length } = source;
  const [before] = await access.versions(name, { signal });
  const calls = new LeaderCalls({ access, signal });
  // The length and the checksum, after everything was sent.
  let sent: Measure | undefined;
  const onEnd = (measure: Measure) => void (sent = measure);
  try {
    using progress = await openProgress(`put ${name}`, run);
    const { entry, isNew } = await calls.call((client, { signal }) => {
      const shown = withProgress(source.chunks({ signal }), { progress, total: length });
      const content = measured(shown, { maxBytes: Infinity, onEnd, signal });
      return client.put(name, content, { length, expect, signal });
    }, { canRepeat: () => source.canRepeat() });
    if (isSame(entry, sent)) return { entry, isNew };
    const message =
      `${name} was corrupted during the transfer: version ${entry.version} differs from what was sent`;
    throw new StateError("broken", message);
  } catch (error) {
    if (!isStateError(error, "unknown-outcome")) throw error;
    const { leaderSessionId } = calls;
    const isOurs = (version: EntryVersion) =>
      (before === undefined || version.version > before.version) && isSame(version, sent);
    const readResult = async (options: { signal: AbortSignal }) =>
      (await access.versions(name, options)).find(isOurs);
    const write = { name, verb: "stored", check: `history ${name}`, cause: error };
    const version = await requireWritten({ leaderSessionId, readResult }, write, run);
    context.printError(`${error.message}; read back: ${name} was stored`);
    return { entry: { name, ...version }, isNew: before === undefined };
  }
}

function isSame(version: Measure, measure: Measure | undefined): boolean {
  return version.length === measure?.length && version.sha256 === measure.sha256;
}
