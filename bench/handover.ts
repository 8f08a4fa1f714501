import { connect } from "#zookeeper";
import { campaign } from "../src/election/campaign.ts";
import { Heartbeat } from "../src/election/heartbeat.ts";
import { electionLayout } from "../src/election/layout.ts";
import { createLogger } from "../src/base/log/logger.ts";
import { until } from "../tests/support/until.ts";

/**
 * Measures graceful handovers between two sessions: milliseconds from the call of release() until
 * campaign() of the standby resolves.
 */
export async function measureHandovers(address: string, count: number): Promise<number[]> {
  const options = { sessionTimeoutMs: 10_000, signal: AbortSignal.timeout(10_000) };
  await using first = await connect(address, options);
  await using second = await connect(address, options);
  const layout = electionLayout("/bench/handover");
  const candidacy = {
    layout,
    participant: "bench",
    version: "0.0.0",
    logger: createLogger("bench", { level: "error" }),
    signal: AbortSignal.timeout(5 * 60_000),
  };

  const tookMs: number[] = [];
  await using firstHeartbeat = new Heartbeat(first, { ...candidacy, tickTimeMs: 2000 });
  await using secondHeartbeat = new Heartbeat(second, { ...candidacy, tickTimeMs: 2000 });
  const campaignOf = (isFirst: boolean) =>
    isFirst
      ? campaign(first, { ...candidacy, heartbeat: firstHeartbeat })
      : campaign(second, { ...candidacy, heartbeat: secondHeartbeat });
  let leadership = await campaignOf(true);
  for (let round = 0; round < count; round++) {
    const standby = campaignOf(round % 2 === 1);
    await until(
      () => first.getChildren(layout.latch),
      ({ children }) => children.length === 2,
      { intervalMs: 5 },
    );
    const startMs = performance.now();
    const [elected] = await Promise.all([
      standby.then((next) => ({ next, atMs: performance.now() })),
      leadership.release(),
    ]);
    tookMs.push(elected.atMs - startMs);
    leadership = elected.next;
  }
  await leadership.release();
  return tookMs;
}
