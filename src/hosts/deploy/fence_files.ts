/**
 * Keeps deployments from leaving a host that nobody can fence. A master keeps its fence agent until it restarts, but
 * reads the files for each attempt. So the running masters say what is needed, and not the configuration.
 * @module
 */
import { existsSync } from "node:fs";
import { basename, join, relative, resolve } from "node:path";
import { describeError } from "../../base/log/logger.ts";
import { listed } from "../../base/text/phrases.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { isTooOld, OLDEST_PEER } from "../../base/version.ts";
import type { Configuration } from "../../config/configuration.ts";
import { KEYS } from "../../config/keys.ts";
import { ClusterCollector } from "../../diagnosis/collect/cluster_collector.ts";
import { answering, type ClusterSnapshot } from "../../diagnosis/snapshot.ts";
import { isSameName } from "../../diagnosis/text.ts";
import { claimedHost } from "../../election/claims.ts";
import { findMaintenance } from "../../election/maintenance.ts";
import {
  deviceFileOf,
  FENCE_DIRECTORY,
  readDeviceFile,
} from "../../supervisor/fencing/device_file.ts";
import { OperationError } from "../errors.ts";
import { listedMasters } from "../host.ts";
import type { Operation } from "../installation.ts";
import { printableLine } from "../ssh.ts";
import type { Change, Deployment } from "./deployment.ts";
import { configurationOf } from "./key_change.ts";
import type { ShellSession } from "./shell_session.ts";
import { ifPresent } from "./survey.ts";

type Check = Operation & { isForced?: boolean };

/** What a switch takes from a host with fence files. */
export interface Loss {
  /** Relative to the installation. */
  readonly dropped: readonly string[];
  /** The text of the files that conf/fence has afterwards, by name. */
  readonly remaining: ReadonlyMap<string, string>;
}

const DIRECTORY = `conf/${FENCE_DIRECTORY}`;
const LIMIT_MS = 5000;
/** Options such as identity_file and password_script. */
const FILE_OPTION = /^\s*[\w-]+[_-](?:file|script|path)\s*=(.*)$/gim;

/** Throws if a master has no file. An invalid one is a warning, because it must not block the repair of a service. */
export async function requireDeviceFiles(
  configuration: Configuration,
  operation: Check,
): Promise<void> {
  const { fencing, confDir } = configuration;
  if (fencing === undefined) return;
  const hosts = [...new Set((await listedMasters(configuration)).map(({ host }) => host.name))];
  const missing: string[] = [];
  for (const host of hosts) {
    if (!existsSync(await deviceFileOf(host, confDir))) missing.push(host);
    else {
      await readDeviceFile(host, { confDir, hosts }).catch((error) =>
        operation.output.printError(`[WARN] ${printableLine(describeError(error))}`)
      );
    }
  }
  if (missing.length === 0) return;
  const files = listed(missing.map((host) => join(confDir, FENCE_DIRECTORY, host)));
  refuse(
    `No master could fence ${listed(missing)} without ${files}.`,
    "Write the options of each device into its file.",
    operation,
  );
}

/** Throws if the lease is to have no reserve for the watchdog, and a running master would not fence. */
export async function requireFencingMasters(
  configuration: Configuration,
  { isForced, output, signal }: Check,
): Promise<void> {
  if (!configuration.watchdog?.isResetLate) return;
  const names = findUnprepared(await askCluster(configuration, signal));
  if (names.length === 0) return;
  const fact = `${KEYS.watchdogReserve.name}: none needs ${KEYS.fenceAgent.name} and masterd ` +
    `${OLDEST_PEER} on all running masters, which ${listed(names)} did not confirm.`;
  if (isForced) return output.printError(`[WARN] ${printableLine(fact)}`);
  throw new OperationError(printableLine(
    `${fact} No configuration was changed. Stop those masters; or first upgrade them, and run masterd apply with the agent ` +
      "but without that key. With masterd deploy-cluster --force, two copies can run.",
  ));
}

/** The running masters that are not known to fence, and to understand a late reset. */
export function findUnprepared({ masters }: ClusterSnapshot): string[] {
  return masters.filter(({ answer, isRegistered }) => {
    if (answer.kind !== "master") return isRegistered;
    return !answer.status.fencing || isTooOld(answer.status.node.version);
  }).map(({ name }) => name);
}

/** Throws if the switch would delete a file that a running master needs for fencing. */
export async function checkFenceFilesOfVersions(
  deployment: Deployment,
  operation: Check,
): Promise<void> {
  const { installation: { homeDir }, signal } = operation;
  const losses: Loss[] = [];
  await deployment.forEach(async ({ session, progress }) => {
    if (progress.kind !== "ready") return;
    const loss = await lossOf(session, { ...progress.change, homeDir });
    if (loss !== undefined) losses.push(loss);
  });
  if (losses.length === 0) return;
  const configuration = await configurationOf(operation.installation);
  const snapshot = await askCluster(configuration, signal).catch((error) => {
    signal.throwIfAborted();
    const fact = `Cannot ask the masters which files they need for fencing: ${
      describeError(error)
    }.`;
    refuse(fact, "Fix that, or deploy without deleting files.", operation);
  });
  const need = snapshot && findNeed(losses, { snapshot, homeDir });
  if (need) refuse(need.fact, need.advice, operation);
}

/** Undefined if the cluster can do without these files. */
export function findNeed(
  losses: readonly Loss[],
  { snapshot, homeDir }: { snapshot: ClusterSnapshot; homeDir: string },
): { fact: string; advice: string } | undefined {
  const { masters, election: { claims = [], removals } } = snapshot;
  const running = answering(snapshot);
  // A master that has a session, but does not answer this host, may have the key.
  const users = masters.filter(({ answer, isRegistered }) =>
    answer.kind === "master" ? answer.status.fencing : isRegistered
  );
  const holders = claims.map(claimedHost);
  const candidates = masters.filter(({ name, isListed, answer }) =>
    (isListed || answer.kind === "master") && !findMaintenance(removals, name)
  );
  const hosts = [...holders, ...candidates.map(({ host }) => host)]
    .filter((host) => users.some((user) => !isSameName(user.host, host)));
  const agents = running.flatMap(({ status }) => status.fencing?.agent ?? [])
    .map((agent) => relative(homeDir, resolve(homeDir, agent)));
  const files = new Set(losses.flatMap((loss) => neededFiles(loss, { hosts, agents })));
  if (files.size === 0) return undefined;
  const gone = holders.find((host) =>
    files.values().some((path) => isFileOf(host, path)) &&
    !running.some((master) => isSameName(master.host, host))
  );
  return {
    fact: `That deletes ${listed([...files].sort())}, which the running masters need for fencing.`,
    advice: gone === undefined
      ? `To turn fencing off, keep these files, remove ${KEYS.fenceAgent.name}, and run masterd apply ` +
        "first. To remove one master, run masterd remove-host first."
      : `${gone} may still hold the service: make sure that it is off, and run masterd fence confirm ${
        quoted(gone)
      } --force first.`,
  };
}

function neededFiles(
  { dropped, remaining }: Loss,
  { hosts, agents }: Record<"hosts" | "agents", readonly string[]>,
): string[] {
  const textOf = (host: string): string | undefined =>
    [...remaining].find(([name]) => isSameName(name, host))?.[1];
  const named = hosts.flatMap((host) => [...(textOf(host) ?? "").matchAll(FILE_OPTION)])
    .flatMap(([, value]) => value!.split(/[\s'"]+/));
  return dropped.filter((path) =>
    agents.includes(path) ||
    hosts.some((host) => isFileOf(host, path) && textOf(host) === undefined) ||
    // An agent runs in conf/fence.
    named.some((word) => word.endsWith(`/${path}`) || join(DIRECTORY, word) === path)
  );
}

function isFileOf(host: string, path: string): boolean {
  return isSameName(path, `${DIRECTORY}/${host}`);
}

/** Undefined if the host loses no file, or has none for fencing. */
async function lossOf(
  session: ShellSession,
  { plan, version, parts, homeDir }: Change & { homeDir: string },
): Promise<Loss | undefined> {
  if (plan?.drop.length === 0) return undefined;
  const list = async (directory: string): Promise<string[]> => {
    const find = `cd ${quoted(directory)} && find -H ${parts.join(" ")} ! -type d -print0`;
    return (await session.rows<[string]>(ifPresent(find), 1)).flat();
  };
  const before = await list(".");
  if (!before.some(isInDirectory)) return undefined;
  const after = plan ? undefined : await list(`versions/${version}`);
  const dropped = plan?.drop ?? before.filter((path) => !after!.includes(path));
  if (dropped.length === 0) return undefined;
  const remaining = new Map<string, string>();
  for (const path of after ?? [...before, ...plan!.send.map(({ path }) => path)]) {
    if (!isInDirectory(path) || dropped.includes(path)) continue;
    const text = plan && !plan.keep.includes(path)
      ? await Deno.readTextFile(join(homeDir, path))
      : await session.run(ifPresent(`cat ${quoted(plan ? path : `versions/${version}/${path}`)}`));
    remaining.set(basename(path), text);
  }
  return { dropped, remaining };
}

function isInDirectory(path: string): boolean {
  return path.startsWith(`${DIRECTORY}/`);
}

async function askCluster(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<ClusterSnapshot> {
  await using cluster = await ClusterCollector.open(configuration, { signal });
  return await cluster.collect({ limitMs: LIMIT_MS, signal });
}

function refuse(fact: string, advice: string, { isForced, output }: Check): undefined {
  if (isForced) return void output.printError(`[WARN] ${printableLine(fact)}`);
  throw new OperationError(printableLine(
    `${fact} No configuration was changed. ${advice} ` +
      "With masterd deploy-cluster --force, the loss of a leader's host may need an operator.",
  ));
}
