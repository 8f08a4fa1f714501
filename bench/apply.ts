/** Compares `masterd apply` with the commands that it replaces. The hosts are network namespaces with real daemons. */
import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { rights } from "../tests/support/hosts/namespaces.ts";
import { Network } from "../tests/support/hosts/network.ts";
import { median } from "./statistics.ts";
import { formatTable } from "./table.ts";

const HOME = "/opt/masterd";
const MASTERS = 3;
const LIMIT_S = 1800;
const CHECK_AND_DEPLOY = "./masterd check-config && ./masterd deploy-cluster";
/** Masters and workers use both keys, so that each way has the same daemons to reload or restart. */
const CHANGES = [
  { name: "reload", key: "cluster.services.shutdown-timeout", last: "reload" },
  { name: "restart", key: "heartbeat.timeout", last: "rolling-restart" },
];

/** The arguments are the number of rounds, and then the numbers of hosts. */
export async function printApply(binary: string, args: readonly string[]): Promise<void> {
  if (!rights) return console.log("skipped: apply: this user cannot create network namespaces");
  const [rounds = 3, ...counts] = args.map(Number);
  for (const hosts of counts.length > 0 ? counts : [3, 30]) {
    console.log(formatTable([
      [`${hosts} hosts, median of ${rounds}`, "apply", "separate commands", "all rounds"],
      ...await compare(binary, { hosts, rounds }),
    ]));
  }
}

/** Three hosts have a master and a ZooKeeper server, and all have a worker. */
async function compare(
  binary: string,
  { hosts, rounds }: { hosts: number; rounds: number },
): Promise<string[][]> {
  await using network = await Network.start({ hosts });
  const operator = network.host(1);
  const run = async (command: string): Promise<number> => {
    const startedAt = performance.now();
    const outcome = await operator.run(`cd ${HOME} && ${command}`, { limitS: LIMIT_S });
    assert.equal(outcome.code, 0, [command, ...outcome.lines, outcome.errors].join("\n"));
    return (performance.now() - startedAt) / 1000;
  };
  const names = network.hosts.map(({ name }) => name);
  await cp(binary, operator.path(`${HOME}/masterd`));
  await run(
    `./masterd init ${names.slice(0, MASTERS).join(" ")} --skip-checks --failover-time 30s ` +
      `--command 'sleep 100000' && printf '%s\\n' ${names.join(" ")} >conf/workers`,
  );
  await run("./masterd start-cluster --wait=600");
  let seconds = 100;
  const rows: string[][] = [];
  for (const { name, key, last } of CHANGES) {
    const ways = ["./masterd apply", `${CHECK_AND_DEPLOY} && ./masterd ${last}`]
      .map((command) => ({ command, times: [] as number[] }));
    for (let round = 0; round < rounds; round++) {
      for (const { command, times } of round % 2 === 0 ? ways : ways.toReversed()) {
        const file = "conf/flink-conf.yaml";
        await run(`sed -i '/^${key}:/d' ${file} && echo '${key}: ${seconds++} s' >>${file}`);
        times.push(await run(command));
      }
    }
    rows.push([
      name,
      ...ways.map(({ times }) => `${median(times).toFixed(1)} s`),
      ways.map(({ times }) => times.map((time) => time.toFixed(1)).join(" ")).join(" / "),
    ]);
  }
  return rows;
}
