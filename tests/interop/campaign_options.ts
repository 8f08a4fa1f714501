import type { ZooKeeper } from "#zookeeper";
import type { CampaignOptions } from "../../src/election/campaign.ts";
import { Heartbeat } from "../../src/election/heartbeat.ts";
import { electionLayout } from "../../src/election/layout.ts";
import { createLogger } from "../../src/base/log/logger.ts";

/** The election that masterd shares with the other clients. */
export const layout = electionLayout("/flink/cluster_one");

/** The tick time of the servers in these tests. */
export const TICK_TIME_MS = 500;

/** One per session, which may campaign repeatedly. */
const heartbeats = new WeakMap<ZooKeeper, Heartbeat>();

/** The campaign options of a masterd candidate; its heartbeat ends with the session. */
export function campaignOptions(
  zk: ZooKeeper,
  participant: string,
): Omit<CampaignOptions, "signal"> {
  const campaignOptions = {
    layout,
    participant,
    version: "0.0.0",
    logger: createLogger("interop", { level: "error" }),
  };
  const tickTimeMs = TICK_TIME_MS;
  const heartbeat = heartbeats.get(zk) ?? new Heartbeat(zk, { ...campaignOptions, tickTimeMs });
  heartbeats.set(zk, heartbeat);
  return { ...campaignOptions, heartbeat };
}
