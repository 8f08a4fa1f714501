/**
 * Upgrades the previous release to the sources, unless UPGRADE_FROM and UPGRADE_TO name two tarballs. UPGRADE_TOKEN=none
 * omits masterd.token-file.
 */
import assert from "node:assert/strict";
import { VERSION } from "../../src/base/version.ts";
import type { NotifyEvent } from "../../src/master/notify/event.ts";
import { fullStep, shortOrFull } from "../support/full_run.ts";
import { previousRelease } from "../support/earlier_release.ts";
import { until } from "../support/until.ts";
import { Cluster } from "./cluster.ts";
import type { Host, Outcome } from "../support/hosts/host.ts";
import { install } from "../support/hosts/installation.ts";
import { rights, success, whyNot } from "../support/hosts/namespaces.ts";
import { Network } from "../support/hosts/network.ts";

const COUNTER = new URL("job_counter.pl", import.meta.url).pathname;
const [FROM, TO] = ["UPGRADE_FROM", "UPGRADE_TO"].map((name) => Deno.env.get(name));
const HAS_TOKEN = Deno.env.get("UPGRADE_TOKEN") !== "none";
const LIMIT = { limitS: 900 };

/** Writes the number and the time of each acknowledged job. */
const CLIENT = `while sleep ${FROM ? 0.005 : 0.3}; do
  for host in host1 host2; do
    read -r -t 60 job </dev/tcp/$host/7000 && echo "$job $EPOCHREALTIME"
  done
done >/home/jobs 2>/dev/null </dev/null &`;

async function run(cluster: Cluster, host: Host, command: string): Promise<string[]> {
  const { code, lines, errors } = await cluster.run(host, command, LIMIT);
  assert.equal(code, 0, `${command}: ${lines.join("\n")}\n${errors}`);
  return lines;
}

async function unpack(host: Host, directory: string, tarball: string | undefined): Promise<void> {
  if (tarball === undefined) return await install(host, directory, { conf: {} });
  await Deno.mkdir(host.path(directory));
  await success(["tar", "-xf", tarball, "--strip-components=1", "-C", host.path(directory)]);
}

async function startOldCluster(network: Network, tarball: string | undefined): Promise<Cluster> {
  const operator = network.host(1);
  const cluster = await Cluster.prepare(network, {
    masters: ["host1:8081", "host2:8081"],
    workers: ["host3"],
    servers: ["host1"],
    sessionTimeoutMs: 10_000,
    command: ["perl", COUNTER],
    conf: 'masterd.jobmanager.ready: "7000"\nmasterd.zookeeper.server: embedded\n' +
      "masterd.notify: tee -a /home/events\n" +
      (HAS_TOKEN ? "masterd.token-file: conf/token\n" : ""),
  });
  await unpack(operator, cluster.home, tarball);
  await run(cluster, operator, "mkdir -p conf; umask 077; echo 0123456789abcdef >conf/token");
  for (const [name, text] of Object.entries(cluster.conf)) {
    await Deno.writeTextFile(operator.path(`${cluster.home}/conf/${name}`), text);
  }
  await run(cluster, operator, "bin/deploy-cluster.sh");
  await run(
    cluster,
    network.host(2),
    "echo '# edited' >>conf/masters; umask 077; echo 1 >conf/own",
  );
  await run(cluster, operator, "bin/start-zookeeper-quorum.sh && bin/start-cluster.sh --wait=120");
  return cluster;
}

/** Packs the new version after a shell command has changed it, and upgrades to it. */
async function upgrade(cluster: Cluster, change: string): Promise<Outcome> {
  const operator = cluster.network.host(1);
  await run(
    cluster,
    operator,
    `set -e; cd; rm -rf packed; cp -a new packed; cd packed; ${change}
echo ${VERSION} >VERSION; find masterd bin -type f | xargs sha256sum >SHA256SUMS; tar -cf ../new.tar .`,
  );
  return await cluster.run(
    operator,
    "MASTERD_RESTART_TIMEOUT=120 ~/new/masterd upgrade ~/new.tar",
    LIMIT,
  );
}

/** Names, modes, times and contents of files on each host. */
function filesIn(cluster: Cluster, paths: string): Promise<string[][]> {
  const list = `find -L ${paths} -type f -printf '%p %m %T@\\n' -exec sha256sum {} + | sort`;
  return Promise.all(cluster.network.hosts.map((host) => run(cluster, host, list)));
}

/** Checks that no job is lost during `act`, and that the cluster accepts jobs and is healthy afterwards. */
async function underLoad(cluster: Cluster, act: () => Promise<Outcome>): Promise<Outcome> {
  const read = async () =>
    (await Deno.readTextFile(cluster.network.host(3).path("/home/jobs"))).split("\n").slice(0, -1)
      .map((line) => line.split(" ").map(Number) as [job: number, seconds: number]);
  const before = await until(read, (jobs) => jobs.length > 0);
  const outcome = await act();
  if (FROM) console.log([...outcome.lines, outcome.errors].join("\n"));
  const { length } = await read();
  const jobs = (await until(read, (jobs) => jobs.length > length)).slice(before.length - 1);
  assert.deepEqual(jobs.slice(1).filter(([job], index) => job <= jobs[index]![0]), []);
  const gapMs = 1000 *
    Math.max(...jobs.slice(1).map(([, seconds], index) => seconds - jobs[index]![1]));
  if (FROM) console.log(`${jobs.length} jobs, none lost; longest gap: ${gapMs.toFixed()} ms`);
  await run(cluster, cluster.network.host(1), "./masterd status --wait 120");
  return outcome;
}

function steps({ lines }: Outcome): string[] {
  return lines.flatMap((line) => line.match(/^Restarting (master|worker)|^Handing/)?.[0] ?? []);
}

/** Moves the leader, waits for the worker to follow, and changes the state. */
function switchOverWith(directory: string): string {
  const steps = [
    "status --wait 120",
    "switchover",
    "status --wait 120",
    "events",
    "pause",
    "resume",
    ...HAS_TOKEN ? ["state put mixed conf/masters"] : [],
  ];
  return steps.map((step) => `${directory}/masterd ${step}`).join(" && ");
}

/** An old and a new master each lead an old and a new worker, operated with both versions of the CLI. */
async function mixVersions(cluster: Cluster): Promise<void> {
  const [operator, second] = [cluster.network.host(1), cluster.network.host(2)];
  await unpack(second, "/home/new", TO);
  await run(
    cluster,
    second,
    `bin/jobmanager.sh stop
for daemon in jobmanager taskmanager; do
  ~/new/masterd $daemon >~/$daemon.log 2>&1 </dev/null & echo $! >>~/pids
done`,
  );
  for (const directory of shortOrFull([".", "~/new"], [".", ".", "~/new", "~/new"])) {
    await run(cluster, operator, switchOverWith(directory));
    const [leader] = await run(cluster, operator, "./masterd leader");
    await until(
      () => run(cluster, second, "grep 'registered with leader' ~/taskmanager.log | tail -1"),
      ([line]) => line?.includes(/host\d/.exec(leader!)![0]) ?? false,
      { intervalMs: 500 },
    );
  }
  await run(
    cluster,
    second,
    "kill $(<~/pids); for pid in $(<~/pids); do tail -f --pid $pid /dev/null; done",
  );
  await run(cluster, operator, "bin/start-cluster.sh --wait=120");
}

/** Makes each master stay away for longer than notifications wait. */
const SLOW_START = "sed -i '1a [[ $1 != start ]] || sleep 8' bin/jobmanager.sh";

/** The notifications of all hosts since this time. */
async function eventsSince(cluster: Cluster, since: Date): Promise<NotifyEvent[]> {
  const lines = await Promise.all(
    cluster.network.hosts.map((host) => run(cluster, host, "touch /home/events; cat /home/events")),
  );
  return lines.flat().map((line): NotifyEvent => JSON.parse(line)).filter(({ at }) =>
    new Date(at) >= since
  );
}

const RESTART = ["Restarting master", "Handing", "Restarting master", "Restarting worker"];

Deno.test({
  name: `masterd upgrade replaces the version of a busy cluster, or restores the old one${whyNot}`,
  ignore: !rights,
  async fn(test) {
    await using network = await Network.start({ hosts: 3 });
    const cluster = await startOldCluster(network, FROM ?? await previousRelease());
    await unpack(network.host(1), "/home/new", TO);
    await run(cluster, network.host(3), `touch /home/jobs; ${CLIENT}`);
    const conf = await filesIn(cluster, "conf");
    const old = await filesIn(cluster, "masterd bin conf");

    await test.step("changes nothing if the new binary rejects the configuration of one host", async () => {
      const binary =
        `#!/bin/bash\n[[ $1$HOSTNAME != check-confighost2 ]] || { echo bad key >&2; exit 78; }`;
      const { code, errors } = await upgrade(cluster, `echo '${binary}' >masterd`);
      assert.equal(code, 78, errors);
      assert.match(errors, /^host2 +exit code 78: bad key$.*^Nothing was changed\.$/ms);
      assert.deepEqual(await filesIn(cluster, "masterd bin conf"), old);
    });

    await fullStep(
      test,
      "refuses a version that ignores a key, and shows its warnings",
      async () => {
        const binary = `#!/bin/bash\n[[ $1 != check-config ]] || echo a warning >&2`;
        const { code, errors } = await upgrade(cluster, `echo '${binary}' >masterd`);
        assert.equal(code, 78, errors);
        assert.match(errors, /^host2: a warning$/m);
        assert.match(
          errors,
          /ignores settings that are in use: .*masterd\.jobmanager\.ready.*--force/,
        );
        assert.deepEqual(await filesIn(cluster, "masterd bin conf"), old);
      },
    );

    await fullStep(test, "refuses a version that is too old, whatever the options", async () => {
      const operator = network.host(1);
      await run(cluster, operator, "cd; echo 0.8.0 >packed/VERSION; tar -cf old.tar -C packed .");
      const command = "~/new/masterd upgrade --force --no-restart ~/old.tar";
      const { code, errors } = await cluster.run(operator, command, LIMIT);
      assert.equal(code, 1, errors);
      assert.match(errors, /Cannot install masterd 0\.8\.0.*^Nothing was changed\.$/ms);
      assert.deepEqual(await filesIn(cluster, "masterd bin conf"), old);
    });

    await test.step("restores files and daemons if the last daemon does not start", async () => {
      const outcome = await underLoad(
        cluster,
        () => upgrade(cluster, "sed -i '1a [[ $1 != start ]] || exit 3' bin/taskmanager.sh"),
      );
      assert.equal(outcome.code, 3, outcome.errors);
      assert.match(outcome.errors, /^Rolled back: /m);
      assert.deepEqual(steps(outcome), [...RESTART, ...RESTART]);
      assert.deepEqual(await filesIn(cluster, "masterd bin conf"), old);
      await run(cluster, network.host(2), "[[ ! -L previous && $(ls versions | wc -l) == 1 ]]");
    });

    await test.step("works with each mix of versions", () => mixVersions(cluster));

    const since = new Date();
    await test.step("upgrades all hosts, and keeps the configuration of each", async () => {
      const outcome = await underLoad(
        cluster,
        () => upgrade(cluster, `touch bin/new README.md; ${SLOW_START}`),
      );
      assert.equal(outcome.code, 0, outcome.errors);
      assert.deepEqual(steps(outcome), RESTART);
      assert.deepEqual(await filesIn(cluster, "conf"), conf);
      for (const host of network.hosts) await run(cluster, host, "ls bin/new previous/masterd");
      await run(cluster, network.host(1), "ls README.md");
      if (FROM) await run(cluster, network.host(1), switchOverWith("."));
    });

    await test.step("neither that nor a rolling restart sends a warning", async (test) => {
      await fullStep(
        test,
        "a rolling restart",
        () =>
          run(cluster, network.host(1), "MASTERD_RESTART_TIMEOUT=120 ./masterd rolling-restart"),
      );
      const events = await eventsSince(cluster, since);
      assert.ok(events.some(({ event }) => event === "leader"));
      assert.deepEqual(
        events.filter(({ severity }) => severity !== "info" && severity !== "ok"),
        [],
      );
    });
  },
});
