/** Keeps `apply` from leaving a replaced host able to vote. Only `add-host` edits conf to give its heir a new ID. */
import { abandonAfter } from "../../base/async/abortable.ts";
import type { Configuration } from "../../config/configuration.ts";
import { openZooKeeper } from "../../coordination/command_session.ts";
import {
  readReplacements,
  type Replacement,
  replacementCommand,
} from "../../election/added_hosts.ts";
import { electionLayout } from "../../election/layout.ts";
import { normalHost } from "../../net/locality.ts";
import type { Observation } from "./observation.ts";
import { refusal } from "./step.ts";

const READ_LIMIT_MS = 10_000;

/** Those of `add-host` that are not complete. None are known without ZooKeeper, which `apply` may have to start. */
export async function findReplacements(
  { snapshot, wanted: { configuration } }: Observation,
  signal: AbortSignal,
): Promise<Replacement[]> {
  if (snapshot === undefined || snapshot.election.kind === "unreachable") return [];
  return await abandonAfter((signal) => read(configuration, signal), {
    act: "Reading the added hosts",
    timeoutMs: READ_LIMIT_MS,
    signal,
  }).catch(() => (signal.throwIfAborted(), []));
}

/** Throws unless `add-host` has begun this replacement. */
export function requireBegun(heir: Replacement, begun: readonly Replacement[]): void {
  if (begun.some(({ host }) => host === normalHost(heir.host))) return;
  throw refusal(
    `${heir.replaces} does not answer, and could return with the server ID that conf/zoo.cfg gives to ${heir.host}. ` +
      `Undo that edit of conf, and run ${replacementCommand(heir)}.`,
  );
}

async function read({ zookeeper }: Configuration, signal: AbortSignal): Promise<Replacement[]> {
  await using zk = await openZooKeeper(zookeeper, { signal });
  return await readReplacements(zk, { layout: electionLayout(zookeeper.namespace), signal });
}
