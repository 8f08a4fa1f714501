/**
 * The next start of the ZooKeeper servers of this host, as commands see it.
 * @module
 */
import { join } from "node:path";
import type { Problem } from "../base/config_error.ts";
import type { Configuration } from "../config/configuration.ts";
import { localHostTest, resolveLocalNames } from "../config/local_host.ts";
import { loadServerZooCfg } from "../config/loopback_default.ts";
import { encryptsTokens } from "../config/sections/http.ts";
import { loadZooCfg } from "../config/syntax/conf_file.ts";
import { versionNotes } from "../diagnosis/ensemble/versions.ts";
import type { ClusterSnapshot } from "../diagnosis/snapshot.ts";
import { findServerUnit, runAsServer } from "../hosts/servers/server_user.ts";
import type { StartReport } from "../hosts/servers/start_report.ts";
import type { StartStep } from "../hosts/servers/start_steps.ts";
import { bootProblem, usedServerIds } from "../zookeeper_daemon/next_start.ts";
import { findTemporary } from "../zookeeper_daemon/temporary_directory.ts";
import type { CommandContext } from "./command_context.ts";
import { findDirectories } from "./configuration_files.ts";
import { OPEN_RISK } from "../config/zoo_cfg/secure_settings.ts";
import { admitsStrangers } from "../config/zoo_cfg/zoo_cfg.ts";
import { dataDirectoriesOf, exposedDirectories } from "../zookeeper_daemon/data_directory.ts";
import { quoted } from "../base/text/shell_word.ts";
import { sharedKeyOf } from "../zookeeper/access/settings.ts";

export interface LocalCall {
  readonly context: CommandContext;
  readonly configuration: Configuration;
  /** Whether the process may lose the rights of root, because it only reports the result of one step. */
  readonly isLastAct?: boolean;
  readonly signal: AbortSignal;
}

type DescribedServer = StartReport & { id: number };

export function runLocalStep(
  step: Pick<StartStep, "act" | "peerId" | "only">,
  { context, configuration, signal, isLastAct, isPassive = false }: LocalCall & {
    isPassive?: boolean;
  },
): Promise<StartReport> {
  const { environment, flink } = context;
  return runAsServer(
    {
      ...step,
      ...findDirectories(context),
      environment,
      choice: configuration.zookeeper.server,
      flinkDir: flink?.homeDir,
    },
    { isPassive, isLastAct, javaHome: flink?.values.get("env.java.home"), signal },
  );
}

/** None without a valid zoo.cfg, which other checks report. */
export async function localServerIds({ context, configuration }: LocalCall): Promise<number[]> {
  const { confDir, highAvailability: { mode }, zookeeper } = configuration;
  const zooCfg = await loadZooCfg(confDir, findDirectories(context)).catch(() => undefined);
  if (zooCfg === undefined || mode.kind !== "zookeeper") return [];
  const isOwnName = localHostTest();
  const names = zooCfg.servers.map(({ host }) => host);
  const aliases = await resolveLocalNames(names.some(isOwnName) ? [] : names);
  // Behind NAT, only the caller knows the name of this host.
  const isLocal = (host: string) =>
    isOwnName(host) || aliases.has(host) || host === context.environment.MASTERD_DAEMON_HOST;
  return usedServerIds(zooCfg, { zookeeper, isLocal });
}

/** Tests the next start of a server, also at boot, without sudo. Throws if this user cannot. */
export async function inspectLocalServer(peerId: number, call: LocalCall): Promise<StartReport> {
  const { environment } = call.context;
  const unit = await findServerUnit({ ...findDirectories(call.context), environment, peerId });
  // These come first, because the step may give up the rights to read the configuration.
  const ofBoot = unit && await bootProblem(unit.name, environment);
  const ofData = await temporaryDataProblem(call);
  const report = await runLocalStep({ act: "check", peerId }, { ...call, isPassive: true });
  return { ...report, problem: report.problem ?? ofBoot ?? (report.origin && ofData) };
}

async function temporaryDataProblem({ context }: LocalCall): Promise<string | undefined> {
  const { confDir, homeDir } = findDirectories(context);
  // The step reports an invalid file.
  const zooCfg = await loadZooCfg(confDir, { homeDir }).catch(() => undefined);
  if (zooCfg === undefined) return undefined;
  const { dataDir = join(homeDir, "state"), dataLogDir = [] } = zooCfg;
  const directory = await findTemporary([dataDir, dataLogDir].flat(), homeDir);
  return directory &&
    `a boot deletes its data in ${directory}: stop the servers, move the data to a ` +
      "lasting directory, and name that in conf/zoo.cfg";
}

/** For doctor. */
export async function checkLocalServers(
  call: LocalCall,
): Promise<Pick<ClusterSnapshot, "serverProblems" | "localServerNotes" | "omissions">> {
  const [serverProblems, localServerNotes, omissions]: [string[], string[], string[]] = [
    [],
    [],
    [],
  ];
  const peerIds = await localServerIds(call);
  for (const peerId of peerIds) {
    try {
      const { problem, origin, description } = await inspectLocalServer(peerId, call);
      if (problem) serverProblems.push(`server ${peerId}: ${problem}`);
      if (origin === "home") {
        localServerNotes.push(`ZooKeeper server ${peerId} would start ${description}`);
      }
    } catch (error) {
      call.signal.throwIfAborted();
      omissions.push(
        `doctor cannot test the next start of ZooKeeper server ${peerId}: ${
          (error as Error).message
        }`,
      );
    }
  }
  localServerNotes.push(...await exposureNotes(peerIds, call));
  return { serverProblems, localServerNotes, omissions };
}

/** Notes instead of findings, because scripts check the exit code of doctor on clusters that are open on purpose. */
async function exposureNotes(
  peerIds: readonly number[],
  { context, configuration }: LocalCall,
): Promise<string[]> {
  const { confDir, homeDir } = findDirectories(context);
  const zooCfg = await loadServerZooCfg({ confDir, homeDir }).catch(() => undefined);
  const isUsed = peerIds.length > 0 || configuration.isManaged && Boolean(zooCfg?.servers.length);
  const notes = context.flink ? [] : plainTokenNotes(configuration, { hasOwnServers: isUsed });
  if (zooCfg === undefined) return notes;
  // With a key, an open zoo.cfg is either the unused one of a second service, or an error of the configuration.
  const isOpen = admitsStrangers(zooCfg) && !sharedKeyOf(configuration.zookeeper.tls);
  if (isUsed && !context.flink && isOpen) {
    notes.push(
      `${OPEN_RISK}; to close it, run masterd stop-cluster, masterd secure and masterd start-cluster`,
    );
  }
  for (const peerId of peerIds) {
    const exposed = await dataDirectoriesOf(zooCfg, { peerId, homeDir, isInstalled: true })
      .then(exposedDirectories, () => []);
    if (exposed.length === 0) continue;
    const command = `chmod 700 ${exposed.map(quoted).join(" ")}`;
    notes.push(
      `other users of this host can read the data of ZooKeeper server ${peerId}; run: ${command}`,
    );
  }
  return notes;
}

function plainTokenNotes(
  { confDir, zookeeper, tokenFile, http }: LocalCall["configuration"],
  { hasOwnServers }: { hasOwnServers: boolean },
): string[] {
  if (!sharedKeyOf(zookeeper.tls) || tokenFile === undefined || encryptsTokens(http)) return [];
  const step = hasOwnServers ? "masterd secure" : `masterd secure --key-from ${quoted(confDir)}`;
  return [
    `tokens cross the network as plain text; to encrypt them, run masterd stop-cluster, ${step} and masterd start-cluster`,
  ];
}

/** For check-config, which looks up no names. If no server has a name of this host, the first one stands for all. */
export async function describeServers(call: LocalCall): Promise<DescribedServer[]> {
  const { confDir, highAvailability: { mode } } = call.configuration;
  const zooCfg = await loadZooCfg(confDir, findDirectories(call.context)).catch(() => undefined);
  if (zooCfg === undefined || mode.kind !== "zookeeper") return [];
  const isLocal = localHostTest();
  const own = zooCfg.servers.filter(({ host }) => isLocal(host));
  const ids = zooCfg.servers.length === 0
    ? usedServerIds(zooCfg, { ...call.configuration, isLocal })
    : (own.length > 0 ? own : zooCfg.servers.slice(0, 1)).map(({ id }) => id);
  return await Promise.all(ids.map(async (id) => ({
    id,
    ...await runLocalStep({ act: "describe", peerId: id }, { ...call, isPassive: true })
      .catch((error: Error) => ({ problem: `cannot tell what would start: ${error.message}` })),
  })));
}

export function serverLine({ id, description, problem }: DescribedServer): string {
  return `# ZooKeeper server ${id}: ${problem ?? `this host would start ${description}`}`;
}

/** An upgrade prints these warnings of its target's check-config, and nothing else of that target. */
export function versionWarnings(servers: readonly DescribedServer[]): Problem[] {
  return versionNotes(servers.map(({ hostVersion }) => ({ version: hostVersion })))
    .map(({ sentence, advice }) => ({ message: `${sentence}; ${advice}` }));
}
