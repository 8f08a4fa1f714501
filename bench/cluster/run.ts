import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import type { Host, Outcome } from "../../tests/support/hosts/host.ts";
import { rights } from "../../tests/support/hosts/namespaces.ts";
import { Network } from "../../tests/support/hosts/network.ts";
import { formatTable } from "../table.ts";

const HOSTS = 200;
const MASTERS = 3;
/** This many hosts refuse SSH, and as many never answer. */
const FAILING = 5;
const LIMIT_S = 900;
const HOME = "/opt/masterd";
const BIN = new URL("../../bin", import.meta.url).pathname;

const FLINK_CONF = `high-availability: zookeeper
high-availability.zookeeper.quorum: host1:2181
high-availability.zookeeper.client.session-timeout: 40 s
high-availability.cluster-id: /bench
high-availability.storageDir: state/recovery
masterd.zookeeper.server: embedded
`;

/**
 * Prints time and memory of the cluster scripts on many hosts, some of which fail, and compares the start with a loop
 * like Flink's, which calls one host after another. The hosts are network namespaces with real daemons.
 */
export async function printClusterStarts(binary: string): Promise<void> {
  if (!rights) {
    return console.log("skipped: many hosts: this user cannot create network namespaces");
  }
  await using network = await Network.start({ hosts: HOSTS });
  const operator = network.host(1);
  const refusing = network.hosts.slice(50, 50 + FAILING);
  const silent = network.hosts.slice(100, 100 + FAILING);
  const lineOf = (host: Host) => refusing.includes(host) ? `${host.name} ssh-port=23` : host.name;
  await install(network, { binary, workers: network.hosts.map(lineOf) });
  await network.lose(operator, silent);
  assert.equal((await operator.run(`${HOME}/bin/start-zookeeper-quorum.sh`)).code, 0);

  const rows = [[`${HOSTS} hosts`, "time", "peak memory", "exit code", "failing hosts named"]];
  const failing = [...refusing, ...silent];
  for (const script of ["start-cluster.sh", "cluster-status.sh", "stop-cluster.sh"]) {
    const { code, errors, figures } = await measure(operator, `${HOME}/bin/${script}`);
    const complaints = errors.split("\n").filter((line) =>
      /^host\d+ +(?!ok)\S|^masterd: (?!note)/.test(line)
    );
    const named = new Set(complaints.join("\n").match(/\bhost\d+\b/g));
    const found = failing.filter(({ name }) => named.has(name)).length;
    rows.push([
      script,
      ...figures,
      `${code}`,
      `${found} of ${failing.length}, ${named.size - found} others`,
    ]);
  }
  const loop = `while read -r host port; do
    ssh -n -o BatchMode=yes -o ConnectTimeout=10 \${port:+-p 23} "$host" /bin/bash -l ${HOME}/bin/taskmanager.sh start
  done <${HOME}/conf/workers`;
  rows.push([
    "one ssh after another",
    ...(await measure(operator, `bash -c '${loop}'`)).figures,
    "",
    "",
  ]);
  console.log(formatTable(rows));
}

async function install(
  network: Network,
  { binary, workers }: { binary: string; workers: readonly string[] },
): Promise<void> {
  const conf = {
    "flink-conf.yaml": FLINK_CONF,
    "masters": network.hosts.slice(0, MASTERS).map(({ name }) => `${name}:8081`).join("\n"),
    "workers": workers.join("\n"),
    "zoo.cfg": "server.1=host1",
  };
  // All hosts link to one copy, which is on their file system.
  const copy = `${network.directory}/masterd`;
  await cp(binary, copy);
  for (const host of network.hosts) {
    const directory = host.path(HOME);
    await cp(BIN, `${directory}/bin`, { recursive: true });
    await Deno.link(copy, `${directory}/masterd`);
    await Deno.mkdir(`${directory}/conf`);
    for (const [name, text] of Object.entries(conf)) {
      await Deno.writeTextFile(`${directory}/conf/${name}`, `${text}\n`);
    }
  }
}

/** The figures are the time, and the resident memory of the largest process. */
async function measure(host: Host, command: string): Promise<Outcome & { figures: string[] }> {
  const outcome = await host.run(`/usr/bin/time -q -o /home/time -f '%e %M' ${command}`, {
    limitS: LIMIT_S,
  });
  const [seconds, kilobytes] = (await Deno.readTextFile(host.path("/home/time"))).split(" ");
  return { ...outcome, figures: [`${seconds} s`, `${Math.round(Number(kilobytes) / 1024)} MB`] };
}
