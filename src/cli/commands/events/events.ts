import { withLimit } from "../../../base/async/abortable.ts";
import { formatHostPort, type HostPort, parseHostPort } from "../../../config/values/host_port.ts";
import { WebClient } from "../../../api/client/web_client.ts";
import { TokenError } from "../../../api/access/token_header.ts";
import { StateError } from "../../../state/errors.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { writeLine } from "../../byte_streams.ts";
import { follow } from "./follow.ts";
import { eventJson, eventLine, parseJournal, type ReadEvent } from "./journal_text.ts";
import { leaderSource, namedSource } from "./source.ts";
import { EXIT_OK } from "../../exit_code.ts";
import { interruptible } from "../../interruption.ts";
import { printable } from "../../../base/text/printable.ts";
import { failureText } from "../../../diagnosis/text.ts";

const REQUEST_TIMEOUT_MS = 5000;
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024;

/** Prints the journal of the leader, or of a named master; with `--follow`, also each new event. */
export async function events(context: CommandContext): Promise<number> {
  const { options } = context;
  const { configuration } = await loadFor(context);
  const defaultPort = configuration.rest.port;
  const named = options.parsedOperand((text) => parseHostPort(text, { defaultPort }));
  const format = options.flag("json") ? eventJson : eventLine;
  const show = (event: ReadEvent) => writeLine(context.output, format(event));
  const web = await WebClient.withToken(configuration);
  return await interruptible(context, async (signal, interruption) => {
    await using source = named ? namedSource(named) : await leaderSource(configuration, signal);
    if (options.flag("follow")) {
      const report = (text: string) => context.printError(`masterd: ${printable(text)}`);
      await follow({ masters: (signal) => source.masters(signal), web, show, report }, signal);
    } else {
      for (const event of await readJournal(web, await source.first(), signal)) {
        if (!await show(event)) break;
      }
    }
    return interruption.exitCode ?? EXIT_OK;
  });
}

async function readJournal(
  web: WebClient,
  master: HostPort,
  signal: AbortSignal,
): Promise<ReadEvent[]> {
  const name = formatHostPort(master);
  const request = (signal: AbortSignal) =>
    web.get(master, "/api/v1/journal", { maxBytes: MAX_RESPONSE_BYTES, signal });
  try {
    const limit = { act: `The request to ${name}`, timeoutMs: REQUEST_TIMEOUT_MS, signal };
    const { status, body } = await withLimit(request, limit);
    const read = parseJournal(body);
    if (read !== undefined) return read;
    throw new Error(`the response contains no journal (HTTP ${status})`);
  } catch (cause) {
    signal.throwIfAborted();
    const message = `The journal of ${name} cannot be read: ${failureText(cause)}`;
    if (cause instanceof TokenError) throw new TokenError(message, { cause });
    throw new StateError("unavailable", message, { cause });
  }
}
