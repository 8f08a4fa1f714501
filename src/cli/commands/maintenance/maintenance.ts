import { isTimeoutError } from "../../../base/async/abortable.ts";
import { monotonicNow } from "../../../base/clock.ts";
import { printable } from "../../../base/text/printable.ts";
import { switchoverTimeoutMs } from "../../../config/sections/leader_command.ts";
import { formatAddress, splitHostPort } from "../../../config/values/host_port.ts";
import { electionLayout } from "../../../election/layout.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";
import { nodeAcl } from "../../../coordination/zookeeper_access.ts";
import { MAX_SWITCHOVER_MS } from "../../../election/switchover/documents.ts";
import { asStateError } from "../../../state/failure.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { errorMessage, UsageError } from "../../errors.ts";
import { printOutcome } from "../../exit_code.ts";
import { EXIT_FAILED, EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import { enterAll, leaveAll } from "./all_services.ts";
import { warnOfOtherLeaders } from "./find_services.ts";
import { waitForHost } from "./host_return.ts";
import { changeOne, type Request, type Result } from "./one_service.ts";
import { ALLOW_LOSS } from "./quorum.ts";

const EXIT_CODES = {
  "on": EXIT_OK,
  "off": EXIT_OK,
  "refused": EXIT_FAILED,
  "not-completed": EXIT_NOT_COMPLETED,
};

/** Begins or ends the maintenance of a host. */
export async function maintenance(context: CommandContext): Promise<number> {
  const { options } = context;
  const { verb, name } = parseOperands(options.operands);
  if (options.flag("all") && /:\d+$/.test(name)) {
    throw new UsageError("--all needs a host without a port, because each service has its own");
  }
  const givenMs = options.durationMs("timeout", { maxSeconds: MAX_SWITCHOVER_MS / 1000 });
  const waitMs = options.durationMs("wait");
  if (verb === "on" && waitMs !== undefined) {
    throw new UsageError("--wait belongs to `maintenance off`");
  }
  if (verb === "off" && options.flag(ALLOW_LOSS)) {
    throw new UsageError(`--${ALLOW_LOSS} belongs to \`maintenance on\``);
  }
  const configuration = requireZooKeeper(await loadFor(context), "there is no election to leave");
  const { zookeeper, jobmanager } = configuration;
  return await interruptible(context, async (signal) => {
    const request: Request = {
      name,
      configuration,
      context,
      layout: electionLayout(zookeeper.namespace),
      acl: nodeAcl(zookeeper),
      timeoutMs: givenMs ?? switchoverTimeoutMs(jobmanager.command),
      signal,
    };
    const result = await asStateError(
      "change the maintenance",
      () => waitMs === undefined ? change(verb, request) : endAfterReturn(request, waitMs),
    );
    const [code, message] = [EXIT_CODES[result.outcome], printable(result.message)];
    return printOutcome({ code, message, json: JSON.stringify(result) }, context);
  }, (error) => `${errorMessage(error)}; ${checkAdvice(context)}`);
}

function parseOperands([verb, host = ""]: readonly string[]): { verb: "on" | "off"; name: string } {
  if (verb !== "on" && verb !== "off") {
    throw new UsageError(`write on or off before the host, not ${JSON.stringify(verb)}`);
  }
  try {
    return { verb, name: formatAddress(splitHostPort(host)) };
  } catch (error) {
    throw new UsageError(errorMessage(error));
  }
}

async function endAfterReturn(request: Request, waitMs: number): Promise<Result> {
  const { name, context } = request;
  const deadline = monotonicNow() + waitMs;
  const missing = await waitForHost(request, waitMs);
  if (missing !== undefined) {
    const message =
      `nothing was changed: waited ${waitMs / 1000} s for ${missing}. Check the host, and ` +
      "start its daemons there if they have no units; or end the maintenance without --wait";
    return { outcome: "not-completed", message };
  }
  const onLate = (): number => {
    context.printError(printable(`waiting for the master on ${name} to join the election`));
    return deadline - monotonicNow();
  };
  return await change("off", { ...request, onLate });
}

async function change(verb: "on" | "off", request: Request): Promise<Result> {
  const { configuration, context, signal } = request;
  await using zk = await openZooKeeper(configuration.zookeeper, { signal });
  try {
    if (context.options.flag("all")) {
      return await (verb === "on" ? enterAll : leaveAll)(zk, request);
    }
    const result = await changeOne(zk, verb, request);
    if (result.outcome === "on") await warnOfOtherLeaders(zk, request);
    return result;
  } catch (error) {
    if (signal.aborted || !isTimeoutError(error)) throw error;
    const message = `ZooKeeper did not answer in time; ${checkAdvice(context)}`;
    return { outcome: "not-completed", message };
  }
}

function checkAdvice({ options }: CommandContext): string {
  return options.flag("all")
    ? "only some services may be changed: repeat the command, or run `masterd maintenance off HOST --all`"
    : "check the result with `masterd status`";
}
