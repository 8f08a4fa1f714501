/** Clients use the example queue under masterd and under keepalived, while both suffer the same faults. */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { median } from "../../../bench/statistics.ts";
import { formatTable } from "../../../bench/table.ts";
import type { TestProcess } from "../../support/process.ts";
import { rights } from "../../support/hosts/namespaces.ts";
import { Network } from "../../support/hosts/network.ts";
import type { ClientReport } from "./clients.ts";
import { ask, startScript } from "../scripts.ts";
import {
  type Fault,
  FAULTS,
  holder,
  HOME,
  startKeepalived,
  startMasterd,
  type System,
} from "../systems.ts";
import type { Period } from "../witness.ts";

const USAGE = `Usage: tools/faults.sh service [OPTIONS]

Needs root. All hosts are network namespaces. masterd runs from its sources, or from MASTERD_MAIN.

  --faults N       Number of faults (50)
  --only FAULT     One of ${FAULTS.join(", ")} (each in turn)
  --standby KIND   hot or cold (hot)
  --start SECONDS  Time that the program needs to start under masterd (0)`;

const CLIENTS = ["forward", "IPv4", "IPv6", "keepalived"];
/** The time with requests before a fault, and before its repair. */
const SETTLE_MS = 1500;

interface Observed {
  systems: readonly System[];
  /** For each system, those of its hosts. */
  witnesses: readonly TestProcess[][];
  clients: TestProcess;
}

interface Round {
  fault: Fault;
  /** In the order of CLIENTS. */
  reports: ClientReport[];
  /** For each system, whether two hosts had an address or served at the same time. */
  overlaps: boolean[];
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    args: Deno.args,
    options: {
      faults: { type: "string", default: "50" },
      only: { type: "string" },
      standby: { type: "string", default: "hot" },
      start: { type: "string", default: "0" },
      help: { type: "boolean" },
    },
  });
  const faults = FAULTS.filter((fault) => fault === (values.only ?? fault));
  const count = Number(values.faults);
  if (values.help || faults.length === 0 || !(count > 0) || rights?.user !== "root") {
    console.log(USAGE);
    return values.help ? 0 : 64;
  }
  await using network = await Network.start({ hosts: 7 });
  const observed = await startAll(network, {
    standby: values.standby,
    startS: Number(values.start),
  });
  const rounds: Round[] = [];
  for (let index = 0; index < count; index++) {
    const round = await runRound(faults[index % faults.length]!, observed);
    console.log(
      index + 1,
      round.fault,
      ...round.reports.map(({ gapMs }) => Math.round(gapMs)),
      ...round.overlaps,
    );
    rounds.push(round);
  }
  return summarize(rounds) ? 0 : 1;
}

/** All processes end with their hosts. */
async function startAll(
  network: Network,
  options: { standby: string; startS: number },
): Promise<Observed> {
  const operator = network.host(7);
  await startScript(operator, "service/shared_state.ts").waitForLine("Listening");
  const masterd = await startMasterd(network, {
    ...options,
    hosts: network.hosts.slice(0, 3),
    operator,
  });
  const keepalived = await startKeepalived(
    network.hosts.slice(3, 6),
    `http://${operator.addresses[0]}:7100`,
  );
  await operator.start(
    "env",
    `MASTERD_HOME=${HOME}`,
    `${HOME}/masterd`,
    "forward",
    "--listen",
    "7001",
  )
    .waitForLine("forwarding to the leader");
  const [four, six] = masterd.ips;
  const addresses = [
    "127.0.0.1:7001",
    `${four}:7000`,
    `[${six}]:7000`,
    `${keepalived.ips[0]}:7000`,
  ];
  return {
    systems: [masterd, keepalived],
    witnesses: [
      masterd.hosts.map((host) => startScript(host, "witness.ts", "port", ...masterd.ips)),
      keepalived.hosts.map((host) => startScript(host, "witness.ts", ...keepalived.ips)),
    ],
    clients: startScript(operator, "service/clients.ts", ...addresses),
  };
}

async function runRound(fault: Fault, { systems, witnesses, clients }: Observed): Promise<Round> {
  await Promise.all(systems.map((system) => system.whole()));
  const leaders = await Promise.all(systems.map((system) => holder(system)));
  await clients.writeLine("start");
  await sleep(SETTLE_MS);
  await Promise.all(systems.map(async (system, index) => {
    const repair = await system.inject(fault, leaders[index]!);
    await sleep(SETTLE_MS);
    if (fault !== "zookeeper") await holder(system, leaders[index]);
    await sleep(SETTLE_MS);
    await repair();
    await holder(system);
  }));
  const reports = await ask<ClientReport>(clients);
  return { fault, reports, overlaps: await Promise.all(witnesses.map(sawOverlap)) };
}

async function sawOverlap(witnesses: readonly TestProcess[]): Promise<boolean> {
  const byHost = await Promise.all(witnesses.map((witness) => ask<Period>(witness)));
  if (byHost.flat().length === 0) throw new Error("No witness has seen a leader");
  return byHost.some((periods, index) =>
    byHost.slice(index + 1).flat().some((other) =>
      periods.some(({ from, to }) => from < other.to && other.from < to)
    )
  );
}

/** Prints the results; returns whether masterd kept its guarantees. */
function summarize(rounds: readonly Round[]): boolean {
  const rows = [...Map.groupBy(rounds, ({ fault }) => fault)].map(([fault, some]) => [
    fault,
    ...CLIENTS.map((_, index) => {
      const gaps = some.map(({ reports }) => Math.round(reports[index]!.gapMs));
      return `${median(gaps)} (${Math.max(...gaps)})`;
    }),
    ...[0, 1].map((index) =>
      `${some.filter(({ overlaps }) => overlaps[index]).length} of ${some.length}`
    ),
  ]);
  console.log("\nLongest time without an acknowledgement in ms: median (maximum)");
  console.log(formatTable([["fault", ...CLIENTS, "two holders: masterd", "keepalived"], ...rows]));
  const total = (field: keyof ClientReport): number =>
    rounds.flatMap(({ reports }) => reports.slice(0, -1)).reduce(
      (sum, report) => sum + report[field],
      0,
    );
  console.log(
    `\nmasterd: ${total("acknowledged")} jobs acknowledged, ${total("lost")} lost, ${
      total("stale")
    } by a former leader`,
  );
  return total("lost") + total("stale") === 0 && !rounds.some(({ overlaps }) => overlaps[0]);
}

Deno.exit(await main());
