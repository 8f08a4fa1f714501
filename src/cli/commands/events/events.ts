import { abandonAfter, aborted } from "../../../base/async/abortable.ts";
import { formatHostPort, type HostPort, parseHostPort } from "../../../config/values/host_port.ts";
import { WebClient } from "../../../api/client/web_client.ts";
import { TokenError } from "../../../api/access/token_header.ts";
import { StateError } from "../../../state/errors.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { writeLine } from "../../byte_streams.ts";
import { follow, type FollowOptions } from "./follow.ts";
import { eventJson, eventLine, parseJournal, type ReadEvent } from "./journal_text.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import { printable } from "../../../base/text/printable.ts";
import { failureText } from "../../../diagnosis/text.ts";
import { createLogger } from "../../../base/log/logger.ts";
import { StartError } from "../../../base/start_error.ts";
import { openHighAvailabilityServices } from "../../../coordination/open.ts";
import { firstKnown, leaderChanges } from "../leader/leader_changes.ts";
import { noLeaderText } from "../leader/leader_text.ts";

/** The timeout for connecting to ZooKeeper and reading a znode. */
const FIND_TIMEOUT_MS = 3000;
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
    const logger = createLogger("events", { level: "error" });
    await using services = named
      ? undefined
      : await openHighAvailabilityServices(configuration, { logger, signal });
    /** Yields the named master, or the leader and each change; undefined while there is no leader. */
    async function* masters(signal: AbortSignal) {
      if (services === undefined) {
        yield named;
        return await aborted(signal);
      }
      for await (const leader of leaderChanges(services, { configuration, signal })) {
        yield leader?.details && { host: leader.details.host, port: leader.details.webuiPort };
      }
    }
    if (options.flag("follow")) {
      const report = (text: string) => context.printError(`masterd: ${printable(text)}`);
      await follow({ masters, web, show, report }, signal);
    } else {
      const master = named ?? await findLeader(masters, signal).catch((cause) => {
        signal.throwIfAborted();
        throw new StartError(noLeaderText(services!), { cause });
      });
      for (const event of await readJournal(web, master, signal)) if (!await show(event)) break;
    }
    return interruption.exitCode ?? EXIT_OK;
  });
}

function findLeader(leaders: FollowOptions["masters"], signal: AbortSignal): Promise<HostPort> {
  const find = async (signal: AbortSignal) =>
    await firstKnown(leaders(signal), signal) ?? Promise.reject(signal.reason);
  return abandonAfter(find, { act: "Finding the leader", timeoutMs: FIND_TIMEOUT_MS, signal });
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
    const { status, body } = await abandonAfter(request, limit);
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
