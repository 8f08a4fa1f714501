import type { WorkerCount } from "../collect/worker_count.ts";
import { actingLeader } from "../snapshot.ts";
import { type Rule, rule, some } from "./finding.ts";
import { counted } from "../../base/text/phrases.ts";
import { hostDownOf } from "./silent_hosts.ts";

/** As in the defaults. */
const INTERVALS_PER_TIMEOUT = 5;

/** Findings about the workers. */
export const WORKER_RULES: readonly Rule[] = [
  rule({
    name: "remarks",
    kind: "workers-missing",
    severity: "warning",
    when: ({ workers }) =>
      some(workers?.hosts.filter(({ registered, expected }) => registered < expected) ?? []),
    sentence: (hosts, { workers }) => hosts.map(shortage).join("; ") + unlistedHosts(workers!),
    advice: () =>
      "Start the missing workers (`masterd start-cluster`), or remove them from conf/workers",
    causedBy: (hosts, snapshot) => hostDownOf(hosts.map(({ host }) => ({ name: host })), snapshot),
  }),
  rule({
    name: "workers-rejected",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => {
      const leader = actingLeader(snapshot);
      return leader?.status.rejectedWorkers ? leader : undefined;
    },
    sentence: ({ name, status: { workersCount, rejectedWorkers = 0 } }) =>
      `${name} has ${workersCount} workers, the maximum, and rejects ` +
      counted(rejectedWorkers, "other"),
    advice: () => "Stop workers that are not needed, or divide the workers among several clusters",
  }),
  rule({
    name: "workers-delayed",
    severity: "warning",
    isTolerated: true,
    when: (snapshot) => {
      const leader = actingLeader(snapshot);
      const intervalMs = leader?.status.advisedHeartbeatIntervalMs;
      return intervalMs ? { ...leader, seconds: Math.ceil(intervalMs / 1000) } : undefined;
    },
    sentence: ({ name, status }) =>
      `${name} cannot keep up with the heartbeats of ${counted(status.workersCount, "worker")}`,
    advice: ({ seconds }) =>
      `If this lasts, set heartbeat.interval to ${seconds} s and heartbeat.timeout to at least ` +
      `${
        INTERVALS_PER_TIMEOUT * seconds
      } s on all hosts; restart the workers, and then the masters`,
  }),
];

function shortage({ host, expected, registered }: WorkerCount["hosts"][number]): string {
  const count = expected === 1
    ? "its worker is not registered"
    : `${registered} of its ${expected} workers are registered`;
  return `worker host ${host}: ${count}`;
}

const MAX_NAMED = 3;

function unlistedHosts({ others }: WorkerCount): string {
  if (others.size === 0) return "";
  const names = [...others.keys()].slice(0, MAX_NAMED).join(", ");
  const more = others.size > MAX_NAMED ? ", …" : "";
  return ` (registered, but not in conf/workers: ${names}${more})`;
}
