/** The repairs that findings advise. Hosts have no zkCli.sh, and those with the embedded server not even Java. */
import { type Acl, joinPath, orGone, parseConnectString, type ZooKeeper } from "#zookeeper";
import { abandonAfter } from "../../../base/async/abortable.ts";
import { EXIT_OK } from "../../../base/exit_codes.ts";
import { formatHostPort } from "../../../config/values/host_port.ts";
import { openZooKeeper } from "../../../coordination/command_session.ts";
import { nodeAcl } from "../../../coordination/zookeeper_access.ts";
import { OperationError } from "../../../hosts/errors.ts";
import type { CommandContext } from "../../command_context.ts";
import { loadFor, requireZooKeeper } from "../../configuration_files.ts";
import { UsageError } from "../../errors.ts";
import { interruptible } from "../../interruption.ts";
import { parseAcls, rejectLockout } from "./acls.ts";

const TIMEOUT_MS = 300_000;

export async function znode(context: CommandContext): Promise<number> {
  const [verb = "", given = "", aclText] = context.options.operands;
  if (
    !(aclText === undefined ? ["create", "delete"] : ["set-acl"]).includes(verb) ||
    !given.startsWith("/")
  ) {
    throw new UsageError("write create /PATH, delete /PATH, or set-acl /PATH ACL");
  }
  const { zookeeper, confDir } = requireZooKeeper(await loadFor(context), "there are no nodes");
  const acl = aclText === undefined ? nodeAcl(zookeeper) : parseAcls(aclText);
  // A session with a chroot cannot create that path.
  const quorum = zookeeper.servers.map(formatHostPort).join(",");
  const { chroot = "" } = parseConnectString(zookeeper.quorum);
  const path = (chroot + given).replace(/(?<=.)\/$/, "");
  return await interruptible(context, async (signal) => {
    await using zk = await openZooKeeper({ ...zookeeper, quorum }, { signal });
    await abandonAfter(async (signal) => {
      if (verb === "create") await zk.createPath(path, { acl, signal });
      else if (verb === "delete") await deletePersistent(zk, path, signal);
      else {
        if (overlaps(path, chroot + zookeeper.root)) {
          await rejectLockout(zk, acl, { path, confDir, signal });
        }
        await setAclBelow(zk, path, { acl, signal });
      }
    }, { act: "The change", timeoutMs: TIMEOUT_MS, signal }).catch((cause) => {
      signal.throwIfAborted();
      throw new OperationError(cause.message, { cause });
    });
    return EXIT_OK;
  });
}

function overlaps(...paths: [string, string]): boolean {
  const [one, other] = paths.map((path) => path.replace(/\/?$/, "/"));
  return one!.startsWith(other!) || other!.startsWith(one!);
}

/** Without its ephemeral node, a leader would keep running while the next candidate takes over. */
async function deletePersistent(zk: ZooKeeper, path: string, signal: AbortSignal): Promise<void> {
  const stat = await zk.exists(path, { signal });
  if (!stat) throw new Error(`${path} does not exist.`);
  if (stat.ephemeralOwner !== 0n) {
    throw new Error(`${path} belongs to a session: stop its program instead.`);
  }
  await zk.delete(path, { version: stat.version, signal });
}

/** Children come first, because the new permissions may keep this user from listing them. */
async function setAclBelow(
  zk: ZooKeeper,
  path: string,
  options: { acl: readonly Acl[]; signal: AbortSignal },
): Promise<void> {
  const { acl, signal } = options;
  for (const name of (await zk.getChildren(path, { signal })).children) {
    await orGone(setAclBelow(zk, joinPath(path, name), options));
  }
  await zk.setAcl(path, acl, { signal });
}
