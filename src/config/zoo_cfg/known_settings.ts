/** In Java this is a system property; the scripts pass it on to Apache ZooKeeper. */
export const JAAS_FILE_KEY = "java.security.auth.login.config";

/** Settings of zoo.cfg that the embedded server uses. */
const USED = [
  ...["tickTime", "dataDir", "clientPort", "clientPortAddress", "minSessionTimeout"],
  ...["maxSessionTimeout", "maxClientCnxns", "maxCnxns", "snapCount", "globalOutstandingLimit"],
  ...["jute.maxbuffer", "extendedTypesEnabled", "4lw.commands.whitelist"],
  ...["autopurge.snapRetainCount", "znode.container.checkIntervalMs"],
  ...["znode.container.maxPerMinute", "DigestAuthenticationProvider.superDigest"],
  ...["secureClientPort", "secureClientPortAddress", "ssl.clientAuth", "ssl.keyStore.location"],
  ...["ssl.keyStore.type", "ssl.trustStore.location", "ssl.trustStore.type", JAAS_FILE_KEY],
  ...["sasl.serverconfig", "kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal"],
  ...["sessionRequireClientSASLAuth", "enforce.auth.enabled", "enforce.auth.schemes"],
  // Certificates and logins are always read again.
  ...["client.certReload", "jaasLoginRenew"],
];

const KNOWN_PROVIDER =
  /^org\.apache\.zookeeper\.server\.auth\.(?:SASL|X509)AuthenticationProvider$/;

/** Settings of Apache ZooKeeper 3.8 to 3.10 that have no effect on a single server, or on a server without Java. */
const WITHOUT_EFFECT = [
  // Storage
  ...["dataLogDir", "autopurge.purgeInterval", "preAllocSize", "commitLogCount", "forceSync"],
  ...["snapSizeLimitInKb", "txnLogSizeLimitInKb", "fsync.warningthresholdms", "digest.enabled"],
  ...["flushDelay", "maxWriteQueuePollTime", "maxBatchSize", "snapshot.trust.empty"],
  ...["snapshot.compression.method", "serializeLastProcessedZxid.enabled"],
  ...["jute.maxbuffer.extrasize", "emulate353TTLNodes", "znode.container.maxNeverUsedIntervalMs"],
  // Clients
  ...["clientPortListenBacklog", "clientTcpKeepAlive", "serverCnxnFactory", "clientCnxnSocket"],
  ...["maxResponseCacheSize", "maxGetChildrenResponseCacheSize"],
  ...["connection_throttle_fill_time", "connection_throttle_fill_count"],
  ...["connection_throttle_freeze_time", "connection_throttle_drop_increase"],
  ...["connection_throttle_drop_decrease", "connection_throttle_decrease_ratio"],
  ...["connection_throttle_weight_enabled", "connection_throttle_global_session_weight"],
  ...["connection_throttle_local_session_weight", "connection_throttle_renew_session_weight"],
  ...["request_throttle_stall_time", "request_throttle_drop_stale", "request_stale_latency_check"],
  ...["request_stale_connection_check", "request_throttler.shutdownTimeout"],
  ...["largeRequestMaxBytes", "netty.advancedFlowControl.enabled", "intBufferStartingSizeBytes"],
  ...["netty.server.outstandingHandshake.limit", "closeSessionTxn.enabled"],
  ...["netty.server.earlyDropSecureConnectionHandshakes", "enableEagerACLCheck", "skipACL"],
  ...["localSessionsEnabled", "localSessionsUpgradingEnabled", "readonlymode.enabled", "fips-mode"],
  ...[
    "IPAuthenticationProvider.usexforwardedfor",
    "nio.numSelectorThreads",
    "nio.numWorkerThreads",
  ],
  ...["nio.directBufferBytes", "nio.shutdownTimeout", "nio.sessionlessCnxnTimeout"],
  // Watches
  ...["watchManagerName", "watcherCleanThreadsNum", "watcherCleanThreshold", "bitHashCacheSize"],
  ...["watcherCleanIntervalInSeconds", "maxInProcessingDeadWatchers"],
  // Quorum
  ...["initLimit", "syncLimit", "connectToLearnerMasterLimit", "electionAlg", "cnxTimeout"],
  ...["electionPortBindRetry", "leaderServes", "peerType", "syncEnabled", "standaloneEnabled"],
  ...["reconfigEnabled", "dynamicConfigFile", "quorumListenOnAllIPs", "quorumCnxnTimeoutMs"],
  ...["quorum.cnxn.threads.size", "observerMasterPort", "tcpKeepAlive", "oraclePath"],
  ...["fastleader.minNotificationInterval", "fastleader.maxNotificationInterval"],
  ...["leader.maxConcurrentSnapSyncs", "leader.maxConcurrentDiffSyncs", "leader.closeSocketAsync"],
  ...["leader.maxTimeToWaitForEpoch", "learner.closeSocketAsync", "learner.asyncSending"],
  ...["follower.skipLearnerRequestToNextProcessor", "observer.reconnectDelayMs"],
  ...["observer.election.DelayMs", "observer.syncEnabled", "multiAddress.enabled"],
  ...["multiAddress.reachabilityCheckEnabled", "multiAddress.reachabilityCheckTimeoutMs"],
  ...["forward_learner_requests_to_commit_processor_disabled"],
  ...["commitProcessor.numWorkerThreads", "commitProcessor.maxReadBatchSize"],
  ...["commitProcessor.maxCommitBatchSize", "commitProcessor.shutdownTimeout"],
  // Monitoring
  ...["admin.enableServer", "admin.serverAddress", "admin.serverPort", "admin.idleTimeout"],
  ...["admin.commandURL", "admin.portUnification", "admin.forceHttps", "admin.needClientAuth"],
  ...["admin.snapshot.enabled", "admin.restore.enabled", "admin.rateLimiterIntervalInMS"],
  ...["metricsProvider.className", "metricsProvider.httpPort", "metricsProvider.httpHost"],
  ...["metricsProvider.exportJvmInfo", "jvm.pause.monitor", "jvm.pause.info-threshold.ms"],
  ...["jvm.pause.warn-threshold.ms", "jvm.pause.sleep.time.ms", "audit.impl.class"],
  ...["messageTracker.BufferSize", "messageTracker.Enabled", "admin.httpVersion"],
  // Read by ZooKeeper, but not documented
  ...["forceSnapshotSync", "snapshotSizeFactor", "leader.ackLoggingFrequency", "request.timeout"],
  ...["leaderConnectDelayDuringRetryMs", "observerMaster.sizeLimit", "pathStats.enabled"],
  ...["pathStats.slotCapacity", "pathStats.slotDuration", "pathStats.maxDepth", "pathStats.delay"],
  ...["pathStats.sampleRate", "pathStats.initialDelay", "pathStats.topPathMax"],
];

const TLS_KEYS = [
  ...["keyStore.location", "keyStore.password", "keyStore.passwordPath", "keyStore.type"],
  ...["trustStore.location", "trustStore.password", "trustStore.passwordPath", "trustStore.type"],
  ...["protocol", "enabledProtocols", "ciphersuites", "context.supplier.class", "clientAuth"],
  ...["hostnameVerification", "clientHostnameVerification", "allowReverseDnsLookup"],
  ...["crl", "ocsp", "handshakeDetectionTimeoutMillis"],
];

/** A protection that the embedded server does not support, and the settings that enable it. */
interface Protection {
  /** The name in errors. */
  readonly name: string;
  readonly keys: readonly string[];
  /** The prefixes of other keys that enable it. */
  readonly prefixes?: readonly string[];
  /** The values that do not enable it (default: `false`). */
  readonly disabled?: RegExp;
}

const PROTECTIONS: readonly Protection[] = [
  {
    name: "a TLS option",
    keys: [
      ...["portUnification", "client.portUnification", "client.secure"],
      ...["sslQuorum", "sslQuorumReloadCertFiles"],
      ...["ssl.authProvider", "ssl.sslProvider"],
      ...TLS_KEYS.flatMap((key) => [`ssl.${key}`, `ssl.quorum.${key}`]),
    ],
    prefixes: ["ssl."],
  },
  {
    name: "a SASL option or an authentication provider",
    keys: [
      ...["requireClientAuthScheme", "allowSaslFailedClients", "superUser"],
      ...["SASLAuthenticationProvider.superPassword", "letAnySaslUserDoX", "requireKerberosConfig"],
      ...["security.auth_to_local", "kinit"],
      ...["X509AuthenticationProvider.superUser", "quorum.auth.enableSasl"],
      ...["quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl"],
      ...["quorum.auth.learner.saslLoginContext", "quorum.auth.server.saslLoginContext"],
      ...["quorum.auth.kerberos.servicePrincipal", "kerberos.canonicalizeHostNames"],
    ],
    prefixes: [
      ...["sasl.", "authProvider.", "quorum.auth.", "kerberos.", "jaas", "superUser."],
      ...["X509AuthenticationProvider.", "SASLAuthenticationProvider."],
    ],
  },
  { name: "a shared key", keys: ["masterd.secure"] },
  { name: "a check of the ensemble name", keys: ["ensembleAuthName"] },
  { name: "enforced quotas", keys: ["enforceQuota"] },
  { name: "an audit log", keys: ["audit.enable"] },
  {
    name: "disabled digest authentication",
    keys: ["DigestAuthenticationProvider.enabled"],
    disabled: /^true$/i,
  },
  {
    name: "a digest algorithm other than SHA-1",
    keys: ["DigestAuthenticationProvider.digestAlg"],
    disabled: /^sha-?1?$/i,
  },
  {
    name: "custom digest authentication",
    keys: [],
    prefixes: ["DigestAuthenticationProvider."],
  },
  {
    name: "a startup check for existing data",
    keys: ["datadir.autocreate", "db.autocreate"],
    disabled: /^true$/i,
  },
  {
    name: "a rate limit for connections or requests",
    keys: [
      ...["connection_throttle_tokens", "request_throttle_max_requests"],
      ...["throttled_op_wait_time", "largeRequestThreshold"],
    ],
    disabled: /^(?:0|-\d+)$/,
  },
];

/**
 * The keys that work in zoo.cfg, by their wrong names in Apache's manual. ZooKeeper converts each unknown key to the
 * Java property `zookeeper.<key>`, and the names of these properties differ from the manual.
 */
export const ZOO_KEY_OF_MANUAL_NAME: ReadonlyMap<string, string> = new Map([
  ["connectionMaxTokens", "connection_throttle_tokens"],
  ["connectionTokenFillTime", "connection_throttle_fill_time"],
  ["connectionTokenFillCount", "connection_throttle_fill_count"],
  ["connectionFreezeTime", "connection_throttle_freeze_time"],
  ["connectionDropIncrease", "connection_throttle_drop_increase"],
  ["connectionDropDecrease", "connection_throttle_drop_decrease"],
  ["connectionDecreaseRatio", "connection_throttle_decrease_ratio"],
  ["requestThrottleLimit", "request_throttle_max_requests"],
  ["requestThrottleStallTime", "request_throttle_stall_time"],
  ["requestThrottleDropStale", "request_throttle_drop_stale"],
  ["requestStaleLatencyCheck", "request_stale_latency_check"],
  ["requestStaleConnectionCheck", "request_stale_connection_check"],
  ["throttledOpWaitTime", "throttled_op_wait_time"],
  ["advancedFlowControlEnabled", "netty.advancedFlowControl.enabled"],
  ["outstandingHandshake.limit", "netty.server.outstandingHandshake.limit"],
  ["maxConcurrentSnapSyncs", "leader.maxConcurrentSnapSyncs"],
  ["maxConcurrentDiffSyncs", "leader.maxConcurrentDiffSyncs"],
  ["maxTimeToWaitForEpoch", "leader.maxTimeToWaitForEpoch"],
]);

/** Settings that require a whole number. */
export const ZOO_INTEGERS: ReadonlySet<string> = new Set([
  ...["maxClientCnxns", "minSessionTimeout", "maxSessionTimeout", "connectToLearnerMasterLimit"],
  ...["clientPortListenBacklog", "observerMasterPort", "autopurge.snapRetainCount"],
  ...["quorum.cnxn.threads.size", "multiAddress.reachabilityCheckTimeoutMs"],
  ...["jvm.pause.info-threshold.ms", "jvm.pause.warn-threshold.ms", "jvm.pause.sleep.time.ms"],
]);

/** Settings that require `true` or `false`. */
export const ZOO_BOOLEANS: ReadonlySet<string> = new Set([
  ...["localSessionsEnabled", "localSessionsUpgradingEnabled", "quorumListenOnAllIPs"],
  ...["syncEnabled", "standaloneEnabled", "reconfigEnabled", "sslQuorum", "portUnification"],
  ...["sslQuorumReloadCertFiles", "multiAddress.enabled", "jvm.pause.monitor"],
  ...["multiAddress.reachabilityCheckEnabled", "quorum.auth.enableSasl"],
  ...["quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl"],
]);

/** All documented settings of zoo.cfg with a fixed name. */
export const ZOO_KEYS: ReadonlySet<string> = new Set([
  ...USED,
  ...WITHOUT_EFFECT,
  ...PROTECTIONS.flatMap(({ keys }) => keys),
]);

/** Prefixes of keys with a user-defined suffix. */
const USER_DEFINED_KEYS = /^(?:server|group|weight|superUser|authProvider|metricsProvider)\./;
const PREFIXES_WITHOUT_EFFECT =
  /^(?:admin|commitProcessor|fastleader|follower|group|leader|learner|metricsProvider|netty|nio|observer|weight)\./;

/** Whether Apache ZooKeeper documents a setting with this name. */
export function isZooKey(key: string): boolean {
  return ZOO_KEYS.has(key) || USER_DEFINED_KEYS.test(key);
}

/** The effect of a setting in the embedded server. */
export type ZooKeyMeaning =
  | { readonly kind: "used" | "without effect" | "unknown" }
  | { readonly kind: "unsupported protection"; readonly name: string };

export function meaningOfZooSetting(
  { key, value }: { readonly key: string; readonly value: string },
): ZooKeyMeaning {
  if (USED.includes(key) || key.startsWith("server.")) return { kind: "used" };
  if (key.startsWith("authProvider.") && KNOWN_PROVIDER.test(value)) return { kind: "used" };
  const wanted = ZOO_KEY_OF_MANUAL_NAME.get(key) ?? key;
  const protection = PROTECTIONS.find(({ keys }) => keys.includes(wanted)) ??
    PROTECTIONS.find(({ prefixes = [] }) => prefixes.some((prefix) => wanted.startsWith(prefix)));
  if (protection !== undefined) {
    const { name, disabled = /^false$/i } = protection;
    if (disabled.test(value)) return { kind: "without effect" };
    return { kind: "unsupported protection", name };
  }
  const isKnown = ZOO_KEYS.has(wanted) || PREFIXES_WITHOUT_EFFECT.test(wanted);
  return { kind: isKnown ? "without effect" : "unknown" };
}
