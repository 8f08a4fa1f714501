import { ErrorCode } from "../../wire/constants.ts";
import type { Acl, Id, RequestedAcl } from "../../wire/records.ts";
import { isInIpRange, isIpRange } from "../../../net/ip_ranges.ts";

// `auth` is replaced by all identities of the client: many such entries in one request must not
// fill the memory or the disk.
const MAX_PROVEN_LENGTH = 4 * 1024 * 1024;
const ENTRY_LENGTH = 12;

/**
 * Whether any of the identities has any of the permissions; an empty ACL allows everything, as in
 * ZooKeeper.
 */
export function allows(
  acl: readonly Acl[],
  permissions: number,
  identities: readonly Id[],
): boolean {
  if (acl.length === 0 || identities.some(({ scheme }) => scheme === "super")) return true;
  return acl.some((entry) =>
    (entry.permissions & permissions) !== 0 &&
    (isWorld(entry.id) || identities.some((identity) => isMeant(entry.id, identity)))
  );
}

/**
 * The ACL to store: without duplicates, and with `auth` replaced by the identities that the client
 * has proven. An error code if the ACL is invalid (PrepRequestProcessor.fixupACL).
 */
export function storedAcl(
  acl: readonly RequestedAcl[],
  identities: readonly Id[],
  schemes: readonly string[] = [],
): readonly Acl[] | number {
  if (isIncomparable(acl)) return ErrorCode.MarshallingError;
  const unique = new Map(acl.map((entry) => [aclKey(entry), entry]));
  const stored: Acl[] = [];
  let provenLength = 0;
  for (const { permissions, id } of unique.values()) {
    const ids = storedIds(id, identities, schemes);
    if (typeof ids === "number") return ids;
    const entries = ids.map((id) => ({ permissions, id }));
    if (id.scheme === "auth") provenLength += aclLength(entries);
    if (entries.length === 0 || provenLength > MAX_PROVEN_LENGTH) return ErrorCode.InvalidACL;
    for (const each of entries) stored.push(each);
  }
  return stored.length === 0 ? ErrorCode.InvalidACL : stored;
}

/**
 * Whether ZooKeeper fails while it removes duplicates: it compares each entry with the previous
 * ones, and Java cannot call a method of null.
 */
function isIncomparable(acl: readonly RequestedAcl[]): boolean {
  if (acl.every(({ id }) => id.scheme !== null && id.id !== null)) return false;
  const compared = new Set<string>();
  return acl.some(({ permissions, id: { scheme, id } }) => {
    const [samePermissions, sameScheme] = [`${permissions}`, `${permissions} ${scheme}`];
    if (scheme === null) return compared.has(samePermissions);
    if (id === null && compared.has(sameScheme)) return true;
    compared.add(samePermissions).add(sameScheme);
    return false;
  });
}

/** The ACL as shown to clients without admin permission: without password hashes. */
export function maskedAcl(acl: readonly Acl[]): readonly Acl[] {
  return acl.map((entry) => {
    const { scheme, id } = entry.id;
    if (scheme !== "digest") return entry;
    return { ...entry, id: { scheme, id: `${id.slice(0, id.indexOf(":"))}:x` } };
  });
}

/** The approximate size of an encoded ACL. */
export function aclLength(acl: readonly Acl[]): number {
  return acl.reduce((length, { id: { scheme, id } }) => {
    return length + ENTRY_LENGTH + scheme.length + id.length;
  }, 0);
}

function isWorld({ scheme, id }: Id): boolean {
  return scheme === "world" && isAnyone(id);
}

function isMeant(meant: Id, identity: Id): boolean {
  if (meant.scheme !== identity.scheme) return false;
  return meant.scheme === "ip" ? isInIpRange(identity.id, meant.id) : meant.id === identity.id;
}

/** Empty if the identity is not allowed in an ACL; an error code if ZooKeeper cannot decode it. */
function storedIds(
  { scheme, id }: RequestedAcl["id"],
  identities: readonly Id[],
  schemes: readonly string[],
): readonly Id[] | number {
  // An IP address is not an authenticated identity (IPAuthenticationProvider.isAuthenticated).
  if (scheme === "auth") {
    return identities.filter(({ scheme }) => scheme === "digest" || schemes.includes(scheme));
  }
  if (scheme !== null && schemes.includes(scheme)) return id ? [{ scheme, id }] : [];
  if (scheme !== "world" && scheme !== "digest" && scheme !== "ip") return [];
  if (id === null) return ErrorCode.MarshallingError;
  const isValid = { world: isAnyone, digest: isDigest, ip: isIpRange }[scheme](id);
  return isValid ? [{ scheme, id }] : [];
}

function isAnyone(id: string): boolean {
  return id === "anyone";
}

/** `user:hash`; as with Java's split, which ZooKeeper uses, empty parts at the end do not count. */
function isDigest(id: string): boolean {
  return id.split(":").findLastIndex((part) => part !== "") === 1;
}

/** A unique key; the lengths make it unambiguous, because identities may contain any character. */
export function aclKey({ permissions, id: { scheme, id } }: RequestedAcl): string {
  return `${permissions} ${scheme?.length} ${scheme}${id?.length} ${id}`;
}
