/** Each process starts with the permissions of tools/permissions.sh, and revokes those that it does not need. */
import type { Configuration } from "../config/configuration.ts";

const PERMISSIONS = ["net", "write", "run", "ffi"] as const;

export type Permission = typeof PERMISSIONS[number];

type Feature =
  /** A login to ZooKeeper. Its JAAS file can be changed to Kerberos at any time. */
  | "sasl"
  /** Logins at the embedded server. */
  | "serverSasl"
  | "hdfsKerberos"
  /** A high-availability module of the user. */
  | "module"
  /** An audit record, for which `id` finds the name of the user. */
  | "audit"
  /** A program that the command runs only on request. */
  | "program";

/** A feature counts as used until the command knows better. */
export type Features = Readonly<Partial<Record<Feature, boolean>>>;

/** A permission is needed always, with one of these features, or never. */
export type Needs = Readonly<Partial<Record<Permission, true | readonly Feature[]>>>;

export const ZOOKEEPER_ACCESS: Needs = { net: true, ffi: ["sasl"] };
export const ELECTION_ACCESS: Needs = { ...ZOOKEEPER_ACCESS, write: ["module"], run: ["module"] };
export const STATE_ACCESS: Needs = { net: true, ffi: ["sasl", "hdfsKerberos"] };
/** For daemons, their guards, and the commands that install, start and stop them. */
export const HOST_ACCESS: Needs = { ...ZOOKEEPER_ACCESS, write: true, run: true };

export function featuresOf({ highAvailability, zookeeper, storage }: Configuration): Features {
  return {
    sasl: zookeeper.sasl !== undefined,
    hdfsKerberos: storage.hdfs.kerberos !== undefined,
    module: highAvailability.mode.kind === "module",
  };
}

/** Revokes what a command never needs. Returns a function that revokes more, once features are known. */
export function limitPermissions(
  needs: Needs,
  revoke: (permission: Permission) => void,
): (features: Features) => void {
  let known: Features = {};
  const limit = (features: Features) => {
    known = { ...known, ...features };
    for (const permission of PERMISSIONS) {
      const need = needs[permission] ?? [];
      if (need !== true && need.every((feature) => known[feature] === false)) revoke(permission);
    }
  };
  limit({});
  return limit;
}
