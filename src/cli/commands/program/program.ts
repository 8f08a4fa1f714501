import { printable } from "../../../base/text/printable.ts";
import { PROGRAM_ACTIONS } from "../../../election/program/records.ts";
import { operateProgram } from "../../../master/program/operation.ts";
import { currentUser } from "../../../os/user_name.ts";
import { asStateError } from "../../../state/failure.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { errorMessage, UsageError } from "../../errors.ts";
import { printOutcome } from "../../exit_code.ts";
import { EXIT_FAILED, EXIT_NOT_COMPLETED, EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";

const EXIT_CODES = {
  "done": EXIT_OK,
  "refused": EXIT_FAILED,
  "failed": EXIT_FAILED,
  "not-completed": EXIT_NOT_COMPLETED,
};

/** Reloads, restarts, stops or starts the leader's program. */
export async function program(context: CommandContext): Promise<number> {
  const { options } = context;
  const [word] = options.operands;
  const action = PROGRAM_ACTIONS.find((known) => known === word);
  if (action === undefined) {
    throw new UsageError(`write reload, restart, stop or start, not ${JSON.stringify(word)}`);
  }
  const unit = options.text("unit");
  if (unit !== undefined && action !== "stop") throw new UsageError("--unit works only with stop");
  const timeoutMs = options.durationMs("timeout");
  const configuration = requireZooKeeper(await loadFor(context), "masters get no requests");
  const request = {
    action,
    reason: options.text("reason"),
    unit,
    isForced: options.flag("force"),
    skipsValidation: options.flag("no-validate"),
    actor: { by: await currentUser() ?? `uid ${Deno.uid()}`, from: Deno.hostname() },
    timeoutMs,
  };
  return await interruptible(context, async (signal) => {
    const operate = () => operateProgram(configuration, { ...request, signal });
    const result = await asStateError(`${action} the program`, operate);
    const message = result.message.split("\n").map((line) => printable(line)).join("\n");
    const json = JSON.stringify(result);
    return printOutcome({ code: EXIT_CODES[result.outcome], message, json }, context);
  }, (error) => `${errorMessage(error)}; check the result with \`masterd status\``);
}
