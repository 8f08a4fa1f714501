import { join } from "node:path";
import type { Configuration, HighAvailabilityConfiguration } from "./configuration.ts";
import type { Key } from "./key.ts";
import { contains } from "./saved_files.ts";
import type { SettingResolver } from "./setting_resolver.ts";
import { MAX_ZOOKEEPER_BLOB_BYTES, type StorageOptions } from "../storage/options.ts";
import {
  FILE_PART_BYTES,
  type FilesConfiguration,
  type StateConfiguration,
} from "./state_configuration.ts";
import { STATE_KEYS as KEYS } from "./state_keys.ts";

// Without the keys that can also be set for other programs: for those, a warning would be wrong.
const HDFS_KEYS: readonly Key<unknown>[] = [KEYS.hdfsNameNodes, KEYS.hdfsDelegationTokenFile];
const STATE_ONLY_KEYS: readonly Key<unknown>[] = [
  KEYS.stateHistory,
  KEYS.stateRequired,
  KEYS.stateMaxSize,
  KEYS.stateCollectGrace,
  KEYS.stateRecoverTimeout,
  KEYS.files,
];

export function resolveState(
  resolver: SettingResolver,
  { mode, storageDir }: Pick<HighAvailabilityConfiguration, "mode" | "storageDir">,
): { storage: StorageOptions; state: StateConfiguration } {
  const isHdfs = storageDir?.scheme.endsWith("hdfs") ?? false;
  const storage = resolveStorage(resolver, { isHdfs });
  const state = {
    history: resolver.get(KEYS.stateHistory),
    required: resolver.get(KEYS.stateRequired),
    ...resolveLimits(resolver, { isZooKeeper: storageDir?.scheme === "zookeeper" }),
    recoverTimeoutMs: resolver.get(KEYS.stateRecoverTimeout),
  };
  if (mode.kind !== "zookeeper") {
    resolver.warnOfUnused(STATE_ONLY_KEYS, "high-availability: zookeeper");
  }
  if (storageDir?.scheme === "s3") checkCredentials(resolver);
  if (!isHdfs) resolver.warnOfUnused(HDFS_KEYS, "an hdfs:// storageDir");
  return { storage, state };
}

/** Resolves the files that follow the leader, which depend on all directories of masterd. */
export function resolveFiles(
  resolver: SettingResolver,
  { confDir, env: { logDir, pidDir }, highAvailability: { storageDir }, state }: Configuration,
): FilesConfiguration | undefined {
  const paths = resolver.get(KEYS.files);
  if (paths === undefined || paths.size === 0) {
    if (!resolver.isSet(KEYS.files)) resolver.warnOfUnused([KEYS.filesInterval], KEYS.files.name);
    return undefined;
  }
  if (state.maxBytes < FILE_PART_BYTES) {
    resolver.addProblem(
      KEYS.stateMaxSize,
      `is too small for ${KEYS.files.name}; write 256 kb or more`,
    );
  }
  const storagePath = storageDir?.scheme === "file" ? storageDir.path : undefined;
  for (const path of paths.values()) {
    const own = [confDir, logDir, pidDir, storagePath].find((own) => own && contains(path, own));
    if (own === undefined) continue;
    resolver.addProblem(
      KEYS.files,
      `${path} contains files of masterd (${own}); write a path that only the command uses`,
    );
  }
  const backupDir = join(logDir, "masterd-replaced-files");
  return { paths, intervalMs: resolver.get(KEYS.filesInterval), backupDir };
}

function resolveLimits(
  resolver: SettingResolver,
  { isZooKeeper }: { isZooKeeper: boolean },
): Pick<StateConfiguration, "maxBytes" | "maxTotalBytes" | "collectGraceMs"> {
  if (!isZooKeeper) {
    resolver.warnOfUnused([KEYS.zookeeperMaxSize], "the storageDir zookeeper:");
    const maxBytes = resolver.get(KEYS.stateMaxSize);
    return { maxBytes, collectGraceMs: resolver.get(KEYS.stateCollectGrace) };
  }
  const maxBytes = resolver.get({ ...KEYS.stateMaxSize, default: "4 mb" });
  if (maxBytes > MAX_ZOOKEEPER_BLOB_BYTES) {
    resolver.warn(KEYS.stateMaxSize, "is reduced to 4 mb, the limit of the storageDir zookeeper:");
  }
  return {
    maxBytes: Math.min(maxBytes, MAX_ZOOKEEPER_BLOB_BYTES),
    maxTotalBytes: resolver.get(KEYS.zookeeperMaxSize),
    // Each crash can leave a blob without a pointer, and space is scarce.
    collectGraceMs: resolver.getOr(KEYS.stateCollectGrace, 0),
  };
}

function resolveStorage(
  resolver: SettingResolver,
  { isHdfs }: { isHdfs: boolean },
): StorageOptions {
  return {
    timeoutMs: resolver.get(KEYS.storageTimeout),
    s3: {
      endpoint: resolver.get(KEYS.s3Endpoint),
      region: resolver.get(KEYS.s3Region),
      accessKey: resolver.get(KEYS.s3AccessKey),
      secretKey: resolver.get(KEYS.s3SecretKey),
      sessionToken: resolver.get(KEYS.s3SessionToken),
      pathStyle: resolver.get(KEYS.s3PathStyle),
    },
    hdfs: {
      nameNodes: resolver.get(KEYS.hdfsNameNodes) ?? [],
      // This key can be set for Flink only. Without HDFS, do not report an invalid value.
      confDir: resolver.get(KEYS.hdfsConfDir) ??
        (isHdfs ? resolver.get(KEYS.hadoopConfDir) : undefined),
      user: resolver.get(KEYS.hdfsUser),
      delegationTokenFile: resolver.get(KEYS.hdfsDelegationTokenFile),
    },
  };
}

function checkCredentials(resolver: SettingResolver): void {
  const hasAccessKey = resolver.isSet(KEYS.s3AccessKey);
  const hasSecretKey = resolver.isSet(KEYS.s3SecretKey);
  if (hasAccessKey && hasSecretKey) return;
  const [missing, given] = hasAccessKey
    ? [KEYS.s3SecretKey, KEYS.s3AccessKey]
    : [KEYS.s3AccessKey, KEYS.s3SecretKey];
  if (resolver.isSet(given)) {
    return resolver.addProblem(
      missing,
      `is missing, but ${given.name} is set; write both or neither`,
    );
  }
  // Not an error: the daemons can have environment variables that `masterd check-config` does not have.
  resolver.warn(
    missing,
    "is missing, but an s3:// storageDir requires it; write it and s3.secret-key, or set for the daemons " +
      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
  );
}
