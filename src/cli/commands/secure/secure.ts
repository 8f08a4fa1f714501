import { basename, join, resolve } from "node:path";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import { quoted } from "../../../base/text/shell_word.ts";
import { isValidText } from "../../../base/text/text_file.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { KEYS } from "../../../config/keys.ts";
import { readMainFile } from "../../../config/sources.ts";
import { findConfFile, hasConfFile, loadZooCfg } from "../../../config/syntax/conf_file.ts";
import { CERTIFICATE_FILE, KEY_FILE } from "../../../config/zoo_cfg/secure_settings.ts";
import { parseZooCfg } from "../../../config/zoo_cfg/zoo_cfg.ts";
import { clusterHosts, deployFiles, requireDeployable } from "../../../hosts/deploy/deploy.ts";
import { OperationError } from "../../../hosts/errors.ts";
import type { Host } from "../../../hosts/host.ts";
import { HostCalls } from "../../../hosts/host_calls.ts";
import { editedText, type GeneratedFile, rewrite } from "../../../hosts/init/generated_files.ts";
import { masterdCommand, type Operation } from "../../../hosts/installation.ts";
import {
  requireFitServers,
  requireOthersStopped,
  requireStopped,
} from "../../../hosts/secure/host_readiness.ts";
import {
  certificateFile,
  keyFile,
  secureMainFile,
  secureZooCfg,
} from "../../../hosts/secure/secure_files.ts";
import {
  exposedTokensAdvice,
  planReplacement,
  remainingSecrets,
  replaceTokens,
} from "../../../hosts/secure/token_replacement.ts";
import { runShell } from "../../../hosts/ssh.ts";
import { requireUnits } from "../../../hosts/units/cluster_units.ts";
import { installOptions } from "../../../hosts/units/install.ts";
import { findUnits } from "../../../hosts/units/unit.ts";
import { findOtherUsers } from "../../../hosts/zookeeper_users.ts";
import { sharedKeyOf } from "../../../zookeeper/access/settings.ts";
import { usedServerIds } from "../../../zookeeper_daemon/next_start.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { runExclusively, runOperation } from "../../host_operation.ts";
import { invocation } from "../../invocation.ts";
import { localSettings } from "../units/units.ts";
import { localHostTest } from "../../../config/local_host.ts";
import { isLoopback } from "../../../net/locality.ts";

/** Precedes the configuration directory of another service. Callers on other hosts look for it. */
const OTHER_SERVICE = "This service needs the key, too: ";

const MODES: Readonly<Record<string, number>> = { [KEY_FILE]: 0o600, [CERTIFICATE_FILE]: 0o644 };

interface Change {
  readonly context: CommandContext;
  readonly configuration: Configuration;
  readonly hasOwnServers: boolean;
}

/** Gives a stopped cluster a key. Each step can be repeated, and none touches data. */
export async function secure(context: CommandContext): Promise<number> {
  const { options } = context;
  const changesKey = options.flag("replace-key") || options.text("key-from") !== undefined;
  if (options.flag("replace-tokens") && !changesKey) return await replaceOnlyTokens(context);
  const configuration = requireZooKeeper(await loadFor(context), "there is no ZooKeeper to close");
  const { confDir } = configuration;
  const change = {
    context,
    configuration,
    hasOwnServers: await runsServers(configuration, context),
  };
  const edits = await planEdits(change);
  const keyFiles = options.flag("check") ? undefined : await chooseKey(change);
  return await runOperation({ ...context, isBrief: true }, configuration, async (operation) => {
    const hosts = options.flag("local")
      ? []
      : await clusterHosts(configuration, operation.installation);
    const remote = hosts.filter(({ isLocal }) => !isLocal);
    const others = new Set([
      ...await checkThisHost(change, operation),
      ...await checkHosts(remote, operation),
    ]);
    for (const other of others) context.print(OTHER_SERVICE + other);
    const tokens = options.flag("replace-tokens") &&
      await planReplacement(configuration, remote, operation);
    if (keyFiles === undefined) return EXIT_OK;
    // The key comes first, so that no interruption leaves settings without it.
    const files = [...keyFiles, ...edits].filter(({ isKept }) => !isKept);
    for (const isDryRun of [true, false]) {
      for (const { name, text } of files) {
        rewrite(join(confDir, name), text, { isDryRun, mode: MODES[name] });
      }
    }
    if (files.length > 0) {
      context.print(`Wrote ${files.map(({ name }) => name).join(", ")} in ${confDir}.`);
    }
    if (remote.length > 0 && !await deployFiles(remote, operation)) {
      throw new OperationError(
        "Not all hosts have the key. Repeat the command before you start the cluster.",
      );
    }
    const unitOptions = installOptions(await findUnits(operation.installation));
    if (unitOptions) await requireUnits(unitOptions, { ...operation, listHosts: () => hosts });
    if (tokens) await replaceTokens(tokens, operation);
    printNextSteps(change);
    return EXIT_OK;
  });
}

async function replaceOnlyTokens(context: CommandContext): Promise<number> {
  const { options, print } = context;
  const { configuration } = await loadFor(context);
  const run = options.flag("local") || options.flag("check") ? runOperation : runExclusively;
  return await run({ ...context, isBrief: true }, configuration, async (operation) => {
    const hosts = options.flag("local")
      ? []
      : await clusterHosts(configuration, operation.installation);
    const remote = hosts.filter(({ isLocal }) => !isLocal);
    const tokens = await planReplacement(configuration, remote, operation);
    if (options.flag("check")) return EXIT_OK;
    await replaceTokens(tokens, operation);
    if (options.flag("local")) print("Next: copy that file to all hosts.");
    return EXIT_OK;
  });
}

/** The zoo.cfg of a service on another ZooKeeper has no servers, or those of the example. */
async function runsServers(
  { confDir, zookeeper }: Configuration,
  context: CommandContext,
): Promise<boolean> {
  if (!await hasConfFile(confDir, "zoo.cfg")) return false;
  const zooCfg = await loadZooCfg(confDir, findDirectories(context));
  const [isHere, [first]] = [localHostTest(), zooCfg.servers];
  if (first === undefined) return false;
  const isLocal = (host: string): boolean => !isLoopback(first.host) || isHere(host);
  return usedServerIds(zooCfg, { zookeeper, isLocal }).length > 0;
}

/** The key, and its public certificate. */
async function chooseKey(
  { context, configuration, hasOwnServers }: Change,
): Promise<GeneratedFile[]> {
  const [from, isReplaced] = [
    context.options.text("key-from"),
    context.options.flag("replace-key"),
  ];
  if (!hasOwnServers && (from === undefined || isReplaced)) {
    throw new UsageError(
      "conf/zoo.cfg does not list the servers of this service: run this command in the installation that runs them, " +
        "and then here with only --key-from DIRECTORY",
    );
  }
  if (hasOwnServers && from !== undefined) {
    throw new UsageError("--key-from is for a service without servers in its conf/zoo.cfg");
  }
  const source = { isReplaced, from: from && resolve(context.workingDirectory, from) };
  const key = await keyFile(configuration.confDir, source);
  return [key, await certificateFile(configuration.confDir, key, source)];
}

/** Throws if the operator's settings do not work with a key. */
async function planEdits(
  { context, configuration, hasOwnServers }: Change,
): Promise<GeneratedFile[]> {
  const { confDir, zookeeper: { tls, server } } = configuration;
  if (tls && !sharedKeyOf(tls)) {
    throw new OperationError(
      "This cluster has certificates of its own. To replace them, remove masterd.zookeeper.tls.* first.",
    );
  }
  if (hasOwnServers && server === "embedded") {
    throw new OperationError(
      `A key needs Apache ZooKeeper. Remove ${KEYS.zookeeperServer.name} first.`,
    );
  }
  const edit = async (name: string, change: (text: string) => string): Promise<GeneratedFile> => {
    const { file, text: old } = (await findConfFile(confDir, name))!;
    if (!isValidText(old)) {
      throw new OperationError(`Cannot edit ${file}: save it as UTF-8 first.`);
    }
    const text = editedText(old, (body) => change(body!));
    return { name, text, isKept: text === old };
  };
  const main = await edit(basename((await readMainFile(confDir)).file), secureMainFile);
  if (!hasOwnServers) return [main];
  const zooCfg = await edit("zoo.cfg", secureZooCfg);
  parseZooCfg(zooCfg.text, join(confDir, zooCfg.name), {
    baseDir: findDirectories(context).homeDir,
  });
  return [zooCfg, main];
}

/** Returns the other services of the ensemble on this host. */
async function checkThisHost(
  { context, configuration, hasOwnServers }: Change,
  { signal }: Operation,
): Promise<string[]> {
  const { zookeeper } = configuration;
  const settings = await localSettings(context, configuration);
  const others = hasOwnServers ? await requireOthersStopped(zookeeper, settings) : [];
  const users = hasOwnServers && !context.options.flag("local") &&
    await findOtherUsers(zookeeper, signal);
  if (users) {
    throw new OperationError(
      `ZooKeeper is running for ${users}. Stop all its clients, and run masterd stop-cluster. ` +
        "If that leaves ZooKeeper running, also run masterd stop-zookeeper-quorum.",
    );
  }
  await requireStopped(settings);
  if (hasOwnServers) await requireFitServers(settings);
  return others;
}

/** All hosts must answer: one that is left out would start an open server, or one with the old key. */
async function checkHosts(hosts: readonly Host[], operation: Operation): Promise<string[]> {
  if (hosts.length === 0) return [];
  const calls = new HostCalls(operation);
  await requireDeployable(hosts, { ...operation, calls });
  const command = masterdCommand(["secure", "--local", "--check"], operation.installation);
  const others: string[] = [];
  await calls.forEach(hosts, async (host, { printError }) => {
    const script = `export MASTERD_DAEMON_HOST=${quoted(host.name)}; ${command}`;
    const { output, errors, failure } = await runShell(host, script, operation);
    others.push(...output.flatMap((line) => line.split(OTHER_SERVICE).slice(1)));
    for (const line of errors) if (line.startsWith("[WARN]")) printError(line);
    return failure;
  });
  if (calls.exitCode === 0) return others;
  calls.printSummary();
  throw new OperationError("Nothing was changed, because not all hosts are ready.", {
    exitCode: calls.exitCode,
  });
}

function printNextSteps({ context, configuration, hasOwnServers }: Change): void {
  const { confDir } = configuration;
  const secrets = remainingSecrets(
    context.options.flag("replace-tokens")
      ? { ...configuration, tokenFile: undefined }
      : configuration,
  );
  if (context.options.flag("replace-key") && secrets.length > 0) {
    context.print(
      ["A removed host has more secrets than the key. In each service:", ...secrets].join("\n"),
    );
  }
  if (hasOwnServers) {
    context.print(
      `From its next start, ZooKeeper refuses all clients without ${join(confDir, KEY_FILE)}:`,
    );
    context.print(
      `- In each other service of this ZooKeeper, run: masterd secure --key-from ${
        quoted(confDir)
      }`,
    );
    context.print(
      "- Other machines that run masterd leader, forward or run need the new configuration with the key.",
    );
    context.print(
      "- Programs and monitoring that connect to ZooKeeper themselves need it, too: see docs/security.md#other-clients.",
    );
  }
  if (configuration.http.restTls === undefined) {
    context.print(
      `Clients on other machines must send tokens over HTTPS, and verify the masters with ${
        join(confDir, CERTIFICATE_FILE)
      }: see docs/security.md#verify-the-masters.`,
    );
  }
  const exposed = !context.options.flag("replace-tokens") && exposedTokensAdvice(configuration);
  if (exposed) context.print(exposed);
  context.print(
    context.options.flag("local")
      ? `Next: copy ${confDir} to all hosts, and run on each: masterd install-units --local --start`
      : `Next: ${invocation(findDirectories(context), context)} start-cluster --wait`,
  );
}
