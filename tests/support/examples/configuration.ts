import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Configuration } from "../../../src/config/configuration.ts";
import { parsePortRange } from "../../../src/config/values/port_range.ts";

/** For the session files of masters on random ports; one directory per user. */
const PID_DIR = join(tmpdir(), `masterd-unit-tests-${Deno.uid()}`);

/** A configuration for short-lived daemons on the loopback interface. */
export function testConfiguration(
  changes: {
    mode?: Configuration["highAvailability"]["mode"];
    ports?: string;
    rpcPort?: number;
    bindHost?: string;
    rest?: Partial<Configuration["rest"]>;
    taskmanager?: Partial<Configuration["taskmanager"]>;
    heartbeat?: Configuration["heartbeat"];
    state?: Partial<Configuration["state"]>;
    tokenFile?: string;
  } = {},
): Configuration {
  return {
    confDir: "/nowhere/conf",
    highAvailability: {
      mode: changes.mode ?? { kind: "zookeeper" },
      clusterId: "/cluster_one",
      jobmanagerPort: parsePortRange(changes.ports ?? "0"),
    },
    zookeeper: {
      quorum: "localhost:2181",
      servers: [{ host: "localhost", port: 2181 }],
      root: "/flink",
      namespace: "/flink/cluster_one",
      sessionTimeoutMs: 60_000,
      tickTimeMs: 2000,
      server: "auto",
      connectionTimeoutMs: 15_000,
      acl: "open",
      authorization: [],
      tolerateSuspendedConnections: false,
    },
    jobmanager: {
      rpcAddress: "localhost",
      rpcPort: changes.rpcPort ?? 6123,
      bindHost: changes.bindHost ?? "127.0.0.1",
    },
    rest: { port: 8081, bindAddress: "127.0.0.1", ...changes.rest },
    http: { maxConnections: 4096, maxConnectionsPerAddress: 2048 },
    taskmanager: { ...changes.taskmanager },
    service: { holdTimeoutMs: 30_000 },
    registration: {
      initialTimeoutMs: 1000,
      maxTimeoutMs: 2000,
      errorDelayMs: 20,
      refusedDelayMs: 20,
    },
    heartbeat: changes.heartbeat ?? { intervalMs: 10, timeoutMs: 5000 },
    shutdownTimeoutMs: 5000,
    kerberos: { contexts: [] },
    storage: { timeoutMs: 30_000, s3: { pathStyle: false }, hdfs: { nameNodes: [] } },
    state: {
      history: 3,
      required: [],
      maxBytes: 1024 * 1024,
      collectGraceMs: 3_600_000,
      recoverTimeoutMs: 10_000,
      ...changes.state,
    },
    tokenFile: changes.tokenFile,
    isReadProtected: false,
    isManaged: false,
    isDrillAllowed: false,
    notify: undefined,
    flinkTimeoutMs: 30_000,
    flinkLeaseMs: 8000,
    env: {
      pidDir: PID_DIR,
      logDir: "/nowhere/log",
      identityDir: "/nowhere/state",
      logMax: 10,
      logLevel: "info",
      sshOptions: [],
    },
  };
}
