/**
 * Asks the servers of zoo.cfg whether they have data, and tells waiting ones to vote. It needs no SSH: a waiting server
 * answers at its client port (waiting_server.ts).
 * @module
 */
import { join } from "node:path";
import { abandonAfter, isTimeoutError } from "../../base/async/abortable.ts";
import { poll } from "../../base/async/delay.ts";
import { sha256 } from "../../base/checksum.ts";
import { localHostTest } from "../../config/local_host.ts";
import type { HostPort } from "../../config/values/host_port.ts";
import { KEY_FILE } from "../../config/zoo_cfg/secure_settings.ts";
import type { ClientListener, ZooServer } from "../../config/zoo_cfg/server_address.ts";
import { clientListener, type ZooCfg } from "../../config/zoo_cfg/zoo_cfg.ts";
import {
  type Authority,
  type Formation,
  hasTwoHistories,
  isStuck,
  isWaiting,
  type Member,
  memberName,
  named,
  planFormation,
  type Standing,
  standingOf,
} from "../../diagnosis/ensemble/formation.ts";
import { stateOf } from "../../diagnosis/ensemble/server_state.ts";
import { targetOf } from "../../diagnosis/ensemble/survey.ts";
import { isWeighted } from "../../diagnosis/ensemble/verdict.ts";
import { connect } from "../../net/connect.ts";
import { isLoopback } from "../../net/locality.ts";
import { readCredentials } from "../../net/tls/files.ts";
import { type AccessSettings, sharedKeyTls } from "../../zookeeper/access/settings.ts";
import { ask, transport } from "../../zookeeper/access/sockets.ts";

export interface Ensemble {
  readonly zooCfg: ZooCfg;
  readonly confDir: string;
  readonly signal: AbortSignal;
}

export interface SurveyedMember extends Member {
  readonly server: ZooServer;
}

/** The four-letter word that ends a wait. */
export const VOTE = "vote";

const REQUEST_LIMIT_MS = 3000;
const HOLD_LIMIT_MS = 500;
const INTERVAL_MS = 200;

/**
 * Where a server listens while it waits. If the others could not ask its client port, because of its address or of
 * certificates that only Java has, it takes the port that it would open as the leader.
 */
export function waitingListener(
  zooCfg: ZooCfg,
  server: ZooServer,
): ClientListener & { isPeerPort?: true } {
  const listener = zooCfg.isSecure ? zooCfg.secureClient : clientListener(zooCfg, server);
  const isLocalOnly = listener?.host !== undefined && isLoopback(listener.host) &&
    zooCfg.servers.length > 1 && !isLoopback(server.host);
  if (listener !== undefined && !isLocalOnly) return listener;
  return {
    host: isLoopback(server.host) ? server.host : undefined,
    port: server.peerPort,
    isPeerPort: true,
  };
}

/** Undefined for an open ensemble. */
export function keyOf({ zooCfg, confDir }: Omit<Ensemble, "signal">): AccessSettings["tls"] {
  return zooCfg.isSecure ? sharedKeyTls(join(confDir, KEY_FILE)) : undefined;
}

/** In a closed ensemble, it proves the possession of the key, because not every runtime can check client certificates. */
export function voteRequest(ensemble: Omit<Ensemble, "signal">): string {
  const tls = keyOf(ensemble);
  return tls ? VOTE + sha256(VOTE + readCredentials(tls).key!.replace(/\s/g, "")) : VOTE;
}

export function memberOf(server: ZooServer, standing: Standing): SurveyedMember {
  return { name: memberName(server), isObserver: server.isObserver, standing, server };
}

/** In the order of their IDs, so that all who decide at the same time choose the same servers. */
export function surveyMembers(
  ensemble: Ensemble,
  own?: SurveyedMember,
): Promise<SurveyedMember[]> {
  return Promise.all(
    ensemble.zooCfg.servers.toSorted((a, b) => a.id - b.id).map(async (server) =>
      server === own?.server ? own : memberOf(server, await inspect(server, ensemble))
    ),
  );
}

export function planFor(
  members: readonly SurveyedMember[],
  { zooCfg, authority }: { zooCfg: ZooCfg; authority: Authority },
): Formation<SurveyedMember> {
  return planFormation(members, { authority, isWeighted: isWeighted(zooCfg) });
}

/** Returns false if a former single server has not confirmed. Other failures show in the next survey. */
export async function tellToVote(
  voters: readonly SurveyedMember[],
  ensemble: Ensemble,
): Promise<boolean> {
  for (const { server, standing } of voters) {
    if (!await sendVote(server, ensemble) && standing.kind === "alone") return false;
  }
  return true;
}

/**
 * For a decision that no later survey would repeat, because it has needed an operator. Returns the first server that
 * has not got its vote in time; those after it are not told.
 */
export async function deliverVotes(
  voters: readonly SurveyedMember[],
  options: Ensemble & { timeoutMs: number },
): Promise<SurveyedMember | undefined> {
  for (const voter of voters) {
    // If only the answer was lost, ZooKeeper has taken the place of the waiting server.
    const deliver = async (): Promise<boolean> =>
      await sendVote(voter.server, options) ||
      ["stored", "in-quorum", "standalone"].includes((await inspect(voter.server, options)).kind);
    if (!await poll(deliver, Boolean, { ...options, intervalMs: INTERVAL_MS })) return voter;
  }
}

export function describeVote({ sources }: { sources: readonly Member[] }): string {
  return sources.length === 0
    ? "ZooKeeper starts without data."
    : `ZooKeeper continues with the data of ${named(sources)}.`;
}

/**
 * Ends the start of these servers: lets them vote if that abandons no data, and waits until they answer again. Returns
 * the servers of the ensemble if it has asked them. With `isStarting`, they need not answer yet.
 */
export async function completeStart(
  ids: readonly number[],
  options: Ensemble & { timeoutMs: number; isStarting?: boolean; print: (line: string) => void },
): Promise<SurveyedMember[] | undefined> {
  const { zooCfg, timeoutMs, signal } = options;
  const isOwn = ({ id }: ZooServer): boolean => ids.includes(id);
  const own = await Promise.all(
    zooCfg.servers.filter(isOwn).map(async (one) => memberOf(one, await askMember(one, options))),
  );
  const mayBeStarting = options.isStarting &&
    own.some(({ standing }) => standing.kind === "silent");
  if (!own.some(isWaiting) && !mayBeStarting) return undefined;
  let isReported = false;
  const step = async (): Promise<{ members: SurveyedMember[]; isDone: boolean }> => {
    const members = await surveyMembers(options);
    const plan = planFor(members, { zooCfg, authority: "start" });
    if (plan.kind === "refused") {
      const mayJoin = !isStuck(members) && !hasTwoHistories(members);
      const isPending = (one: SurveyedMember): boolean =>
        isOwn(one.server) && (one.standing.kind === "silent" || mayJoin && isWaiting(one));
      return { members, isDone: !members.some(isPending) };
    }
    if (plan.sources.length > 0 && !isReported) options.print(describeVote(plan));
    isReported = true;
    await tellToVote(plan.voters, options);
    return { members, isDone: false };
  };
  return (await poll(step, ({ isDone }) => isDone, { timeoutMs, intervalMs: INTERVAL_MS, signal }))
    .members;
}

/** Returns whether the server has confirmed. */
async function sendVote(server: ZooServer, ensemble: Ensemble): Promise<boolean> {
  return await sendWord(voteRequest(ensemble), server, ensemble) === VOTE;
}

/** Whether masterd's embedded server answers for this line of zoo.cfg. */
export async function isEmbedded(server: ZooServer, ensemble: Ensemble): Promise<boolean> {
  return /^Zookeeper version: \S+-masterd-/.test(await sendWord("srvr", server, ensemble));
}

/** The answer is empty if the server gives none. */
async function sendWord(word: string, server: ZooServer, ensemble: Ensemble): Promise<string> {
  const { host: hostname, port } = await addressOf(server, ensemble);
  const send = async (signal: AbortSignal): Promise<string> => {
    const { openSocket } = transport(keyOf(ensemble));
    const socket = await openSocket({ hostname, port }, { serverName: server.host, signal });
    return await ask(socket, word, signal);
  };
  const { signal } = ensemble;
  const answer = await abandonAfter(send, { act: "Asking", timeoutMs: REQUEST_LIMIT_MS, signal })
    .catch(() => signal.throwIfAborted());
  return answer ?? "";
}

/** A server whose client port tells nothing still shows what it is: only a leader has its peer port open. */
async function inspect(server: ZooServer, ensemble: Ensemble): Promise<Standing> {
  const first = await askMember(server, ensemble);
  if (first.kind !== "silent" || ensemble.zooCfg.servers.length < 2) return first;
  const [leads, votes] = await Promise.all(
    [server.peerPort, server.electionPort].map((port) => isOpen({ ...server, port }, ensemble)),
  );
  if (!leads && !votes) return first;
  // It may have begun to wait meanwhile.
  const second = await askMember(server, ensemble);
  if (second.kind !== "silent") return second;
  return { kind: !votes ? "silent" : leads ? "in-quorum" : "stored" };
}

async function askMember(server: ZooServer, ensemble: Ensemble): Promise<Standing> {
  const { signal } = ensemble;
  const options = { limitMs: REQUEST_LIMIT_MS, serverName: server.host, signal };
  const address = await addressOf(server, ensemble);
  return standingOf(await stateOf(address, { ...options, tls: keyOf(ensemble) }));
}

async function addressOf(server: ZooServer, ensemble: Ensemble): Promise<HostPort> {
  const { zooCfg, signal } = ensemble;
  const peer = { host: server.host, port: server.peerPort };
  if (waitingListener(zooCfg, server).isPeerPort) return peer;
  const options = { isLocal: localHostTest(), limitMs: REQUEST_LIMIT_MS, signal };
  const target = await targetOf(server, zooCfg, { ...options, tls: keyOf(ensemble) });
  return "reason" in target ? peer : target;
}

/** A proxy accepts a connection for a closed port, too, but does not keep it. */
async function isOpen({ host: hostname, port }: HostPort, { signal }: Ensemble): Promise<boolean> {
  const limit = { act: "Connecting", timeoutMs: REQUEST_LIMIT_MS, signal };
  const socket = await abandonAfter((signal) => connect({ hostname, port }, { signal }), limit)
    .catch(() => void signal.throwIfAborted());
  if (socket === undefined) return false;
  const isKept = await abandonAfter((signal) => ask(socket, "", signal), {
    ...limit,
    timeoutMs: HOLD_LIMIT_MS,
  }).then(() => false, isTimeoutError);
  signal.throwIfAborted();
  return isKept;
}
