import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";
import { until } from "../support/until.ts";
import { InitCluster } from "./hosts/cluster.ts";
import { run } from "./systems.ts";

/** Less than the 20 s of `initLimit`, for which ZooKeeper tries to connect by default. */
const ATTEMPT_LIMIT_MS = 15_000;
const IS_READY = "curl --noproxy '*' -fsm 2 localhost:8081/ready";

// A late vote can also make a server follow a leader that is already lost, but not on demand.
Deno.test(
  `the command returns soon if ZooKeeper elects a leader whose host is then lost${whyNot}`,
  { ignore: !rights },
  async () => {
    await using network = await Network.start({ hosts: 3 });
    const cluster = await InitCluster.start(network, {
      program: Deno.env.get("MASTERD_TEST_BINARY"),
      initOptions: ["--no-workers"],
    });
    const { hosts } = cluster;
    await cluster.whole();
    for (const host of hosts) await muteLeaderPort(host, "add");
    const [attempt] = await until(() => attempts(hosts), ({ length }) => length > 0);
    const elected = hosts.find(({ addresses }) => attempt!.endsWith(`${addresses[0]}:2888`))!;
    await elected.isolate();
    const others = hosts.filter((host) => host !== elected);
    for (const host of others) await muteLeaderPort(host, "del");

    await until(() => attempts(hosts), (current) => !current.includes(attempt!), {
      limitMs: ATTEMPT_LIMIT_MS,
    });
    await until(() => Promise.all(others.map((host) => run(host, IS_READY))), Boolean);
    await cluster.leader(elected);
  },
);

/** Votes still arrive, but no follower can connect. */
function muteLeaderPort(host: Host, verb: "add" | "del"): Promise<void> {
  return host.root("ip", "rule", verb, ..."ipproto tcp sport 2888 blackhole".split(" "));
}

/** The unanswered connections of followers, each as its two addresses. */
async function attempts(hosts: readonly Host[]): Promise<string[]> {
  const lists = hosts.map((host) => run(host, "ss -Htn state syn-sent dport = :2888"));
  const lines = (await Promise.all(lists)).flatMap((list) => list.split("\n")).filter(Boolean);
  return lines.map((line) => line.replaceAll("]", "").trim().split(/\s+/).slice(-2).join(" "));
}
