/** Opens the real claims of a simulated master, with stand-ins for its host. */
import { delay } from "../../src/base/async/delay.ts";
import type { Logger } from "../../src/base/log/logger.ts";
import { type Claim, claimedHost, decodeClaim } from "../../src/election/claims.ts";
import type { Claims } from "../../src/master/claims/claims.ts";
import { type ClaimSystem, openClaims } from "../../src/master/claims/open.ts";
import type { FencePolicy } from "../../src/supervisor/fencing/rule.ts";
import { LIMIT } from "../support/fakes/guard.ts";
import { type Cluster, layout } from "./cluster.ts";
import { Device } from "./fence_device.ts";
import type { Machine } from "./holder.ts";
import { type Master, PORT } from "./master.ts";

export interface ClaimSettings {
  /** Absent without a fence agent. */
  policy?: FencePolicy;
  /** Only the claims say so. Unlike with `Settings.watchdog`, nothing resets a host. */
  hasWatchdog?: boolean;
}

type SessionFile = Partial<Pick<Machine, "claim" | "doubt" | "whyStale">>;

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

export async function startClaims(master: Master, logger: Logger): Promise<Claims> {
  const { cluster, zookeeper, web } = master;
  const { command } = master.holder ?? {};
  const machine: SessionFile = master.holder?.machine ?? {};
  const { policy, hasWatchdog } = cluster.claimsByHost[master.name] ?? cluster.settings.claims ??
    {};
  if (command) await delay(START_MS, LIMIT);
  const configuration = {
    zookeeper,
    fencing: policy && { agent: "fence_simulated", ...policy },
    watchdog: hasWatchdog || cluster.settings.watchdog ? { path: "/dev/watchdog" } : undefined,
    confDir: "/conf",
    rest: { port: PORT },
  };
  const claims = openClaims(
    { configuration, logger },
    {
      member: master.member!,
      services: master.services!,
      recorder: {
        inherited: { claim: machine.claim, doubt: machine.doubt },
        claimChanged(path): Promise<void> {
          machine.claim = path;
          return delay(5, LIMIT);
        },
      },
      command,
      lateResetMs: () => master.watchdog?.lateResetMs,
      replica: { whyNotAlone: () => Promise.resolve(machine.whyStale) },
      web,
      system: systemOf(master),
      defects: () => master.fitness.defects,
      onEvent: (event) => cluster.fenceEvents.push(event),
    },
  );
  machine.doubt = undefined;
  if (policy) checkStarts(master, claims);
  return claims;
}

function systemOf(master: Master): ClaimSystem {
  const { masters } = master.cluster;
  return {
    bootId: () =>
      `${master.host.node} ${deviceOf(master).isContainer ? 0 : deviceOf(master).bootCount}`,
    startId: () => `${deviceOf(master).isContainer ? deviceOf(master).bootCount : 0}`,
    identifyAgent: (agent) => Promise.resolve(agent),
    loadMasters: () => Promise.resolve(master.cluster.configured.map((host) => ({ host }))),
    async openDevice(host, options) {
      while (!masters.has(host)) await delay(1000, LIMIT);
      return deviceOf(masters.get(host)!).open(master, options);
    },
  };
}

/** With a fence agent, only a forced term may start without a claim. */
function checkStarts({ cluster, name }: Master, claims: Claims): void {
  const take = claims.take.bind(claims);
  claims.take = async (leadership, options) => {
    const taken = await take(leadership, options);
    const needsClaim = !leadership.isForced && !options.signal.aborted;
    if (needsClaim && claimsOf(cluster, name).length === 0) {
      cluster.world.violate(`the disk is not safe: ${name} starts without a claim`);
    }
    return taken;
  };
}
