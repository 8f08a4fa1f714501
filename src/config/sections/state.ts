import { join } from "node:path";
import type { Configuration, HighAvailabilityConfiguration } from "../configuration.ts";
import type { Key } from "../key.ts";
import { resolveS3 } from "./resolve_s3.ts";
import { contains } from "../values/saved_files.ts";
import type { SettingResolver } from "../setting_resolver.ts";
import type { KerberosLogin } from "../../auth/kerberos/login.ts";
import type { TlsFiles } from "../../net/tls/files.ts";
import {
  type HdfsOptions,
  MAX_ZOOKEEPER_BLOB_BYTES,
  type StorageOptions,
} from "../../state/storage/options.ts";
import {
  FILE_PART_BYTES,
  type FilesConfiguration,
  type StateConfiguration,
} from "./state_configuration.ts";
import { STATE_KEYS as KEYS } from "./storage.ts";

// Without the keys that can also be set for other programs: for those, a warning would be wrong.
const HDFS_KEYS: readonly Key<unknown>[] = [
  KEYS.hdfsNameNodes,
  KEYS.hdfsDelegationTokenFile,
  KEYS.hdfsGatewayPath,
  KEYS.hdfsPasswordFile,
];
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
  { login }: { login?: KerberosLogin },
): { storage: StorageOptions; state: StateConfiguration } {
  const isHdfs = storageDir?.scheme.endsWith("hdfs") ?? false;
  const storage = {
    timeoutMs: resolver.get(KEYS.storageTimeout),
    tls: resolveTls(resolver),
    s3: resolveS3(resolver, { isUsed: storageDir?.scheme === "s3" }),
    hdfs: resolveHdfs(resolver, { isHdfs, login }),
  };
  const state = {
    history: resolver.get(KEYS.stateHistory),
    required: resolver.get(KEYS.stateRequired),
    ...resolveLimits(resolver, { isZooKeeper: storageDir?.scheme === "zookeeper" }),
    recoverTimeoutMs: resolver.get(KEYS.stateRecoverTimeout),
  };
  if (mode.kind !== "zookeeper") {
    resolver.warnOfUnused(STATE_ONLY_KEYS, "high-availability: zookeeper");
  }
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

function resolveTls(resolver: SettingResolver): TlsFiles | undefined {
  const files = {
    caFile: resolver.get(KEYS.storageCaFile),
    certFile: resolver.get(KEYS.storageCertFile),
    keyFile: resolver.get(KEYS.storageKeyFile),
  };
  return Object.values(files).some((path) => path !== undefined) ? files : undefined;
}

function resolveHdfs(
  resolver: SettingResolver,
  { isHdfs, login }: { isHdfs: boolean; login?: KerberosLogin },
): HdfsOptions {
  const options = {
    nameNodes: resolver.get(KEYS.hdfsNameNodes) ?? [],
    // This key can be set for Flink only. Without HDFS, do not report an invalid value.
    confDir: resolver.get(KEYS.hdfsConfDir) ??
      (isHdfs ? resolver.get(KEYS.hadoopConfDir) : undefined),
    user: resolver.get(KEYS.hdfsUser),
    delegationTokenFile: resolver.get(KEYS.hdfsDelegationTokenFile),
  };
  if (!isHdfs) return options;
  const gatewayPath = resolver.get(KEYS.hdfsGatewayPath);
  const passwordFile = resolver.get(KEYS.hdfsPasswordFile);
  const hasToken = options.delegationTokenFile !== undefined;
  if (hasToken && passwordFile !== undefined) {
    resolver.addProblem(
      KEYS.hdfsPasswordFile,
      `conflicts with ${KEYS.hdfsDelegationTokenFile.name}; remove one of the two`,
    );
  } else if (hasToken && login?.keytab !== undefined) {
    resolver.warn(
      KEYS.hdfsDelegationTokenFile,
      "is used instead of the keytab, and its token expires; remove it to let masterd get and renew tokens",
    );
  }
  const kerberos = hasToken || passwordFile !== undefined ? undefined : login;
  return { ...options, gatewayPath, passwordFile, kerberos };
}
