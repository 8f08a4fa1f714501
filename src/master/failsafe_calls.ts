import { join } from "node:path";
import { asError, type Logger } from "../base/log/logger.ts";
import type { Configuration } from "../config/configuration.ts";
import { identityDirectories, KEYS } from "../config/sections/env.ts";
import { formatHostPort, type HostPort, readHostPort } from "../config/values/host_port.ts";
import type { ConfiguredMaster } from "../diagnosis/collect/configured_cluster.ts";
import { type HostIdentity, openHostIdentity } from "../os/host_identity.ts";
import { TokenError } from "../api/access/token_header.ts";
import type { WebClient } from "../api/client/web_client.ts";
import { FailsafeMember } from "../election/failsafe/member.ts";
import { MemberFile } from "../election/failsafe/member_store.ts";
import type { Peers } from "../election/failsafe/messages.ts";
import { fields } from "../base/json_document.ts";
import { readJson } from "../net/http/server/request_body.ts";
import { jsonResponse, RequestError } from "../net/http/server/responses.ts";
import type { Route } from "../net/http/server/router.ts";
import type { Tokens } from "../auth/tokens.ts";

/** On the web port, which unlike the RPC port is the same after a restart. */
export const FAILSAFE_PATH = "/api/v1/failsafe";
/** Asks also for the files that have no save. */
export const FILES_QUERY = "files";
const LIMITS = { maxBytes: 32_768, timeoutMs: 10_000 };
const MAX_ERROR = 200;

/** Whether a request asks for a promise. */
export function asksForPromise({ method, target }: { method: string; target: string }): boolean {
  return method === "POST" && target === FAILSAFE_PATH;
}

export interface MemberParts {
  address: HostPort;
  configuration: Configuration;
  /** Those of conf/masters, as last loaded. */
  masters: () => readonly ConfiguredMaster[];
  isServing: () => boolean;
  web: WebClient;
  tokenFile?: { readonly tokens: Tokens };
  logger: Logger;
}

/** The part of a master in failsafe mode; undefined if ZooKeeper is not used. */
export function openMember(parts: MemberParts): FailsafeMember | undefined {
  const { address, configuration: { highAvailability, zookeeper }, logger } = parts;
  if (highAvailability.mode.kind !== "zookeeper") return undefined;
  const { namespace: cluster, isFailsafe: isEnabled = false, sessionTimeoutMs } = zookeeper;
  const { id: hostId, directory, prefix } = identityOf(parts);
  return new FailsafeMember({
    participant: formatHostPort(address),
    hostId,
    cluster,
    isEnabled,
    sessionTimeoutMs,
    isServing: parts.isServing,
    peers: peersOf(parts),
    store: new MemberFile(join(directory, `${prefix}${address.port}.failsafe`), cluster),
    logger: logger.named("election"),
  });
}

/** Without a stored identity, each start counts as a new host. That is safe, but may need an operator. */
function identityOf({ configuration: { env }, logger }: MemberParts): HostIdentity {
  try {
    return openHostIdentity(identityDirectories(env));
  } catch (error) {
    logger.warn(`cannot store the identity of this host; set ${KEYS.identityDir.name}`, {
      error: asError(error),
    });
    return { id: crypto.randomUUID(), directory: env.pidDir, prefix: "masterd-" };
  }
}

/** Where other masters ask these. */
export function addressesOf(masters: readonly ConfiguredMaster[]): string[] {
  return masters.map(({ host, ports, linePort }) =>
    formatHostPort({ host, port: ports[0] ?? linePort })
  );
}

function peersOf({ configuration, masters, web, tokenFile }: MemberParts): Peers {
  return {
    secrets: () => tokenFile?.tokens.allFor("operate") ?? [],
    configured: () => addressesOf(masters()),
    async isLeading(participant, signal) {
      const options = { maxBytes: LIMITS.maxBytes, signal };
      const master = readHostPort(participant);
      const answer = await web.get(master, FAILSAFE_PATH, options).catch((error) => {
        if (!(error instanceof TokenError)) throw error;
      });
      // The tokens of two hosts can differ, and this route needs none.
      if (answer?.status !== 200) return (await web.get(master, "/leader", options)).status === 200;
      const { cluster, isLeading } = fields(answer.body);
      return cluster === configuration.zookeeper.namespace && isLeading === true;
    },
    async send(participant, request, signal) {
      const options = { body: request, maxBytes: LIMITS.maxBytes, signal };
      const { status, body } = await web.post(readHostPort(participant), FAILSAFE_PATH, options);
      if (status === 200) return body;
      const { error } = fields(body);
      throw new Error(typeof error === "string" ? error.slice(0, MAX_ERROR) : `HTTP ${status}`);
    },
  };
}

/** Answers other masters. Requests for promises need no token, because they are signed. */
export function failsafeRoutes(
  member?: () => FailsafeMember | undefined,
  standing?: (options: { withFiles: boolean }) => object,
): Route[] {
  const own = (): FailsafeMember => {
    const found = member?.();
    if (found !== undefined) return found;
    throw new RequestError(503, "This master takes no part in an election in ZooKeeper");
  };
  const promise = async (request: Request): Promise<Response> => {
    const body = await readJson(request, LIMITS);
    const answer = await own().answer(body).catch((error) => {
      throw new RequestError(503, `The note cannot be stored: ${asError(error).message}`);
    });
    switch (answer.kind) {
      case "promised":
        return jsonResponse(200, { signature: answer.signature });
      case "not-authentic":
        throw new RequestError(403, "The signature is invalid; compare masterd.token-file");
      case "other-host":
        throw new RequestError(409, "Another host has its address now");
      case "elected":
        throw new RequestError(409, "ZooKeeper has elected another leader");
    }
  };
  const state = ({ url }: Request): Response => {
    const withFiles = new URL(url).searchParams.has(FILES_QUERY);
    const { cluster, isLeading } = own();
    return jsonResponse(200, { cluster, isLeading, standing: standing?.({ withFiles }) });
  };
  return [
    { method: "GET", path: FAILSAFE_PATH, access: "status", answer: state },
    { method: "POST", path: FAILSAFE_PATH, access: "public", answer: promise },
  ];
}
