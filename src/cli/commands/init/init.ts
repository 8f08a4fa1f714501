import { existsSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { ProblemList } from "../../../base/config_error.ts";
import { locateHosts } from "../../../hosts/host.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import { KEYS } from "../../../config/keys.ts";
import { parseUnitNames } from "../../../config/values/unit_names.ts";
import {
  formatFilesChoice,
  parseFilesChoice,
  savedNames,
} from "../../../config/values/saved_files.ts";
import { type ChoiceRequest, chooseFiles, namedChoice } from "../../../hosts/first_files/choice.ts";
import type { FilesChoice } from "../../../state/files/options.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { completeConfFromExample, createConfFromExample } from "../../../hosts/example_conf.ts";
import { describeChanges, withoutSecrets } from "../../../hosts/init/changes.ts";
import type { Closing } from "../../../hosts/init/closing.ts";
import { closedSettings, confFiles } from "../../../hosts/init/conf_texts.ts";
import { type Existing, MAIN_FILE, readExisting } from "../../../hosts/init/existing.ts";
import { fenceTemplates, requireSuitableAgent } from "../../../hosts/init/fence_files.ts";
import { type GeneratedFile, writeFiles } from "../../../hosts/init/generated_files.ts";
import type { InspectedHost } from "../../../hosts/init/host_checks.ts";
import type { HostFindings } from "../../../hosts/init/implied_settings.ts";
import { type Plan, planCluster } from "../../../hosts/init/plan.ts";
import { changed, isOn } from "../../../hosts/init/request.ts";
import { findServerTiming } from "../../../hosts/init/server_timing.ts";
import { tokenFile, tokenPathOf } from "../../../hosts/init/tokens.ts";
import type { Operation } from "../../../hosts/installation.ts";
import { requireSafeUnits } from "../../../hosts/program_units/protection.ts";
import { certificateFile } from "../../../hosts/secure/secure_files.ts";
import { SYSTEM } from "../../../os/own_program.ts";
import { FENCE_DIRECTORY } from "../../../supervisor/fencing/device_file.ts";
import { OCF_DIRECTORY } from "../../../supervisor/units/ocf/files.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, isConfDir } from "../../configuration_files.ts";
import { printWarnings, UsageError } from "../../errors.ts";
import { runOperation } from "../../host_operation.ts";
import { usesPackageUser } from "../../invocation.ts";
import { completeInstallation } from "../../single_binary.ts";
import { checkHosts, validate, type Validated } from "./checks.ts";
import { printNextStep, reportProtection, reportServers, warnOfChanges } from "./report.ts";
import { filesHostOf, requestFrom } from "./request.ts";
import {
  chooseKey,
  keyDirOf,
  requireAdmission,
  requireNoLocalData,
  warnIfOpen,
} from "./security.ts";

/** A plan, and its files. */
interface Draft {
  plan: Plan;
  files: GeneratedFile[];
  closing: Closing;
  /** The key of a closed cluster, and its public certificate. */
  keyFiles: GeneratedFile[];
  tokens?: GeneratedFile;
}

interface Inspection extends HostFindings {
  hosts: InspectedHost[];
  ofMasters: InspectedHost[];
}

/** Checks the hosts, writes the configuration for them, and prints the next command. */
export async function init(context: CommandContext): Promise<number> {
  const { options } = context;
  const directories = findDirectories(context);
  protectPackage(directories.confDir, context);
  const old = await existingFiles(context);
  const draftFor = await drafter(old, context);
  const inspects = !options.flag("skip-checks") && !options.flag("dry-run");
  // The shorter times come first, because the whole reserve may not fit into the requested failover time.
  const first = await draftFor({ endWithKill: inspects || undefined });
  const wish = await choiceRequest(first.plan, old, context);
  const named = namedChoice(wish);
  if (options.flag("dry-run")) {
    return await printDraft(named ? await draftFor({}, named) : first, context);
  }
  // The checks of existing servers use the key in the temporary copy.
  await using cleanup = new AsyncDisposableStack();
  const { closing } = first;
  const mayStayOpen = closing !== "closed";
  const validation = { ...directories, cleanup, context, mayStayOpen, warned: new Set<string>() };
  const check = ({ plan: { clientPort }, files, keyFiles, tokens }: Draft): Promise<Validated> =>
    validate([...keyFiles, ...files], { ...validation, clientPort, tokens });
  const checked = await check(first);
  // The checks of the hosts name all data at once, but the old configuration may have other hosts.
  if (!inspects || closing === "converted") {
    await requireNoLocalData(closing, { ...directories, needs: checked.needs });
  }
  return await runOperation(context, checked.configuration, async (operation) => {
    const { fencing } = checked.configuration;
    if (fencing) {
      printWarnings(await requireSuitableAgent(fencing.agent, operation.signal), context);
    }
    const found = inspects
      ? await inspect(first.plan, checked, {
        ...operation,
        confDir: directories.confDir,
        closing,
        old,
      })
      : undefined;
    const { files } = checked.configuration.state;
    const choice = found ? await chooseFiles({ ...wish, files }, operation) : named;
    const draft = found || choice ? await draftFor(found ?? {}, choice) : first;
    const result = isDeepStrictEqual(draft.files, first.files) ? checked : await check(draft);
    const written = await write(draft, result, { old, context });
    await report(draft, result, { old, found, written, context });
    return EXIT_OK;
  });
}

function existingFiles(context: CommandContext): Promise<Existing> {
  const exampleDir = context.package && join(context.package.directory, "conf.example");
  return readExisting(findDirectories(context), exampleDir);
}

/** Takes the names of the paths from the plan, because a dry run does not check its files. */
async function choiceRequest(
  { settings, masters }: Plan,
  old: Existing,
  { options }: CommandContext,
): Promise<ChoiceRequest> {
  const names = savedNames(settings.get(KEYS.files.name));
  const given = settings.get(KEYS.filesFrom.name);
  return {
    files: names.length === 0 ? undefined : {
      paths: new Map(names.map((name) => [name, name])),
      choice: given ? new ProblemList().attempt({}, () => parseFilesChoice(given)) : undefined,
    },
    known: new Set(old.isCluster ? savedNames(old.settings.get(KEYS.files.name)) : []),
    masters: await locateHosts(masters),
    named: filesHostOf(options),
    outcome: "Nothing was written",
  };
}

/** Reads all that a plan depends on, except for the hosts. */
async function drafter(
  old: Existing,
  context: CommandContext,
): Promise<(findings: HostFindings, choice?: FilesChoice) => Promise<Draft>> {
  const directories = findDirectories(context);
  const request = requestFrom(context.options, old);
  const { closing, key } = await chooseKey(context, { request, old });
  // Only the key shows which servers a quorum names.
  const keyDir = keyDirOf(context);
  const known = {
    isSecure: key !== undefined,
    serverTiming: keyDir === undefined ? undefined : await findServerTiming(keyDir),
    tokenPath: tokenPathOf(directories),
  };
  return async ({ endWithKill, arePhysical }, choice) => {
    const settings = changed(
      request.settings,
      choice ? [[KEYS.filesFrom.name, formatFilesChoice(choice)]] : [],
    );
    const plan = planCluster({ ...request, settings }, old, { ...known, endWithKill, arePhysical });
    const hasTokens = plan.settings.get(KEYS.tokenFile.name) === known.tokenPath &&
      !request.settings.has(KEYS.tokenFile.name);
    const tokens = hasTokens ? await tokenFile(directories.confDir) : undefined;
    const keyFiles = key ? [key] : [];
    if (key && isOn(closedSettings(plan, old), KEYS.httpSecure)) {
      keyFiles.push(await certificateFile(directories.confDir, key, { from: keyDir }));
    }
    return { plan, files: await confFiles(plan, old, known), closing, keyFiles, tokens };
  };
}

async function printDraft(
  { plan, files }: Draft,
  context: CommandContext,
): Promise<number> {
  const units = plan.settings.get(KEYS.jobmanagerUnits.name);
  if (units) parseUnitNames(units);
  const { confDir } = findDirectories(context);
  for (const file of files) {
    context.print(`==> ${join(confDir, file.name)} <==\n${await withoutSecrets(file)}`);
  }
  const changes = await describeChanges(files);
  if (changes.length > 0) context.print(["==> changes <==", ...changes].join("\n"));
  return EXIT_OK;
}

/** Throws if a host, an existing server or a unit does not suit the plan. */
async function inspect(
  plan: Plan,
  { configuration, needs, masters }: Validated,
  operation: Operation & { confDir: string; closing: Closing; old: Existing },
): Promise<Inspection> {
  const hosts = await checkHosts(needs, { ...operation, draftDir: configuration.confDir });
  if (!plan.hasOwnServers) await requireAdmission(configuration.zookeeper, operation.signal);
  const { endWithKill = false } = await requireSafeUnits(configuration, {
    ...operation,
    hosts: masters.map(({ host }) => host),
    choosesReserve: plan.choosesReserve,
  });
  const ofMasters = hosts.filter(({ host }) => masters.some((one) => one.host.key === host.key));
  const arePhysical = ofMasters.every(({ virtualization }) => virtualization === "none");
  return { hosts, ofMasters, endWithKill, arePhysical };
}

/** Returns the names of the files that have changed. */
async function write(
  { files, keyFiles, tokens }: Draft,
  { configuration, masters }: Validated,
  { old, context }: { old: Existing; context: CommandContext },
): Promise<string[]> {
  const directories = findDirectories(context);
  const { confDir } = directories;
  const { fencing } = configuration;
  const templates = fencing
    ? await fenceTemplates(masters.map(({ host }) => host.name), { ...fencing, confDir })
    : [];
  if (!isDeepStrictEqual((await existingFiles(context)).texts, old.texts)) {
    throw new OperationError(
      `Nothing was written, because a file in ${confDir} has changed during the checks. Repeat the command.`,
    );
  }
  await warnOfChanges(configuration, { ...directories, context });
  await completeInstallation(context, { isNew: true });
  // The operator writes the files of OCF resources first.
  const isBegun = !isConfDir(confDir) && existsSync(join(confDir, OCF_DIRECTORY));
  await (isBegun ? completeConfFromExample(confDir) : createConfFromExample(confDir));
  const due = [...keyFiles, ...files, tokens, ...templates].filter((file) => file !== undefined)
    .filter(({ isKept }) => !isKept);
  writeFiles(due, confDir);
  return due.map(({ name }) => name);
}

async function report(
  { plan, files, closing }: Draft,
  { configuration, needs }: Validated,
  { old, found, written, context }: {
    old: Existing;
    found?: Inspection;
    written: readonly string[];
    context: CommandContext;
  },
): Promise<void> {
  const { print } = context;
  const directories = findDirectories(context);
  const { confDir } = directories;
  const timing = written.includes(MAIN_FILE) ? plan.timing : undefined;
  reportProtection(configuration, { timing, hosts: found?.ofMasters ?? [], print });
  reportServers(needs, plan, context);
  await warnIfOpen(context, { closing, isChecked: found !== undefined && plan.hasOwnServers });
  if (plan.workers?.length && !configuration.taskmanager.command) {
    print(
      "Workers are optional, and can run a second command (--worker-command); --no-workers omits them.",
    );
  }
  for (const line of await describeChanges(files)) print(line);
  print(
    written.length > 0 ? `Wrote ${written.join(", ")} in ${confDir}.` : `${confDir} is up to date.`,
  );
  if (written.some((name) => name.startsWith(`${FENCE_DIRECTORY}/`))) {
    print(`Fill in the files in ${join(confDir, FENCE_DIRECTORY)} before the next step.`);
  }
  // start-cluster.sh copies the configuration only to hosts without an installation.
  const installed = found?.hosts.filter(({ isInstalled }) => isInstalled || context.package) ??
    needs;
  printNextStep({
    ...directories,
    hasChanged: old.isCluster && written.length > 0,
    runsUnits: configuration.jobmanager.command?.units !== undefined,
    needsDeployment: installed.some(({ host }) => !host.isLocal),
    hasSystemd: found?.hosts.every(({ hasSystemd }) => hasSystemd) ?? usesPackageUser(directories),
  }, context);
}

/** A fresh tarball has no conf yet, so the search finds that of the package, whose service may be running. */
function protectPackage(confDir: string, context: CommandContext): void {
  const isNamed = context.options.flag("config-dir") || context.environment.MASTERD_CONF_DIR;
  if (context.package?.kind === "system" || isNamed || confDir !== SYSTEM.confDir) return;
  if (existsSync(join(SYSTEM.homeDir, "masterd"))) {
    throw new UsageError(
      `${confDir} already configures a service; add --config-dir ${confDir} to change it, or --config-dir conf for another one`,
    );
  }
  if (!existsSync("/usr/lib/masterd/PACKAGE")) return;
  throw new UsageError(
    `${confDir} belongs to the installed package; for a service in this directory, add --config-dir conf`,
  );
}
