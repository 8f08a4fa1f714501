import {
  type Acl,
  isFinal,
  isZkError,
  parentPath,
  retryOnConnectionLoss,
  type Stat,
  statIfAllowed,
  TransactionError,
  type TransactionStep,
  type ZooKeeper,
} from "#zookeeper";
import type { ElectionLayout } from "./layout.ts";
import { encodeDetails, encodeLeaderInformation, type Publication } from "./leader_format.ts";
import { leaderAddress } from "./leadership.ts";

/** How and where to publish. */
export interface Publisher {
  zk: ZooKeeper;
  layout: ElectionLayout;
  acl: readonly Acl[];
  /** Each write checks this node in the same transaction: a former leader cannot publish. */
  latchPath: string;
}

/** A few conflicts with other writers are possible; more mean that another program interferes. */
const MAX_ATTEMPTS = 10;

/**
 * Writes both nodes of the leader in one transaction, and replaces those of an earlier leader.
 * @throws {TransactionError} of the step `check` if the latch node is gone: leadership is lost
 */
export async function publish(
  publisher: Publisher,
  publication: Publication,
  signal: AbortSignal,
): Promise<void> {
  const { zk, layout, acl, latchPath } = publisher;
  const contents = nodeContents(layout, publication);
  for (let attempt = 1;; attempt++) {
    const nodes = await Promise.all(contents.map(async ({ path, data }) => ({
      path,
      data,
      stat: await statIfAllowed(zk, path, { signal }),
    })));
    const check: TransactionStep = { kind: "check", path: latchPath };
    const steps = nodes.flatMap((node) => replaceSteps(node, zk.credentials.id, acl));
    try {
      await zk.multi([check, ...steps], { signal });
      return;
    } catch (error) {
      if (!isConflict(error) || attempt === MAX_ATTEMPTS) throw error;
      await zk.createPath(parentPath(layout.connectionInfo), { acl, signal });
    }
  }
}

/** Whether the published information is unchanged. */
export async function isPublished(
  { zk, layout }: Publisher,
  publication: Publication,
  options: { watch: () => void; signal: AbortSignal },
): Promise<boolean> {
  const found = await Promise.all(
    nodeContents(layout, publication).map(async (node) => {
      const stat = await zk.exists(node.path, options);
      if (stat?.ephemeralOwner !== zk.credentials.id) return false;
      const { data } = await zk.getData(node.path, { signal: options.signal });
      return data.length === node.data.length && data.every((byte, at) => byte === node.data[at]);
    }),
  );
  return found.every(Boolean);
}

/**
 * Deletes the leader information and the latch node in one transaction, so that a client that sees
 * no leader can become the leader. Returns false if the latch node cannot be deleted.
 */
export async function withdraw(publisher: Publisher, signal: AbortSignal): Promise<boolean> {
  const { zk, layout, latchPath } = publisher;
  // The latch node comes first: if it is gone, the information may be that of a successor, and must
  // stay.
  let steps: TransactionStep[] = [latchPath, layout.connectionInfo, layout.details]
    .map((path) => ({ kind: "delete", path }));
  while (true) {
    try {
      await retryOnConnectionLoss(() => zk.multi(steps, { signal }), { signal });
      return true;
    } catch (error) {
      if (isFinal(zk.state)) return true;
      if (!(error instanceof TransactionError)) throw error;
      if (error.index === 0) return error.code === "NoNode";
      // Another client has deleted this node, or has created children below it.
      steps = steps.filter((step) => step !== error.step);
    }
  }
}

function nodeContents(
  layout: ElectionLayout,
  { leaderSessionId, details }: Publication,
): { path: string; data: Uint8Array }[] {
  const address = leaderAddress(details);
  return [
    { path: layout.connectionInfo, data: encodeLeaderInformation({ address, leaderSessionId }) },
    { path: layout.details, data: encodeDetails({ leaderSessionId, details }) },
  ];
}

// A node of another session would disappear with that session, so it is replaced.
function replaceSteps(
  node: { path: string; data: Uint8Array; stat: Stat | "denied" | undefined },
  sessionId: bigint,
  acl: readonly Acl[],
): TransactionStep[] {
  const { path, data, stat } = node;
  const create: TransactionStep = { kind: "create", path, data, mode: "ephemeral", acl };
  if (stat === undefined) return [create];
  if (stat === "denied") return [{ kind: "delete", path }, create];
  if (stat.ephemeralOwner === sessionId) {
    return [{ kind: "setData", path, data, version: stat.version }];
  }
  return [{ kind: "delete", path, version: stat.version }, create];
}

// Another client has written, created or deleted a node since it was read.
function isConflict(error: unknown): boolean {
  return error instanceof TransactionError && error.step.kind !== "check" &&
    isZkError(error, "BadVersion", "NoNode", "NodeExists");
}
