import { EXIT_OK } from "../../../base/exit_codes.ts";
import { runStartStep } from "../../../hosts/servers/start_steps.ts";
import type { CommandContext } from "../../command_context.ts";
import { UsageError } from "../../errors.ts";
import { interruptible } from "../../interruption.ts";

/** `zookeeper-start step`: the part that runs as the user of a server, and reads no configuration of masterd. */
export function startStep(context: CommandContext): Promise<number> {
  return interruptible(context, async (signal) => {
    const step = await new Response(ReadableStream.from(context.input.chunks({ signal }))).json()
      .catch(() => Promise.reject(new UsageError("step needs JSON on standard input")));
    context.print(JSON.stringify(await runStartStep(step, signal)));
    return EXIT_OK;
  }, () => undefined);
}
