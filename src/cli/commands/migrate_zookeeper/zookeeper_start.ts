import { EXIT_OK } from "../../../base/exit_codes.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { runStartStep } from "../../../hosts/servers/start_steps.ts";
import type { Origin } from "../../../zookeeper_daemon/apache_choice.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { interruptible } from "../../interruption.ts";
import {
  inspectLocalServer,
  type LocalCall,
  localServerIds,
  runLocalStep,
} from "../../local_servers.ts";

/** What operations call on the host of a server. `step` is the part that runs as the user of that server. */
export function zookeeperStart(context: CommandContext): Promise<number> {
  const [act] = context.options.operands;
  const peerId = context.options.integer("peer-id", 255);
  return interruptible(context, async (signal) => {
    if (act === "step") {
      const step = await new Response(ReadableStream.from(context.input.chunks({ signal }))).json()
        .catch(() => Promise.reject(new UsageError("step needs JSON on standard input")));
      context.print(JSON.stringify(await runStartStep(step, signal)));
      return EXIT_OK;
    }
    const call = { ...await loadFor(context), context, signal };
    if (act === "require-host") return await requireHostCopy(call);
    if (act === "inspect" && peerId !== undefined) {
      context.print(JSON.stringify(await inspectLocalServer(peerId, call)));
      return EXIT_OK;
    }
    if (peerId === undefined || act !== "check" && act !== "try" && act !== "select") {
      throw new UsageError("write require-host, or (inspect|check|try|select) --peer-id N");
    }
    const only = act === "check" ? undefined : originOf(context);
    context.print(JSON.stringify(await runLocalStep({ act, peerId, only }, call)));
    return EXIT_OK;
  }, () => undefined);
}

export function originOf({ options }: CommandContext): Origin {
  const origin = options.text("to") ?? "shipped";
  if (origin === "shipped" || origin === "host") return origin;
  throw new UsageError(`--to ${origin} is not valid: write shipped or host`);
}

/** Fails if a server of this host needs the shipped jars. */
async function requireHostCopy(call: LocalCall): Promise<number> {
  for (const peerId of await localServerIds(call)) {
    const { problem } = await runLocalStep({ act: "describe", peerId, only: "host" }, call);
    if (problem === undefined) continue;
    throw new OperationError(
      `That version contains no ZooKeeper, so server ${peerId} could not start again. ${problem}.`,
    );
  }
  return EXIT_OK;
}
