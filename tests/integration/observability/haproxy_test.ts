import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { abandonAfter } from "../../../src/base/async/abortable.ts";
import type { NodeStatus } from "../../../src/api/status.ts";
import { until } from "../../support/until.ts";
import { shortOrFull } from "../../support/full_run.ts";
import { type Balanced, leaderStatus, startBalanced, startMaster } from "./balanced_cluster.ts";
import { type PersistentAnswer, PersistentConnection } from "./persistent_connection.ts";
import { checkFile, SHIPPED_FILE, withCommand } from "./load_balancer.ts";
import { epochOf, LeaderHistory, outdatedAnswers } from "./leader_history.ts";
import { PollingClient } from "./polling_client.ts";

const FAILOVERS = shortOrFull(2, 20);
const STATUS = "/api/v1/status";

/**
 * Clients that send requests continuously to the leader and its command, over new connections and a
 * persistent one.
 */
class Clients implements AsyncDisposable {
  readonly masters: readonly PollingClient[];
  readonly all: readonly PollingClient[];

  constructor({ balancer: { mastersPort, commandPort } }: Balanced) {
    const status = { port: mastersPort, path: STATUS };
    this.masters = [false, true].map((isKept) => new PollingClient({ ...status, isKept }));
    const command = new PollingClient({ port: commandPort, path: "/", isKept: true });
    this.all = [...this.masters, command];
  }

  /** Waits until each client gets a response from a later epoch. */
  async servedAfter(epoch: bigint): Promise<void> {
    await Promise.all(this.all.map(({ answers }) =>
      until(() => answers.at(-1), (last) => {
        const answered = last === undefined ? undefined : epochOf(last);
        return answered !== undefined && answered > epoch;
      })
    ));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map((client) => client.stop()));
  }
}

/** Causes a failover in one of three ways, and waits until all clients reach the next leader. */
async function failOver({ cluster }: Balanced, clients: Clients, round: number) {
  const { leader, node: { webuiPort } } = await leaderStatus(cluster);
  const master = cluster.masters.get(webuiPort)!;
  const way = round % 10 === 4 ? "frozen" : round % 2 === 1 ? "killed" : "switchover";
  if (way === "killed") await master.kill();
  if (way === "frozen") master.signal("SIGSTOP");
  if (way === "switchover") await cluster.operate("switchover");
  await clients.servedAfter(BigInt(leader!.epoch!));
  if (way === "killed") await startMaster(cluster, webuiPort);
  if (way === "frozen") {
    master.signal("SIGCONT");
    await cluster.untilStatus(webuiPort, ({ role }) => role === "standby");
  }
}

function assertAnswersOfLeader({ answers }: PollingClient): void {
  for (const { status, headers, text } of answers) {
    if (status !== 200) continue;
    const { role, leader } = JSON.parse(text) as NodeStatus;
    assert.deepEqual([headers.get("masterd-role"), role, leader?.own], ["leader", "leader", true]);
  }
}

/**
 * Checks that no response came from an outdated epoch, according to the leaders in ZooKeeper and to
 * earlier responses.
 */
function assertNoOutdatedAnswer({ all, masters }: Clients, { evidence }: LeaderHistory): void {
  for (const client of masters) assertAnswersOfLeader(client);
  const answers = all.flatMap(({ answers }) => answers);
  const proofs = answers.flatMap((answer) => {
    const epoch = epochOf(answer);
    return epoch === undefined ? [] : [{ epoch, at: answer.endedAt }];
  });
  assert.ok(new Set(evidence.map(({ epoch }) => epoch)).size > FAILOVERS);
  assert.deepEqual(outdatedAnswers(answers, [...evidence, ...proofs]), []);
  const others = answers.filter(({ status }) => ![200, 502, 503].includes(status));
  assert.deepEqual(others, []);
}

/**
 * Without other requests, every second one would reach the standby if HAProxy considered it a
 * leader.
 */
async function assertStandbyIsLeftOut(port: number): Promise<void> {
  const several = async () => [await ask(port), await ask(port), await ask(port), await ask(port)];
  await until(several, (statuses) => statuses.every((status) => status === 200));
}

async function ask(port: number): Promise<number> {
  using connection = await PersistentConnection.open(port);
  return (await connection.get(STATUS)).status;
}

/** Opens an event stream, and resolves to the promise of its end. */
async function streamOfEvents(port: number): Promise<{ ended: Promise<void> }> {
  const connection = await Deno.connect({ hostname: "localhost", port });
  const request = "GET /api/v1/events HTTP/1.1\r\nhost: test\r\n\r\n";
  await connection.write(new TextEncoder().encode(request));
  const pieces = connection.readable.pipeThrough(new TextDecoderStream()).values();
  assert.match((await pieces.next()).value!, /^HTTP\/1.1 200 /);
  return {
    ended: (async () => {
      while (!(await pieces.next()).done);
    })(),
  };
}

Deno.test("HAProxy accepts the shipped configuration, with and without its command section", async () => {
  const directory = await Deno.makeTempDir();
  const withAll = `${directory}/haproxy.cfg`;
  await Deno.writeTextFile(withAll, withCommand(await Deno.readTextFile(SHIPPED_FILE)));
  for (const path of [fileURLToPath(SHIPPED_FILE), withAll]) {
    const { code, text } = await checkFile(path);
    assert.equal(code, 0, text);
    assert.doesNotMatch(text, /WARNING/);
  }
  await Deno.remove(directory, { recursive: true });
});

Deno.test("HAProxy with the shipped configuration routes only to the leader during failovers", async () => {
  await using balanced = await startBalanced();
  const { cluster: { server }, balancer: { mastersPort } } = balanced;
  await using leaderHistory = await LeaderHistory.follow(server.address, "/flink/cluster_one");
  await using clients = new Clients(balanced);
  await clients.servedAfter(0n);
  for (let round = 1; round <= FAILOVERS; round++) await failOver(balanced, clients, round);
  await clients[Symbol.asyncDispose]();
  await assertStandbyIsLeftOut(mastersPort);
  const stream = await streamOfEvents(mastersPort);
  await balanced.cluster.operate("switchover");
  await abandonAfter(() => stream.ended, { act: "Cutting the stream off", timeoutMs: 10_000 });
  assertNoOutdatedAnswer(clients, leaderHistory);
});

/**
 * Requests an odd number of URLs in turn, and then one more, so that each master gets all of them.
 */
async function askBoth(port: number): Promise<PersistentAnswer[]> {
  using connection = await PersistentConnection.open(port);
  const paths = [STATUS, "/", "/api/v1/cluster", "/metrics", "/live", "/standby", "/nothing"];
  const answers: PersistentAnswer[] = [];
  for (const path of [...paths, ...paths]) {
    answers.push(await connection.get(path));
  }
  return answers;
}

/**
 * Checks that every response is from the leader or from HAProxy itself, and returns the leader's
 * epoch.
 */
function assertOnlyLeaderAnswers(answers: readonly PersistentAnswer[]): bigint {
  const isLeaders = ({ headers }: PersistentAnswer) => headers.get("masterd-role") === "leader";
  for (const { status, text } of answers.filter((answer) => !isLeaders(answer))) {
    assert.deepEqual([status, text], [503, "No master leads at this moment.\n"]);
  }
  const statuses = answers.filter(isLeaders)
    .flatMap(({ text }) => text.startsWith('{"node":') ? [JSON.parse(text) as NodeStatus] : []);
  assert.equal(statuses.length, 1);
  assert.equal(statuses[0]!.leader!.own, true);
  return BigInt(statuses[0]!.leader!.epoch!);
}

/** Returns the epoch of the first response: the leader's command needs some time to start. */
async function epochOfCommand(port: number): Promise<bigint | undefined> {
  const ask = async () => {
    using connection = await PersistentConnection.open(port);
    return await connection.get("/");
  };
  return epochOf(await until(ask, ({ status }) => status === 200));
}

Deno.test("HAProxy returns only the leader's answers, even if it considers every master healthy", async () => {
  // Without health checks, HAProxy stays in the state before it notices a failover for the whole
  // test.
  await using balanced = await startBalanced({ checkInterval: "1h" });
  const { balancer: { mastersPort, commandPort } } = balanced;
  const epoch = assertOnlyLeaderAnswers(await askBoth(mastersPort));
  assert.equal(await epochOfCommand(commandPort), epoch);
  await balanced.cluster.operate("switchover");
  const next = assertOnlyLeaderAnswers(await askBoth(mastersPort));
  assert.ok(next > epoch);
  assert.equal(await epochOfCommand(commandPort), next);
  for (const port of balanced.cluster.ports) assert.equal(await ask(port), 200);
});
