import { delay } from "../../../src/base/async/delay.ts";
import type { ZooKeeperServer } from "../../support/zookeeper_server.ts";
import { randomSource } from "../../support/random_source.ts";
import type { Cluster } from "../cluster.ts";
import {
  blockLinks,
  blockQuorumLink,
  crash,
  crashServer,
  crashWithGuards,
  during,
  type Fault,
  freeze,
  freezeServer,
  halfOpen,
  refused,
  reset,
  terminate,
} from "../faults.ts";
import { describe, drawInterleaving, type Step } from "../interleaving.ts";
import type { Master } from "../master.ts";
import { judge, type Outcome } from "../outcome.ts";
import { runSeries } from "../series.ts";
import { clusterOptions, type Scenario } from "../scenario.ts";

const MASTERS = 3;
/** Per setting. */
const RUNS = 5;
/** Number of runs per cluster, so that several clusters can run in parallel. */
const SHARE = 10;

const { signal } = new AbortController();

/**
 * With any combination of faults, there are never two leaders, and there is one soon after the last
 * fault.
 */
export const randomScenario: Scenario = (context, setting) => {
  const { runs = RUNS, report, seed } = context;
  const shares = Array.from({ length: Math.ceil(runs / SHARE) }, (_, share) => share * SHARE);
  return shares.map((first) => ({
    title: "random interleavings",
    isTimed: false,
    run: async () => {
      const title = `random, seeds from ${seed + first}`;
      const outcomes = await runSeries(title, {
        cluster: clusterOptions(context, setting, { masters: MASTERS, hasQuorumLinks: true }),
        runs: Math.min(SHARE, runs - first),
        run: (cluster, index) => interleaveOnce(cluster, seed + first + index),
      });
      report.add(title, setting, outcomes);
    },
  }));
};

/**
 * Injects the faults of one interleaving at their times; afterwards there must be a leader within
 * the limit.
 */
export async function interleaveOnce(cluster: Cluster, seed: number): Promise<Outcome> {
  const { sessionTimeoutMs, servers, masters } = cluster.options;
  const { below } = randomSource(seed);
  const steps = drawInterleaving({ below, masters, servers, sessionTimeoutMs });
  const story = `SEED=${seed}: ${describe(steps)}`;
  console.log(`T ${sessionTimeoutMs} ms, ${servers} servers, ${story}`);
  const { leader } = await cluster.startRun();
  const components = {
    masters: moveToFront(cluster.masters, leader),
    servers: moveToFront(cluster.quorum.servers, await cluster.quorum.leader()),
  };
  await happenAll(steps, (step) => faultOf(step, components, cluster));
  await cluster.untilZooKeeperServes();
  const failures: string[] = [];
  const takeoverMs = await cluster.untilCommandRuns(cluster.takeoverLimitMs).catch(() => {
    failures.push(`no leader ${cluster.takeoverLimitMs} ms after the last fault`);
    return undefined;
  });
  await cluster.settled();
  const outcome = judge(cluster);
  failures.push(...outcome.failures);
  return { ...outcome, takeoverMs, failures: failures.length > 0 ? [story, ...failures] : [] };
}

function moveToFront<T>(all: readonly T[], first: T): T[] {
  return [first, ...all.filter((one) => one !== first)];
}

/**
 * A component has one fault at a time: repairing one may take until after the start of the next.
 */
async function happenAll(steps: readonly Step[], toFault: (step: Step) => Fault): Promise<void> {
  const startMs = performance.now();
  const over = new Map<string, Promise<void>>();
  for (const step of steps) {
    const key = `${step.component} ${step.index}`;
    const before = over.get(key) ?? Promise.resolve();
    over.set(key, before.then(() => happen(step, toFault(step), startMs)));
  }
  await Promise.all(over.values());
}

async function happen({ beginMs, endMs }: Step, fault: Fault, startMs: number): Promise<void> {
  const pauseMs = startMs + beginMs - performance.now();
  await delay(Math.max(0, pauseMs), { signal });
  await during(fault, endMs - beginMs);
}

function faultOf(
  step: Step,
  components: { masters: readonly Master[]; servers: readonly ZooKeeperServer[] },
  cluster: Cluster,
): Fault {
  const master = components.masters[step.index]!;
  const server = components.servers[step.index]!;
  switch (step.component) {
    case "daemon":
      return DAEMON_FAULTS[step.fault](master);
    case "links":
      return LINK_FAULTS[step.fault](master);
    case "server":
      return SERVER_FAULTS[step.fault](server);
    case "quorum link":
      return cutFromPeers(components.servers, step, cluster);
  }
}

const DAEMON_FAULTS = { crash, "crash-with-guards": crashWithGuards, terminate, freeze };
const LINK_FAULTS = {
  "drop": (master: Master) => blockLinks(master, "drop"),
  "hold-requests": (master: Master) => blockLinks(master, "hold-requests"),
  "hold-replies": (master: Master) => blockLinks(master, "hold-replies"),
  "half-open": halfOpen,
  "refuse": refused,
  "reset": reset,
};
const SERVER_FAULTS = { crash: crashServer, freeze: freezeServer };

/** The connections between a server and all others, in both directions. */
function cutFromPeers(
  servers: readonly ZooKeeperServer[],
  step: Extract<Step, { component: "quorum link" }>,
  { quorum }: Cluster,
): Fault {
  const server = servers[step.index]!;
  const others = servers.filter((other) => other !== server);
  const links = others.flatMap((
    other,
  ) => [quorum.link!(server, other), quorum.link!(other, server)]);
  const faults = links.map((link) => blockQuorumLink(link, step.fault));
  return {
    name: `quorum links: ${step.fault}`,
    begin: async () => {
      await Promise.all(faults.map((fault) => fault.begin()));
    },
    end: async () => {
      await Promise.all(faults.map((fault) => fault.end()));
    },
  };
}
