import { byPlace, formatPlace, formatProblem, type Problem } from "../../../base/config_error.ts";
import { type LoadedConfiguration, readConfiguration } from "../../../config/read_configuration.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { allowsShortReserve, stopNeedsOf } from "../../../config/stop_needs.ts";
import { toleratedMs } from "../../../diagnosis/preflight/failover_timing.ts";
import { type LeaseSummary, summarizeLease } from "../../../diagnosis/preflight/lease_check.ts";
import { type Findings, joinFindings } from "../../../diagnosis/preflight/installation.ts";
import { settingWarnings } from "../../../diagnosis/preflight/security_warnings.ts";
import { reviewInstallation, reviewServer } from "../../../diagnosis/preflight/start_warnings.ts";
import { checkProcessOne } from "../../../os/process_one.ts";
import { describeError } from "../../../base/log/logger.ts";
import { hasSystemUnits } from "../../../hosts/units/unit.ts";
import type { CommandContext } from "../../command_context.ts";
import { sourceFor } from "../../configuration_files.ts";
import { printWarnings } from "../../errors.ts";
import { EXIT_CONFIGURATION, EXIT_OK, EXIT_UNREACHABLE } from "../../../base/exit_codes.ts";
import { Interruption } from "../../interruption.ts";
import { featuresOf } from "../../permissions.ts";
import { describeServers, serverLine, versionWarnings } from "../../local_servers.ts";
import { checkUnitLimits } from "../../../diagnosis/preflight/unit_limits.ts";
import { checkOcfResources } from "../../../diagnosis/preflight/ocf.ts";
import { checkFencing, SKIP_FENCE_CHECK } from "../../../diagnosis/preflight/fencing.ts";

const REMOVALS = {
  kernel:
    "the kernel removes the address before the lease ends, even if no process of masterd runs",
  guard:
    "a guard removes the address before the lease ends; if daemon and guard are both frozen, " +
    "only the watchdog of the daemon units does so in time, unless masterd's disk stalls",
};

/** Prints the effective configuration with the origin of each value, or all problems. */
export async function checkConfig(context: CommandContext): Promise<number> {
  using interruption = new Interruption();
  const { signal } = interruption;
  const source = sourceFor(context);
  const { problems: ownProblems, ...loaded } = await readConfiguration(source);
  context.limitTo?.(featuresOf(loaded.configuration));
  const preflight = await reviewInstallation(loaded, {
    ...source,
    zookeeperHome: context.environment.ZOOKEEPER_HOME,
    skipsCapabilities: hasSystemUnits(source),
    isIncomplete: ownProblems.length > 0,
    signal,
  });
  const online = context.options.flag("online") ? await checkOnline(loaded, signal) : {};
  const ofServer = preflight.zooCfg ? await reviewServer(preflight.zooCfg, source) : [];
  const zookeeper = await describeServers({ ...loaded, context, signal });
  const findings = joinFindings([
    { problems: ownProblems, warnings: settingWarnings(loaded) },
    preflight,
    context.environment[SKIP_FENCE_CHECK] ? {} : await checkFencing(loaded, signal),
    await checkOcfResources(loaded, {
      onlyWarns: Boolean(context.environment[SKIP_FENCE_CHECK]),
      signal,
    }),
    { warnings: [...ofServer, ...checkProcessOne()] },
    { warnings: await checkUnitLimits(loaded.configuration, { signal }) },
    { warnings: versionWarnings(zookeeper) },
    online,
  ]);
  const problems = findings.problems.toSorted(byPlace);
  // Masters and servers both review zoo.cfg.
  const distinct = new Map(findings.warnings.map((one) => [formatProblem(one), one]));
  const warnings = [...distinct.values()].sort(byPlace);
  const lease = summarizeLease(loaded, preflight.zooCfg);
  if (context.options.flag("json")) {
    const placed = (list: readonly Problem[]) =>
      list.map(({ mayPass: _, ...problem }) => ({ ...problem, place: formatPlace(problem) }));
    context.print(JSON.stringify({
      settings: loaded.settings,
      lease: lease ?? null,
      zookeeper,
      warnings: placed(warnings),
      problems: placed(problems),
    }));
  } else if (problems.length === 0) {
    for (const { key, value, origin, hasEffect } of loaded.settings) {
      context.print(`${key}: ${value}  # ${origin}${hasEffect ? "" : ", no effect here"}`);
    }
    for (const server of zookeeper) context.print(serverLine(server));
    if (lease !== undefined) {
      context.print(`# ${failoverText(lease, loaded.configuration)}`);
      context.print(`# ${leaseText(lease)}`);
    }
    if (lease?.virtualIpRemoval) context.print(`# virtual IP: ${REMOVALS[lease.virtualIpRemoval]}`);
  }
  printWarnings(warnings, context);
  for (const problem of problems) context.printError(formatProblem(problem));
  if (online.failure !== undefined) context.printError(`masterd: ${online.failure}`);
  if (interruption.exitCode !== undefined) return interruption.exitCode;
  if (problems.length > 0) return EXIT_CONFIGURATION;
  return online.failure === undefined ? EXIT_OK : EXIT_UNREACHABLE;
}

/** Checks the configuration with the ZooKeeper servers. Returns a failure if they cannot be reached. */
async function checkOnline(
  loaded: LoadedConfiguration,
  signal: AbortSignal,
): Promise<Partial<Findings> & { failure?: string }> {
  const { checkQuorum } = await import("../../../diagnosis/preflight/quorum.ts");
  try {
    return await checkQuorum(loaded, { signal });
  } catch (error) {
    return { failure: describeError(error) };
  }
}

function failoverText({ sessionTimeoutMs }: LeaseSummary, configuration: Configuration): string {
  const terms = { sessionTimeoutMs, tickTimeMs: configuration.zookeeper.tickTimeMs };
  const seconds = (ms: number): string => `${Math.floor(Math.max(0, ms) / 100) / 10} s`;
  // Only the masters see whether their units need the reserve after all.
  const condition = allowsShortReserve(configuration) ? ", if the units need no cleanup" : "";
  const stallMs = toleratedMs(terms, stopNeedsOf(configuration));
  return `failover time: ${seconds(sessionTimeoutMs)}; tolerated stall: ${
    seconds(stallMs)
  }${condition}`;
}

function leaseText(
  { sessionTimeoutMs, heldMs, marginMs, longestStopGraceMs }: LeaseSummary,
): string {
  return `lease: servers grant a session timeout of ${sessionTimeoutMs} ms, with which a leader always ` +
    `holds a lease of at least ${heldMs} ms (margin ${marginMs} ms); stop grace at most ${longestStopGraceMs} ms`;
}
