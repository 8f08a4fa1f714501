import {
  EXIT_CONFIGURATION,
  EXIT_PROCESSES_LEFT,
  EXIT_STILL_HELD,
  EXIT_UNREACHABLE,
  EXIT_UNUSABLE_FILE,
  EXIT_USAGE,
} from "../../base/exit_codes.ts";
import { HIGHEST_NICE, NICE_VARIABLE } from "../../os/priority.ts";
import { BOOT_TARGETS, type Scope } from "../../os/systemd/boot.ts";
import { WATCHDOG_SETTINGS } from "../../os/systemd/watchdog_settings.ts";
import { DAEMON_COMMANDS } from "../daemons/discovery.ts";
import { type DaemonKind, type DaemonSettings, logFileOf } from "../daemons/settings.ts";
import { OperationError } from "../errors.ts";

/** What a daemon needs from its unit. */
export interface UnitNeeds {
  readonly kind: DaemonKind;
  /** Its name in the scripts. */
  readonly name: string;
  readonly command: readonly string[];
  /** Set if the daemon notifies systemd, and reloads on SIGHUP. */
  readonly watchdogMs?: number;
  readonly capabilities?: readonly string[];
  /** The user of its command, if that is not its own. */
  readonly commandUser?: string;
  /** A device to which it must be able to write. */
  readonly device?: string;
  /** Directories that must be writable, besides those for logs and PID files. They are created. */
  readonly directories?: readonly string[];
  /** The directory for the identity of the host. It is created if possible; otherwise, the log directory is used. */
  readonly identityDir?: string;
  /** Directories of the command that the sandbox must leave writable. */
  readonly writable?: readonly string[];
  /** Whether a shutdown must stop it before the workers of its host. */
  readonly stopsFirst?: boolean;
  /** When a second unit, which waits beside it, closes its session after a crash. */
  readonly releaseUnit?: "always" | "if-frozen";
  /** Whether it gets a unit only if masterd already runs it. */
  readonly isOptional?: boolean;
}

/** How the units of an installation run on this host. */
export interface UnitSetup extends Omit<DaemonSettings, "kind"> {
  readonly scope: Scope;
  readonly user: string;
  /** The options of install-units, for hosts that are added later. */
  readonly options: readonly string[];
  readonly machine?: string;
  readonly environmentFile: string;
  /** The units of all ZooKeeper servers on this host. A cluster may use those of another. */
  readonly servers: readonly string[];
  /** The units of this installation's workers on this host. */
  readonly workers?: readonly string[];
}

export const HEADER = "# Written by masterd install-units";

/** For os/locked_program.ts. Commands inherit it, so a fixed size could lower the limit that a host gives them. */
const LOCKED_MEMORY = "LimitMEMLOCK=infinity";

/** As in conf/systemd. */
const SANDBOX = [
  ...[
    "NoNewPrivileges",
    "ProtectClock",
    "ProtectHostname",
    "ProtectKernelLogs",
    "ProtectKernelModules",
    "ProtectKernelTunables",
    "RestrictNamespaces",
    "RestrictRealtime",
    "RestrictSUIDSGID",
    "LockPersonality",
  ].map((name) => `${name}=yes`),
  "ProtectSystem=strict",
  "ProtectProc=invisible",
  "SystemCallArchitectures=native",
  "SystemCallFilter=@system-service",
  "SystemCallErrorNumber=EPERM",
  "UMask=0027",
];

/** The text of a unit. docs/systemd.md explains its settings. */
export function unitText(needs: UnitNeeds, setup: UnitSetup & { unit: string }): string {
  const { kind, name } = needs;
  const { scope, machine, servers, workers = [], confDir, program } = setup;
  return [
    [HEADER, ...setup.options].join(" "),
    "# masterd replaces this file. Make your changes with systemctl edit.",
    "[Unit]",
    `Description=masterd ${DAEMON_COMMANDS[kind]} ${name} of ${escaped(confDir)}`,
    scope === "system" && [
      "Wants=network-online.target",
      "After=network-online.target nss-lookup.target remote-fs.target",
    ],
    kind !== "zookeeper" && `After=${["zookeeper.service", ...servers].join(" ")}`,
    needs.stopsFirst && workers.map((unit) => `After=${unit}`),
    needs.releaseUnit && `Wants=${releaseUnitOf(setup.unit)}`,
    machine && `ConditionHost=${machine}`,
    // The units remain after a removal without purge.
    setup.package?.kind === "system" && `ConditionPathExists=${escaped(program)}`,
    "StartLimitIntervalSec=0",
    "\n[Service]",
    processLines(needs, setup),
    scope === "system" && privilegeLines(needs, setup),
    "\n[Install]",
    `WantedBy=${BOOT_TARGETS[scope]}\n`,
  ].flat(3).filter(Boolean).join("\n");
}

/** The name of the unit that waits beside that of a master. It is not a daemon, so `unitsIn()` must not match it. */
export function releaseUnitOf(unit: string): string {
  return unit.replace(/-jobmanager(-\d+\.service)$/, "-release$1");
}

/** With these, `masterd release --wait` leaves the session to `ExecStopPost=` of the master's unit. */
const RELEASE_OUTCOMES = [
  EXIT_USAGE,
  EXIT_UNUSABLE_FILE,
  EXIT_UNREACHABLE,
  EXIT_PROCESSES_LEFT,
  EXIT_STILL_HELD,
];

/**
 * systemd's watchdog kills a master whose cgroup is frozen, but ExecStopPost= then starts frozen, too, and nothing would
 * end the units of the program. A shell waits for that case, with a hundredth of masterd's memory.
 */
const RELEASE_IF_FROZEN = [
  'cgroup=$(systemctl show --value -p ControlGroup "$1")',
  'flock --shared 0 <"$2"',
  'grep -qsx 1 "/sys/fs/cgroup$cgroup/cgroup.freeze" "/sys/fs/cgroup/unified$cgroup/cgroup.freeze" || exit 0',
  'exec "$0" release --session-file "$2"',
].join("; ");

/**
 * When a daemon dies, systemd kills all processes of its unit, so only one outside it can close the session without
 * first having to start. Unless the cgroup is frozen, ExecStopPost= does the same later.
 */
export function releaseUnitText(needs: UnitNeeds, setup: UnitSetup & { unit: string }): string {
  const { unit, scope, program, environmentFile } = setup;
  const runtimeDir = `%t/${unit.replace(/\.service$/, "")}`;
  return [
    `# masterd replaces this file together with ${unit}.`,
    "[Unit]",
    `Description=masterd release for ${unit}`,
    [`After=${unit}`, `PartOf=${unit}`, "StartLimitIntervalSec=0"],
    // Purging the package deletes the units with this line.
    setup.package?.kind === "system" && `ConditionPathExists=${escaped(program)}`,
    // systemd also starts it when the master begins to wait for its restart.
    `ConditionPathExists=${runtimeDir}/session`,
    "\n[Service]",
    `EnvironmentFile=-${escaped(environmentFile)}`,
    needs.releaseUnit === "if-frozen"
      ? `ExecStart=${
        commandLine(["sh", "-c", RELEASE_IF_FROZEN, program, unit])
      } ${runtimeDir}/session`
      : `ExecStart=${
        commandLine([program, "release", "--wait"])
      } --session-file ${runtimeDir}/session`,
    [`SuccessExitStatus=${RELEASE_OUTCOMES.join(" ")}`, "Restart=on-abnormal", "RestartSec=1s"],
    // A restart of the master waits for this.
    "TimeoutStopSec=500ms",
    LOCKED_MEMORY,
    "SyslogIdentifier=%N",
    scope === "system" && privilegeLines(needs, setup),
    scope === "system" && isSandboxed(setup) && `ReadWritePaths=-${runtimeDir}`,
  ].flat(3).filter(Boolean).join("\n") + "\n";
}

/** What a template of conf/systemd needs in addition. Lists are added to those of the template. */
export function dropInText(
  { watchdogMs, capabilities = [], device }: Partial<UnitNeeds>,
  user: string,
): string {
  return [
    "# masterd install-units replaces this file. Make your changes with systemctl edit.",
    "[Service]",
    watchdogMs !== undefined && `WatchdogSec=${watchdogMs}ms`,
    capabilities.length > 0 &&
    ["CapabilityBoundingSet", "AmbientCapabilities"].map((set) =>
      `${set}=${capabilities.join(" ")}`
    ),
    capabilities.includes("CAP_NET_RAW") &&
    "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK AF_PACKET",
    device && [
      `ExecStartPre=-+${commandLine(["chown", user, device])}`,
      ...["PrivateDevices=no", "DevicePolicy=closed", `DeviceAllow=${device} w`],
    ],
  ].flat().filter(Boolean).join("\n") + "\n";
}

type Lines = (string | string[] | false | undefined)[];

function processLines({ kind, name, command, watchdogMs }: UnitNeeds, setup: UnitSetup): Lines {
  const { homeDir, confDir, pidDir, logDir, program, user, scope } = setup;
  const variables = {
    MASTERD_HOME: homeDir,
    MASTERD_CONF_DIR: confDir,
    MASTERD_BIN: program,
    MASTERD_LOG_FILE: logFileOf(name, { ...setup, kind, ident: user }),
    FLINK_LOG_DIR: logDir,
  };
  const volatileDir = /^(?:\/var)?\/run\/(?!user\/|lock$)([\w./-]+)$/.exec(pidDir)?.[1];
  return [
    `WorkingDirectory=${escaped(homeDir)}`,
    `EnvironmentFile=-${escaped(setup.environmentFile)}`,
    Object.entries(variables).map((variable) => `Environment=${word(variable.join("="))}`),
    "Environment=MASTERD_UNIT=%n",
    `ExecStart=${commandLine(command)}`,
    kind === "zookeeper"
      // Its script registers it in a PID file, where it would look like a server without a unit.
      ? [
        "Environment=FLINK_PID_DIR=%t/%N",
        "SuccessExitStatus=143",
        `RestartPreventExitStatus=${EXIT_UNUSABLE_FILE}`,
      ]
      : [
        `Environment=${word(`FLINK_PID_DIR=${pidDir}`)} MASTERD_SESSION_FILE=%t/%N/session`,
        `ExecStopPost=-${commandLine([program, "release"])} --session-file %t/%N/session`,
        ...["KillMode=mixed", "OOMPolicy=continue", "Delegate=yes"],
      ],
    watchdogMs !== undefined && [
      "Type=notify",
      `ExecReload=${commandLine([program, "reload"])} --pid $MAINPID`,
      "TimeoutStartSec=5min",
      `WatchdogSec=${watchdogMs}ms`,
      ...WATCHDOG_SETTINGS,
    ],
    // A leader in failsafe mode needs the promises of a restarted master within about 2 s.
    ["Restart=always", `RestartSec=${kind === "standalonesession" ? "100ms" : "1s"}`],
    `RestartPreventExitStatus=${EXIT_USAGE} ${EXIT_CONFIGURATION}`,
    ["LimitNOFILE=65536", "TasksMax=infinity", "SyslogIdentifier=%N"],
    kind !== "zookeeper" && LOCKED_MEMORY,
    ["RuntimeDirectory=%N", "RuntimeDirectoryPreserve=yes"],
    scope === "system" && volatileDir && `RuntimeDirectory=${volatileDir}`,
    // The packages link this directory to /var/log/masterd, which a reboot deletes on some hosts.
    scope === "system" && setup.package?.kind === "system" && logDir === "/var/lib/masterd/log" &&
    ["LogsDirectory=masterd", "LogsDirectoryMode=0750"],
  ];
}

/**
 * Only the user of the packages gets a sandbox. The commands of other users have worked under the scripts, and no
 * configuration says which files and devices they use.
 */
function isSandboxed(setup: UnitSetup): boolean {
  return setup.user === "masterd" && setup.package?.kind === "system";
}

function privilegeLines(needs: UnitNeeds, setup: UnitSetup): Lines {
  const { capabilities = [], identityDir = [], directories = [], writable = [], device } = needs;
  const { user, homeDir, confDir, pidDir, logDir } = setup;
  const paths = [...new Set([homeDir, pidDir, logDir, identityDir, directories, writable].flat())];
  const uses = (pattern: RegExp) => [confDir, ...paths].some((path) => pattern.test(`${path}/`));
  return [
    `User=${user}`,
    // The daemon undoes this for its program, which CPUWeight= would include.
    [`Nice=${HIGHEST_NICE}`, `Environment=${NICE_VARIABLE}=${HIGHEST_NICE}`],
    user !== "root" && `AmbientCapabilities=${capabilities.join(" ")}`,
    // If the device is missing, the master must still start, and report it.
    user !== "root" && device && `ExecStartPre=-+${commandLine(["chown", user, device])}`,
    isSandboxed(setup) && [
      `CapabilityBoundingSet=${capabilities.join(" ")}`,
      `ReadWritePaths=${paths.map((path) => word(`-${path}`)).join(" ")}`,
      `ProtectHome=${uses(/^\/(?:home|root)\//) ? "read-only" : "yes"}`,
      `PrivateTmp=${uses(/^(?:\/var)?\/tmp\//) ? "no" : "yes"}`,
      "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK" +
      (capabilities.includes("CAP_NET_RAW") ? " AF_PACKET" : ""),
      ...device ? ["DevicePolicy=closed", `DeviceAllow=${device} w`] : ["PrivateDevices=yes"],
      ...SANDBOX,
    ],
  ];
}

/** systemd rejects some characters in the path of a program, and SELinux lets it start none from a home directory. */
function commandLine(argv: readonly string[]): string {
  return ["/usr/bin/env", ...argv].map((text) => word(text).replaceAll("$", "$$$$")).join(" ");
}

function word(text: string): string {
  return /^[\w./:=@-]+$/.test(text) ? text : `"${escaped(text).replaceAll('"', '\\"')}"`;
}

function escaped(text: string): string {
  if (!/[\p{Cc}\\]/u.test(text)) return text.replaceAll("%", "%%");
  throw new OperationError(
    `A unit cannot contain the backslash or control character in ${JSON.stringify(text)}.`,
  );
}
