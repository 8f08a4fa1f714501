/**
 * Elections of Apache ZooKeeper whose winner never gets its followers. Late votes cause that too, but not on demand.
 * @module
 */
import { fullTest } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { until, type UntilOptions } from "../support/until.ts";
import { InitCluster } from "./hosts/cluster.ts";
import { run } from "./systems.ts";

/** Ten minutes, so that a wait for `initLimit` fails the test, and a busy machine does not. */
const LONG_INIT_LIMIT = "sed -i 's/^initLimit=.*/initLimit=2400/' conf/zoo.cfg";
/** Likewise for the time after which the kernel gives up a connection attempt. */
const MANY_SYN_RETRIES = "echo 20 >/proc/sys/net/ipv4/tcp_syn_retries";
const START = { limitMs: 300_000, intervalMs: 1000 };
const SERVES = "exec 3<>/dev/tcp/127.0.0.1/2181 && printf srvr >&3 && timeout 2 grep Mode <&3";

fullTest(`ZooKeeper repeats a failed election${whyNot}`, { ignore: !rights }, async (test) => {
  await using network = await Network.start({ hosts: 3 });
  const cluster = await startWithOneWinner(network);
  const { hosts } = cluster;
  await cluster.whole();
  for (const host of hosts) await host.root("sh", "-c", MANY_SYN_RETRIES);
  await muteLeaderPorts(hosts, "add");
  const attempt = await nextAttempt(hosts);
  const lost = hosts.find(({ addresses }) => attempt.endsWith(`${addresses[0]}:2888`))!;
  const others = hosts.filter((host) => host !== lost);
  async function recovers(): Promise<void> {
    await muteLeaderPorts(others, "del");
    await serving(others);
    await cluster.leader(lost);
  }

  await test.step("if the winner's host is lost", async () => {
    await lost.isolate();
    await recovers();
  });

  await test.step("if the winner's only follower has given up", async () => {
    await muteLeaderPorts(others, "add");
    const attempt = await nextAttempt(others);
    await until(() => attempts(others), (current) => !current.includes(attempt));
    await recovers();
  });
});

/**
 * Of three servers that start at once, two can win, one after the other. The first then stays outside the quorum for
 * `initLimit`. That costs no service, but the test needs all servers. So one of them joins after the election.
 */
async function startWithOneWinner(network: Network): Promise<InitCluster> {
  const [last, ...voters] = network.hosts;
  async function muteVotes(verb: "add" | "del"): Promise<void> {
    for (const end of ["sport", "dport"]) {
      await last!.root("ip", "rule", verb, "ipproto", "tcp", end, "3888", "blackhole");
    }
  }
  await muteVotes("add");
  const [cluster] = await Promise.all([
    InitCluster.start(network, {
      program: Deno.env.get("MASTERD_TEST_BINARY"),
      // The checks would find the closed port. SERVES speaks no TLS.
      initOptions: ["--no-workers", "--no-secure", "--skip-checks"],
      beforeStart: LONG_INIT_LIMIT,
    }),
    serving(voters, START).then(() => muteVotes("del")),
  ]);
  return cluster;
}

async function serving(hosts: readonly Host[], options?: UntilOptions): Promise<void> {
  await until(() => Promise.all(hosts.map((host) => run(host, SERVES))), Boolean, options);
}

/** Votes still arrive, but no follower can connect. */
async function muteLeaderPorts(hosts: readonly Host[], verb: "add" | "del"): Promise<void> {
  for (const host of hosts) {
    await host.root("ip", "rule", verb, ..."ipproto tcp sport 2888 blackhole".split(" "));
  }
}

async function nextAttempt(hosts: readonly Host[]): Promise<string> {
  return (await until(() => attempts(hosts), ({ length }) => length > 0))[0]!;
}

/** The unanswered connections of followers, each as its two addresses. */
async function attempts(hosts: readonly Host[]): Promise<string[]> {
  const lists = hosts.map((host) => run(host, "ss -Htn state syn-sent dport = :2888"));
  const lines = (await Promise.all(lists)).flatMap((list) => list.split("\n")).filter(Boolean);
  return lines.map((line) => line.replace(/[[\]]/g, "").trim().split(/\s+/).slice(-2).join(" "));
}
