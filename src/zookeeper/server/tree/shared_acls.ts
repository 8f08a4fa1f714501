import type { Acl } from "../../wire/records.ts";
import { aclKey } from "./acls.ts";
import { aclBytes } from "./memory_usage.ts";

/** An ACL that all nodes with the same entries share. */
export interface SharedAcl {
  readonly list: readonly Acl[];
  readonly key: string;
  /** Number of nodes that have it. */
  uses: number;
}

/** Stores each ACL in use once: a tree of a million nodes has only a few different ones. */
export class SharedAcls {
  readonly #byKey = new Map<string, SharedAcl>();
  #memoryBytes = 0;

  /** The shared ACL with these entries. */
  share(list: readonly Acl[]): SharedAcl {
    const key = list.map(aclKey).join("");
    return this.#byKey.get(key) ?? { list, key, uses: 0 };
  }

  /** Another node uses the ACL. */
  retain(acl: SharedAcl): void {
    if (acl.uses++ > 0) return;
    this.#byKey.set(acl.key, acl);
    this.#memoryBytes += aclBytes(acl.list);
  }

  /** A node no longer uses the ACL; it is removed with its last node. */
  release(acl: SharedAcl): void {
    if (--acl.uses > 0) return;
    this.#byKey.delete(acl.key);
    this.#memoryBytes -= aclBytes(acl.list);
  }

  get size(): number {
    return this.#byKey.size;
  }

  /** Approximate memory usage. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }
}
