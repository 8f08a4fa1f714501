import { until } from "./until.ts";

/** Parses Prometheus's text format to values by name and labels. */
export function samples(text: string): Map<string, number> {
  const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  return new Map(lines.map((line) => {
    const end = line.lastIndexOf(" ");
    return [line.slice(0, end), Number(line.slice(end + 1))];
  }));
}

/** The round trips to ZooKeeper that a new standby needs to find the leader's heartbeat and see it change. */
const ROUND_TRIPS = 8;

/**
 * A standby measures a failover only if it has witnessed a heartbeat, which it does not report. So this waits until
 * the leader, ZooKeeper and the standby have each had their turn often enough, however busy the machine is.
 */
export async function untilHeartbeats(leaderPort: number, standbyPort: number): Promise<void> {
  const count = async (port: number) =>
    samples(await (await fetch(`http://localhost:${port}/metrics`)).text())
      .get("masterd_heartbeat_duration_seconds_count")!;
  for (let round = 0; round < ROUND_TRIPS; round++) {
    const before = await count(leaderPort);
    await until(() => count(leaderPort), (now) => now > before);
    await count(standbyPort);
  }
}
