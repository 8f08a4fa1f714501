/** Clusters from nothing but the binary. tests/systemd/single_binary.sh adds systemd and /usr/local/bin. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { cp } from "node:fs/promises";
import { fullTest } from "../support/full_run.ts";
import type { Host } from "../support/hosts/host.ts";
import { rights, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

/** tools/test/needs.sh builds it. */
const BINARY = Deno.env.get("MASTERD_TEST_BINARY") ?? `${import.meta.dirname}/../../dist/masterd`;

async function succeed(host: Host, script: string): Promise<string[]> {
  const outcome = await host.run(`set -e; mkdir -p ~/m; cd ~/m; ${script}`, { limitS: 180 });
  assert.equal(outcome.code, 0, JSON.stringify(outcome));
  return outcome.lines;
}

function test(
  name: string,
  { hosts, define = Deno.test }: { hosts: number; define?: typeof Deno.test },
  fn: (network: Network) => Promise<void>,
): void {
  define(name + whyNot, { ignore: !rights }, async () => {
    assert.ok(existsSync(BINARY), `${BINARY} is missing: run make build`);
    await using network = await Network.start({ hosts });
    await cp(BINARY, network.host(1).path("/opt/download"));
    await succeed(network.host(1), "cp /opt/download masterd");
    await fn(network);
  });
}

test(
  "Flink's example of two masters runs from the binary and its three files",
  { hosts: 1, define: fullTest },
  async (network) => {
    const run = async (script: string) =>
      (await succeed(network.host(1), script)).map((line) => line.replace(/pid: \d+/, "pid: N"));
    await run(`mkdir conf
    echo "high-availability: zookeeper
high-availability.zookeeper.quorum: localhost:2181
high-availability.zookeeper.path.root: /flink
high-availability.cluster-id: /cluster_one # one for each cluster
high-availability.storageDir: file://$PWD/recovery" >conf/flink-conf.yaml
    printf 'localhost:%s\\n' 8081 8082 >conf/masters
    echo server.0=localhost:2888:3888 >conf/zoo.cfg
    ./masterd start-zookeeper-quorum; ./masterd stop-zookeeper-quorum`);
    assert.deepEqual(await run("bin/start-zookeeper-quorum.sh"), [
      "Starting zookeeper daemon on host localhost.",
    ]);
    assert.deepEqual(await run("bin/start-cluster.sh"), [
      "Starting HA cluster with 2 masters and 1 peers in ZooKeeper quorum.",
      "Starting standalonesession daemon on host localhost.",
      "Starting standalonesession daemon on host localhost.",
      "Starting taskexecutor daemon on host localhost.",
    ]);
    await run("./masterd status --wait=120");
    assert.deepEqual(await run("bin/stop-cluster.sh"), [
      "Stopping taskexecutor daemon (pid: N) on host localhost.",
      "Stopping standalonesession daemon (pid: N) on host localhost.",
      "Stopping standalonesession daemon (pid: N) on host localhost.",
    ]);
    assert.deepEqual(await run("bin/stop-zookeeper-quorum.sh"), [
      "Stopping zookeeper daemon (pid: N) on host localhost.",
    ]);
    assert.deepEqual(await run("ls -A conf"), ["flink-conf.yaml", "masters", "zoo.cfg"]);
  },
);

test(
  "one binary starts two hosts, and an upgrade to a binary keeps the operator's files",
  { hosts: 2 },
  async (network) => {
    const run = (script: string) => succeed(network.host(1), script);
    await run(
      `./masterd init host1 host2 --no-secure --no-workers --failover-time 20s --command 'sleep 600' \
    -D masterd.zookeeper.server=embedded; ./masterd start-cluster --wait=120`,
    );
    const lines = await run(
      `echo '# mine' | tee bin/own bin/lib/own VERSION docs/upgrade.md >>bin/zookeeper.sh
    LC_ALL=C sed 's/# Copies masterd/# COPIES masterd/; s/# Installs, changes/# INSTALLS, changes/' masterd >../new
    ./masterd upgrade --no-restart ../new`,
    );
    assert.match(lines.join("\n"), /The upgrade replaces your bin\/zookeeper\.sh/);
    await run("grep mine bin/own; grep mine replaced/bin/zookeeper.sh; cmp masterd ../new");
    await run("grep mine bin/lib/own; grep mine replaced/VERSION");
    await run("grep -x '# mine' docs/upgrade.md; grep INSTALLS examples/ansible/masterd.yml");
    await run("ls LICENSE third_party/NOTICES docs/openapi.yaml");
    await succeed(network.host(2), "grep COPIES bin/deploy-cluster.sh; ./masterd leader");
  },
);

test(
  "init leaves the data of an open cluster alone, also on another host",
  { hosts: 2 },
  async (network) => {
    const [first, second] = [network.host(1), network.host(2)];
    const init = "./masterd init host2 host1 --no-workers --command 'sleep 600'";
    const refusal = async (options: string) =>
      (await succeed(first, `if ${init} ${options} 2>&1; then false; fi`)).join("\n");
    await second.run(`mkdir -p ~/m/state/zookeeper-0/version-2`);
    assert.match(await refusal(""), /zookeeper-0 on host2\. .*--no-secure, and run masterd secure/);
    await succeed(first, `${init} --no-secure; ${init}`);
    assert.match(await refusal("--secure"), /is open and has data .* on host2\. .*masterd secure/);
    await succeed(first, "test ! -e conf/zookeeper.pem");
    await second.run(`mv ~/m/state/zookeeper-0/{version-2,lost+found}`);
    await succeed(first, `rm -r conf; ${init}; test -e conf/zookeeper.pem`);
  },
);

test(
  "a closed cluster works with a host name that Java rejects in a handshake",
  { hosts: 1, define: fullTest },
  async (network) => {
    const host = network.host(1);
    await Deno.writeTextFile(host.path("/etc/hosts"), `${host.addresses[0]} db_1\n`, {
      append: true,
    });
    await succeed(
      host,
      `./masterd init db_1:8081 --no-workers --failover-time 30s --command 'sleep 600'
    MASTERD_START_TIMEOUT=120 ./masterd start-cluster --wait=120`,
    );
    assert.match((await succeed(host, "./masterd leader")).join(), /db_1/);
    const ask = "exec 3<>/dev/tcp/db_1/2181 && printf srvr >&3 && { timeout 20 cat <&3 || true; }";
    assert.doesNotMatch(
      (await succeed(host, ask)).join(),
      /Mode/,
      "a client without the key is served",
    );
  },
);

test(
  "a leader answers while the background threads of its runtime get no time",
  { hosts: 1 },
  async (network) => {
    const host = network.host(1);
    await cp(
      `${import.meta.dirname}/../support/hold_threads.pl`,
      host.path("/opt/hold_threads.pl"),
    );
    await succeed(
      host,
      `./masterd init host1 --no-secure --no-workers --failover-time 30s --command 'sleep 600' \
    -D masterd.zookeeper.server=embedded -D high-availability.storageDir=$PWD/state
    ./masterd start-cluster --wait=120`,
    );
    // Large uploads cause full garbage collections.
    await succeed(
      host,
      `head -c 64M /dev/zero >large
    perl /opt/hold_threads.pl "$(pgrep -f '[m]asterd jobmanager')" \
      sh -ec 'for n in 1 2 3 4; do timeout 40 ./masterd state put entry large; done; ./masterd status'`,
    );
  },
);
