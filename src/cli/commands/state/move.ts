import { joinPath, type ZooKeeper } from "zookeeper";
import { counted } from "../../../cluster/text.ts";
import type { Configuration } from "../../../config/configuration.ts";
import { KEYS } from "../../../config/keys.ts";
import { loadConfiguration } from "../../../config/read_configuration.ts";
import type { ConfigurationSource } from "../../../config/sources.ts";
import { parseStorageUrl } from "../../../config/storage_url.ts";
import { recordAction } from "../../../daemon/audit_records.ts";
import { nodeAcl } from "../../../daemon/high_availability/zookeeper_access.ts";
import { candidatePrefix, latchQueue } from "../../../election/latch_order.ts";
import { electionLayout } from "../../../election/layout.ts";
import { asStateError } from "../../../state/failure.ts";
import type { Fence } from "../../../state/fence.ts";
import { type MoveResult, moveState } from "../../../state/move.ts";
import { StateReader } from "../../../state/state_reader.ts";
import { fencedStorage } from "../../../state/zookeeper_storage.ts";
import type { CommandContext } from "../../command_context.ts";
import { sourceFor } from "../../configuration_files.ts";
import { EXIT_FAILED, EXIT_OK } from "../../exit_code.ts";
import type { Options } from "../../options.ts";
import { openProgress } from "../../state/progress.ts";
import { stateCommand, type StateCommandContext } from "../../state/state_command.ts";
import { formatSize } from "../../state/table.ts";
import { openStorageOf } from "../../state/zookeeper_access.ts";

/** Moves the state to another storage while no master runs. */
export const move = stateCommand({ read: targetSource, act: moveTo });

/** The configuration after the move. Credentials and limits depend on the storage. */
function targetSource(options: Options, context: CommandContext): ConfigurationSource {
  const paths = { homeDir: context.workingDirectory, userHome: context.environment.HOME };
  const { scheme, url, path } = options.parsedOperand((text) => parseStorageUrl(text, paths))!;
  const property = `${KEYS.storageDir.name}=${scheme === "file" ? path : url}`;
  const dynamicProperties = [...options.list("property"), property];
  return { ...sourceFor(options, context), dynamicProperties };
}

async function moveTo(source: ConfigurationSource, run: StateCommandContext): Promise<number> {
  const { access, context, isJson, signal } = run;
  const { configuration } = await loadConfiguration(source);
  const { zk, storage } = await access.reader({ signal });
  const node = await asStateError("move the state", () => blockElections(zk, configuration, run));
  if (node === undefined) {
    context.printError(
      "masterd: Cannot move the state while masters are running: stop them first " +
        "(bin/stop-cluster.sh); `masterd status` lists them",
    );
    return EXIT_FAILED;
  }
  const holder = { zk, fence: { ...node, lost: access.lost } };
  const { zookeeper: { namespace }, highAvailability: { storageDir } } = configuration;
  const reader = new StateReader({ zk, namespace, storage: fencedStorage(storage, holder) });
  await using target = await openStorageOf(configuration, zk);
  const { url } = storageDir!;
  await recordAction(zk, "state move", { zookeeper: configuration.zookeeper, detail: url, signal });
  const progress = await openProgress("move", run);
  const result = await moveState(reader, fencedStorage(target, holder), {
    fence: holder.fence,
    onProgress: (done, total) => progress.update(done, total),
    signal,
  }).finally(() => progress[Symbol.dispose]());
  if (result.kind === "moved" && result.warning) context.printError(`masterd: ${result.warning}`);
  context.print(isJson ? JSON.stringify({ ...result, url }) : describe(result, url));
  return EXIT_OK;
}

/**
 * Takes the first place in the election until the session ends, so that a master that starts meanwhile
 * waits. Undefined if another candidate has that place.
 */
async function blockElections(
  zk: ZooKeeper,
  { zookeeper }: Configuration,
  { signal }: { signal: AbortSignal },
): Promise<Omit<Fence, "lost"> | undefined> {
  const { latch } = electionLayout(zookeeper.namespace);
  const acl = nodeAcl(zookeeper);
  await zk.createPath(latch, { mode: "container", acl, signal });
  const { path, stat } = await zk.create(
    joinPath(latch, candidatePrefix(crypto.randomUUID())),
    new TextEncoder().encode("masterd state move"),
    { mode: "ephemeralSequential", acl, signal },
  );
  const [first] = latchQueue((await zk.getChildren(latch, { signal })).children).candidates;
  return path.endsWith(`/${first}`) ? { path, epoch: stat.czxid } : undefined;
}

function describe(result: MoveResult, url: string): string {
  const next = "Set this on all hosts before you start the masters:\n" +
    `  ${KEYS.storageDir.name}: ${JSON.stringify(url)}`;
  switch (result.kind) {
    case "no-state":
      return `There is no state to move. ${next}`;
    case "already-there":
      return `The state is already in that storage. ${next}`;
    case "moved":
      return `Moved ${counted(result.entries, "entry", "entries")} ` +
        `(${counted(result.versions, "version")}, ${formatSize(result.bytes)}). ${next}`;
  }
}
