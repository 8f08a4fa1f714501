import assert from "node:assert/strict";
import { cp, rm } from "node:fs/promises";
import { fullStep } from "../support/full_run.ts";
import { until } from "../support/until.ts";
import type { Host } from "../support/hosts/host.ts";
import { writeDebianHosts } from "./host_problems.ts";
import { install } from "../support/hosts/installation.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

const EXAMPLE = new URL("../../conf", import.meta.url).pathname;
const STAGE = "/home/masterd";

async function leaderAmong(hosts: readonly Host[]): Promise<Host> {
  const runsCommand = (host: Host) => [...host.processes().values()].includes("sleep 600");
  return (await until(() => hosts.filter(runsCommand), (found) => found.length === 1))[0]!;
}

/** Leaves the hosts as they were. */
async function refusesUnfitHosts(network: Network): Promise<void> {
  const [blocked, old] = [network.host(2), network.host(3)];
  const rule = (verb: string) =>
    blocked.root("ip", "rule", verb, ..."ipproto tcp dport 3888-3889 prohibit".split(" "));
  await rule("add");
  await old.run(
    "mkdir -p zk/lib && touch zk/zookeeper-3.4.14.jar && echo 'export ZOOKEEPER_HOME=~/zk' >>.bash_profile",
  );
  const { code, errors } = await network.host(1).run(
    "cd /opt/masterd && ./masterd init host1 host2 host3 --command 'sleep 600' -D masterd.jobmanager.address=3889",
    { limitS: 240 },
  );
  assert.equal(code, 1, errors);
  assert.match(errors, /^host1: error: host2 cannot connect to TCP port 3888;/m);
  assert.match(errors, /^host1.*: warning: host2 cannot connect to TCP port 3889 of your program/m);
  assert.match(errors, /^host3: error: .* older than 3\.5; unset ZOOKEEPER_HOME/m);
  await rule("delete");
  await old.run("sed -i '$d' .bash_profile && find .bash_profile -empty -delete");
}

Deno.test({
  name: `four commands lead from a tarball to a failover on three hosts${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using network = await Network.start({ hosts: 3 });
    await Promise.all(network.hosts.map(writeDebianHosts));
    const operator = network.host(1);
    const succeed = async (command: string, host = operator) => {
      const outcome = await host.run(command, { limitS: 240 });
      assert.equal(outcome.code, 0, `${command}\n${outcome.lines.join("\n")}\n${outcome.errors}`);
      return outcome;
    };
    await install(operator, STAGE, { conf: {} });
    await rm(operator.path(`${STAGE}/conf`), { recursive: true });
    await cp(EXAMPLE, operator.path(`${STAGE}/conf.example`), { recursive: true });
    await succeed("tar -czf masterd.tar.gz masterd");
    const inHome = (command: string, host = operator) =>
      succeed(`cd /opt/masterd && ${command}`, host);

    await succeed("tar -xzf masterd.tar.gz -C /opt");
    await fullStep(test, "init refuses unfit hosts", () => refusesUnfitHosts(network));
    for (const host of network.hosts) await succeed("mkdir data && : >data/db", host);
    await succeed("echo production >data/db", network.host(3));
    const init = "./masterd init host1 host2 host3 --command 'sleep 600'";
    await fullStep(test, "init refuses files that differ", async () => {
      const refusal = await operator.run(
        `cd /opt/masterd && ${init} -D masterd.jobmanager.files=$HOME/data/`,
        { limitS: 240 },
      );
      assert.equal(refusal.code, 1, refusal.errors);
      assert.match(refusal.errors, /^ {2}host2: 1 file \(0 B\).*\n {2}host3: 1 file \(11 B\)/m);
    });
    const { lines, errors } = await inHome(`${init} --files ~/data/ --files-from host3`);
    assert.match(errors, /\bhost2[\w, ]*: note: its own name resolves to 127\.0\.1\.1/m);
    assert.match(lines.at(-1)!, /^Next: \.\/masterd (start-cluster --wait|install-units)$/);
    await inHome("bin/start-cluster.sh --wait=120");
    // A server that announces 127.0.1.1 cannot join after those with higher IDs.
    await inHome("bin/zookeeper.sh stop && bin/zookeeper.sh start 1");
    await until(
      () => operator.run("cd /opt/masterd && ./masterd quorum-status"),
      ({ lines }) => lines.filter((line) => / (leader|follower) /.test(line)).length === 3,
      { intervalMs: 1000 },
    );
    await inHome("bin/cluster-status.sh --wait 120");
    await inHome("echo 'ann read 0123456789abcdef' >>conf/tokens && bin/deploy-cluster.sh");
    await inHome(
      "until grep -q 'tokens reloaded.*,ann' log/*; do sleep 0.5; done",
      network.host(2),
    );
    const first = await leaderAmong(network.hosts);
    assert.deepEqual((await succeed("cat data/db", first)).lines, ["production"]);
    await inHome("echo 42 | ./masterd state put answer -", first);
    await first.kill();

    const second = await leaderAmong(network.hosts.filter((host) => host !== first));
    assert.deepEqual((await inHome("./masterd state get answer", second)).lines, ["42"]);
    assert.deepEqual((await succeed("cat data/db", second)).lines, ["production"]);
  },
});
