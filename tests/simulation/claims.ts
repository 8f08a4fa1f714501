/** Connects the real `Claims` to a simulated master with a shared disk, as master/claims/open.ts does for a real one. */
import { OPEN_ACL } from "#zookeeper";
import { abandonAfter } from "../../src/base/async/abortable.ts";
import { delay } from "../../src/base/async/delay.ts";
import type { Logger } from "../../src/base/log/logger.ts";
import { type Claim, claimedHost, decodeClaim } from "../../src/election/claims.ts";
import { Signer } from "../../src/election/failsafe/messages.ts";
import { Claims } from "../../src/master/claims/claims.ts";
import { holdingRoutes } from "../../src/master/claims/holder_calls.ts";
import { type Contact, type FencePolicy, HOLDINGS } from "../../src/supervisor/fencing/rule.ts";
import { LIMIT } from "../support/fakes/guard.ts";
import { type Cluster, layout } from "./cluster.ts";
import { Device } from "./fence_device.ts";
import { type Master, PORT } from "./master.ts";

export interface ClaimSettings {
  /** Absent without a fence agent. */
  policy?: FencePolicy;
  /** Only the claims say so; nothing resets a host. */
  hasWatchdog?: boolean;
}

/** For how long a daemon answers before it knows what its host holds. */
const START_MS = 400;

export const deviceOf = ({ cluster, host }: Master): Device =>
  host.device ??= new Device(cluster, host);

/** Those that ZooKeeper has of this host. */
export function claimsOf({ ensemble }: Cluster, name: string): (Claim & { path: string })[] {
  return ensemble.peekChildren(layout.claims).map((path) => ({
    ...decodeClaim(ensemble.peek(path)!),
    path,
  }))
    .filter((claim) => claimedHost(claim) === name);
}

export async function openClaims(master: Master, logger: Logger): Promise<Claims> {
  const { cluster, name } = master;
  const { machine, command } = master.holder!;
  const { policy, hasWatchdog = false } = cluster.settings.claims!;
  await delay(START_MS, LIMIT);
  const claims = new Claims({
    layout,
    acl: OPEN_ACL,
    member: master.member!,
    services: master.services!,
    bootId: String(deviceOf(master).bootCount),
    hasWatchdog,
    policy: policy && { agent: "fence_simulated", ...policy },
    command,
    hasDisk: command!.program.hasDisk?.bind(command!.program),
    defects: () => master.fitness.defects,
    replica: { whyNotAlone: () => Promise.resolve(machine.whyStale) },
    onClaim(path) {
      machine.claim = path;
      return delay(5, LIMIT);
    },
    inherited: machine.claim,
    others: () => cluster.configured.filter((one) => one !== name).map((one) => `${one}:${PORT}`),
    openDevice: async (host) => {
      while (!cluster.masters.has(host)) await delay(1000, LIMIT);
      return deviceOf(cluster.masters.get(host)!).open(master);
    },
    isSilent: (other, signal) => staysSilent(master, other, { ms: 150, signal }),
    ask: (claim, signal) => ask(master, claim, signal),
    askFencing: (other, signal) =>
      request(master, other, { answer: ({ claims }) => claims?.status, signal }),
    onEvent: (event) => cluster.fenceEvents.push(event),
    logger,
  });
  const take = claims.take.bind(claims);
  claims.take = async (leadership, options) => {
    const taken = await take(leadership, options);
    const needsClaim = policy && !leadership.isForced && !options.signal.aborted;
    if (needsClaim && claimsOf(cluster, name).length === 0) {
      cluster.world.violate(`the disk is not safe: ${name} starts without a claim`);
    }
    return taken;
  };
  return claims;
}

/** Like `askHolder()`, but only a daemon that starts answers through the real route, which is slow. */
async function ask(master: Master, claim: Claim, signal: AbortSignal): Promise<Contact> {
  if (await staysSilent(master, claim.participant, { ms: 1000, signal })) return "silent";
  const answer = async ({ isOld, member, claims }: Master): Promise<Contact | undefined> => {
    if (isOld) return "old";
    if (claims || !member) return claims?.own.holding;
    const signer = new Signer(claim, master.member!);
    const question = signer.question();
    const [route] = holdingRoutes({ member: () => member, holding: () => undefined });
    const response = await (route!.answer as (request: Request) => Promise<Response>)(
      new Request("http://simulated/", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(question),
      }),
    );
    const body: unknown = await response.json();
    return HOLDINGS.find((holding) => signer.isAnswer(body, question, holding));
  };
  const contact = await request(master, claim.participant, { answer, signal });
  signal.throwIfAborted();
  if (contact === "nothing") master.cleanAnswers.set(claimedHost(claim), master.role.term);
  return contact ?? "reacts";
}

function request<T>(
  from: Master,
  participant: string,
  { answer, signal }: { answer: (receiver: Master) => T | Promise<T>; signal: AbortSignal },
): Promise<T | undefined> {
  const limit = { act: "The question", timeoutMs: 3000, signal };
  return abandonAfter(() => from.cluster.peers.call(from, participant, answer), limit)
    .catch(() => undefined);
}

async function staysSilent(
  { cluster: { masters, network, world }, name }: Master,
  participant: string,
  { ms, signal }: { ms: number; signal: AbortSignal },
): Promise<boolean> {
  const other = masters.get(claimedHost({ participant }))!;
  const isSilent = deviceOf(other).isSilent || network.wasCut(name, other.name, world.now);
  await delay(isSilent ? ms : 1, { signal });
  return isSilent;
}
