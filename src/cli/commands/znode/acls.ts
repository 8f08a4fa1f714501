/** Reads the ACL of `znode set-acl`, and checks that masterd can still work, and undo it. */
import {
  type Acl,
  joinPath,
  parentPath,
  resolveHost,
  TransactionError,
  type ZooKeeper,
} from "#zookeeper";
import { localHostTest } from "../../../config/local_host.ts";
import { loadSshHosts } from "../../../config/logins.ts";
import { isInIpRange } from "../../../net/ip_ranges.ts";
import { UsageError } from "../../errors.ts";

/** In the order of their bits. */
const PERMISSIONS = [..."rwcda"];
const ALL = 2 ** PERMISSIONS.length - 1;

/** Only a comma before a scheme separates entries, because X.509 names contain commas, too. */
export function parseAcls(text: string): Acl[] {
  return text.split(/,(?=\s*\w+:)/).map(parseAcl);
}

function parseAcl(text: string): Acl {
  const [, scheme, id, letters] = /^(\w+):(.*):([rwcda]+)$/.exec(text) ?? [];
  if (letters === undefined) {
    throw new UsageError(`${text} is not an ACL such as sasl:masterd:cdrwa`);
  }
  const permissions = PERMISSIONS.reduce(
    (sum, letter, bit) => letters.includes(letter) ? sum + 2 ** bit : sum,
    0,
  );
  return { permissions, id: { scheme: scheme!, id: id! } };
}

/** Throws unless the identities of this configuration keep all permissions, on all hosts. */
export async function rejectLockout(
  zk: ZooKeeper,
  acl: readonly Acl[],
  { confDir, ...place }: { path: string; confDir: string; signal: AbortSignal },
): Promise<void> {
  const own: Acl[] = [];
  for (const entry of acl) if (await hasIdentity(zk, entry.id, place)) own.push(entry);
  requireAll(own, "masterd");
  const shared = own.filter(({ id }) => id.scheme !== "ip");
  if (shared.length === own.length) return;
  const isLocal = localHostTest();
  for (const { host } of (await loadSshHosts(confDir)).values()) {
    if (isLocal(host)) continue;
    const addresses = await resolveHost(host).catch(() => []);
    const byAddress = acl.filter(({ id }) =>
      id.scheme === "ip" && addresses.some((one) => isInIpRange(one, id.id))
    );
    requireAll([...shared, ...byAddress], `masterd on ${host}`);
  }
}

function requireAll(entries: readonly Acl[], who: string): void {
  if (entries.reduce((all, { permissions }) => all | permissions, 0) === ALL) return;
  throw new Error(
    `Nothing was changed, because this ACL would lock ${who} out: its identity needs the permissions cdrwa. ` +
      "auth::cdrwa stands for the login of this configuration. A digest entry needs the hash, not the password.",
  );
}

/**
 * Only the server knows how it compares identities. This transaction writes to a new node that only `id` may change,
 * and never succeeds, because its last step checks a node that does not exist.
 */
async function hasIdentity(
  zk: ZooKeeper,
  id: Acl["id"],
  { path, signal }: { path: string; signal: AbortSignal },
): Promise<boolean> {
  if (id.scheme === "world") return id.id === "anyone";
  const probe = joinPath(path, `set-acl-${crypto.randomUUID()}`);
  const error = await zk.multi([
    { kind: "create", path: probe, acl: [{ id, permissions: ALL }] },
    { kind: "setData", path: probe, data: new Uint8Array() },
    { kind: "check", path: `${probe}/none` },
  ], { signal }).catch((error: unknown) => error);
  if (!(error instanceof TransactionError)) throw error;
  if (error.index > 0 || error.code === "InvalidACL") return error.index === 2;
  if (path !== "/") return await hasIdentity(zk, id, { path: parentPath(path), signal });
  // ZooKeeper itself refuses `auth` for a session without an identity.
  if (id.scheme === "auth") return true;
  throw new Error(
    "Cannot test this ACL without the permission to create a node. Set auth::cdrwa first.",
  );
}
