import { EXIT_NO_PROGRAM } from "../../base/exit_codes.ts";
import { hasConfFile } from "../../config/syntax/conf_file.ts";
import type { Configuration } from "../../config/configuration.ts";
import { SYSTEM } from "../../os/own_program.ts";
import { OperationError } from "../errors.ts";
import {
  configuredMasters,
  configuredServers,
  configuredWorkers,
  distinctHosts,
  type Host,
  localHost,
} from "../host.ts";
import { type Installation, type Operation, requireInstallation } from "../installation.ts";
import { type Change, Deployment } from "./deployment.ts";
import { checkFenceFilesOfVersions } from "./fence_files.ts";
import { checkKeyOfCopies, checkKeyOfVersions, checkTokensOfRollback } from "./key_change.ts";
import { isConf, PARTS, readManifest } from "./manifest.ts";
import { realPath } from "../daemons/settings.ts";
import { HostCalls } from "../host_calls.ts";
import { pipeToShell, runShell } from "../ssh.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { listed } from "../../base/text/phrases.ts";
import { runTool } from "../../os/run_tool.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import receiveScript from "./receive_configuration.sh" with { type: "text" };
import {
  fetchSerials,
  type HostSerial,
  newerHosts,
  nextSerial,
  parseSerial,
  readOwnSerial,
  readSerialCommand,
  type Serial,
  SERIAL_FILE,
  writeOwnSerial,
  writeSerialCommand,
} from "./serial.ts";
import {
  occupantCommand,
  otherCluster,
  OWN_DIRECTORY_ADVICE,
  witnessTest,
} from "../shared_witness.ts";
import { reportRejectedFiles } from "./rejected_files.ts";
import { rejectOlderPrevious } from "./version_limit.ts";
import { chooseAddedFiles } from "../first_files/added_paths.ts";
import { findPending, rejectStops } from "../deployed/pending_changes.ts";

const CONF_FILES = "flink-conf.yaml config.yaml masters workers slaves zoo.cfg";

export interface DeployOptions {
  /** Overwrites a newer deployment or another cluster, rolls back to revoked tokens, or deletes files that fencing needs. */
  readonly isForced?: boolean;
  /** `install` gives new hosts what this one has, which does not make the others outdated. */
  readonly mode?: "deploy" | "install" | "dry-run" | "rollback";
  /** Switches the hosts that are ready, even if others have failed. */
  readonly isPartial?: boolean;
  /** Earlier calls of these hosts. Those that were unreachable are not called again. */
  readonly calls?: HostCalls;
}

export interface DeployResult {
  readonly exitCode: number;
  readonly hasSwitched: boolean;
  /** Whether a host may have got other files than those of conf. */
  readonly hasNewProgram: boolean;
}

/** Copies the local installation to other hosts, and prints the result of each. */
export async function deployTo(
  hosts: readonly Host[],
  operation: Operation,
  options: DeployOptions = {},
): Promise<DeployResult> {
  await using deployment = new Deployment(hosts, operation, options.calls);
  return await (await prepareVersions(deployment, operation, options))();
}

/** Transfers the files and makes all checks, which changes no host. Returns the function that switches the hosts. */
export async function prepareVersions(
  deployment: Deployment,
  operation: Operation,
  options: DeployOptions,
): Promise<() => Promise<DeployResult>> {
  const { mode = "deploy", isForced } = options;
  const { installation, signal } = operation;
  const problem = await whyNotDeployable(installation);
  if (problem !== undefined) throw new OperationError(problem);
  const parts = PARTS.filter((part) => part !== "conf" || !hasSystemConf(installation));
  const manifest = () =>
    readManifest(installation.homeDir, { parts, version: installation.version, signal });
  try {
    if (mode === "rollback") await deployment.stagePrevious();
    else if (mode === "dry-run") await deployment.preview(await manifest());
    else await deployment.stage(await manifest());
    if (mode === "rollback") await deployment.forEach(rejectOlderPrevious);
    else if (!isForced) await checkWitnessesOfVersions(deployment, installation);
    let serial = await readOwnSerial(installation.homeDir);
    if (mode === "deploy" || mode === "dry-run") {
      serial = nextSerial(await readSerials(deployment), { own: serial, isForced });
    }
    // New hosts have no key to lose, and a refusal would prevent the start of the others.
    if (mode !== "install") await checkKeyOfVersions(deployment, operation);
    if (mode === "rollback" && !isForced) await checkTokensOfRollback(deployment, operation);
    await checkFenceFilesOfVersions(deployment, { ...operation, isForced });
    return () => switchVersions(deployment, operation, { ...options, serial });
  } catch (error) {
    deployment.printSummary();
    throw error;
  }
}

async function switchVersions(
  deployment: Deployment,
  operation: Operation,
  { mode = "deploy", isPartial, isForced, serial }: DeployOptions & { serial?: Serial },
): Promise<DeployResult> {
  const { installation } = operation;
  const hasSwitched = () => deployment.targets.some(({ progress }) => progress.kind === "switched");
  try {
    await deployment.switch({ isPartial, isDryRun: mode === "dry-run" });
    if (mode !== "dry-run") await deployment.updatePathCopies();
    if (mode === "deploy" || mode === "install") {
      const hasTakenPlace = isPartial || deployment.exitCode === 0 || hasSwitched();
      if (serial && hasTakenPlace) await writeSerials(deployment, { serial, operation });
      await deployment.finish({ sourceDir: installation.homeDir });
    }
  } finally {
    deployment.printSummary();
  }
  const restored = deployment.targets.find(({ progress }) => progress.kind === "switched");
  if (mode === "rollback" && restored) await reportRejectedFiles(restored, operation);
  let { exitCode } = deployment;
  if (hasSystemConf(installation) && (exitCode === 0 || isPartial)) {
    if (mode === "dry-run" || mode === "rollback") {
      operation.output.printError(
        `[WARN] --${mode} does not cover ${installation.confDir}, which has no versions.`,
      );
    } else {
      const ready = deployment.hosts.filter((host) => !deployment.hasFailed(host));
      exitCode = await deployConfiguration(ready, operation, { isForced, mode }) || exitCode;
    }
  }
  const hasNewProgram = deployment.targets.some(({ progress }) =>
    progress.kind === "switched" && changesProgram(progress.change)
  );
  return { exitCode, hasSwitched: hasSwitched(), hasNewProgram };
}

/** Without a plan, as in a rollback, the changed files are unknown. */
function changesProgram({ plan }: Change): boolean {
  if (plan === undefined) return true;
  const received = [...plan.send, ...plan.reuse.filter(({ path, from }) => from !== path)];
  return ![...received.map(({ path }) => path), ...plan.drop].every(isConf);
}

/** Such a configuration is copied like that of a package. */
export function hasSystemConf({ homeDir, confDir }: Installation): boolean {
  return homeDir === SYSTEM.homeDir && confDir === SYSTEM.confDir;
}

async function checkWitnessesOfVersions(
  deployment: Deployment,
  installation: Installation,
): Promise<void> {
  const { confDir } = installation;
  const isWitness = await witnessTest(confDir);
  const directory = hasSystemConf(installation) ? quoted(confDir) : '"$home"/conf';
  const answers = new Map<Host, string[]>();
  await deployment.forEach(async ({ host, session }) => {
    if (!isWitness(host)) return;
    answers.set(host, (await session.run(occupantCommand(directory))).split("\n"));
  });
  await rejectOtherClusters(answers, confDir);
}

async function checkWitnessesOfCopies(
  hosts: readonly Host[],
  { calls, ...operation }: Operation & { calls: HostCalls },
): Promise<void> {
  const { confDir } = operation.installation;
  const answers = new Map<Host, readonly string[]>();
  await calls.forEach(hosts.filter(await witnessTest(confDir)), async (host) => {
    const { output, failure } = await runShell(host, occupantCommand(quoted(confDir)), operation);
    answers.set(host, output);
    return failure;
  });
  await rejectOtherClusters(answers, confDir);
}

async function rejectOtherClusters(
  answers: ReadonlyMap<Host, readonly string[]>,
  confDir: string,
): Promise<void> {
  for (const [{ name }, output] of answers) {
    const occupant = await otherCluster(output, confDir);
    if (occupant === undefined) continue;
    throw new OperationError(
      `No configuration was changed, because ${confDir} on ${name} belongs to ${occupant}; ` +
        `${OWN_DIRECTORY_ADVICE}. masterd deploy-cluster --force overwrites it.`,
    );
  }
}

async function readSerials(deployment: Deployment): Promise<HostSerial[]> {
  const found: HostSerial[] = [];
  await deployment.forEach(async ({ host: { name }, session, progress }) => {
    const serial = parseSerial(await session.run(readSerialCommand('"$home"')));
    found.push({ name, serial, wouldChange: progress.kind === "ready" });
  });
  return found;
}

async function writeSerials(
  deployment: Deployment,
  { serial, operation }: { serial: Serial; operation: Operation },
): Promise<void> {
  const directory = quoted(operation.installation.homeDir);
  await writeOwnSerial(writeSerialCommand(serial, { directory }), operation);
  // A host that is up to date may be read-only.
  const command = `${writeSerialCommand(serial, { directory: '"$home"' })} 2>/dev/null || true`;
  await deployment.forEach(({ session, progress }) =>
    session.run(progress.kind === "shared" ? ":" : command)
  );
}

/** Why the local installation cannot be copied to other hosts; undefined if it can. */
export async function whyNotDeployable(
  installation: Installation,
): Promise<string | undefined> {
  const { homeDir, confDir } = installation;
  if (installation.package) {
    return `This masterd belongs to a package. Only ${confDir} can be deployed, without --dry-run and --rollback.`;
  }
  if (!await hasBinary(homeDir)) {
    return `There is no binary ${homeDir}/masterd. In a source tree, run make dist and deploy from the unpacked tarball.`;
  }
  if (hasSystemConf(installation) || realPath(confDir) === realPath(`${homeDir}/conf`)) {
    return undefined;
  }
  return `Only ${homeDir}/conf can be deployed, but the configuration directory is ${confDir}.`;
}

export function hasBinary(homeDir: string): Promise<boolean> {
  return Deno.stat(`${homeDir}/masterd`).then(
    ({ isFile, mode }) => isFile && (mode! & 0o111) !== 0,
    () => false,
  );
}

/** The hosts in conf/masters, conf/workers and conf/zoo.cfg. The first line of a remote host sets its login. */
export async function clusterHosts(
  configuration: Configuration,
  installation: Pick<Installation, "homeDir" | "confDir">,
): Promise<Host[]> {
  const daemons = [
    ...await configuredMasters(configuration),
    ...await configuredWorkers(installation),
    ...(await hasConfFile(installation.confDir, "zoo.cfg")
      ? await configuredServers(installation)
      : []),
  ];
  const hosts = distinctHosts(daemons.map(({ host }) => host));
  // Another SSH port may lead to another machine.
  return hosts.filter((host, index) =>
    host.isLocal ||
    !hosts.slice(0, index).some((first) =>
      !first.isLocal && first.name.toLowerCase() === host.name.toLowerCase() &&
      (host.sshPort === undefined || host.sshPort === first.sshPort)
    )
  );
}

/**
 * Deploys to the hosts that have no installation. A different configuration on the others is only reported: it may be
 * the newer one. Hosts that fail here also fail in the start that follows, which sets the exit code.
 */
export async function installOnNewHosts(
  hosts: readonly Host[],
  operation: Operation,
): Promise<void> {
  const { installation, output } = operation;
  const others = hosts.filter(({ isLocal }) => !isLocal);
  if (others.length === 0) return;
  const script = `${requireInstallation(installation)}; cd ${quoted(installation.confDir)} && ` +
    `cat ${CONF_FILES} 2>/dev/null | sha256sum`;
  const [ownChecksum = ""] = (await runShell(localHost(), script, operation)).output;
  const different = new Set<Host>();
  const calls = new HostCalls(operation);
  await calls.forEach(others, async (host) => {
    const { output: lines, failure } = await runShell(host, script, operation);
    if (failure === undefined && !lines.some((line) => line.endsWith(ownChecksum))) {
      different.add(host);
    }
    return failure;
  });
  const names = (hosts: readonly Host[]) => listed(hosts.map(({ name }) => name));
  if (different.size > 0) {
    const where = names(others.filter((host) => different.has(host)));
    const remedy = installation.package ? "masterd deploy-cluster" : "bin/deploy-cluster.sh";
    output.printError(
      `[WARN] The configuration is different on ${where}: ${remedy} copies that of this host to all others.`,
    );
  }
  const missing = others.filter((host) => calls.failureOf(host)?.exitCode === EXIT_NO_PROGRAM);
  if (missing.length === 0 || installation.package) return;
  // A master with another cluster ID would lead beside the running ones, and a new host remembers nothing.
  const pending = await findPending(others.filter((host) => !calls.failureOf(host)), operation);
  const outcome = `masterd was not installed on ${names(missing)}`;
  rejectStops(pending, { outcome });
  // Only then does a change of conf reach all hosts.
  if (missing.length === others.length) {
    await chooseAddedFiles(pending, { ...operation, outcome, command: "masterd deploy-cluster" });
  }
  output.print(`Installing masterd on ${names(missing)}.`);
  await deployTo(missing, operation, { mode: "install", isPartial: true });
}

/** Copies the configuration directory to hosts whose program comes from a package. Returns the exit code. */
export async function deployConfiguration(
  hosts: readonly Host[],
  operation: Operation,
  options: Omit<DeployOptions, "isPartial"> = {},
): Promise<number> {
  return await (await prepareConfiguration(hosts, operation, options))();
}

/** Makes the checks of `deployConfiguration()`, and returns the function that copies the files. */
export async function prepareConfiguration(
  hosts: readonly Host[],
  operation: Operation,
  { isForced, mode, calls = new HostCalls(operation) }: Omit<DeployOptions, "isPartial"> = {},
): Promise<() => Promise<number>> {
  const { installation, signal } = operation;
  const { confDir } = installation;
  // The checksum of gzip detects an incomplete transfer.
  const argv = ["tar", "-czf", "-", "-C", confDir, `--exclude=./${SERIAL_FILE}`, "."];
  const limit = { timeoutMs: operation.ssh.timeoutMs, signal };
  const { success, stdoutBytes, stderr } = await runTool(argv, limit).catch((cause) => {
    signal.throwIfAborted();
    throw new OperationError(`Cannot read ${confDir}: ${cause.message}`, { cause });
  });
  if (!success) throw new OperationError(`Cannot read ${confDir}: ${stderr.trim()}`);
  const directory = quoted(confDir);
  const found = await fetchSerials(hosts, { ...operation, directory: confDir, calls });
  const reached = hosts.filter((host) => calls.failureOf(host) === undefined);
  if (!isForced) await checkWitnessesOfCopies(reached, { ...operation, calls });
  const own = await readOwnSerial(confDir);
  const next = nextSerial(found, { own, isForced });
  if (mode !== "install") await checkKeyOfCopies(hosts, { ...operation, calls });
  const serial = mode === "install" ? own ?? next : next;
  const prefix = `$(mkdir -p ${directory} 2>/dev/null && [[ -w ${directory} ]] || echo sudo -n)`;
  const record = writeSerialCommand(serial, { directory, prefix });
  const script = `${prefix} bash -pc ${
    quoted(withoutComments(receiveScript))
  } masterd ${directory} && ${record}`;
  return async () => {
    await writeOwnSerial(record, operation);
    await calls.forEach(
      hosts.filter((host) => calls.failureOf(host) === undefined),
      (host) =>
        pipeToShell(host, script, { ...operation, input: new Blob([stdoutBytes]).stream() }),
    );
    calls.printSummary((_, failure) => failure?.reason ?? `copied ${confDir}`);
    return calls.exitCode;
  };
}

/** For commands that edit conf: throws if they could not deploy it. `calls` gets the hosts that fail. */
export async function requireDeployable(
  remote: readonly Host[],
  operation: Operation & { calls: HostCalls },
): Promise<void> {
  const { installation, installation: { confDir, homeDir } } = operation;
  const obstacle = await whyNotDeployable(installation);
  if (obstacle !== undefined && !installation.package) {
    throw new OperationError(`Nothing was changed, because conf cannot be deployed. ${obstacle}`);
  }
  const directory = installation.package ? confDir : homeDir;
  const serials = await fetchSerials(remote, { ...operation, directory });
  const [newer] = newerHosts(serials, { own: await readOwnSerial(directory) });
  if (newer !== undefined) {
    throw new OperationError(
      `Nothing was changed, because this host has missed a deployment. Run the command on ${newer}.`,
    );
  }
  rejectStops(await findPending(remote, operation), { outcome: "Nothing was changed" });
}

/** Deploys after such an edit, and returns whether all hosts have it. */
export async function deployFiles(hosts: readonly Host[], operation: Operation): Promise<boolean> {
  const remote = hosts.filter(({ isLocal }) => !isLocal);
  const exitCode = operation.installation.package
    ? await deployConfiguration(remote, operation)
    : (await deployTo(remote, operation, { isPartial: true })).exitCode;
  return exitCode === 0;
}
