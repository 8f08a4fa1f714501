import { longestStopMs } from "./sections/command_configuration.ts";
import type {
  Configuration,
  EnvConfiguration,
  HighAvailabilityConfiguration,
  ZooKeeperConfiguration,
} from "./configuration.ts";
import { resolveKerberos } from "./sections/kerberos.ts";
import { KEYS } from "./keys.ts";
import { resolveCommands } from "./sections/commands.ts";
import { resolveHttp } from "./sections/resolve_http.ts";
import { resolveFiles, resolveState } from "./sections/state.ts";
import { resolveAccess } from "./sections/zookeeper_access.ts";
import type { SettingResolver } from "./setting_resolver.ts";
import { joinZnodePath } from "./values/znode_path.ts";

/** Resolves all settings. The resolver collects the problems. */
export function resolveConfiguration(resolver: SettingResolver, confDir: string): Configuration {
  const highAvailability = resolveHighAvailability(resolver);
  const { clusterId } = highAvailability;
  const isZooKeeper = highAvailability.mode.kind === "zookeeper";
  const kerberos = resolveKerberos(resolver);
  const zookeeper = resolveZooKeeper(resolver, { clusterId, isZooKeeper, kerberos });
  const shutdownTimeoutMs = resolver.get(KEYS.shutdownTimeout);
  const shutdownLimitMs = resolver.isSet(KEYS.shutdownTimeout) ? shutdownTimeoutMs : Infinity;
  const commands = resolveCommands(resolver, { ...zookeeper, shutdownLimitMs });
  const stopMs = Math.max(longestStopMs(commands.jobmanager), longestStopMs(commands.taskmanager));
  const configuration: Configuration = {
    confDir,
    highAvailability,
    zookeeper,
    kerberos,
    jobmanager: {
      rpcAddress: resolver.get(KEYS.rpcAddress),
      rpcPort: resolver.get(KEYS.rpcPort),
      bindHost: resolver.get(KEYS.bindHost),
      command: commands.jobmanager,
    },
    rest: resolveRest(resolver),
    http: resolveHttp(resolver),
    taskmanager: {
      host: resolver.get(KEYS.taskmanagerHost),
      registrationTimeoutMs: resolver.get(KEYS.registrationTimeout),
      command: commands.taskmanager,
    },
    service: {
      address: resolver.get(KEYS.serviceAddress),
      virtualIps: resolver.get(KEYS.virtualIp),
      forward: resolver.get(KEYS.taskmanagerForward),
      holdTimeoutMs: resolver.get(KEYS.forwardHoldTimeout),
    },
    heartbeat: resolveHeartbeat(resolver),
    registration: resolveRegistration(resolver),
    shutdownTimeoutMs: Math.min(shutdownTimeoutMs + stopMs, shutdownLimitMs),
    ...resolveState(resolver, highAvailability, kerberos),
    ...resolveTokens(resolver),
    secretsDir: resolver.get(KEYS.secretsDir),
    isManaged: resolver.get(KEYS.managed),
    isDrillAllowed: resolver.get(KEYS.drillAllowed),
    flinkTimeoutMs: resolver.get(KEYS.flinkTimeout),
    env: resolveEnv(resolver),
  };
  const files = resolveFiles(resolver, configuration);
  return files ? { ...configuration, state: { ...configuration.state, files } } : configuration;
}

function resolveRest(resolver: SettingResolver): Configuration["rest"] {
  const portRange = resolver.get(KEYS.restPort);
  const [port = 0, ...others] = portRange.ports();
  const isPortGiven = resolver.isDynamic(KEYS.restPort);
  if (isPortGiven && resolver.isSet(KEYS.restBindPort)) {
    resolver.warn(KEYS.restPort, "has no effect, because rest.bind-port is set; set that");
  }
  return {
    port,
    ...(others.length === 0 ? {} : { portRange }),
    ...(isPortGiven ? { isPortGiven } : {}),
    bindPort: resolver.get(KEYS.restBindPort),
    address: resolver.get(KEYS.restAddress),
    bindAddress: resolver.get(KEYS.restBindAddress),
  };
}

function resolveHighAvailability(
  resolver: SettingResolver,
): HighAvailabilityConfiguration {
  const mode = resolver.get(KEYS.highAvailability);
  const clusterId = resolver.get(KEYS.clusterId);
  const storageDir = resolver.get(KEYS.storageDir);
  if (mode.kind !== "none" && !resolver.isSet(KEYS.clusterId)) {
    resolver.warn(
      KEYS.clusterId,
      `is not set, so ${clusterId} is used: all clusters with this ID on the same ZooKeeper servers share their data; ` +
        "set a unique ID for each cluster",
    );
  }
  if (mode.kind === "zookeeper" && !resolver.isSet(KEYS.storageDir)) {
    resolver.addProblem(
      KEYS.storageDir,
      "is missing, but high-availability: zookeeper requires it; write a path or a URL, " +
        "for example hdfs:///flink/recovery",
    );
  }
  if (!resolver.isSet(KEYS.highAvailability) && resolver.isSet(KEYS.quorum)) {
    resolver.warn(
      KEYS.highAvailability,
      `is not set, so ${KEYS.quorum.name} has no effect and there is one master without failover; ` +
        "write high-availability: zookeeper",
    );
  }
  return { mode, clusterId, storageDir, jobmanagerPort: resolver.get(KEYS.jobmanagerPort) };
}

function resolveZooKeeper(
  resolver: SettingResolver,
  context: { clusterId: string; isZooKeeper: boolean; kerberos: Configuration["kerberos"] },
): ZooKeeperConfiguration {
  const quorum = resolver.get(KEYS.quorum);
  if (context.isZooKeeper && !resolver.isSet(KEYS.quorum)) {
    resolver.addProblem(
      KEYS.quorum,
      "is empty, but high-availability: zookeeper requires it; write host:port,host:port, " +
        "for example localhost:2181",
    );
  }
  const root = resolver.get(KEYS.root);
  return {
    quorum: quorum?.connectString ?? "",
    servers: quorum?.servers ?? [],
    root,
    namespace: joinZnodePath(root, context.clusterId),
    sessionTimeoutMs: resolver.get(KEYS.sessionTimeout),
    tickTimeMs: resolver.get(KEYS.tickTime),
    server: resolver.get(KEYS.zookeeperServer),
    connectionTimeoutMs: resolver.get(KEYS.connectionTimeout),
    ...resolveAccess(resolver, context),
    ...resolveOutages(resolver),
  };
}

function resolveOutages(
  resolver: SettingResolver,
): Pick<ZooKeeperConfiguration, "tolerateSuspendedConnections" | "isFailsafe"> {
  const tolerateSuspendedConnections = resolver.get(KEYS.tolerateSuspendedConnections);
  if (!resolver.get(KEYS.failsafe)) return { tolerateSuspendedConnections };
  if (!tolerateSuspendedConnections) {
    resolver.warn(
      KEYS.failsafe,
      `has no effect, because ${KEYS.tolerateSuspendedConnections.name} is false; remove one of them`,
    );
  }
  return { tolerateSuspendedConnections, isFailsafe: tolerateSuspendedConnections };
}

function resolveHeartbeat(resolver: SettingResolver): Configuration["heartbeat"] {
  const intervalMs = resolver.get(KEYS.heartbeatInterval);
  const timeoutMs = resolver.get(KEYS.heartbeatTimeout);
  if (intervalMs >= timeoutMs) {
    const message = `the timeout, ${timeoutMs} ms, is not longer than the interval, ` +
      `${intervalMs} ms; write several times the interval`;
    resolver.addConflict([KEYS.heartbeatTimeout, KEYS.heartbeatInterval], message);
  }
  return { intervalMs, timeoutMs };
}

/**
 * After a failover, thousands of workers register at the same time, and the last one must wait for all others. With
 * Flink's 100 ms, the leader would be busy with requests that were already abandoned.
 */
const FIRST_REGISTRATION_MS = 10_000;

function resolveRegistration(resolver: SettingResolver): Configuration["registration"] {
  const maxTimeoutMs = resolver.get(KEYS.registrationMaxTimeout);
  const initialTimeoutMs = resolver.getOr(
    KEYS.registrationInitialTimeout,
    Math.min(FIRST_REGISTRATION_MS, maxTimeoutMs),
  );
  if (initialTimeoutMs > maxTimeoutMs) {
    const message = `the maximum timeout, ${maxTimeoutMs} ms, is shorter than the initial one, ` +
      `${initialTimeoutMs} ms; write at least that`;
    resolver.addConflict(
      [KEYS.registrationMaxTimeout, KEYS.registrationInitialTimeout],
      message,
    );
  }
  return {
    initialTimeoutMs,
    maxTimeoutMs,
    errorDelayMs: resolver.get(KEYS.registrationErrorDelay),
    refusedDelayMs: resolver.get(KEYS.registrationRefusedDelay),
  };
}

function resolveEnv(resolver: SettingResolver): EnvConfiguration {
  return {
    pidDir: resolver.get(KEYS.pidDir),
    logDir: resolver.get(KEYS.logDir),
    logMax: resolver.get(KEYS.logMax),
    logLevel: resolver.get(KEYS.logLevel),
    sshOptions: resolver.get(KEYS.sshOpts),
  };
}

function resolveTokens(
  resolver: SettingResolver,
): Pick<Configuration, "tokenFile" | "isReadProtected"> {
  const { tokenFile, anonymousRead } = KEYS;
  const access = {
    tokenFile: resolver.get(tokenFile),
    isReadProtected: !resolver.get(anonymousRead),
  };
  if (access.isReadProtected && !resolver.isSet(tokenFile)) {
    resolver.addProblem(
      anonymousRead,
      `false requires tokens; set ${tokenFile.name}, for example conf/tokens`,
    );
  }
  return access;
}
