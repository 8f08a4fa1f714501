/**
 * Runs all benchmarks, or only the one named by the argument: `state`, `storage`, `cluster`, `status`,
 * `failover`, `runtime`, `relay`, `tls`, `quorum`, `lost-host`, `footprint`, `workers`, `apply`, `commands`
 * or `versions`.
 * The ZooKeeper clients are measured on the same server in alternating rounds, so that
 * other load on the machine affects them equally.
 */
import { connect } from "#zookeeper";
import { ZooKeeperServer } from "../tests/support/zookeeper_server.ts";
import { printApply } from "./apply.ts";
import { NativeClient } from "./clients/native_client.ts";
import { openMasterdClient } from "./clients/masterd_client.ts";
import { openNodeZooKeeperClient } from "./clients/node_zookeeper_client.ts";
import { printClusterStarts } from "./cluster/run.ts";
import { printCommands } from "./commands/run.ts";
import { compareWithFirst } from "./comparison.ts";
import { measureDaemon } from "./daemon.ts";
import { printPhases } from "./failover/phases.ts";
import { printFailovers } from "./failover/run.ts";
import { printFootprint } from "./footprint.ts";
import { measureHandovers } from "./handover.ts";
import { printLostHost } from "./lost_host/run.ts";
import { printRelay } from "./relay/run.ts";
import { printRuntimes } from "./runtimes.ts";
import { printQuorum } from "./zookeeper_server/run.ts";
import { printState } from "./state/run.ts";
import { printStorage } from "./state/storage.ts";
import { printTls } from "./tls.ts";
import { median } from "./statistics.ts";
import { printStatusLoad } from "./status/run.ts";
import { formatTable } from "./table.ts";
import { printVersions } from "./versions/run.ts";
import { printWorkers } from "./workers.ts";
import { type BenchClient, type OperationCounts, type RoundResult, runRound } from "./workloads.ts";

const ROUNDS = 7;
const HANDOVERS = 60;
const WARM_UP: OperationCounts = {
  sequentialReads: 2000,
  outstandingReads: 10_000,
  ephemerals: 500,
};
const MEASURED: OperationCounts = {
  sequentialReads: 4000,
  outstandingReads: 20_000,
  ephemerals: 1500,
};
const NODE_BYTES = 100;
const BINARY = new URL("../dist/masterd", import.meta.url).pathname;
const LAUNCHER = new URL("../dist/package/masterd", import.meta.url).pathname;

/** A client and its results. */
interface MeasuredClient {
  name: string;
  path: string;
  run(counts: OperationCounts): Promise<RoundResult>;
  close(): Promise<void>;
  rounds: RoundResult[];
}

interface Row {
  name: string;
  metric: keyof RoundResult;
  isLowerBetter: boolean;
}

const ROWS: readonly Row[] = [
  { name: "getData, sequential, p50 us", metric: "readP50Us", isLowerBetter: true },
  { name: "getData, sequential, p99 us", metric: "readP99Us", isLowerBetter: true },
  {
    name: "getData, 100 outstanding, per second",
    metric: "outstandingReadsPerSecond",
    isLowerBetter: false,
  },
  {
    name: "getData, 100 outstanding, CPU time of the client, us",
    metric: "cpuPerReadUs",
    isLowerBetter: true,
  },
  {
    name: "create and delete an ephemeral node, per second",
    metric: "ephemeralsPerSecond",
    isLowerBetter: false,
  },
];

async function main(): Promise<void> {
  if (Deno.args[0] === "versions") return await printVersions(Deno.args.slice(1));
  if (Deno.args[0] === "commands") return await printCommands(Deno.args.slice(1));
  if (Deno.args[0] === "lost-host") return await printLostHost(Deno.args.slice(1));
  if (Deno.args[0] === "footprint") return await printFootprint(Deno.args.slice(1));
  if (Deno.args[0] === "workers") {
    return await printWorkers(Deno.env.get("MASTERD_BIN") ?? BINARY, Deno.args.slice(1));
  }
  if (Deno.args[0] === "apply") {
    return await printApply(Deno.env.get("MASTERD_BIN") ?? BINARY, Deno.args.slice(1));
  }
  if (Deno.args.includes("state")) return await printOnlyState();
  if (Deno.args.includes("storage")) return await printStorage(Deno.args.slice(1));
  if (Deno.args.includes("cluster")) return await printClusterStarts(BINARY);
  if (Deno.args.includes("status")) return await printOnlyStatus();
  if (Deno.args.includes("failover")) return await printPhases({ masterd: BINARY });
  if (Deno.args.includes("runtime")) {
    return await printRuntimes({ binary: BINARY, launcher: LAUNCHER });
  }
  if (Deno.args.includes("relay")) return await printOnlyRelay();
  if (Deno.args.includes("tls")) return await printTls();
  if (Deno.args.includes("quorum")) return await printQuorumIfBuilt();
  await using server = await ZooKeeperServer.start({ tickTimeMs: 2000, jvmOptions: ["-Xmx512m"] });
  const { clients, skipped } = await openClients(server.address);
  for (const client of clients) await client.run(WARM_UP);
  for (let round = 0; round < ROUNDS; round++) await runRoundOfEach(clients, round);
  for (const client of clients) await client.close();

  console.log(
    `ZooKeeper clients, median of ${ROUNDS} alternating rounds; "2.0x": masterd is twice as good`,
  );
  console.log(formatTable([header(clients), ...ROWS.map((row) => cells(row, clients))]));
  for (const line of skipped) console.log(line);
  await printHandovers(server.address);
  await printDaemon(server.address);
  await printStateIfBuilt(server.address);
  await printStatusIfBuilt(server.address);
  await printRelayIfBuilt(server.address);
  await printFailoversIfBuilt();
  await printTls();
  if (await isBuilt()) await printClusterStarts(BINARY);
  await printQuorumIfBuilt();
  if (await isBuilt()) await printLostHost(["--runs", "3"]);
}

async function printOnlyState(): Promise<void> {
  await using server = await ZooKeeperServer.start({ tickTimeMs: 2000, jvmOptions: ["-Xmx512m"] });
  await printStateIfBuilt(server.address);
}

async function printOnlyStatus(): Promise<void> {
  await using server = await ZooKeeperServer.start({ tickTimeMs: 2000, jvmOptions: ["-Xmx512m"] });
  await printStatusIfBuilt(server.address);
}

async function printOnlyRelay(): Promise<void> {
  await using server = await ZooKeeperServer.start({ tickTimeMs: 2000, jvmOptions: ["-Xmx512m"] });
  await printRelayIfBuilt(server.address);
}

/** Opens all clients, masterd's first. The native one is skipped if it cannot be installed. */
async function openClients(
  address: string,
): Promise<{ clients: MeasuredClient[]; skipped: string[] }> {
  const clients = [
    inProcess("masterd", "/ours", await openMasterdClient(address)),
    inProcess("node-zookeeper-client (Deno)", "/pure", await openNodeZooKeeperClient(address)),
  ];
  const skipped: string[] = [];
  try {
    clients.push(viaNode(await NativeClient.start(address)));
  } catch (error) {
    skipped.push(`skipped: zookeeper (native, Node): ${(error as Error).message}`);
  }
  await createNodes(address, clients);
  return { clients, skipped };
}

function inProcess(name: string, path: string, client: BenchClient): MeasuredClient {
  return {
    name,
    path,
    run: (amounts) => runRound(client, path, amounts),
    close: () => client.close(),
    rounds: [],
  };
}

function viaNode(client: NativeClient): MeasuredClient {
  const path = "/native";
  return {
    name: "zookeeper (native, Node)",
    path,
    run: (amounts) => client.runRound(path, amounts),
    close: () => client[Symbol.asyncDispose](),
    rounds: [],
  };
}

async function createNodes(address: string, clients: readonly MeasuredClient[]): Promise<void> {
  await using zk = await connect(address, { signal: AbortSignal.timeout(10_000) });
  for (const { path } of clients) await zk.create(path, new Uint8Array(NODE_BYTES));
}

/** Runs a round with each client; each round starts with another one. */
async function runRoundOfEach(clients: readonly MeasuredClient[], round: number): Promise<void> {
  for (let turn = 0; turn < clients.length; turn++) {
    const client = clients[(round + turn) % clients.length]!;
    client.rounds.push(await client.run(MEASURED));
  }
}

function header(clients: readonly MeasuredClient[]): string[] {
  return ["", ...clients.map((client) => client.name)];
}

function cells(row: Row, clients: readonly MeasuredClient[]): string[] {
  const medians = clients.map((client) => median(client.rounds.map((round) => round[row.metric])));
  return [row.name, ...compareWithFirst(medians, row)];
}

async function printHandovers(address: string): Promise<void> {
  const tookMs = await measureHandovers(address, HANDOVERS);
  const longest = Math.max(...tookMs).toFixed(2);
  console.log(`graceful handover: median ${median(tookMs).toFixed(2)} ms, maximum ${longest} ms`);
}

async function printDaemon(address: string): Promise<void> {
  if (!await isBuilt()) {
    console.log("skipped: startup time and memory of a master: dist/masterd is not built");
    return;
  }
  const { leaderAfterMs, idleMegabytes } = await measureDaemon(BINARY, address);
  console.log(`process start to leader: median ${leaderAfterMs.toFixed(0)} ms`);
  console.log(`resident memory of an idle master: ${idleMegabytes.toFixed(1)} MB`);
}

async function printStateIfBuilt(address: string): Promise<void> {
  if (await isBuilt()) await printState({ program: [BINARY], address });
  else console.log("skipped: state: dist/masterd is not built");
}

async function printStatusIfBuilt(address: string): Promise<void> {
  if (await isBuilt()) await printStatusLoad({ program: [BINARY], address });
  else console.log("skipped: leader under load: dist/masterd is not built");
}

async function printRelayIfBuilt(address: string): Promise<void> {
  if (await isBuilt()) await printRelay({ program: [BINARY], address });
  else console.log("skipped: masterd run: dist/masterd is not built");
}

async function printFailoversIfBuilt(): Promise<void> {
  if (!await isBuilt()) return console.log("skipped: failover: dist/masterd is not built");
  await printFailovers(BINARY);
  await printPhases({ masterd: BINARY });
}

async function printQuorumIfBuilt(): Promise<void> {
  if (await isBuilt()) await printQuorum({ program: [BINARY] });
  else console.log("skipped: embedded ZooKeeper server: dist/masterd is not built");
}

async function isBuilt(): Promise<boolean> {
  return await Deno.stat(BINARY).then(() => true, () => false);
}

await main();
