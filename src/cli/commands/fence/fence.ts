import type { ZooKeeper } from "#zookeeper";
import { recordAction } from "../../../api/access/audit_records.ts";
import { isTimeoutError } from "../../../base/async/abortable.ts";
import { EXIT_FAILED, EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import { listed } from "../../../base/text/phrases.ts";
import { printable } from "../../../base/text/printable.ts";
import { formatHost, splitHostPort } from "../../../config/values/host_port.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";
import { nodeAcl } from "../../../coordination/zookeeper_access.ts";
import { claimedHost } from "../../../election/claims.ts";
import { electionLayout } from "../../../election/layout.ts";
import { readMaintenanceState } from "../../../election/maintenance_change.ts";
import {
  claimsOf,
  confirm,
  isAnswering,
  readOpenClaims,
} from "../../../hosts/fencing/open_claims.ts";
import { isIPv6 } from "../../../net/ip_address.ts";
import { toStateError } from "../../../state/failure.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { errorMessage, UsageError } from "../../errors.ts";
import { printOutcome } from "../../exit_code.ts";
import { interruptible } from "../../interruption.ts";
import { nameProblem, type Request } from "../maintenance/one_service.ts";
import { refused, type Result, tryDevice } from "./trial.ts";

const STEP_TIMEOUT_MS = 30_000;
const CHECK_ADVICE = "check the result with `masterd status`";
const EXIT_CODES = {
  "done": EXIT_OK,
  "refused": EXIT_FAILED,
  "failed": EXIT_FAILED,
  "not-completed": EXIT_NOT_COMPLETED,
};

/** Tests a fence device, or confirms that a host is off. */
export async function fence(context: CommandContext): Promise<number> {
  const [verb, operand] = context.options.operands;
  if (verb !== "test" && verb !== "confirm") {
    throw new UsageError(`write test or confirm before the host, not ${JSON.stringify(verb)}`);
  }
  const name = parseHost(operand!);
  const configuration = requireZooKeeper(await loadFor(context), "no host is fenced");
  const { zookeeper } = configuration;
  return await interruptible(context, async (signal) => {
    await using zk = await openZooKeeper(zookeeper, { signal });
    const result = await (verb === "test" ? tryDevice : confirmOff)(zk, {
      ...{ name, configuration, context, signal },
      layout: electionLayout(zookeeper.namespace),
      acl: nodeAcl(zookeeper),
      timeoutMs: STEP_TIMEOUT_MS,
    }).catch((error): Result => {
      if (!isTimeoutError(error)) throw toStateError(`${verb} the fencing`, error);
      return { outcome: "not-completed", message: `${errorMessage(error)}; ${CHECK_ADVICE}` };
    });
    const [code, message] = [EXIT_CODES[result.outcome], printable(result.message)];
    return printOutcome({ code, message, json: JSON.stringify(result) }, context);
  }, (error) => `${errorMessage(error)}; ${CHECK_ADVICE}`);
}

/** The status names masters with their ports, but power belongs to the whole host. */
function parseHost(text: string): string {
  try {
    return formatHost(isIPv6(text) ? text : splitHostPort(text).host);
  } catch (error) {
    throw new UsageError(errorMessage(error));
  }
}

/** The claims are read once, because the operator's word does not cover a term that begins later. */
async function confirmOff(zk: ZooKeeper, request: Request): Promise<Result> {
  const { name, configuration: { zookeeper }, context, signal } = request;
  const { all, earlier } = await readOpenClaims(zk, request);
  const claims = claimsOf(name, all);
  const others = earlier.filter((one) => !claims.includes(one)).map((one) =>
    claimedHost(one.claim)
  );
  const rest = others.length > 0
    ? `; unsettled claims remain for ${listed([...new Set(others)])}`
    : "";
  if (claims.length === 0) {
    const problem = await nameProblem(await readMaintenanceState(zk, request), request);
    if (problem !== undefined) return refused(problem + rest);
    return {
      outcome: "done",
      message: `Nothing to confirm: no cleanup of ${name} is outstanding${rest}`,
    };
  }
  for (const { claim } of claims) {
    if (!await isAnswering(claim, request)) continue;
    return refused(
      `${name} is not off: its master ${claim.participant} answers. If its cleanup fails, fix that, or reboot the host`,
    );
  }
  if (!context.options.flag("force")) {
    return refused(
      `make sure that ${name} is off, and add --force, which risks a second copy and mount if it is only paused or disconnected`,
    );
  }
  await recordAction(zk, "fence confirm", { zookeeper, detail: name, signal });
  for (const claim of claims) await confirm(zk, claim, signal);
  return { outcome: "done", message: `${name} is confirmed off, so no leader waits for it${rest}` };
}
