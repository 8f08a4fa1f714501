import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { sudoRemedy } from "../../base/text/sudo_remedy.ts";
import { EXIT_CONFIGURATION } from "../../base/exit_codes.ts";
import { listed } from "../../base/text/phrases.ts";
import { ifExists } from "../../os/files.ts";
import { currentUser } from "../../os/user_name.ts";
import { withoutComments } from "../../supervisor/launch/shell.ts";
import { DAEMON_COMMANDS } from "../daemons/discovery.ts";
import { findProcesses } from "../daemons/process_table.ts";
import type { DaemonSettings } from "../daemons/settings.ts";
import { OperationError } from "../errors.ts";
import { startRecordOf } from "./changes.ts";
import { adaptTemplate, dropInsOf } from "./drop_in.ts";
import { environmentText, followLogin } from "./environment_file.ts";
import { reportFormerUnits, stopCopiedDaemons } from "./former_units.ts";
import { needrestartFile, protectUnits } from "./host_defaults.ts";
import { findMismatches, readUnitSettings } from "./mismatches.ts";
import { LOW_PORT_CAPABILITY } from "./needs.ts";
import prepareUser from "./prepare_user.sh" with { type: "text" };
import { call, Systemd } from "./systemd.ts";
import {
  findUnits,
  findUnmanaged,
  instanceOf,
  isRunning,
  machineOf,
  type Unit,
  unitPrefix,
  unitsIn,
} from "./unit.ts";
import {
  HEADER,
  HOST_LINE,
  releaseUnitOf,
  releaseUnitText,
  type UnitNeeds,
  type UnitSetup,
  unitText,
} from "./unit_file.ts";
import { KEY_FILE } from "../../config/zoo_cfg/secure_settings.ts";
import {
  daemonUserOf,
  hasServerAccount,
  prepareServerAccount,
  returnServerData,
} from "./server_account.ts";
import { mayHaveData } from "../../zookeeper_daemon/stored_data.ts";
import { findTemporary } from "../../zookeeper_daemon/temporary_directory.ts";
import { FENCE_DIRECTORY } from "../../supervisor/fencing/device_file.ts";

/** Follows the name of a unit whose daemon runs without it, or with older settings. Callers on other hosts look for it. */
export const NEEDS_RESTART = "takes effect when its daemon is restarted.";
/** Begins the refusal of a host to remove its units, which the caller prints once for all hosts. */
export const DAEMONS_RUNNING = "Daemons are running";

type Settings = Omit<DaemonSettings, "kind">;
type Plan = { needs: UnitNeeds; old?: Unit; isUnmanaged: boolean };
type Setup = Omit<UnitSetup, "servers"> & {
  readonly systemd: Systemd;
  readonly sudoError?: string;
};

/**
 * Writes and enables the units of this host, and disables those of former daemons. It starts nothing, and stops only
 * what a copy of a host runs in the name of its original.
 */
export async function installUnits(
  all: readonly UnitNeeds[],
  settings: Settings & { options: readonly string[] },
): Promise<void> {
  const { host, output } = settings;
  const installed = await findUnits(settings);
  await stopCopiedDaemons(installed, { ...settings, needs: all });
  const plans: Plan[] = [];
  for (const needs of all) {
    const old = installed.find((unit) => isUnitOf(needs, unit));
    const isUnmanaged = await runsWithoutUnit(needs, settings);
    if (old || isUnmanaged || !needs.isOptional) await refuseTemporaryData(needs, settings);
    if (old && old.text === undefined) await keepTemplate(old, needs, settings);
    else if (old || isUnmanaged || !needs.isOptional) plans.push({ needs, old, isUnmanaged });
  }
  const former = installed.filter((unit) => unit.text && !all.some((one) => isUnitOf(one, unit)));
  for (const unit of former) await removeUnit(unit, settings);
  if (all.length === 0) {
    output.printError(`[WARN] The configuration on ${host} has no daemon for it.`);
  }
  if (plans.length > 0) await applyPlans(plans, { ...settings, installed });
  await reportFormerUnits(former, settings);
}

async function applyPlans(
  plans: readonly Plan[],
  { installed, ...settings }: Settings & { options: readonly string[]; installed: readonly Unit[] },
): Promise<void> {
  const { host, output } = settings;
  const setup = await chooseSetup(installed, settings);
  await updateEnvironment(setup);
  const units = await writeUnits(plans.map(({ needs }) => needs), { ...setup, installed });
  for (const [index, unit] of units.entries()) {
    const { needs, old, isUnmanaged } = plans[index]!;
    if (await setup.systemd.property(unit.name, "UnitFileState") !== "enabled") {
      await setup.systemd.control(["enable", unit.name]);
      output.print(`Enabled the ${setup.scope} unit ${unit.name} for ${setup.user} on ${host}.`);
    }
    const isOutdated = old && serviceOf(old) !== serviceOf(unit) && await isRunning(old);
    if (isUnmanaged || isOutdated) output.print(`${unit.name} ${NEEDS_RESTART}`);
    await warnOfMismatches(unit, needs, settings);
  }
}

/** Existing data is left to doctor, because a refusal would block upgrades and repairs. */
async function refuseTemporaryData(
  { kind, name, directories = [] }: UnitNeeds,
  settings: Settings,
): Promise<void> {
  const directory = kind === "zookeeper" && await findTemporary(directories, settings.homeDir);
  if (!directory || await mayHaveData(directory) || await mayHaveData(join(directory, name))) {
    return;
  }
  throw new OperationError(
    `ZooKeeper would lose its data in ${directory}, which a boot empties. In conf/zoo.cfg, name a lasting directory ` +
      "such as /var/lib/zookeeper, or remove that line. Then repeat this command, after masterd deploy-cluster if there are other hosts.",
    { exitCode: EXIT_CONFIGURATION },
  );
}

async function keepTemplate(unit: Unit, needs: UnitNeeds, settings: Settings): Promise<void> {
  const { name, systemd } = unit;
  const { output } = settings;
  output.print(`Keeping ${name}, which you have enabled.`);
  if (await adaptTemplate(unit, needs)) {
    output.print(
      `Adapted it to the configuration in ${join(systemd.directory, dropInsOf(unit)[0]!)}.`,
    );
    if (await isRunning(unit)) output.print(`${name} ${NEEDS_RESTART}`);
  }
  await protectUnits(
    [await systemd.property(name, "User"), needs.commandUser ?? []].flat(),
    settings,
  );
  await warnOfMismatches(unit, needs, settings);
}

/** The drop-in files of the operator override what masterd has written. */
async function warnOfMismatches(unit: Unit, needs: UnitNeeds, { output }: Settings): Promise<void> {
  const files = await unit.systemd.property(unit.name, "DropInPaths");
  if (files === "") return;
  for (const mismatch of findMismatches(needs, await readUnitSettings(unit))) {
    output.printError(`[WARN] ${unit.name} ${mismatch}. Correct your drop-in file among: ${files}`);
  }
}

/** Adapts a unit to the current configuration before its start. If that fails, it can still start as it is. */
export async function updateUnit(
  unit: Unit,
  { readNeeds, ...settings }: Settings & { readNeeds: () => Promise<readonly UnitNeeds[]> },
): Promise<void> {
  if (unit.text === undefined) return;
  try {
    const needs = (await readNeeds()).filter((needs) => isUnitOf(needs, unit));
    const setup = await chooseSetup([unit], { ...settings, options: [] });
    await writeUnits(needs, { ...setup, installed: [unit] });
  } catch (error) {
    settings.output.printError(`[WARN] Cannot update ${unit.name}: ${(error as Error).message}`);
  }
}

/** Removes the units of this host, unless a master or worker is running. Other services may need a running server. */
export async function removeUnits(
  settings: Settings,
  { keepsServers }: { keepsServers: boolean },
): Promise<void> {
  const { host, output } = settings;
  const units = await findUnits(settings);
  const running: Unit[] = [];
  for (const unit of units) if (await isRunning(unit)) running.push(unit);
  const busy = running.filter(({ kind }) => kind !== "zookeeper");
  if (busy.length > 0) {
    const user = busy[0]!.systemd.scope === "user" ? " --user" : "";
    throw new OperationError(
      `${DAEMONS_RUNNING}. To stop those of this host: systemctl${user} stop ` +
        busy.map(({ name }) => name).join(" "),
    );
  }
  if (units.length === 0) return output.print(`No daemon units to remove on ${host}.`);
  const kept = keepsServers ? units.filter(({ kind }) => kind === "zookeeper") : running;
  for (const unit of units) {
    if (kept.includes(unit)) output.print(`Keeping ${unit.name} on ${host}.`);
    else await removeUnit(unit, settings);
  }
  if (kept.length > 0) return;
  const { systemd } = units[0]!;
  const rule = systemd.scope === "system" ? [needrestartFile(settings)] : [];
  await systemd.run([
    "rm",
    "-f",
    join(systemd.directory, environmentName(systemd, settings)),
    ...rule,
  ]);
}

/** The options with which install-units wrote these units; undefined if it wrote none. */
export function installOptions(units: readonly Unit[]): string[] | undefined {
  const text = units.find(({ text }) => text?.startsWith(HEADER))?.text;
  return text?.split("\n")[0]?.split(" ").filter((word) => word.startsWith("--"));
}

/** A running unit keeps its file, so that the scripts can still stop it. */
async function removeUnit(unit: Unit, { host, output }: Settings): Promise<void> {
  const { name, systemd } = unit;
  await systemd.control(["disable", name]);
  if (await isRunning(unit)) return output.print(`Disabled ${name} on ${host}; it still runs.`);
  await returnServerData(unit);
  // Otherwise systemd keeps listing it. A rule for sudo may not allow this.
  if (await systemd.property(name, "ActiveState") === "failed") {
    await systemd.control(["reset-failed", name]).catch(() => {});
  }
  const isTemplate = unit.text === undefined;
  const files = (isTemplate ? dropInsOf(unit) : [name, releaseUnitOf(name)]).map((file) =>
    join(systemd.directory, file)
  );
  await systemd.run(["rm", "-f", ...files, startRecordOf(unit)]);
  await systemd.control(["daemon-reload"]);
  output.print(`${isTemplate ? "Disabled" : "Removed"} ${name} on ${host}.`);
}

/** Without its options, the daemon could join another cluster after a reboot. */
async function runsWithoutUnit({ kind, name }: UnitNeeds, settings: Settings): Promise<boolean> {
  const [daemon] = await findUnmanaged({ ...settings, kind }, name);
  if (daemon === undefined) return false;
  if (!(await findProcesses(["-D"])).some(({ pid }) => pid === daemon.pid)) return true;
  throw new OperationError(
    `The ${kind} daemon (pid: ${daemon.pid}) was started with -D or -z, which daemon units do not have. ` +
      "Write these settings into the configuration, and run masterd rolling-restart first.",
  );
}

/** Installed units keep their manager and their user. */
async function chooseSetup(
  installed: readonly Unit[],
  settings: Settings & { options: readonly string[] },
): Promise<Setup> {
  const old = installed.find(({ text }) => text !== undefined);
  const options = [...new Set([...installOptions(installed) ?? [], ...settings.options])];
  const [isUser, isRoot] = [options.includes("--user"), options.includes("--as-root")];
  const { systemd, sudoError } = old
    ? { systemd: old.systemd }
    : await Systemd.choose(settings.environment, { isUser });
  const { scope } = systemd;
  if (scope === "system" ? isUser : isRoot) {
    throw new OperationError(
      old
        ? `This host has ${scope} units. To replace them, run masterd remove-units first.`
        : `--as-root needs root: ${sudoRemedy(sudoError)}.`,
    );
  }
  const login = await currentUser() ?? `${Deno.uid()}`;
  if (scope === "user") await systemd.enableLingering(login);
  const fixed = scope === "user" ? login : isRoot ? "root" : old && daemonUserOf(old);
  return {
    ...settings,
    systemd,
    sudoError,
    scope,
    options,
    machine: machineOf(scope),
    user: fixed ?? await dataOwner(settings) ?? login,
    environmentFile: join(systemd.directory, environmentName(systemd, settings)),
  };
}

/** The user who has run the daemons so far, or for whom the directory was made; undefined for root. */
async function dataOwner({ logDir, homeDir }: Settings): Promise<string | undefined> {
  const owner = await call(["stat", "-L", "-c", "%U", existsSync(logDir) ? logDir : homeDir]);
  return owner === "root" || owner === "UNKNOWN" ? undefined : owner;
}

async function writeUnits(
  all: readonly UnitNeeds[],
  setup: Setup & { installed: readonly Unit[] },
): Promise<Unit[]> {
  const { systemd, scope, user, confDir, pidDir, logDir, installed } = setup;
  if (scope === "user") requireNoCapabilities(all, setup.sudoError);
  else await protectUnits([user, ...all.flatMap(({ commandUser }) => commandUser ?? [])], setup);
  const names = all.map(({ kind, name }) => ({
    name: `${unitPrefix(scope, setup)}-${DAEMON_COMMANDS[kind]}-${instanceOf(name)}.service`,
    kind,
    instance: instanceOf(name),
    systemd,
  }));
  const known = [...names, ...unitsIn(systemd.directory, systemd), ...await findUnits(setup)];
  const servers = new Set(known.filter(({ kind }) => kind === "zookeeper").map(({ name }) => name));
  const workers = names.filter(({ kind }) => kind === "taskexecutor").map(({ name }) => name);
  const units = names.map((unit, index) => {
    const [needs, own] = [all[index]!, {
      ...setup,
      servers: [...servers].sort(),
      workers,
      unit: unit.name,
    }];
    const releaseText = needs.hasReleaseUnit ? releaseUnitText(needs, own) : undefined;
    return { ...unit, text: unitText(needs, own), releaseText };
  });
  const changed = units.filter(({ name, text, releaseText }) =>
    !installed.some((old) => old.text === text) ||
    releaseText !== undefined &&
      releaseText !==
        ifExists(() => Deno.readTextFileSync(join(systemd.directory, releaseUnitOf(name))))
  );
  if (changed.length === 0 && !await hasSecretOfRoot(setup)) return units;
  for (const old of installed.filter(hasServerAccount)) {
    if (!changed.some((unit) => unit.name === old.name && !hasServerAccount(unit))) continue;
    if (await isRunning(old)) {
      throw new OperationError(`Stop ${old.name} first, because its data must change its owner.`);
    }
    await returnServerData(old);
  }
  const serverData = scope === "system" ? all.flatMap(({ serverData = [] }) => serverData) : [];
  const directories = [pidDir, logDir, ...all.flatMap(({ directories = [] }) => directories)]
    .filter((path) => !serverData.includes(path));
  const identityDir = all.find(({ identityDir }) => identityDir)?.identityDir ?? "";
  await systemd.run(["bash", "-s", user, confDir, identityDir, ...directories], {
    input: withoutComments(prepareUser),
  });
  if (serverData.length > 0) await prepareServerAccount(serverData, setup);
  if (!existsSync(setup.environmentFile)) {
    await systemd.write(environmentName(systemd, setup), environmentText(Deno.env.toObject()), {
      mode: "600",
    });
  }
  for (const { name, text, releaseText } of changed) {
    if (releaseText !== undefined) await systemd.write(releaseUnitOf(name), releaseText);
    await systemd.write(name, text);
  }
  await systemd.control(["daemon-reload"]);
  return units;
}

/** Whether root has written a secret that the daemons need under another user. */
async function hasSecretOfRoot({ confDir, user }: Setup): Promise<boolean> {
  const fence = join(confDir, FENCE_DIRECTORY);
  const devices = (await readdir(fence).catch(() => [])).map((name) => join(fence, name));
  const infos = await Promise.all(
    [join(confDir, KEY_FILE), fence, ...devices].map((path) =>
      Deno.stat(path).catch(() => undefined)
    ),
  );
  return user !== "root" && infos.some((info) => info?.uid === 0);
}

/** A setting of the kernel, or a capability of the program's file, can allow low ports. */
function requireNoCapabilities(all: readonly UnitNeeds[], sudoError: string | undefined): void {
  const needed = new Set(all.flatMap(({ capabilities = [] }) => capabilities));
  needed.delete(LOW_PORT_CAPABILITY);
  if (needed.size === 0) return;
  throw new OperationError(
    `The configuration needs ${listed([...needed])}, which user units cannot have. ` +
      `For system units, ${sudoRemedy(sudoError)}.`,
  );
}

async function updateEnvironment(setup: Setup): Promise<void> {
  const { systemd, environmentFile, environment, output } = setup;
  // It may not exist yet, and a rule for sudo may allow only systemctl.
  const old = await systemd.run(["cat", environmentFile]).catch(() => undefined);
  if (old === undefined) return;
  const { text, notes } = followLogin(old, environment);
  if (text.trim() !== old) {
    await systemd.write(environmentName(systemd, setup), text, { mode: "600" });
  }
  for (const note of notes) output.print(`${environmentFile} ${note}`);
}

function environmentName({ scope }: Systemd, settings: Settings): string {
  return `${unitPrefix(scope, settings)}.env`;
}

function isUnitOf({ kind, name }: UnitNeeds, unit: Unit): boolean {
  return unit.kind === kind && unit.instance === instanceOf(name);
}

/** The parts of a unit that take effect at its start. */
function serviceOf({ text = "" }: Unit): string {
  return `${text.match(/^Wants=masterd.*/m)}${
    text.replace(HOST_LINE, "").split("\n[Service]\n")[1]
  }`;
}
