/** A run of `add-host` for one service, and its two effects: calls of ZooKeeper, and edits of conf that it applies. */
import { join } from "node:path";
import type { ZooKeeper } from "#zookeeper";
import { EXIT_NOT_COMPLETED } from "../../../base/exit_codes.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { formatHost } from "../../../config/values/host_port.ts";
import type { AdditionRequest } from "../../../hosts/addition/placement.ts";
import { OperationError } from "../../../hosts/errors.ts";
import { type GeneratedFile, writeFiles } from "../../../hosts/init/generated_files.ts";
import type { Operation } from "../../../hosts/installation.ts";
import type { OperationLock } from "../../../hosts/operation_lock.ts";
import type { CommandContext } from "../../command_context.ts";
import { applyConfiguration } from "../apply/apply.ts";
import type { Request } from "../maintenance/one_service.ts";
import { inZooKeeper, requestFor } from "../remove_host/remove_host.ts";

export interface Call extends AdditionRequest {
  readonly context: CommandContext;
  /** As it was at the start of the command. */
  readonly configuration: Configuration;
  readonly operation: Operation;
  /** Absent in a dry run. */
  readonly lock?: OperationLock;
}

/** Runs a step in a session of its own. `request` is about the new host. */
export async function inElection<T>(
  { host, context, configuration, operation: { signal } }: Call,
  step: (zk: ZooKeeper, request: Request) => Promise<T>,
): Promise<T> {
  const request = requestFor(formatHost(host.host), { context, configuration, signal });
  let result: T;
  await inZooKeeper(request, async (zk) => void (result = await step(zk, request)));
  return result!;
}

/** Writes the files and applies conf. If that ends before its first step, the files get their former text again. */
export async function applyEdit(
  files: readonly GeneratedFile[],
  { context, operation, lock, onRefusal }: Call & { onRefusal?: () => Promise<void> },
): Promise<void> {
  const { confDir } = operation.installation;
  let hasBegun = false;
  writeFiles(files, confDir);
  try {
    await applyConfiguration(context, {
      operation,
      lock,
      isPartOfAddition: true,
      onStart: () => void (hasBegun = true),
    });
  } catch (error) {
    if (hasBegun) {
      if (!(error instanceof OperationError)) throw error;
      throw new OperationError(error.message, { cause: error, exitCode: EXIT_NOT_COMPLETED });
    }
    for (const { name, text, before } of files) {
      if (before === undefined) await Deno.remove(join(confDir, name));
      else writeFiles([{ name, text: before, before: text, isKept: false }], confDir);
    }
    // A record without its edit has no effect, and the first error is the one to report.
    await onRefusal?.().catch(() => {});
    throw error;
  }
}
