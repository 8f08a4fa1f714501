import { abandonAfter } from "../../../base/async/abortable.ts";
import type { HighAvailabilityServices } from "../../../coordination/services.ts";
import { electionLayout } from "../../../election/layout.ts";
import type { LeaderInformation } from "../../../election/leadership.ts";
import { monotonicNow } from "../../../base/clock.ts";
import { runTool } from "../../../os/run_tool.ts";
import { doneRound, type DrilledLeader, type RoundResult } from "./rounds.ts";

export interface KillRoundOptions {
  services: HighAvailabilityServices;
  /** The path of the cluster in ZooKeeper. */
  namespace: string;
  /** The timeout until there is a new leader. */
  timeoutMs: number;
  now?: () => number;
  /** Restarts the killed master, unless a service manager does. */
  restart: (leader: DrilledLeader) => Promise<void>;
  kill?: (pid: number) => void;
  isMaster?: (pid: number) => Promise<boolean>;
  /** Has no effect after the leader was killed. */
  signal: AbortSignal;
}

/** The timeout for reading a znode or a file in /proc. */
const READ_TIMEOUT_MS = 5000;

/** Kills the daemon of a leader on this host and waits for the next leader. */
export async function killRound(
  leader: DrilledLeader,
  options: KillRoundOptions,
): Promise<RoundResult> {
  const obstacle = await obstacleOf(leader, options);
  if (obstacle !== undefined) return { kind: "bad", reason: obstacle };
  const { services, timeoutMs, kill = (pid: number) => Deno.kill(pid, "SIGKILL"), restart } =
    options;
  const name = `the leader ${leader.name} (pid ${leader.pid})`;
  let isKilled = false;
  const killNow = (pid: number) => {
    kill(pid);
    isKilled = true;
  };
  const follow = (signal: AbortSignal) => successor(services, { leader, kill: killNow, signal });
  try {
    const end = await abandonAfter(follow, {
      act: `The failover of ${name}`,
      timeoutMs,
      now: options.now,
    });
    if (end === undefined) return { kind: "bad", reason: `${name} had already lost leadership` };
    return doneRound("kill", leader, end);
  } catch (error) {
    return { kind: "bad", reason: (error as Error).message };
  } finally {
    if (isKilled) await restart(leader);
  }
}

async function obstacleOf(
  { name, pid }: DrilledLeader,
  { services, namespace, signal, isMaster = isJobmanager }: KillRoundOptions,
): Promise<string | undefined> {
  const { pause } = electionLayout(namespace);
  const read = async (limited: AbortSignal) => {
    const zk = await services.zookeeper?.connected(limited);
    return await zk?.exists(pause, { signal: limited });
  };
  const act = "Asking ZooKeeper whether failovers are paused";
  const paused = await abandonAfter(read, { act, timeoutMs: READ_TIMEOUT_MS, signal });
  if (paused !== undefined) return "failovers are paused: no standby would take over";
  if (await isMaster(pid)) return undefined;
  return `process ${pid} of ${name} was not found on this host, or is not a master`;
}

/** Follows the leader, kills it, and returns its successor; undefined if it had already lost leadership. */
async function successor(
  services: HighAvailabilityServices,
  { leader: { leaderSessionId, pid }, kill, signal }: {
    leader: DrilledLeader;
    kill: (pid: number) => void;
    signal: AbortSignal;
  },
): Promise<{ leader: LeaderInformation; gapMs: number } | undefined> {
  let killedAt: number | undefined;
  for await (const seen of services.followLeader({ signal })) {
    if (killedAt === undefined) {
      if (seen?.leaderSessionId !== leaderSessionId) return undefined;
      killedAt = monotonicNow();
      kill(pid);
    } else if (seen !== undefined && seen.leaderSessionId !== leaderSessionId) {
      return { leader: seen, gapMs: monotonicNow() - killedAt };
    }
  }
  throw signal.reason;
}

// A shell reads /proc, because masterd has no permission for it. The leader can run in another container, where its
// PID belongs to a different process or to none.
async function isJobmanager(pid: number): Promise<boolean> {
  const script =
    'case "$(tr "\\0" " " <"/proc/$0/cmdline")" in *" jobmanager "*) ;; *) exit 1 ;; esac';
  return await runTool(["sh", "-c", script, String(pid)], { timeoutMs: READ_TIMEOUT_MS })
    .then(({ success }) => success, () => false);
}
