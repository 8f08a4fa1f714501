/**
 * A closed cluster on three hosts with ZooKeeper 3.10, which masterd does not ship. tools/test/downloads.sh sets
 * ZOOKEEPER_HOME to it. It needs Java 17 or newer.
 * @module
 */
import assert from "node:assert/strict";
import type { Host } from "../support/hosts/host.ts";
import { install } from "../support/hosts/installation.ts";
import { Network } from "../support/hosts/network.ts";
import { until } from "../support/until.ts";

const HOME = "/opt/masterd";
const POLL = { intervalMs: 500 };

async function run(host: Host, command: string): Promise<string> {
  // Without MASTERD_HOME, masterd from its sources would configure the repository.
  const prelude = `set -e; cd ${HOME}; export MASTERD_HOME=${HOME}`;
  const { code, lines, errors } = await host.run(`${prelude}\n${command}`);
  assert.equal(code, 0, `${command}\n${lines.join("\n")}\n${errors}`);
  return lines.join("\n");
}

function runsProgram(host: Host): boolean {
  return host.processes().values().some((words) => words === "sleep 1000");
}

async function onlyLeader(hosts: readonly Host[]): Promise<Host> {
  const leaders = await until(() => hosts.filter(runsProgram), ({ length }) => length > 0, POLL);
  assert.equal(leaders.length, 1);
  return leaders[0]!;
}

Deno.test("a closed cluster works with ZooKeeper 3.10", async ({ step }) => {
  await using network = await Network.start({ hosts: 3 });
  const { hosts } = network;
  const operator = network.host(1);
  await install(operator, HOME, { conf: {} });
  await run(
    operator,
    `./masterd init host1 host2 host3 --no-workers --failover-time 15s --command 'sleep 1000'
    ./masterd start-cluster --wait=100`,
  );

  await step("three closed servers elect one leader", async () => {
    await onlyLeader(hosts);
    assert.match(await run(operator, "cat conf/zoo.cfg"), /^masterd.secure=true$/m);
    const quorum = () => run(operator, "./masterd quorum-status --json");
    await until(quorum, (text) => text.match(/"version": *"3\.10\./g)?.length === 3, POLL);
  });

  await step("doctor finds no problem, and Java does not warn", async () => {
    await run(operator, "./masterd doctor");
    assert.doesNotMatch(await run(operator, "cat log/*-zookeeper-*"), /^WARNING:/m);
  });

  await step("a standby takes over with the state when the leader's host dies", async () => {
    await run(operator, "./masterd state put entry conf/masters");
    const leader = await onlyLeader(hosts);
    await leader.kill();
    const successor = await onlyLeader(hosts.filter((host) => host !== leader));
    const entry = await until(
      () => run(successor, "./masterd state get entry || true"),
      (text) => text !== "",
      POLL,
    );
    assert.match(entry, /^host1:/m);
    const report = await run(successor, "! ./masterd doctor");
    assert.match(report, new RegExp(`ZooKeeper server.*${leader.name}`));
  });
});
