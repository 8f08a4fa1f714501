import { ConfigError } from "../../../base/config_error.ts";
import { KEYS } from "../../../config/keys.ts";
import { programName } from "../../../config/sections/leader_command.ts";
import { testEvent } from "../../../master/notify/event.ts";
import { runNotifyCommand } from "../../../master/notify/notify_command.ts";
import { ownProgram } from "../../../os/own_program.ts";
import { ScriptKiller } from "../../../supervisor/workload/script_killer.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { printOutcome } from "../../exit_code.ts";
import { EXIT_FAILED, EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";

/** Runs the notify command with a test event. */
export async function notify(context: CommandContext): Promise<number> {
  if (!context.options.flag("test")) throw new UsageError("write --test to send a test event");
  const { notify: command, highAvailability: { clusterId }, jobmanager } =
    (await loadFor(context)).configuration;
  const key = KEYS.notify.name;
  if (command === undefined) {
    throw new ConfigError([{
      key,
      message: `is not set; write for example ${key}: /etc/masterd/notify`,
    }]);
  }
  await using _ = new ScriptKiller(ownProgram());
  return await interruptible(context, async (signal) => {
    const event = testEvent({
      clusterId,
      reportedBy: Deno.hostname(),
      program: programName(jobmanager.command),
    });
    const problem = await runNotifyCommand(command, event, signal);
    const [code, outcome, message] = problem === undefined
      ? [EXIT_OK, "sent", `${key} succeeded for the event ${event.id}`]
      : [EXIT_FAILED, "failed", `${key} failed: ${problem}`];
    const json = JSON.stringify({ outcome, message, event });
    return printOutcome({ code, message, json }, context);
  });
}
