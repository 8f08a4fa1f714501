import { runTogether } from "../../../base/async/run_together.ts";
import { EXIT_FAILED, EXIT_OK } from "../../../base/exit_codes.ts";
import { loadServerZooCfg } from "../../../config/loopback_default.ts";
import { OperationError } from "../../../hosts/errors.ts";
import type { Origin } from "../../../zookeeper_daemon/apache_choice.ts";
import { placeServer } from "../../../zookeeper_daemon/stored_data.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, sourceFor } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { interruptible } from "../../interruption.ts";
import {
  inspectLocalServer,
  type LocalCall,
  localServerIds,
  runLocalStep,
} from "../../local_servers.ts";

/** What operations call on the host of a server. */
export function zookeeperStart(context: CommandContext): Promise<number> {
  const [act] = context.options.operands;
  const peerId = context.options.integer("peer-id", 255);
  return interruptible(context, async (signal) => {
    if ((act === "wait" || act === "wait-first") && peerId !== undefined) {
      return await wait({ peerId, isFirstStart: act === "wait-first" }, { context, signal });
    }
    const call = { ...await loadFor(context), context, signal };
    if (act === "require-host") return await requireHostCopy(call);
    if (act === "inspect" && peerId !== undefined) {
      // A command that shares its process cannot revoke anything.
      const isLastAct = context.revoke !== undefined;
      context.print(JSON.stringify(await inspectLocalServer(peerId, { ...call, isLastAct })));
      return EXIT_OK;
    }
    if (peerId === undefined || act !== "check" && act !== "try" && act !== "select") {
      throw new UsageError(
        "write require-host, or (inspect|check|try|select|wait|wait-first) --peer-id N",
      );
    }
    const only = act === "check" ? undefined : originOf(context);
    context.print(JSON.stringify(await runLocalStep({ act, peerId, only }, call)));
    return EXIT_OK;
  }, () => undefined);
}

/** Succeeds when the server may start. The end of the input means that the shell which would start it is gone. */
async function wait(
  { peerId, isFirstStart }: { peerId: number; isFirstStart: boolean },
  { context, signal }: Pick<LocalCall, "context" | "signal">,
): Promise<number> {
  const { awaitRightToStart } = await import("../../../hosts/servers/waiting_server.ts");
  const source = sourceFor(context);
  const server = await placeServer(await loadServerZooCfg(source), { ...source, peerId });
  const log = (line: string): void => context.printError(`${new Date().toISOString()} ${line}`);
  let code = EXIT_FAILED;
  await runTogether([
    async (signal) => {
      await awaitRightToStart({ ...server, confDir: source.confDir, isFirstStart, log }, signal);
      code = EXIT_OK;
    },
    (signal) => Array.fromAsync(context.input.chunks({ signal })),
  ], signal);
  return code;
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
