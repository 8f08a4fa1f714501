import { createHash } from "node:crypto";
import { sudoRemedy } from "../base/text/sudo_remedy.ts";
import * as v from "valibot";
import { parseJson } from "../base/json_document.ts";
import { tryParse } from "../base/schema.ts";
import { findConfFile, workersFile } from "../config/syntax/conf_file.ts";
import type { Configuration } from "../config/configuration.ts";
import type { ReloadResult } from "../reload/reload_file.ts";
import { reloadDaemons, ReloadedDaemon } from "./daemons/reload.ts";
import {
  configuredMasters,
  configuredWorkers,
  distinctHosts,
  type Host,
  type MasterDaemon,
  type WorkerDaemon,
} from "./host.ts";
import { HostCalls, type HostTask } from "./host_calls.ts";
import { masterdCommand, type Operation } from "./installation.ts";
import { isInMaintenance } from "./maintenance.ts";
import { type HostFailure, runShell } from "./ssh.ts";
import { quoted } from "../base/text/shell_word.ts";
import { monitorCluster } from "./cluster_monitor.ts";

/** The output of `masterd reload --local --json`. */
export type HostReport = v.InferOutput<typeof HostReport>;
const HostReport = v.object({
  daemons: v.array(ReloadedDaemon),
  hasOtherUsers: v.boolean(),
  /** Of the configuration files. */
  checksum: v.string(),
});

export interface ReloadRow {
  host: string;
  role: ReloadedDaemon["role"];
  pid?: number;
  result: ReloadResult | { kind: "skipped"; problems: string[] };
}

type Daemon = MasterDaemon | WorkerDaemon;

export async function reloadThisHost(
  { confDir, env: { pidDir } }: Configuration,
  { homeDir, pid, signal }: { homeDir: string; pid?: number; signal: AbortSignal },
): Promise<HostReport> {
  const checksum = await checksumOf(confDir);
  return { ...await reloadDaemons({ homeDir, confDir, pidDir, pid }, signal), checksum };
}

/** Reloads the masters and workers of all hosts. Each daemon of the configuration gets a row. */
export async function reloadCluster(
  configuration: Configuration,
  operation: Operation,
): Promise<ReloadRow[]> {
  const all = [
    ...await configuredMasters(configuration),
    ...await configuredWorkers(configuration),
  ];
  const hosts = distinctHosts(all.map(({ host }) => host));
  const daemonsOn = ({ key }: Host) => all.filter(({ host }) => host.key === key);
  const checksum = await checksumOf(configuration.confDir);
  const reports = new Map<Host, HostReport>();
  const calls = new HostCalls(operation);
  const reloadHost: HostTask = async (host, output) => {
    const { report, failure } = await callHost(host, configuration, operation);
    if (report === undefined) return failure;
    reports.set(host, report);
    if (report.checksum === checksum) return;
    output.printError(
      "[WARN] Its configuration files differ from those of this host; masterd apply copies them.",
    );
  };
  await using cluster = await monitorCluster(configuration, operation);
  // Only the leader can try a new health check. Standbys with a wrong one could not take over.
  const leader =
    all[(await cluster.roles().catch(() => [])).findIndex((role) => role === "leader")];
  const { first = [], others = [] } = Object.groupBy(
    hosts,
    ({ key }) => key === leader?.host.key ? "first" : "others",
  );
  await calls.forEach(first, reloadHost);
  const isRejected = reports.values().some(({ daemons }) =>
    daemons.some(({ result }) => result.kind === "rejected")
  );
  if (!isRejected) await calls.forEach(others, reloadHost);
  const missingOn = (host: Host) => missing(daemonsOn(host), reports.get(host));
  const maintenance = hosts.some((host) => missingOn(host).length > 0)
    ? await cluster.maintenance().catch(() => [])
    : [];
  return hosts.flatMap((host) => {
    const report = reports.get(host);
    const resultFor = (role: Daemon["kind"]): ReloadRow["result"] => {
      if (isRejected && others.includes(host)) {
        return { kind: "skipped", problems: ["rejected on the leader's host"] };
      }
      return daemonsOn(host).some((one) => one.kind === role && isInMaintenance(one, maintenance))
        ? { kind: "skipped", problems: ["in maintenance"] }
        : { kind: "failed", problems: [whyMissing(report, calls.failureOf(host))] };
    };
    const absent = missingOn(host).map(({ kind: role }) => ({ role, result: resultFor(role) }));
    return [...report?.daemons ?? [], ...absent].map((row) => ({ host: host.name, ...row }));
  });
}

async function callHost(
  host: Host,
  configuration: Configuration,
  operation: Operation,
): Promise<{ report?: HostReport; failure?: HostFailure }> {
  const { installation, signal } = operation;
  const command = masterdCommand(["reload", "--local", "--json"], installation);
  const call = async (script: string) => {
    const { output, failure } = await runShell(host, script, operation);
    return {
      report: output.flatMap((line) => tryParse(HostReport, parseJson(line)) ?? []).at(-1),
      failure,
    };
  };
  const own = host.isLocal
    ? {
      report: await reloadThisHost(configuration, { ...installation, signal }),
    }
    : await call(command);
  if (!own.report?.hasOtherUsers || own.report.daemons.length > 0) return own;
  // System units can have their own user.
  const asRoot = await call(`sudo -n bash -c ${quoted(command)}`);
  return asRoot.report ? asRoot : { ...own, failure: asRoot.failure };
}

function whyMissing(report: HostReport | undefined, failure: HostFailure | undefined): string {
  if (!report?.hasOtherUsers) return failure?.reason ?? "not running";
  return `not found; if it runs as another user, log in as that user, ${
    sudoRemedy(failure?.reason)
  }`;
}

/** The daemons that exceed the number of those that were found. */
function missing(expected: readonly Daemon[], report: HostReport | undefined): Daemon[] {
  return [...Map.groupBy(expected, ({ kind }) => kind)].flatMap(([kind, daemons]) =>
    daemons.slice(report?.daemons.filter(({ role }) => role === kind).length)
  );
}

async function checksumOf(confDir: string): Promise<string> {
  const hash = createHash("sha256");
  for (const name of ["flink-conf.yaml", "config.yaml", "masters", await workersFile(confDir)]) {
    hash.update(`${(await findConfFile(confDir, name))?.text}\0`);
  }
  return hash.digest("hex");
}
