import type { Argv } from "../../supervisor/command_options.ts";
import { checkArgv, formatArgv, parseArgv } from "../values/argv.ts";
import { invalidValue } from "../config_error.ts";
import { parseDuration, parsePositiveDuration } from "../values/duration.ts";
import { defaulted, optional } from "../key.ts";
import { parsePort } from "../values/host_port.ts";
import { parseMemorySize } from "../values/memory_size.ts";
import {
  parseBoolean,
  parseChoice,
  parseInteger,
  parsePath,
  splitList,
} from "../values/plain_values.ts";
import { parseProbeTarget } from "../values/probe_target.ts";
import { parseServerChoice } from "../values/zookeeper_server.ts";

const count = (text: string) => parseInteger(text, { min: 1, max: 10_000 });

/** Settings that Flink does not have, because it does not run an external command. */
export const COMMAND_KEYS = {
  tickTime: defaulted({
    name: "masterd.zookeeper.tick-time",
    default: "2 s",
    description:
      "Value of tickTime in the zoo.cfg of the ZooKeeper servers. masterd uses it to calculate leases.",
    parse: parsePositiveDuration,
  }),
  zookeeperServer: defaulted({
    name: "masterd.zookeeper.server",
    default: "auto",
    description:
      "ZooKeeper server that runs conf/zoo.cfg: embedded, apache or auto. auto selects embedded if conf/zoo.cfg contains one server and Apache ZooKeeper is not found.",
    parse: parseServerChoice,
  }),
  jobmanagerCommand: optional<Argv>({
    name: "masterd.jobmanager.command",
    description: "Command that runs only on the leader: program and arguments, without a shell.",
    parse: parseArgv,
    parseItems: checkArgv,
    show: formatArgv,
  }),
  jobmanagerUser: optional({
    name: "masterd.jobmanager.user",
    description:
      "User of the leader's command and its health checks. Masters then need root or capabilities.",
    parse: parseUserName,
  }),
  jobmanagerStandby: defaulted({
    name: "masterd.jobmanager.standby",
    default: "cold",
    description:
      "With cold, the command starts when a master becomes the leader. With hot, it starts on every master, where it must wait for its activation on standard input.",
    parse: (text) => parseChoice(text, { cold: "cold" as const, hot: "hot" as const }),
  }),
  jobmanagerReady: optional({
    name: "masterd.jobmanager.ready",
    description:
      "Health check of the leader's command: a port, an HTTP URL, or exec: and a command. Workers find the leader after the first successful check.",
    parse: parseProbeTarget,
  }),
  jobmanagerReadyCaFile: optional({
    name: "masterd.jobmanager.ready-ca-file",
    description:
      "PEM file with the CAs or the self-signed certificate of an HTTPS health check. Default: the CAs of the host.",
    parse: parsePath,
  }),
  jobmanagerReadyTimeout: defaulted({
    name: "masterd.jobmanager.ready-timeout",
    default: "60 s",
    description:
      "Startup timeout of the leader's command. A leader whose command is not ready by then gives up leadership.",
    parse: parsePositiveDuration,
  }),
  jobmanagerHealthInterval: defaulted({
    name: "masterd.jobmanager.health-interval",
    default: "5 s",
    description: "Interval between health checks of the leader's command.",
    parse: parsePositiveDuration,
  }),
  jobmanagerHealthTimeout: defaulted({
    name: "masterd.jobmanager.health-timeout",
    default: "5 s",
    description: "Timeout of a health check.",
    parse: parsePositiveDuration,
  }),
  jobmanagerHealthFailures: defaulted({
    name: "masterd.jobmanager.health-failures",
    default: "3",
    description:
      "Number of consecutive failed health checks after which a leader gives up leadership.",
    parse: count,
  }),
  jobmanagerStopGrace: optional({
    name: "masterd.jobmanager.stop-grace",
    description:
      "Time between the stop signal and SIGKILL if the lease is about to end or the leader's command has failed its checks. Default: a quarter of the session timeout.",
    parse: (text) => parseDuration(text),
  }),
  jobmanagerStopTimeout: optional({
    name: "masterd.jobmanager.stop-timeout",
    description:
      "Time between the stop signal and SIGKILL in a planned stop of the leader's command. Default: stop-grace if that is set, otherwise 90 s.",
    parse: (text) => parseDuration(text),
  }),
  jobmanagerStopSignal: defaulted({
    name: "masterd.jobmanager.stop-signal",
    default: "SIGTERM",
    description: "Signal that asks the leader's command to stop.",
    parse: parseStopSignal,
  }),
  jobmanagerBeforeStart: optional<Argv>({
    name: "masterd.jobmanager.before-start",
    description:
      "Hook that runs before each start or activation of the leader's command. If it fails, the command is not started.",
    parse: parseArgv,
    parseItems: checkArgv,
    show: formatArgv,
  }),
  jobmanagerBeforeStartTimeout: defaulted({
    name: "masterd.jobmanager.before-start-timeout",
    default: "60 s",
    description: "Timeout of the before-start hook.",
    parse: parsePositiveDuration,
  }),
  jobmanagerAfterStop: optional<Argv>({
    name: "masterd.jobmanager.after-stop",
    description:
      "Hook that runs after each end of the leader's command, also after a crash, and before leadership is released.",
    parse: parseArgv,
    parseItems: checkArgv,
    show: formatArgv,
  }),
  jobmanagerAfterStopTimeout: defaulted({
    name: "masterd.jobmanager.after-stop-timeout",
    default: "2 s",
    description: "Timeout of the after-stop hook. This time is reserved in the lease.",
    parse: parsePositiveDuration,
  }),
  jobmanagerRestartDelay: defaulted({
    name: "masterd.jobmanager.restart-delay",
    default: "1 s",
    description: "Delay before the leader's command is restarted. Doubles with each restart.",
    parse: parsePositiveDuration,
  }),
  jobmanagerRestartDelayMax: defaulted({
    name: "masterd.jobmanager.restart-delay-max",
    default: "30 s",
    description: "Maximum restart delay of the leader's command.",
    parse: parsePositiveDuration,
  }),
  jobmanagerRestartAttempts: defaulted({
    name: "masterd.jobmanager.restart-attempts",
    default: "3",
    description:
      "Number of consecutive failures of its command after which a leader gives up leadership.",
    parse: count,
  }),
  jobmanagerStableAfter: defaulted({
    name: "masterd.jobmanager.stable-after",
    default: "60 s",
    description:
      "Running time after which the leader's command is considered stable. Only earlier exits count as failures.",
    parse: parsePositiveDuration,
  }),
  jobmanagerCoolDown: defaulted({
    name: "masterd.jobmanager.cool-down",
    default: "1 min",
    description:
      "Time during which a master that gave up leadership because of its command does not take part in the election. Doubles each time, up to ten times this value.",
    parse: parsePositiveDuration,
  }),
  jobmanagerZookeeperPort: optional({
    name: "masterd.jobmanager.zookeeper-port",
    description:
      "Port on 127.0.0.1 through which the leader's command connects to ZooKeeper, 0 for a free one. masterd then closes its sessions as soon as it is dead. With several servers, 127.0.0.2 and so on are used, too.",
    parse: (text) => parsePort(text),
  }),
  taskmanagerCommand: optional<Argv>({
    name: "masterd.taskmanager.command",
    description: "Command that runs on each worker: program and arguments, without a shell.",
    parse: parseArgv,
    parseItems: checkArgv,
    show: formatArgv,
  }),
  taskmanagerOnLeaderChange: defaulted({
    name: "masterd.taskmanager.on-leader-change",
    default: "restart",
    description:
      "What happens to a worker's command when the leader changes: restart, signal (SIGHUP) or none.",
    parse: (text) =>
      parseChoice(text, {
        restart: "restart" as const,
        signal: "signal" as const,
        none: "none" as const,
      }),
  }),
  taskmanagerStopGrace: optional({
    name: "masterd.taskmanager.stop-grace",
    description: "Default of masterd.taskmanager.stop-timeout.",
    parse: (text) => parseDuration(text),
  }),
  taskmanagerStopTimeout: optional({
    name: "masterd.taskmanager.stop-timeout",
    description:
      "Time between the stop signal and SIGKILL in a planned stop of a worker's command. Default: stop-grace if that is set, otherwise 90 s.",
    parse: (text) => parseDuration(text),
  }),
  taskmanagerStopSignal: defaulted({
    name: "masterd.taskmanager.stop-signal",
    default: "SIGTERM",
    description: "Signal that asks a worker's command to stop.",
    parse: parseStopSignal,
  }),
  taskmanagerRestartDelay: defaulted({
    name: "masterd.taskmanager.restart-delay",
    default: "1 s",
    description: "Delay before a worker's command is restarted. Doubles with each restart.",
    parse: parsePositiveDuration,
  }),
  taskmanagerRestartDelayMax: defaulted({
    name: "masterd.taskmanager.restart-delay-max",
    default: "30 s",
    description: "Maximum restart delay of a worker's command.",
    parse: parsePositiveDuration,
  }),
  taskmanagerStableAfter: defaulted({
    name: "masterd.taskmanager.stable-after",
    default: "60 s",
    description:
      "Running time after which a worker's command is considered stable and its restart delay is reset.",
    parse: parsePositiveDuration,
  }),
  commandSecrets: optional({
    name: "masterd.command.secrets",
    description:
      "Environment variables with secrets that commands inherit, separated by commas, or none. Default: all, but none for masterd.jobmanager.user.",
    parse: parseVariableNames,
  }),
  commandLogSize: defaulted({
    name: "masterd.command.log-size",
    default: "64 mb",
    description: "Size at which the log file with a command's output is rotated.",
    parse: (text) => parseMemorySize(text, { minBytes: 1024 }),
  }),
  managed: defaulted({
    name: "masterd.cluster.managed",
    default: "false",
    description:
      "Whether start-cluster.sh installs masterd on new hosts and starts the servers of zoo.cfg, and stop-cluster.sh stops them.",
    parse: parseBoolean,
  }),
  flinkTimeout: defaulted({
    name: "masterd.flink.unresponsive-timeout",
    default: "30 s",
    description:
      "Time without an HTTP answer after which a JobManager of Apache Flink is killed and restarted.",
    parse: parsePositiveDuration,
  }),
  drillAllowed: defaulted({
    name: "masterd.drill.allowed",
    default: "false",
    description: "Whether `masterd drill` may cause failovers in this cluster.",
    parse: parseBoolean,
  }),
} as const;

const STOP_SIGNALS = [
  "TERM",
  "INT",
  "QUIT",
  "HUP",
  "USR1",
  "USR2",
  "WINCH",
  "PWR",
  "KILL",
] as const;

function parseStopSignal(text: string): Deno.Signal {
  const given = text.trim().toUpperCase().replace(/^SIG/, "");
  const name = STOP_SIGNALS.find((name) => name === given);
  if (name !== undefined) return `SIG${name}`;
  throw invalidValue(
    text,
    `${JSON.stringify(text)} is not a stop signal; write one of SIG${STOP_SIGNALS.join(", SIG")}`,
  );
}

function parseUserName(text: string): string {
  if (/^\w[\w.@-]*$/.test(text.trim())) return text.trim();
  throw invalidValue(
    text,
    `${JSON.stringify(text)} is not a user; write its name, for example app`,
  );
}

function parseVariableNames(text: string): string[] {
  const names = splitList(text).filter((name) => name !== "none");
  if (names.every((name) => /^[\w.-]+$/.test(name))) return names;
  throw invalidValue("******", "is not a list of names; write for example DB_PASSWORD, API_TOKEN");
}
