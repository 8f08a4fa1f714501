/** An operator edits a key of each class, and does what the deployment advises. */
import type { Need } from "../../../src/config/change_needs.ts";
import { newKey } from "../../../src/hosts/secure/new_key.ts";
import type { Cluster } from "./cluster.ts";
import { has, hasQuorum, isMasterUp, type Situation } from "./situation.ts";

const MAIN = "conf/flink-conf.yaml";
const RPC_TLS = [
  "security.ssl.internal.enabled: true",
  "security.ssl.verify-hostname: false",
  "masterd.internal.tls.authentication-enabled: false",
  ...["cert", "key", "ca"].map((name) => `masterd.internal.tls.${name}-file: conf/rpc.pem`),
];

/** The file, and the lines that an edit adds, or removes if they are there. */
const EDITS: Readonly<Record<Need, readonly [file: string, ...lines: string[]]>> = {
  reload: [MAIN, "masterd.notify-timeout: 11 s"],
  restart: [MAIN, "env.log.max: 11"],
  servers: ["conf/zoo.cfg", "autopurge.snapRetainCount=4"],
  stop: [MAIN, ...RPC_TLS],
  move: [MAIN, "high-availability.zookeeper.path.root: /moved"],
};

/** Beside other conditions, only the changes that must be refused are tried. */
export function canEditSetting(
  now: Situation,
  { need, host }: { need: Need; host: number },
): boolean {
  if (!isMasterUp(now, host)) return false;
  return now.conditions.length === 0 ||
    (need === "stop" || need === "move") && hasQuorum(now) &&
      !has(now, ["downgrade", "remove_host", "late_mount", "stall_disk", "stall_binary"]);
}

/** Returns whether the operator got as far as this class allows. A move is always undone: the observers would not follow. */
export async function editSetting(cluster: Cluster, need: Need, host: number): Promise<boolean> {
  const isCalm = cluster.conditions.length === 0;
  if (isCalm) {
    await cluster.awaitHealth();
    // This host may have missed a deployment.
    if (!await cluster.run("./masterd deploy-cluster", { host })) return false;
  }
  await toggle(cluster, need, host);
  if (need === "stop" || need === "move") {
    const steps = await expectRefusals(cluster, host);
    if (need === "stop" && isCalm) await stopAndStart(cluster, steps, host);
    else await toggle(cluster, need, host);
    return isCalm;
  }
  await cluster.insist("./masterd deploy-cluster", { host });
  const [, advised] = /^The change of .*: (masterd .*)$/m.exec(lastOutput(cluster)) ?? [];
  if (advised === undefined) throw new Error(`No advice:\n${lastOutput(cluster)}`);
  await cluster.run(`./${advised}`, {
    host,
    effect: { isRestarted: need === "restart" && cluster.setup.hasCommand },
  });
  await expectApplied(cluster);
  return true;
}

async function toggle(cluster: Cluster, need: Need, host: number): Promise<void> {
  const [file, ...lines] = EDITS[need];
  const key = `${cluster.machines.directory}/observed/rpc.pem`;
  if (need === "stop") {
    await Deno.stat(key).catch(async () => await Deno.writeTextFile(key, await newKey()));
    await cluster.insist("test -e conf/rpc.pem || install -m 644 /observed/rpc.pem conf", { host });
  }
  const isThere = cluster.machines.read(host, `disk/${file}`)?.includes(lines[0]!);
  const list = `printf '%s\\n' ${lines.map((line) => `'${line}'`).join(" ")}`;
  await cluster.insist(
    isThere
      ? `kept=$(grep -vxF -f <(${list}) ${file}) && echo "$kept" >${file}`
      : `${list} >>${file}`,
    { host },
  );
}

/** Returns the command that the deployment has advised for a stop. */
async function expectRefusals(cluster: Cluster, host: number): Promise<string[]> {
  const options = { host, inspect: () => ["it has accepted a change that needs a stop"] };
  await cluster.run("./masterd rolling-restart", options);
  await cluster.run("./masterd deploy-cluster --partial", options);
  return lastOutput(cluster).match(/masterd apply --stop/) ?? [];
}

async function stopAndStart(
  cluster: Cluster,
  steps: readonly string[],
  host: number,
): Promise<void> {
  const { record, setup } = cluster;
  if (steps.length === 0) throw new Error(`No steps:\n${lastOutput(cluster)}`);
  const conditions = setup.masters.map((host) => ({ name: "restart_daemon" as const, host }));
  record.add("conditions", { conditions });
  for (const step of steps) await cluster.insist(`./${step}`, { host });
  record.add("conditions", { conditions: [] });
  await expectApplied(cluster);
}

async function expectApplied(cluster: Cluster): Promise<void> {
  await cluster.awaitHealth();
  await cluster.expect(
    "the end of configuration-not-applied",
    cluster.limits.noticeMs,
    async () => !await cluster.run("./masterd status --json | grep -o configuration-not-applied"),
  );
}

function lastOutput({ record }: Cluster): string {
  return record.last("operation")!.output;
}
