/**
 * The table of what a change of each setting needs in a running cluster. Deployments, reloads, rolling restarts,
 * findings and the reference all read it. reload/comparison.ts finds the changes and the facts for its conditions.
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { Configuration } from "./configuration.ts";
import { KEYS } from "./keys.ts";
import type { PortTls } from "./sections/http.ts";
import type { GivenSettings } from "./setting_resolver.ts";
import type { HostLine } from "./syntax/host_lines.ts";
import type { MastersEntry } from "./syntax/masters.ts";
import { normalHost } from "../net/locality.ts";
import { isEnabled } from "./zoo_cfg/java_properties.ts";
import type { ZooServer } from "./zoo_cfg/server_address.ts";
import { clientListener, type ZooCfg } from "./zoo_cfg/zoo_cfg.ts";

/** From the least to the most. Each one also applies the changes that need less. */
export const NEEDS = ["reload", "restart", "servers", "stop", "move"] as const;
export type Need = typeof NEEDS[number];

/** To follow the word "needs". */
export const NEED_TEXTS: Readonly<Record<Need, string>> = {
  reload: "a reload",
  restart: "a rolling restart",
  servers: "a restart of the ZooKeeper servers",
  stop: "a stop of the cluster",
  move: "a move of the data",
};

/** Whether daemons with the old and the new value must never run at the same time. */
export function needsStop({ needs }: { needs: string }): boolean {
  return needs === "stop" || needs === "move";
}

/** All of conf that the table covers. A file that is missing or invalid is undefined, and is not compared. */
export interface Setup {
  readonly given: GivenSettings;
  readonly configuration: Configuration;
  readonly masters?: readonly MastersEntry[];
  readonly workers?: readonly HostLine[];
  readonly witnesses?: readonly HostLine[];
  readonly zooCfg?: ZooCfg;
}

/** What the conditions of the table may ask. */
export interface Facts {
  readonly before: Setup;
  readonly after: Setup;
  /** Whether two names are those of one machine. */
  isSameHost(one: string, other: string): boolean;
  /** Whether the master of this line is running. */
  runsMaster(line: { host: string; port: number }): boolean;
}

export interface Condition {
  /** To follow the word "if" in the reference. */
  readonly text: string;
  holds(facts: Facts): boolean;
}

/** The first case whose condition holds applies. */
export type Entry = Need | {
  readonly cases: readonly (readonly [Need, Condition])[];
  readonly otherwise: Need;
};

/** For a value that matters unless it is only written differently, or has no effect. */
function differs(aspect: (configuration: Configuration) => unknown, text = ""): Condition {
  return {
    text,
    holds: ({ before, after }) =>
      !isDeepStrictEqual(aspect(before.configuration), aspect(after.configuration)),
  };
}

/** Only ZooKeeper's mode has state. */
function withState({ text, holds }: Condition): Condition {
  const hasState = ({ configuration }: Setup) =>
    configuration.highAvailability.mode.kind === "zookeeper";
  return {
    text,
    holds: (facts) => hasState(facts.before) && hasState(facts.after) && holds(facts),
  };
}

function restartUnless(...cases: (readonly [Need, Condition])[]): Entry {
  return { cases, otherwise: "restart" };
}

const NAMESPACE = differs(({ zookeeper }) => zookeeper.namespace);
const ELECTION = restartUnless(["move", withState(NAMESPACE)], ["stop", NAMESPACE]);

/** Clients never fall back, and show a certificate only if their own settings require one. */
const protocolOf = (tls: PortTls | undefined, { keyTls }: Configuration["http"]) =>
  tls && [tls === keyTls, tls.server.requiresClientCertificate, tls.client.fingerprint];
const WEB_PROTOCOL = differs(
  ({ http }) => protocolOf(http.restTls ?? http.keyTls, http),
  "it changes whether the web port uses TLS, client certificates or a fingerprint",
);
const RPC_PROTOCOL = differs(
  ({ http }) => protocolOf(http.internalTls, http),
  "it changes whether the RPC port uses TLS, client certificates or a fingerprint",
);
const WEB_TLS = restartUnless(["stop", WEB_PROTOCOL]);
const RPC_TLS = restartUnless(["stop", RPC_PROTOCOL]);
const ALL_TLS = restartUnless(["stop", {
  text: "it turns TLS on or off",
  holds: (facts) => WEB_PROTOCOL.holds(facts) || RPC_PROTOCOL.holds(facts),
}]);

const OTHER_ENSEMBLE = withState({
  text: "no host stays, or the chroot changes",
  holds: (facts) => {
    const [before, after] = [facts.before, facts.after].map(({ configuration }) =>
      /\/.*/.exec(configuration.zookeeper.quorum)?.[0]
    );
    return before !== after || keptServers(facts).length === 0;
  },
});
const OTHER_PORTS = withState({
  text: "no port stays, unless TLS is turned on or off",
  holds: (facts) =>
    !differs(({ zookeeper }) => zookeeper.tls !== undefined).holds(facts) &&
    !keptServers(facts).some(([old, next]) => old.port === next.port),
});

function keptServers({ before, after, isSameHost }: Facts) {
  return before.configuration.zookeeper.servers.flatMap((old) =>
    after.configuration.zookeeper.servers.filter(({ host }) => isSameHost(old.host, host))
      .map((next) => [old, next] as const)
  );
}

const FIRST_IDENTITY: Condition = {
  text: "it becomes creator together with the first login",
  holds: ({ before: { configuration: { zookeeper } }, after }) =>
    after.configuration.zookeeper.acl === "creator" && zookeeper.authorization.length === 0 &&
    zookeeper.sasl === undefined && zookeeper.tls?.certFile === undefined,
};

/** The running leader does not save that path, so its successor would start with its own files. */
const ADDED_FILES: Condition = {
  text: "it adds a path",
  holds: ({ before, after }) =>
    after.configuration.state.files?.paths.keys()
      .some((name) => !before.configuration.state.files?.paths.has(name)) ?? false,
};

const OTHER_SERVER_KIND: Condition = {
  text: "it changes between embedded and apache",
  holds: ({ before, after }) => {
    const kinds = new Set(
      [before, after].map(({ configuration: { zookeeper: { server } }, zooCfg }) =>
        // Only Apache's server can be part of an ensemble.
        server === "auto" && (zooCfg?.servers.length ?? 0) > 1 ? "apache" : server
      ),
    );
    return kinds.has("embedded") && kinds.has("apache");
  },
};

/** By the names in `KEYS`. */
export const KEY_NEEDS: Readonly<Record<keyof typeof KEYS, Entry>> = {
  highAvailability: restartUnless([
    "stop",
    differs(({ highAvailability }) => highAvailability.mode),
  ]),
  clusterId: ELECTION,
  root: ELECTION,
  storageDir: restartUnless([
    "move",
    withState(differs(({ highAvailability }) => highAvailability.storageDir)),
  ]),
  quorum: restartUnless(["move", OTHER_ENSEMBLE], ["stop", OTHER_PORTS]),
  zookeeperServer: { cases: [["move", OTHER_SERVER_KIND]], otherwise: "servers" },
  zookeeperSecure: restartUnless(["stop", differs(({ zookeeper }) => zookeeper.tls)]),
  acl: restartUnless(["stop", FIRST_IDENTITY]),
  identityDir: restartUnless(["move", differs(({ env }) => env.identityDir)]),
  files: restartUnless(["stop", ADDED_FILES]),
  // A master without the key promotes nothing, and does not keep the record of current replicas.
  jobmanagerDrbd: "stop",
  ...all(ALL_TLS, "httpSecure", "sslEnabled"),
  ...all(WEB_TLS, "restTls", "restClientAuth", "restFingerprint"),
  ...all(WEB_TLS, "restCertFile", "restKeyFile", "restCaFile"),
  ...all(RPC_TLS, "internalTls", "internalClientAuth", "internalFingerprint"),
  ...all(RPC_TLS, "internalCertFile", "internalKeyFile", "internalCaFile"),

  ...all("reload", "logLevel", "failbackDelay", "shutdownTimeout", "driftIgnore", "anonymousRead"),
  ...all("reload", "driftPaths"),
  ...all("reload", "notify", "notifyTimeout", "allowUnfencedDisks"),
  ...all("reload", "jobmanagerReady", "jobmanagerReadyCaFile", "jobmanagerReadyTimeout"),
  ...all("reload", "jobmanagerHealthInterval", "jobmanagerHealthTimeout"),
  ...all("reload", "jobmanagerHealthFailures", "jobmanagerBeforeStartTimeout"),
  ...all("reload", "hostCheck", "hostCheckCaFile", "hostCheckInterval", "hostCheckTimeout"),
  ...all("reload", "hostCheckFailures", "hostCheckSuccesses"),
  ...all("reload", "jobmanagerStopTimeout", "jobmanagerUnreachableStopTimeout"),
  ...all("reload", "jobmanagerReloadSignal", "jobmanagerValidate", "jobmanagerValidateTimeout"),
  ...all("reload", "jobmanagerRestartDelay", "jobmanagerRestartDelayMax"),
  ...all("reload", "jobmanagerRestartAttempts", "jobmanagerStableAfter", "jobmanagerCoolDown"),
  ...all("reload", "taskmanagerStopGrace", "taskmanagerStopTimeout", "taskmanagerStableAfter"),
  ...all("reload", "taskmanagerRestartDelay", "taskmanagerRestartDelayMax"),
  // Only commands read these.
  ...all("reload", "sshOpts", "managed", "drillAllowed"),

  // The guard of the leader has reserved these in the lease.
  ...all(
    "restart",
    "jobmanagerStopGrace",
    "jobmanagerAfterStopTimeout",
    "jobmanagerCleanupReserve",
  ),
  ...all("restart", "jobmanagerCommand", "jobmanagerUnits", "jobmanagerForceUnmount"),
  ...all("restart", "jobmanagerUser", "jobmanagerStandby", "jobmanagerStopSignal"),
  ...all("restart", "jobmanagerBeforeStart", "jobmanagerAfterStop", "jobmanagerZookeeperPort"),
  ...all("restart", "watchdog", "watchdogTimeout", "watchdogReserve"),
  ...all("restart", "fenceAgent", "fenceWait", "fenceFallback"),
  ...all("restart", "taskmanagerCommand", "taskmanagerOnLeaderChange", "taskmanagerStopSignal"),
  ...all("restart", "commandSecrets", "commandLogSize", "tokenFile", "secretsDir"),
  ...all("restart", "serviceAddress", "virtualIp", "virtualIpRemoval"),
  ...all("restart", "taskmanagerForward", "forwardHoldTimeout"),
  ...all("restart", "tickTime", "sessionTimeout", "connectionTimeout", "failsafe"),
  ...all("restart", "tolerateSuspendedConnections", "authorization", "zookeeperTls"),
  ...all("restart", "zookeeperCaFile", "zookeeperCertFile", "zookeeperKeyFile"),
  ...all("restart", "zookeeperVerifyHostname", "jaasFile", "saslRequired", "saslDisable"),
  ...all("restart", "saslServiceName", "saslContext", "kerberosKeytab", "kerberosPrincipal"),
  ...all("restart", "kerberosUseTicketCache", "kerberosContexts", "krb5Conf"),
  // A new rest.port also changes the lines of conf/masters that have no port.
  ...all("restart", "restPort", "restBindPort", "restAddress", "restBindAddress"),
  ...all("restart", "jobmanagerPort", "rpcAddress", "rpcPort", "bindHost", "verifyHostName"),
  ...all("restart", "publicUrl", "proxyAddresses", "proxyCaFile", "proxyPasswordFile"),
  ...all("restart", "maxConnections", "maxConnectionsPerAddress"),
  ...all("restart", "taskmanagerHost", "heartbeatInterval", "heartbeatTimeout"),
  ...all("restart", "registrationTimeout", "registrationInitialTimeout", "registrationMaxTimeout"),
  ...all("restart", "registrationErrorDelay", "registrationRefusedDelay"),
  ...all("restart", "pidDir", "logDir", "logMax", "flinkTimeout", "flinkLease", "flinkStatusPort"),
  ...all("restart", "storageTimeout", "storageCaFile", "storageCertFile", "storageKeyFile"),
  ...all("restart", "hdfsNameNodes", "hdfsConfDir", "hadoopConfDir", "hdfsUser"),
  ...all("restart", "hdfsDelegationTokenFile", "hdfsGatewayPath", "hdfsPasswordFile"),
  ...all("restart", "s3Endpoint", "s3Region", "s3AccessKey", "s3SecretKey", "s3SessionToken"),
  ...all("restart", "s3PathStyle", "s3UsesTls", "s3Fips", "s3CredentialsFile", "s3Profile"),
  ...all("restart", "s3Encryption", "s3EncryptionKey", "zookeeperMaxSize", "filesInterval"),
  ...all("restart", "filesFrom", "filesNumericOwners"),
  ...all("restart", "stateHistory", "stateRequired", "stateMaxSize", "stateCollectGrace"),
  ...all("restart", "stateRecoverTimeout"),
};

function all<Name extends keyof typeof KEYS>(entry: Entry, ...names: Name[]): Record<Name, Entry> {
  return Object.fromEntries(names.map((name) => [name, entry])) as Record<Name, Entry>;
}

/** The entry of a key by its name in the file. That of a map also covers `key.entry`. */
export function entryOfKey(name: string): Entry | undefined {
  const [id] =
    Object.entries(KEYS).find(([, key]) =>
      key.name === name || "isMap" in key && name.startsWith(`${key.name}.`)
    ) ?? [];
  return id === undefined ? undefined : KEY_NEEDS[id as keyof typeof KEYS];
}

/** The masters of the list, each with its port. */
export function masterLines({ masters = [], configuration }: Setup) {
  return masters.map(({ host, webuiPort = configuration.rest.port }) => (
    { host, port: webuiPort, name: `${normalHost(host)}:${webuiPort}` }
  ));
}

/** The scripts, the units and the status know a master by the name and port with which it was started. */
const RENAMED_MASTER: Condition = {
  text: "a running master gets another name or port, or no master stays",
  holds: ({ before, after, isSameHost, runsMaster }) => {
    const [old, next] = [masterLines(before), masterLines(after)];
    const removed = old.filter(({ name }) => !next.some((line) => line.name === name));
    const added = next.filter(({ name }) => !old.some((line) => line.name === name));
    return removed.filter(runsMaster).some(({ host }) =>
      removed.length === old.length || added.some((line) => isSameHost(host, line.host))
    );
  },
};

export const LIST_NEEDS = {
  masters: { cases: [["stop", RENAMED_MASTER]], otherwise: "reload" },
  workers: "reload",
  witnesses: "reload",
} as const satisfies Record<string, Entry>;

function ofZooCfg(
  text: string,
  holds: (before: ZooCfg, after: ZooCfg, facts: Facts) => boolean,
): Condition {
  return { text, holds: (facts) => holds(facts.before.zooCfg!, facts.after.zooCfg!, facts) };
}

const LOST_SERVERS = ofZooCfg(
  "no server keeps both its host and its ID",
  ({ servers }, after, { isSameHost }) =>
    servers.length > 0 && after.servers.length > 0 &&
    !servers.some((old) =>
      after.servers.some(({ id, host }) => id === old.id && isSameHost(old.host, host))
    ),
);

/** Only with one change at a time does each quorum of the old list overlap each quorum of the new one. */
const SPLIT_QUORUM = ofZooCfg(
  "more than one voter changes, or a single server becomes an ensemble or the reverse",
  (before, after, { isSameHost }) => {
    const voters = ({ servers }: ZooCfg) => servers.filter(({ isObserver }) => !isObserver);
    const isSame = (one: ZooServer, other: ZooServer) =>
      one.id === other.id && isSameHost(one.host, other.host) &&
      one.peerPort === other.peerPort && one.electionPort === other.electionPort;
    const lacking = (own: ZooCfg, other: ZooCfg) =>
      voters(own).filter((one) => !voters(other).some((each) => isSame(one, each)));
    const changed = [...lacking(before, after), ...lacking(after, before)].map(({ id }) => id);
    return new Set(changed).size > 1 || before.servers.length > 1 !== after.servers.length > 1;
  },
);

const LOST_PORTS = ofZooCfg("no port for clients stays", (before, after) => {
  const portsOf = (zooCfg: ZooCfg) =>
    new Set([
      ...(zooCfg.servers.length > 0 ? zooCfg.servers : [undefined])
        .flatMap((server) => clientListener(zooCfg, server)?.port ?? []),
      ...zooCfg.secureClient ? [`TLS ${zooCfg.secureClient.port}`] : [],
    ]);
  return portsOf(before).isDisjointFrom(portsOf(after));
});

const UNMATCHED_TLS = ofZooCfg(
  "portUnification is not set both before and afterwards",
  (before, after) => ![before, after].every((zooCfg) => isEnabled(zooCfg, "portUnification")),
);

function serversUnless(...cases: (readonly [Need, Condition])[]): Entry {
  return { cases, otherwise: "servers" };
}

const DATA_DIRECTORY = serversUnless([
  "move",
  ofZooCfg("", (before, after) => {
    const directoriesOf = ({ dataDir, dataLogDir = dataDir }: ZooCfg) => [dataDir, dataLogDir];
    return !isDeepStrictEqual(directoriesOf(before), directoriesOf(after));
  }),
]);

/** By the keys of zoo.cfg, in which N stands for a number. */
export const ZOO_CFG_NEEDS: Readonly<Record<string, Entry>> = {
  "dataDir": DATA_DIRECTORY,
  "dataLogDir": DATA_DIRECTORY,
  "server.N": serversUnless(["move", LOST_SERVERS], ["stop", SPLIT_QUORUM], ["stop", LOST_PORTS]),
  "clientPort": serversUnless(["stop", LOST_PORTS]),
  "secureClientPort": serversUnless(["stop", LOST_PORTS]),
  "sslQuorum": serversUnless(["stop", UNMATCHED_TLS]),
  "masterd.secure": serversUnless([
    "stop",
    ofZooCfg("", (before, after) => before.isSecure !== after.isSecure),
  ]),
  "group.N": "stop",
  "weight.N": "stop",
};

/** Of all keys of zoo.cfg that the table does not name. */
export const OTHER_ZOO_CFG_NEED: Need = "servers";

export function needOf(entry: Entry, facts: Facts): Need {
  if (typeof entry === "string") return entry;
  return entry.cases.find(([, { holds }]) => holds(facts))?.[0] ?? entry.otherwise;
}
