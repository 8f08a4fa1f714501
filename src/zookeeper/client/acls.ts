import { Permission } from "../wire/constants.ts";
import type { Acl } from "../wire/records.ts";

/** Everyone may do everything (`open`). */
export const OPEN_ACL: readonly Acl[] = [
  { permissions: Permission.all, id: { scheme: "world", id: "anyone" } },
];

/** Only the creator of the node has access (`creator`); needs an authenticated session. */
export const CREATOR_ACL: readonly Acl[] = [
  { permissions: Permission.all, id: { scheme: "auth", id: "" } },
];

/** Everyone may read. */
export const READ_ACL: readonly Acl[] = [
  { permissions: Permission.read, id: { scheme: "world", id: "anyone" } },
];
