import type { Authorization } from "./values/authorization.ts";
import type { JobmanagerCommand, TaskmanagerCommand } from "./sections/command_configuration.ts";
import type { HighAvailabilityMode } from "./values/high_availability.ts";
import type { Threshold } from "../base/log/logger.ts";
import type { StorageLocation, StorageOptions } from "../state/storage/options.ts";
import type { AccessSettings } from "../zookeeper/access/settings.ts";
import type { HostPort } from "./values/host_port.ts";
import type { HttpConfiguration } from "./sections/http.ts";
import type { KerberosConfiguration } from "./sections/kerberos.ts";
import type { PortRange } from "./values/port_range.ts";
import type { StateConfiguration } from "./sections/state_configuration.ts";
import type { VirtualIp } from "./values/virtual_ip.ts";
import type { ServerChoice } from "./values/zookeeper_server.ts";

/** The validated settings from conf/flink-conf.yaml, the environment and the command line. */
export interface Configuration {
  readonly confDir: string;
  readonly highAvailability: HighAvailabilityConfiguration;
  readonly zookeeper: ZooKeeperConfiguration;
  readonly kerberos: KerberosConfiguration;
  readonly jobmanager: {
    readonly rpcAddress: string;
    readonly rpcPort: number;
    /** Default: all addresses. */
    readonly bindHost?: string;
    /** The command of the leader. If it is not set, the leader runs no command. */
    readonly command?: JobmanagerCommand;
  };
  readonly rest: {
    readonly port: number;
    /** Set if `rest.port` is a range. A master without a port in conf/masters uses the first free one. */
    readonly portRange?: PortRange;
    /** Whether `-D` sets `rest.port`. Then it overrides the ports in conf/masters. */
    readonly isPortGiven?: boolean;
    /** Overrides the port in conf/masters. */
    readonly bindPort?: PortRange;
    readonly address?: string;
    readonly bindAddress?: string;
  };
  readonly http: HttpConfiguration;
  readonly taskmanager: {
    readonly host?: string;
    /** If it is not set, workers wait for a leader without a limit. */
    readonly registrationTimeoutMs?: number;
    /** The command of each worker. If it is not set, workers run no command. */
    readonly command?: TaskmanagerCommand;
  };
  /** How clients reach the leader's program. */
  readonly service: {
    /** Its host may contain `{host}`. */
    readonly address?: HostPort;
    readonly virtualIps?: readonly VirtualIp[];
    /** Where each worker accepts connections for the leader. */
    readonly forward?: HostPort;
    readonly holdTimeoutMs: number;
  };
  readonly registration: {
    readonly initialTimeoutMs: number;
    readonly maxTimeoutMs: number;
    readonly errorDelayMs: number;
    readonly refusedDelayMs: number;
  };
  readonly heartbeat: { readonly intervalMs: number; readonly timeoutMs: number };
  readonly shutdownTimeoutMs: number;
  readonly storage: Readonly<StorageOptions>;
  readonly state: StateConfiguration;
  /** File with the tokens for requests between nodes. If it is not set, they contain no token. */
  readonly tokenFile?: string;
  /** Whether reading the status requires a token. */
  readonly isReadProtected?: boolean;
  readonly secretsDir?: string;
  /** Whether start and stop of the cluster include ZooKeeper and the installation on new hosts. */
  readonly isManaged: boolean;
  /** Whether `masterd drill` may cause failovers. */
  readonly isDrillAllowed: boolean;
  /** A JobManager of a real Flink is killed after this time without an answer. */
  readonly flinkTimeoutMs: number;
  readonly env: EnvConfiguration;
}

export interface HighAvailabilityConfiguration {
  readonly mode: HighAvailabilityMode;
  /** With a leading slash and without a trailing one: `/cluster_one`. */
  readonly clusterId: string;
  /** Always set if the mode is `zookeeper`. */
  readonly storageDir?: StorageLocation;
  readonly jobmanagerPort: PortRange;
}

export interface ZooKeeperConfiguration extends AccessSettings {
  /** The full connect string, `host:port,host:port/chroot`; empty only if ZooKeeper is not used. */
  readonly quorum: string;
  readonly servers: readonly HostPort[];
  readonly root: string;
  /** Root and cluster-id, `/flink/cluster_one`. */
  readonly namespace: string;
  readonly sessionTimeoutMs: number;
  /** The tick time of the ZooKeeper servers. The duration of a lease depends on it. */
  readonly tickTimeMs: number;
  /** The ZooKeeper server that runs conf/zoo.cfg. */
  readonly server: ServerChoice;
  readonly connectionTimeoutMs: number;
  readonly acl: "open" | "creator";
  readonly authorization: readonly Authorization[];
  readonly tolerateSuspendedConnections: boolean;
  /** Whether promises of the other masters extend the lease of this one. */
  readonly isFailsafe?: boolean;
}

/** The settings that begin with `env.`; the scripts in bin use them, too. */
export interface EnvConfiguration {
  readonly pidDir: string;
  readonly logDir: string;
  readonly logMax: number;
  readonly logLevel: Threshold;
  readonly sshOptions: readonly string[];
}
