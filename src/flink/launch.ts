import { basename, join, resolve } from "node:path";
import { runTool } from "../os/run_tool.ts";
import { KEYS } from "../config/keys.ts";
import { instanceName } from "../hosts/daemons/settings.ts";
import { shortHash } from "../state/files/archive.ts";
import type { Argv, RelayedEnsemble } from "../supervisor/command_options.ts";
import { withoutComments } from "../supervisor/launch/shell.ts";
import { type Application, applicationSettings, jobArguments } from "./application.ts";
import { daemonName, type FlinkDaemon } from "./daemon.ts";
import { APPLICATION_DAEMON, FLINK_DAEMONS, SUPERVISED_IDENT } from "./distribution.ts";
import type { FlinkInstallation } from "./installation.ts";
import script from "./launch.sh" with { type: "text" };
import { changesZooKeeperSettings, leaseMsOf, silenceLimitMs } from "./lease_terms.ts";
import { fileTag } from "./origin.ts";
import { addedSettings, bindsToNuma, javaProperty, usesRelay } from "./settings.ts";

const REMOVE_TIMEOUT_MS = 10_000;
const RELAY_SETTINGS = [
  `${KEYS.quorum.name}={zookeeper}`,
  // Otherwise Curator reads the addresses of the servers from ZooKeeper, and bypasses the relay.
  "high-availability.zookeeper.client.ensemble-tracker=false",
];
/** The lease prevents a second leader instead. */
const LEASE_SETTING = `${KEYS.tolerateSuspendedConnections.name}=true`;
const LAUNCHER = ["bash", "-pc", withoutComments(script), "masterd-flink"] as const;

/** How a daemon is started, so that it behaves as under Flink's scripts and leaves no files behind. */
export class Launch {
  /** Standard output and error, which the guard writes and rotates. */
  readonly outputFile: string;
  readonly usesRelay: boolean;
  /** Only a JobManager can have a lease. */
  readonly leaseMs: number | undefined;
  readonly environment: Readonly<Record<string, string>>;
  readonly #daemon: FlinkDaemon;
  readonly #flink: FlinkInstallation;
  readonly #ident: string;
  readonly #prefix: string;
  readonly #silenceLimitMs: number | undefined;

  /** The lock on the session file proves that no other supervisor uses the same temporary directories. */
  constructor(
    daemon: FlinkDaemon,
    { flink, sessionFile }: { flink: FlinkInstallation; sessionFile: string },
  ) {
    const { kind, instance } = daemon;
    const { logDir, pidDir } = flink.configuration.env;
    const [hostname, tag] = [Deno.hostname(), fileTag(flink)];
    this.#daemon = daemon;
    this.#flink = flink;
    this.#ident = `${SUPERVISED_IDENT}-${instanceName(daemonName(daemon))}${tag}`;
    this.#prefix = `masterd-${kind}-${shortHash(`${hostname}\n${sessionFile}`)}-`;
    this.outputFile = join(logDir, `masterd-${kind}-${hostname}-${instance}${tag}-command.log`);
    this.leaseMs = kind === "jobmanager" ? leaseMsOf(flink) : undefined;
    this.#silenceLimitMs = silenceLimitMs(kind, flink);
    this.usesRelay = kind === "jobmanager" ? usesRelay(flink) : this.#silenceLimitMs !== undefined;
    this.environment = {
      FLINK_CONF_DIR: flink.confDir,
      FLINK_LOG_DIR: logDir,
      FLINK_PID_DIR: pidDir,
      // With a shared PID file, Flink would give each run another log file.
      FLINK_IDENT_STRING: this.#ident,
      HOSTNAME: hostname,
      // Flink would truncate the output file through the link to it.
      STD_REDIRECT_TO_FILE: "false",
    };
  }

  /** The file that Flink's logging writes. */
  logFile(application?: Application): string {
    return `${this.#filePrefix(application)}.log`;
  }

  /** The relay of a new run. */
  relay(application?: Application): RelayedEnsemble | undefined {
    if (!this.usesRelay) return undefined;
    const { quorum, tls } = this.#flink.configuration.zookeeper;
    if (changesZooKeeperSettings(application)) return { quorum, tls, port: 0, hasLease: false };
    const hasLease = this.leaseMs !== undefined;
    return { quorum, tls, port: 0, hasLease, silenceLimitMs: this.#silenceLimitMs };
  }

  /** The command of a new run. */
  argv(
    { application, resourceId }: { application?: Application; resourceId: string | null },
  ): Argv {
    const { kind, instance } = this.#daemon;
    const flink = this.#flink;
    // A name that others cannot guess, because all users can write /tmp.
    const temporary = this.#temporaryDirectories(crypto.randomUUID().slice(0, 8));
    const added = addedSettings(flink, application ? "application" : "session").filter((setting) =>
      setting.kind === kind
    );
    const settings = [
      ...flink.properties,
      ...temporary.settings,
      ...added.map(({ key, value }) => `${key}=${value}`),
      ...this.usesRelay ? RELAY_SETTINGS : [],
      ...this.relay(application)?.hasLease ? [LEASE_SETTING] : [],
    ];
    const jvmOptions = [
      // In the foreground, Flink names log4j-console.properties under the older name of this property.
      `-Dlog4j2.configurationFile=${fileUrl(join(flink.confDir, "log4j.properties"))}`,
      ...temporary.jvmOptions,
    ];
    return [
      ...LAUNCHER,
      ...[this.#prefix, ...temporary.directories, "--"],
      join(
        flink.configuration.env.pidDir,
        `flink-${this.#ident}-${this.#service(application)}.pid`,
      ),
      ...[`${this.#filePrefix(application)}.out`, basename(this.outputFile)],
      jvmOptions.join(" "),
      kind === "taskmanager" && bindsToNuma(flink) ? `${instance}` : "",
      ...kind === "jobmanager"
        ? this.#jobManagerCommand(settings, application)
        : this.#script("taskmanager", [], [...settings, `taskmanager.resource-id=${resourceId}`]),
    ];
  }

  /** Removes the temporary directories of the last run, which must be dead. */
  async cleanUp(): Promise<void> {
    // After a timeout, the next run removes the rest.
    await runTool(
      [...LAUNCHER, this.#prefix, ...this.#temporaryDirectories("").directories, "--"],
      { act: "Removing the temporary files", timeoutMs: REMOVE_TIMEOUT_MS },
    );
  }

  #jobManagerCommand(common: readonly string[], application?: Application): string[] {
    const { host, instance: port } = this.#daemon;
    const settings = [...common, `rest.bind-port=${port}`];
    if (application === undefined) {
      return this.#script("jobmanager", [host.name, `${port}`], settings);
    }
    // In Flink 2, this script has no options for the host and the port.
    settings.push(`jobmanager.rpc.address=${host.name}`, `rest.port=${port}`);
    return [
      ...this.#script(
        "standalone-job",
        [],
        [...settings, ...applicationSettings(application, this.#flink)],
      ),
      ...jobArguments(application),
    ];
  }

  #script(name: string, operands: readonly string[], settings: readonly string[]): string[] {
    return [
      ...[join(this.#flink.homeDir, `bin/${name}.sh`), "start-foreground", ...operands],
      ...settings.flatMap((text) => ["-D", text]),
    ];
  }

  #service(application?: Application): string {
    return (application ? APPLICATION_DAEMON : FLINK_DAEMONS[this.#daemon.kind]).service;
  }

  #filePrefix(application?: Application): string {
    const name = `flink-${this.#ident}-${this.#service(application)}-0-${Deno.hostname()}`;
    return join(this.#flink.configuration.env.logDir, name);
  }

  #temporaryDirectories(run: string) {
    const { homeDir } = this.#flink;
    const { parents, kept, jvmParent } = temporaryParents(this.#daemon, this.#flink);
    const own = (parent: string) => resolve(homeDir, parent, this.#prefix + run);
    const all = [...Object.values(parents).flat(), ...jvmParent ? [jvmParent] : []];
    return {
      directories: [...new Set(all.map(own))],
      settings: [
        ...Object.entries(parents).map(([key, list]) => `${key}=${list.map(own)}`),
        ...kept,
      ],
      jvmOptions: jvmParent ? [`-Djava.io.tmpdir=${own(jvmParent)}`] : [],
    };
  }
}

/** The directories in which each run creates files with new names, by the key that sets them. */
function temporaryParents(
  { kind }: FlinkDaemon,
  flink: FlinkInstallation,
): { parents: Record<string, string[]>; kept: string[]; jvmParent?: string } {
  const { values } = flink;
  const valueOf = (...keys: string[]) => keys.map((key) => values.get(key)).find(Boolean);
  const split = (text?: string) => text?.split(/[,:]/).filter(Boolean);
  const ownJvmParent = javaProperty("java.io.tmpdir", { kind, flink });
  // Only Flink's script can expand a variable in it.
  const fallback = ownJvmParent?.match(/[$`]/) ? [] : [ownJvmParent ?? "/tmp"];
  const temporary = split(valueOf("io.tmp.dirs", "taskmanager.tmp.dirs")) ?? fallback;
  const workingKey = `process.${kind}.working-dir`;
  const working = valueOf(workingKey, "process.working-dir");
  const ifPlain = (key: string) =>
    values.get(key)?.includes(":") ? [] : split(values.get(key)) ?? [];
  // With a fixed ID, the next run recovers from the files of this one, and their number is limited.
  const isRecovered = values.has(`${kind}.resource-id`);
  const parents = {
    "io.tmp.dirs": temporary,
    ...kind === "jobmanager"
      ? { "web.tmpdir": split(valueOf("web.tmpdir", "jobmanager.web.tmpdir")) ?? fallback }
      : { "state.backend.rocksdb.localdir": ifPlain("state.backend.rocksdb.localdir") },
    "blob.storage.directory": ifPlain("blob.storage.directory"),
    ...!isRecovered && {
      [workingKey]: working ? [working] : [],
      "taskmanager.state.local.root-dirs": ifPlain("taskmanager.state.local.root-dirs"),
    },
  };
  return {
    parents: Object.fromEntries(Object.entries(parents).filter(([, list]) => list.length > 0)),
    kept: isRecovered && !working && temporary[0] ? [`${workingKey}=${temporary[0]}`] : [],
    jvmParent: ownJvmParent === undefined ? "/tmp" : undefined,
  };
}

/** Flink's script splits the options of the JVM at blanks. */
function fileUrl(path: string): string {
  return `file:${path.split("/").map(encodeURIComponent).join("/")}`;
}
