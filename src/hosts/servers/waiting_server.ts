/**
 * Stands in for a ZooKeeper server that may not vote yet, and returns when that server may start. ZooKeeper could wait
 * by itself, but would not tell anybody why, and could not find out that all servers are empty.
 * @module
 */
import { writeAll } from "#zookeeper";
import { abandonAfter, abortable } from "../../base/async/abortable.ts";
import { delay } from "../../base/async/delay.ts";
import { runTogether } from "../../base/async/run_together.ts";
import { sha256 } from "../../base/checksum.ts";
import { StartError } from "../../base/start_error.ts";
import { findZooServer } from "../../config/zoo_cfg/zoo_cfg.ts";
import { explainWait } from "../../diagnosis/ensemble/formation.ts";
import { waitingAnswer } from "../../diagnosis/ensemble/server_state.ts";
import type { Accepted, Listener } from "../../net/listen.ts";
import { listenAt, ListenError } from "../../zookeeper/server/listeners.ts";
import {
  allowVote,
  findWait,
  resetEmptyServer,
  type Wait,
} from "../../zookeeper_daemon/right_to_vote.ts";
import type { PlacedServer } from "../../zookeeper_daemon/stored_data.ts";
import {
  describeVote,
  keyOf,
  memberOf,
  planFor,
  surveyMembers,
  tellToVote,
  VOTE,
  voteRequest,
  waitingListener,
} from "./ensemble_start.ts";

export interface WaitingServer extends PlacedServer {
  readonly confDir: string;
  /** Whether the host has never used this data directory. Such a start counts as a start command, even at boot. */
  readonly isFirstStart: boolean;
  readonly log: (line: string) => void;
}

const INTERVAL_MS = 500;
const REQUEST_LIMIT_MS = 5000;

/** Returns after the server was told to vote, or when there is a quorum whose data it can copy. */
export async function awaitRightToStart(server: WaitingServer, signal: AbortSignal): Promise<void> {
  const first = await findWait(server);
  if (first === undefined) return;
  // Data that appears later may be incomplete, so only a restart uses it.
  const readWait = async (): Promise<Wait> =>
    await findWait(server) ?? { kind: "unused", directory: server.dataDir };
  const round = rounds(server, { readWait, signal });
  // A start that can join at once must not look ready before ZooKeeper is.
  if (await round({ mayDeclare: false, signal })) return;
  const vote = Promise.withResolvers<void>();
  let hasVote = false;
  const requests = {
    readWait,
    vote: voteRequest(server),
    onVote(): void {
      hasVote = true;
      vote.resolve();
    },
  };
  await runTogether([
    ...listen(server).map((listener) => (signal: AbortSignal) =>
      serve(listener, { ...requests, signal })
    ),
    async (signal) => {
      while (!await round({ mayDeclare: server.isFirstStart, signal })) {
        await delay(INTERVAL_MS, { signal });
      }
    },
    (signal) => abortable(vote.promise, signal),
  ], signal);
  signal.throwIfAborted();
  if (!hasVote) return;
  server.log("A start command, another server or form-quorum lets this server vote.");
  await allowVote(server);
}

/** Each round asks the other servers, and returns whether the wait is over. */
function rounds(
  server: WaitingServer,
  { readWait, signal: shutdown }: Pick<Requests, "readWait" | "signal">,
): (options: { mayDeclare: boolean; signal: AbortSignal }) => Promise<boolean> {
  const { zooCfg, peerId, log } = server;
  let logged: string | undefined;
  return async ({ mayDeclare, signal }) => {
    const own = memberOf(findZooServer(zooCfg, peerId)!, await readWait());
    const members = await surveyMembers({ ...server, signal }, own);
    const hasQuorum = members.some(({ standing }) => standing.kind === "in-quorum");
    if (hasQuorum && own.standing.kind !== "alone") {
      log("This server has no data, and copies that of the quorum.");
      await resetEmptyServer(server);
      return true;
    }
    const plan = planFor(members, { zooCfg, authority: "start" });
    if (plan.kind === "vote" && mayDeclare) {
      log(describeVote(plan));
      // If two servers decide at once, neither may stop halfway because the other has told it to vote.
      const others = plan.voters.filter((voter) => voter !== own);
      const isTold = await tellToVote(others, { ...server, signal: shutdown });
      if (!isTold || !plan.voters.includes(own)) return false;
      await allowVote(server);
      return true;
    }
    if (plan.kind === "vote" && server.isFirstStart) return false;
    const { sentence, advice } = explainWait(members)!;
    const text = `Waiting: ${sentence}. ${advice}.`;
    if (text !== logged) log(logged = text);
    return false;
  };
}

function listen(server: WaitingServer): Listener[] {
  const { zooCfg, peerId, log } = server;
  const key = keyOf(server);
  const tls = key && { ...key, requiresClientCertificate: false };
  try {
    return listenAt(
      { ...waitingListener(zooCfg, findZooServer(zooCfg, peerId)!), tls },
      { warn: log },
    );
  } catch (cause) {
    throw cause instanceof ListenError ? new StartError(cause.message, { cause }) : cause;
  }
}

interface Requests {
  readonly readWait: () => Promise<Wait>;
  /** The request that ends the wait. */
  readonly vote: string;
  readonly onVote: () => void;
  readonly signal: AbortSignal;
}

async function serve(listener: Listener, requests: Requests): Promise<void> {
  const { signal } = requests;
  const open = new Set<Promise<void>>();
  try {
    while (true) {
      const accepting = listener.accept();
      const client = await abortable(accepting, signal).catch((error) => {
        // A client may have connected just as the wait ended.
        accepting.then((late) => late.close(), () => {});
        throw error;
      });
      const limit = { act: "Answering", timeoutMs: REQUEST_LIMIT_MS, signal };
      const done: Promise<void> = abandonAfter(() => answer(client, requests), limit)
        // A client that fails is no reason to end the wait.
        .catch(() => {})
        .finally(() => {
          client.close();
          open.delete(done);
        });
      open.add(done);
    }
  } finally {
    listener.close();
    await Promise.all(open);
  }
}

/** Like a server without a quorum, it closes the connection of a client that asks for a session. */
async function answer(client: Accepted, { readWait, vote, onVote }: Requests): Promise<void> {
  const { socket } = await client.open();
  const reply = (text: string): Promise<void> => writeAll(socket, new TextEncoder().encode(text));
  const bytes = new Uint8Array(1024);
  let request = "";
  while (request.length < (request.startsWith(VOTE) ? vote : VOTE).length) {
    const count = await socket.read(bytes);
    if (count === null) return;
    request += new TextDecoder().decode(bytes.subarray(0, count));
  }
  // The time of a comparison of checksums reveals nothing of the secret.
  const isVote = sha256(request.slice(0, vote.length)) === sha256(vote);
  if (!isVote && !request.startsWith("srvr")) return;
  try {
    await reply(isVote ? VOTE : waitingAnswer(await readWait()));
    // Closing would discard what TLS has not yet sent.
    await socket.closeWrite();
  } finally {
    if (isVote) onVote();
  }
}
