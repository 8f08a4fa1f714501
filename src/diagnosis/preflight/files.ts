import { fileURLToPath } from "node:url";
import { type Argv, guardedProcess, type Hook } from "../../supervisor/command_options.ts";
import type { Problem } from "../../base/config_error.ts";
import type { Key } from "../../config/key.ts";
import { KEYS } from "../../config/keys.ts";
import {
  type CommandUser,
  findUser,
  requirePrivileges,
} from "../../supervisor/launch/command_user.ts";
import { requiredFiles } from "../../config/required_files/required_files.ts";
import { findMissingFiles, findProgramProblem } from "../../supervisor/launch/program_check.ts";
import { readCredentials } from "../../net/tls/files.ts";
import type { TokenRole } from "../../auth/tokens.ts";
import { readTokens } from "../../api/access/token_file.ts";
import { StartError } from "../../base/start_error.ts";
import { isInstalledRunner } from "../../supervisor/units/ocf/files.ts";
import { isMount } from "../../supervisor/units/unit_name.ts";
import type { LocalHostTest } from "./hosts.ts";
import { type Findings, type Installation, type Loaded, problemAt } from "./installation.ts";
import { ignoreMissing } from "../../os/files.ts";
import type { Configuration } from "../../config/configuration.ts";

/** Something that a daemon needs, and the reason if it cannot be used. */
interface Need {
  readonly key: Key<unknown>;
  readonly value: string;
  readonly problem: Promise<string | undefined>;
}

type ProgramPlace = { homeDir: string; userName?: string; signal?: AbortSignal };

/**
 * Finds files, directories and programs that the daemons of this host need and cannot use. Another host may
 * have what is missing here, so nothing is checked if no daemon runs on this one.
 */
export async function checkFiles(
  { loaded, masters, workers, homeDir }: Installation,
  { isLocal, signal }: { isLocal: LocalHostTest; signal?: AbortSignal },
): Promise<Findings> {
  const { configuration } = loaded;
  const place = { homeDir, signal };
  const hasMaster = configuration.highAvailability.mode.kind === "none" ||
    masters.some(({ host }) => isLocal(host));
  const hasWorker = workers.some(({ host }) => isLocal(host));
  const roles: TokenRole[] = [];
  if (workers.length > 0) roles.push("worker");
  if (hasMaster && configuration.isReadProtected) roles.push("read");
  const ofWorker = hasWorker ? configuration.taskmanager.command : undefined;
  const needs = [
    ...(hasMaster ? masterNeeds(configuration, place) : []),
    ...(ofWorker ? [programNeed(KEYS.taskmanagerCommand, ofWorker.argv, place)] : []),
    ...(hasMaster || hasWorker ? commonNeeds(configuration, roles) : []),
  ];
  const problems = await Promise.all(needs.map(async ({ key, value, problem }) => {
    const message = await problem;
    return message === undefined ? [] : [problemAt(loaded, key, { value, message })];
  }));
  const isReported = ({ key, value }: Problem) =>
    problems.flat().some((problem) => problem.key === key && problem.value === value);
  const warnings = hasMaster
    ? [...await missingFiles(loaded, place), ...await missingScripts(loaded, place)]
    : [];
  return { problems: problems.flat(), warnings: warnings.filter((one) => !isReported(one)) };
}

/** Only warnings, because it is a guess which arguments are files. */
async function missingFiles(loaded: Loaded, { homeDir, signal }: ProgramPlace): Promise<Problem[]> {
  const { configuration } = loaded;
  const user = await usableUser(configuration.jobmanager.command?.user);
  const files = requiredFiles(configuration, homeDir);
  const missing = await findMissingFiles(files, { cwd: homeDir, user, signal });
  return missing.map(({ key, kind, path, problem }) => {
    const message = `cannot ${kind === "program" ? "run" : "read"} ${path}: ${problem}; ` +
      "this host cannot take over until it has that file";
    return problemAt(loaded, key, { value: path, message });
  });
}

/** Only warnings, because the service must be able to start without notifications and validation. */
async function missingScripts(loaded: Loaded, place: ProgramPlace): Promise<Problem[]> {
  const { notify, jobmanager: { command } } = loaded.configuration;
  const { validate, user: userName } = command ?? {};
  const needs = [
    ...notify ? [programNeed(KEYS.notify, notify.argv, place)] : [],
    ...validate
      ? [programNeed(KEYS.jobmanagerValidate, validate.argv, { ...place, userName })]
      : [],
  ];
  const warnings = await Promise.all(needs.map(async ({ key, value, problem }) => {
    const message = await problem;
    return message === undefined ? [] : [problemAt(loaded, key, { value, message })];
  }));
  return warnings.flat();
}

function masterNeeds(configuration: Configuration, place: ProgramPlace): Need[] {
  const { highAvailability: { mode }, jobmanager: { command } } = configuration;
  const needs: Need[] = [];
  const addProgram = (key: Key<unknown>, argv: Argv) => {
    needs.push(programNeed(key, argv, { ...place, userName: command?.user }));
  };
  const addHook = (key: Key<unknown>, hook: Partial<Hook> | undefined) => {
    if (hook?.argv) needs.push(programNeed(key, hook.argv, place));
  };
  addHook(KEYS.jobmanagerBeforeStart, command?.beforeStart);
  addHook(KEYS.jobmanagerAfterStop, command?.cleanup);
  // A before-start hook may mount these programs.
  if (command !== undefined && command.beforeStart === undefined && !command.units?.some(isMount)) {
    addProgram(KEYS.jobmanagerCommand, guardedProcess(command).argv);
    const { ready, units } = command;
    if (ready?.kind === "command" && !isInstalledRunner(ready.argv[0], units)) {
      addProgram(KEYS.jobmanagerReady, ready.argv);
    }
  }
  const check = configuration.hostCheck?.target;
  if (check?.kind === "command") addProgram(KEYS.hostCheck, check.argv);
  const checks = [
    [KEYS.jobmanagerReadyCaFile, command?.ready],
    [KEYS.hostCheckCaFile, check],
  ] as const;
  for (const [key, target] of checks) {
    const caFile = target?.kind === "http" ? target.caFile : undefined;
    if (caFile === undefined) continue;
    const problem = Promise.try(() => void readCredentials({ caFile }))
      .catch((error: Error) => error.message);
    needs.push({ key, value: caFile, problem });
  }
  if (command?.user !== undefined) {
    const problem = findUser(command.user).then(() => undefined, (error: Error) => error.message);
    needs.push({ key: KEYS.jobmanagerUser, value: command.user, problem });
  }
  if (mode.kind === "module" && mode.specifier.startsWith("file:")) {
    const path = fileURLToPath(mode.specifier);
    needs.push({ key: KEYS.highAvailability, value: path, problem: fileProblem(path) });
  }
  return needs;
}

function commonNeeds(configuration: Configuration, roles: readonly TokenRole[]): Need[] {
  const { tokenFile, env: { pidDir, logDir } } = configuration;
  return [
    { key: KEYS.pidDir, value: pidDir, problem: directoryProblem(pidDir) },
    { key: KEYS.logDir, value: logDir, problem: directoryProblem(logDir) },
    ...(tokenFile === undefined
      ? []
      : [{ key: KEYS.tokenFile, value: tokenFile, problem: tokenProblem(tokenFile, roles) }]),
  ];
}

function programNeed(
  key: Key<unknown>,
  [program]: Argv,
  { homeDir, userName, signal }: ProgramPlace,
): Need {
  const problem = usableUser(userName)
    .then((user) => findProgramProblem(program, { cwd: homeDir, user, signal }))
    .then((fact) =>
      fact && `cannot run ${program}: ${fact}; install it, or write the absolute path of a program`
    );
  return { key, value: program, problem };
}

/** Undefined unless this process can act as the user; other checks say why. */
async function usableUser(name: string | undefined): Promise<CommandUser | undefined> {
  const user = name === undefined ? undefined : await findUser(name).catch(() => undefined);
  return user && await requirePrivileges(user).then(() => user, () => undefined);
}

async function tokenProblem(
  path: string,
  roles: readonly TokenRole[],
): Promise<string | undefined> {
  try {
    for (const role of [undefined, ...roles]) await readTokens(path, role);
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    return error.message;
  }
}

async function fileProblem(path: string): Promise<string | undefined> {
  const info = await Deno.stat(path).catch(ignoreMissing);
  if (info === undefined) return `${path} does not exist; write the path of a module`;
  return info.isFile ? undefined : `${path} is not a file; write the path of a module`;
}

/** A directory that does not exist yet is created at the start. */
async function directoryProblem(path: string): Promise<string | undefined> {
  // If a parent is a file, or this user has no permission, the daemon would fail in the same way.
  const info = await Deno.stat(path).catch(ignoreMissing);
  if (info === undefined || info.isDirectory) return undefined;
  return `${path} is not a directory; write the path of a directory`;
}
