import type { Configuration } from "../../../config/configuration.ts";
import { formatHostPort } from "../../../config/values/host_port.ts";
import { planAndSwitchOver } from "../../../election/switchover/operation/planned_switchover.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { switchoverText } from "../../../election/switchover/operation/switchover_text.ts";
import type { DrilledLeader, RoundResult } from "./rounds.ts";

export interface SwitchoverRoundOptions {
  /** The new leader. If it is undefined or already the leader, the first standby takes over. */
  to: string | undefined;
  timeoutMs: number;
  signal: AbortSignal;
}

/** Transfers leadership with a switchover. */
export async function switchoverRound(
  configuration: Configuration,
  leader: DrilledLeader,
  { to, timeoutMs, signal }: SwitchoverRoundOptions,
): Promise<RoundResult> {
  const result = await planAndSwitchOver(configuration, {
    to: to === leader.name ? undefined : to,
    timeoutMs,
    onPlan: () => {},
    signal,
  });
  if (result.kind !== "switched") {
    return { kind: "bad", reason: switchoverText(result, timeoutMs) };
  }
  const { leader: next, gapMs } = result;
  const epoch = next.details?.epoch;
  return { kind: "done", act: "switchover", from: leader.name, to: leaderName(next), epoch, gapMs };
}

/** The `host:port` of a master, or the published address if the leader is not masterd. */
export function leaderName({ address, details }: LeaderInformation): string {
  if (details === undefined) return address;
  return formatHostPort({ host: details.host, port: details.webuiPort });
}
