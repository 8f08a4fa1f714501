import { join, resolve } from "node:path";
import { isFlinkDistribution } from "../../flink/distribution.ts";
import { OperationError } from "../../hosts/errors.ts";
import {
  type Command,
  type CommandAction,
  type CommandTable,
  type Declaration,
  isGroup,
} from "../command.ts";
import type { CommandContext } from "../command_context.ts";
import { COMMON, flag, text } from "../common_options.ts";
import type { Directories } from "../configuration_files.ts";
import { UsageError } from "../errors.ts";
import type { OptionSpecs } from "../options.ts";
import { featuresOf, HOST_ACCESS } from "../permissions.ts";

const INSTANCE_OPTIONS: OptionSpecs = {
  "host": text("HOST", "With --flink: name of this host"),
  "instance": text("N", "With --flink: number of the TaskManager on this host"),
};

const APPLICATION: Required<Pick<Command, "options" | "operands">> = {
  options: {
    "application": flag("With --flink: runs standalone-job.sh with the arguments after --"),
  },
  operands: { usage: "[-- ARGUMENT...]", min: 0, max: Infinity },
};

/** What these commands accept only for Flink. */
const EXTRAS: Readonly<Record<string, Pick<Command, "options" | "operands">>> = {
  "taskmanager": { options: INSTANCE_OPTIONS },
  "start-cluster": APPLICATION,
  "install-units": {
    ...APPLICATION,
    options: {
      ...APPLICATION.options,
      "zookeeper": flag(
        "With --flink: includes the servers of conf/zoo.cfg even if masterd does not run them yet",
      ),
    },
  },
};

/** Without `--flink`, these commands take the directory of a Flink for an installation of masterd. */
const ONLY_WITH_OPTION = ["jobmanager", "taskmanager", "zookeeper", "quorum-status"];

const NO_RECORD =
  "Flink records no past leaders; masterd status shows the last exit of each daemon, masterd logs the rest";
const OWN_ELECTION = "Flink elects its leader itself, and masterd cannot prevent a failover";
const OWN_FILES =
  "masterd does not write or copy Flink's files; masterd start-cluster uses them as they are";

const daemons = () => import("./daemons.ts");
const operations = () => import("./operations.ts");
const views = () => import("./views.ts");
const zookeeper = () => import("./zookeeper.ts");

/** What a command does for Flink: other code, the same code, or a refusal. */
type Variant = Command["load"] | "same" | { refusal: string };

const VARIANTS: Readonly<Record<string, Variant>> = {
  "jobmanager": async () => (await daemons()).jobmanager,
  "taskmanager": async () => (await daemons()).taskmanager,
  "start-cluster": async () => (await operations()).startCluster,
  "stop-cluster": async () => (await operations()).stopCluster,
  "install-units": async () => (await operations()).install,
  "remove-units": async () => (await operations()).remove,
  "rolling-restart": async () => (await operations()).rollingRestart,
  "switchover": async () => (await operations()).switchover,
  "drill": async () => (await operations()).drill,
  "job": async () => (await import("./job.ts")).job,
  "status": async () => (await views()).status,
  "doctor": async () => (await views()).doctor,
  "check-config": async () => (await import("./check_config.ts")).checkConfig,
  "start-zookeeper-quorum": async () => (await zookeeper()).startQuorum,
  "stop-zookeeper-quorum": async () => (await zookeeper()).stopQuorum,
  "migrate-zookeeper": async () => (await import("./migrate_zookeeper.ts")).migrateFlinkZooKeeper,
  "zookeeper-start": "same",
  "znode": "same",
  "quorum-status": "same",
  "form-quorum": "same",
  "zookeeper": "same",
  "flink-daemon": "same",
  "leader": "same",
  "logs": "same",
  "notify": "same",
  "history": { refusal: NO_RECORD },
  "events": { refusal: NO_RECORD },
  "maintenance": { refusal: OWN_ELECTION },
  "pause": { refusal: OWN_ELECTION },
  "program": { refusal: OWN_ELECTION },
  "resume": { refusal: OWN_ELECTION },
  "takeover": { refusal: OWN_ELECTION },
  "fence": { refusal: OWN_ELECTION },
  "confirm-election": { refusal: OWN_ELECTION },
  "reset-failsafe": { refusal: OWN_ELECTION },
  "reload": { refusal: "Flink reads its configuration only at its start" },
  "init": { refusal: OWN_FILES },
  "secure": { refusal: OWN_FILES },
  "apply": { refusal: OWN_FILES },
  "deploy-cluster": { refusal: OWN_FILES },
  "add-host": { refusal: OWN_FILES },
  "remove-host": { refusal: OWN_FILES },
  "upgrade": { refusal: OWN_FILES },
};

const FLINK_DAEMON: Declaration = {
  name: "flink-daemon",
  task: "scripts",
  summary: "Starts, stops or signals a daemon of Flink on this host",
  isInternal: true,
  operands: { usage: "VERB KIND", min: 2, max: 2 },
  options: {
    ...INSTANCE_OPTIONS,
    ...COMMON,
  },
  examples: [["flink-daemon start taskmanager --flink /opt/flink", "Start a TaskManager"]],
  permissions: HOST_ACCESS,
  load: async () => (await daemons()).flinkDaemon,
};

/** Lets commands act on a real Flink: with `--flink`, or in the directory of a distribution. */
export function withFlink(table: CommandTable): CommandTable {
  const all: CommandTable = { ...table, "flink-daemon": FLINK_DAEMON };
  return Object.fromEntries(
    Object.entries(all).map(([name, command]) => {
      const variant = VARIANTS[name];
      if (variant === undefined || isGroup(command)) return [name, command];
      const isRefused = typeof variant === "object";
      const summary = isRefused ? variant.refusal : "Acts on the Apache Flink in this directory";
      const options = {
        "flink": { ...text("DIR", summary, "directory"), isRefused },
        ...EXTRAS[name]?.options,
        ...command.options,
      };
      return [name, {
        ...command,
        ...EXTRAS[name],
        options,
        load: () => Promise.resolve(dispatch(name, { command, variant })),
      }];
    }),
  );
}

function dispatch(
  name: string,
  { command, variant }: { command: Command; variant: Variant },
): CommandAction {
  return async (context) => {
    const directories = findFlink(name, context);
    const [operand] = context.options.operands;
    if (operand !== undefined && !command.operands && !context.options.flag("application")) {
      throw new UsageError(`unexpected argument ${operand}: this command takes options only`);
    }
    if (directories === undefined) {
      const unused = Object.keys(EXTRAS[name]?.options ?? {}).find((key) =>
        context.options.flag(key) && !command.options[key]
      );
      if (unused) throw new UsageError(`--${unused} requires --flink`);
      return await (await command.load())(context);
    }
    if (typeof variant === "object") {
      throw new OperationError(`masterd ${name} does not work with Flink: ${variant.refusal}.`);
    }
    const { loadFlink } = await import("../../flink/installation.ts");
    // Every process loads this file, also the guard, which needs no configuration.
    const { sourceFor } = await import("../configuration_files.ts");
    const flink = await loadFlink({ ...sourceFor(context), ...directories });
    context.limitTo?.(featuresOf(flink.configuration));
    const action = await (variant === "same" ? command.load() : variant());
    return await action({ ...context, flink });
  };
}

/** masterd's own daemons and scripts can use Flink's configuration directory, so that alone does not count. */
function findFlink(name: string, context: CommandContext): Directories | undefined {
  const {
    options,
    workingDirectory,
    environment: { MASTERD_HOME, MASTERD_CONF_DIR, FLINK_CONF_DIR },
  } = context;
  const given = options.text("flink");
  const homeDir = resolve(workingDirectory, given ?? ".");
  const named = options.text("config-dir");
  const confDir = resolve(workingDirectory, named || FLINK_CONF_DIR || join(homeDir, "conf"));
  if (given !== undefined) {
    if (isFlinkDistribution(homeDir)) return { homeDir, confDir };
    throw new UsageError(
      `--flink ${given} is not a Flink distribution: it needs bin/flink-console.sh and lib/flink-dist*.jar`,
    );
  }
  const isOwn = MASTERD_HOME || MASTERD_CONF_DIR || ONLY_WITH_OPTION.includes(name) ||
    named && confDir !== join(homeDir, "conf");
  return !isOwn && isFlinkDistribution(homeDir) ? { homeDir, confDir } : undefined;
}
