import { LocalCluster, type LocalClusterOptions } from "./local_cluster.ts";

/** The fields of the JSON that tests use. */
export interface StatusJson {
  isWell: boolean;
  leader: { host: string; port: number; epoch: string; isAnswering: boolean } | null;
  masters: {
    host: string;
    port: number | null;
    role: string;
    epoch: string | null;
    pid?: number;
    isListed: boolean;
    isRegistered: boolean;
    remark: string | null;
  }[];
  workers: { hosts: { host: string; expected: number; registered: number }[] } | null;
  problems: { kind: string; message: string }[];
}

/** A cluster that expects a worker, and notices within a second when it is gone. */
export function workerCluster(options: LocalClusterOptions = {}): Promise<LocalCluster> {
  const conf = `heartbeat.interval: 100 ms
heartbeat.timeout: 1 s
cluster.registration.error-delay: 50 ms
${options.conf ?? ""}`;
  return LocalCluster.create({ files: { "conf/workers": "localhost\n" }, ...options, conf });
}

/** Runs `masterd status`. */
export function runStatus({ home }: LocalCluster, ...args: string[]) {
  return home.start("status", ...args).output();
}

export async function statusJson(
  cluster: LocalCluster,
  ...args: string[]
): Promise<StatusJson & { code: number }> {
  const { code, out, errors } = await runStatus(cluster, "--json", ...args);
  if (out.length !== 1) throw new Error(`No JSON: ${[...out, ...errors].join("\n")}`);
  return { code, ...JSON.parse(out[0]!) };
}
