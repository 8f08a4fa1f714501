import { switchoverTimeoutMs } from "../../../config/sections/leader_command.ts";
import { formatHostPort, parseHostPort, splitHostPort } from "../../../config/values/host_port.ts";
import {
  planAndSwitchOver,
  type PlannedSwitchover,
} from "../../../switchover/planned_switchover.ts";
import { MAX_SWITCHOVER_MS } from "../../../election/switchover/documents.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { printOutcome } from "../../exit_code.ts";
import { EXIT_FAILED, EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import type { Options } from "../../options.ts";
import { rounded, switchoverText } from "../../../switchover/switchover_text.ts";
import { leadershipJson } from "../leader/leader_text.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { electedMasters } from "../../../diagnosis/collect/configured_cluster.ts";
import { isSameName } from "../../../diagnosis/text.ts";

const INTERRUPTED =
  "interrupted: cancelling the switchover, unless the leader is already stopping its command";

/** Transfers leadership to another master and prints the result in one line. */
export async function switchover(context: CommandContext): Promise<number> {
  const { options } = context;
  const maxSeconds = MAX_SWITCHOVER_MS / 1000;
  const givenMs = options.durationMs("timeout", { maxSeconds });
  const { configuration } = await loadFor(context);
  const timeoutMs = givenMs ?? switchoverTimeoutMs(configuration.jobmanager.command);
  const to = await configuredTarget(options, configuration);
  return await interruptible(context, async (signal) => {
    const result = await planAndSwitchOver(configuration, {
      to,
      timeoutMs,
      isTimeoutExplicit: givenMs !== undefined,
      isForced: options.flag("force"),
      skipsValidation: options.flag("no-validate"),
      onPlan: ({ from, target }) =>
        context.printError(`switching over from ${from.participant} to ${target.participant}`),
      onWait: context.printError,
      signal,
    });
    const message = switchoverText(result, timeoutMs);
    const isDone = result.kind === "switched" || result.kind === "leads-already";
    const failure = result.kind === "refused" ? EXIT_FAILED : EXIT_NOT_COMPLETED;
    const code = isDone ? EXIT_OK : failure;
    return printOutcome({ code, message, json: toJson(result, message) }, context);
  }, () => INTERRUPTED);
}

/** The master in `--to` or in the operand, as `host:port`. */
export function targetOf(options: Options, defaultPort: number): string | undefined {
  const parse = (text: string) => formatHostPort(parseHostPort(text, { defaultPort }));
  const [option, operand] = [options.parsed("to", parse), options.parsedOperand(parse)];
  if (option === undefined || operand === undefined) return option ?? operand;
  throw new UsageError(`the new leader is given twice: ${operand} and --to ${option}`);
}

/** Like `targetOf()`, but a host without a port has that of its line in conf/masters. */
export async function configuredTarget(
  options: Options,
  configuration: Configuration,
): Promise<string | undefined> {
  const target = targetOf(options, configuration.rest.port);
  const given = options.parsed("to", splitHostPort) ?? options.parsedOperand(splitHostPort);
  if (given === undefined || given.port !== undefined) return target;
  // The command also works on a host without that file.
  const masters = await electedMasters(configuration).catch(() => []);
  const names = masters.filter(({ host }) => isSameName(host, given.host))
    .flatMap(({ host, ports }) => ports.map((port) => formatHostPort({ host, port })));
  if (names.length === 0 || names.includes(target!)) return target;
  if (names.length === 1) return names[0];
  throw new UsageError(`${given.host} has several masters; write ${names.join(" or ")}`);
}

function toJson(result: PlannedSwitchover, message: string): string {
  const { kind: outcome } = result;
  const from = "plan" in result ? result.plan.leader : undefined;
  const leader = "leader" in result ? result.leader : undefined;
  return JSON.stringify({
    outcome,
    message,
    from: from && leadershipJson(from),
    leader: leader && leadershipJson(leader),
    gapMs: "gapMs" in result ? rounded(result.gapMs) : undefined,
    wasKilled: "wasKilled" in result ? result.wasKilled : undefined,
    totalMs: "totalMs" in result ? rounded(result.totalMs) : undefined,
  });
}
