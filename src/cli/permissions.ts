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
  /** A program that the command runs only on request. */
  | "program";

/** A feature counts as used until the command knows better. */
export type Features = Readonly<Partial<Record<Feature, boolean>>>;

/** A permission is needed always, with one of these features, or never. */
type Needs = Readonly<Partial<Record<Permission, true | readonly Feature[]>>>;

const ZOOKEEPER: Needs = { net: true, ffi: ["sasl"] };
const ELECTION: Needs = { ...ZOOKEEPER, write: ["module"], run: ["module"] };
const STATE: Needs = { net: true, ffi: ["sasl", "hdfsKerberos"] };
/** For daemons, their guards, and the commands that install, start and stop them. */
const DEFAULT: Needs = { ...ZOOKEEPER, write: true, run: true };

const NEEDS: Readonly<Record<string, Needs>> = {
  "jobmanager": { ...DEFAULT, ...STATE },
  "doctor": { ...DEFAULT, ...STATE },
  "zookeeper": { ...DEFAULT, ffi: ["serverSasl"] },
  "forward": { ...DEFAULT, run: ["module", "program"] },
  "leader": { ...ELECTION, run: ["module", "program"] },
  "status": ELECTION,
  "events": ELECTION,
  "history": ZOOKEEPER,
  "clusters": ZOOKEEPER,
  "check-config": { ...ZOOKEEPER, run: true },
  // These run `id` for the audit log.
  "switchover": { ...ELECTION, run: true },
  "pause": { ...ZOOKEEPER, run: true },
  "resume": { ...ZOOKEEPER, run: true },
  "reset-failsafe": { ...ZOOKEEPER, run: true },
  "state ls": STATE,
  "state history": STATE,
  "state fsck": STATE,
  "state put": STATE,
  "state rm": STATE,
  "state gc": STATE,
  "state files": STATE,
  "state export": { ...STATE, write: true },
  "state import": { ...DEFAULT, ...STATE },
  "state restore": { ...DEFAULT, ...STATE },
  "state save": { ...DEFAULT, ...STATE },
  "state get": { ...STATE, write: true },
  // The configuration does not name its target.
  "state move": { ...DEFAULT, ffi: true },
  "quorum-status": { net: true },
  "workers": { net: true, run: true },
  "masters": { run: true },
  "quorum-servers": { run: true },
  "logs": { run: true },
  "zoo-cfg": { write: true },
  "script-env": {},
  "completion": {},
};

/** These need `libc()`, which must be loaded before `ffi` is revoked. */
export const USES_LIBC: readonly string[] = [
  "jobmanager",
  "taskmanager",
  "forward",
  "guard",
  "run",
  "release",
];

export function featuresOf({ highAvailability, zookeeper, storage }: Configuration): Features {
  return {
    sasl: zookeeper.sasl !== undefined,
    hdfsKerberos: storage.hdfs.kerberos !== undefined,
    module: highAvailability.mode.kind === "module",
  };
}

/** Revokes what a command never needs. Returns a function that revokes more, once features are known. */
export function limitPermissions(
  command: string,
  revoke: (permission: Permission) => void,
): (features: Features) => void {
  const needs = NEEDS[command] ?? DEFAULT;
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
