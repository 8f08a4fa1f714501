import { EXIT_CONFIGURATION } from "../../base/exit_codes.ts";
import { OperationError } from "../errors.ts";
import { inCluster, type Operation, requireInstallation } from "../installation.ts";
import { runShell } from "../ssh.ts";
import type { Target } from "./deployment.ts";
import { StepError } from "./shell_session.ts";
import { FORCE_RISKS } from "../../base/text/force_risks.ts";
import { quoted } from "../../base/text/shell_word.ts";
import { KEYS } from "../../config/keys.ts";
import { isDiskCheck, isListed, type Member } from "../../supervisor/units/members.ts";
import { factsOf } from "../program_units/host_queries.ts";
import { SKIP_FENCE_CHECK } from "../../diagnosis/preflight/fencing.ts";
import { FENCE_REFUSAL } from "../units/downgrade.ts";
import { predates } from "../../base/features.ts";

interface CheckOptions extends Operation {
  stagedDir: string;
  /** The listed units of the program. */
  units?: readonly string[];
  /** Accepts a version that ignores keys. */
  isForced?: boolean;
}

/** Lets the version to install check the configuration of a host, in the environment that the scripts give to daemons. */
export async function checkTargetVersion(
  { host, progress }: Target,
  { stagedDir, units, isForced, ...operation }: CheckOptions,
): Promise<void> {
  const { installation } = operation;
  const { homeDir, properties } = installation;
  if (progress.kind === "shared") return;
  const checkWith = (directory: string) => {
    const options = properties.flatMap((text) => ["-D", text]);
    const argv = [
      `${SKIP_FENCE_CHECK}=1`,
      `MASTERD_HOME=${homeDir}`,
      `${directory}/masterd`,
      "check-config",
      ...options,
    ];
    return runShell(
      host,
      `${requireInstallation(installation)}; ${inCluster(argv, installation)}`,
      operation,
    );
  };
  const isChange = progress.kind === "ready";
  const target = await checkWith(isChange ? `${homeDir}/${stagedDir}` : homeDir);
  if (target.failure !== undefined) throw new StepError(target.failure, target.errors);
  const warn = (line: string) => operation.output.printError(`${host.name}: ${line}`);
  target.errors.filter(Boolean).forEach(warn);
  if (!isChange) return;
  const installed = await checkWith(homeDir);
  if (units && losesUnitSupport(installed.output, target.output)) {
    const { members = [] } = await factsOf(host, units, operation) ?? {};
    const { demands, warning } = unitLosses(members, target.output);
    if (warning) warn(`[WARN] ${warning}`);
    if (demands.length > 0) {
      throw new OperationError(
        `${demands.join(" ")} Then run masterd deploy-cluster, and repeat this command.`,
        { exitCode: EXIT_CONFIGURATION },
      );
    }
  }
  if (units) {
    const binary = quoted(`${homeDir}/${stagedDir}/masterd`);
    const { output } = await runShell(host, `${binary} --version`, operation);
    const lacksPaths = ignoresPathUnits(output);
    const { members = [] } = lacksPaths && await factsOf(host, units, operation) || {};
    for (const { name, anchor } of members.filter(({ name }) => name.endsWith(".path"))) {
      warn(
        `[WARN] That version may not start ${name} on the leader, unless you give it PartOf=${anchor}.`,
      );
    }
  }
  const ignored = installed.failure === undefined
    ? lostKeys(installed.output, target.output)
    // A broken installation must remain replaceable, but cannot say which keys it uses.
    : target.errors.flatMap((line) => /(masterd\.[\w.-]+): unknown key/.exec(line)?.[1] ?? []);
  if (ignored.length === 0) return;
  if (ignored.includes(KEYS.jobmanagerDrbd.name)) {
    throw new OperationError(
      `That version lacks ${KEYS.jobmanagerDrbd.name}, so it would never promote the resource. Not even --force installs it.`,
      { exitCode: EXIT_CONFIGURATION },
    );
  }
  if (ignored.includes(KEYS.fenceAgent.name)) {
    throw new OperationError(FENCE_REFUSAL, { exitCode: EXIT_CONFIGURATION });
  }
  const fact = `That version ignores settings that are in use: ${ignored.join(", ")}.`;
  if (isForced) return warn(`[WARN] ${fact}`);
  throw new OperationError(
    `${fact} Remove them, or turn them off with --force, which in the restart also risks ${FORCE_RISKS}.`,
    {
      exitCode: EXIT_CONFIGURATION,
    },
  );
}

/** Judges the output of `masterd --version`. A version that moves no dependent unit gets the warning of unitLosses(). */
export function ignoresPathUnits(output: readonly string[]): boolean {
  return output.flatMap((line) => /^masterd (\S+)/.exec(line)?.[1] ?? [])
    .some((version) => predates(version, "pathUnits") && !predates(version, "dependentUnits"));
}

/** Whether the target is 0.4.0. The key force-unmount came with time limits, stop actions and dependent units. */
export function losesUnitSupport(installed: readonly string[], target: readonly string[]): boolean {
  const hasSupport = (lines: readonly string[]) =>
    lines.some((line) => line.startsWith(`${KEYS.jobmanagerForceUnmount.name}: `));
  return hasSupport(installed) && !hasSupport(target) &&
    settingsInUse(target).some(({ key }) => key === KEYS.jobmanagerUnits.name);
}

/** What 0.4.0 needs to run these units safely, given the output of its `check-config`. */
export function unitLosses(
  members: readonly Member[],
  target: readonly string[],
): { demands: string[]; warning?: string } {
  const lacks = ({ name }: { name: string }): boolean =>
    !settingsInUse(target).some(({ key }) => key === name);
  const names = (test: (member: Member) => boolean): string =>
    members.filter(test).map(({ name }) => name).join(", ");
  const resources = names(({ kind }) => kind === "resource");
  const dependent = names((one) => !isListed(one) && !isDiskCheck(one.name));
  const { jobmanagerStopTimeout, jobmanagerReadyTimeout, jobmanagerAfterStop } = KEYS;
  const demands = [
    lacks(jobmanagerStopTimeout) &&
    `That version ignores the units' own time limits, and could kill a database while it stops. Set ${jobmanagerStopTimeout.name} ` +
      `to the time that all units together need, and ${jobmanagerReadyTimeout.name} if their start can take more than 60 s.`,
    resources !== "" && lacks(jobmanagerAfterStop) &&
    `After a crash or a lost lease, that version lets another host take over before the stop action of ${resources} has run. ` +
      `Repeat that action in ${jobmanagerAfterStop.name}.`,
  ].filter((demand) => demand !== false);
  if (dependent === "") return { demands };
  return {
    demands,
    warning:
      `That version does not move ${dependent} with the listed units, or keep them off standbys. ` +
      `Add those that must run to ${KEYS.jobmanagerUnits.name}, and disable the others.`,
  };
}

/** The keys that are set and have an effect in one output of `check-config`, but not in the other. */
export function lostKeys(installed: readonly string[], target: readonly string[]): string[] {
  const kept = settingsInUse(target);
  // A key may have another name in that version, but it comes from the same line.
  return settingsInUse(installed).filter(({ key, origin }) =>
    !kept.some((other) => other.key === key || /:\d+$/.test(origin) && other.origin === origin)
  ).map(({ key }) => key);
}

/** All releases print this form, but not all have `--json`. */
function settingsInUse(lines: readonly string[]): { key: string; origin: string }[] {
  return lines.flatMap((line) => {
    const [, key, origin = ""] = /^([\w.-]+): .* {2}# (.+)$/.exec(line) ?? [];
    return key && !/^default$|, no effect here$/.test(origin) ? [{ key, origin }] : [];
  });
}
