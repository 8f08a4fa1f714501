import type { Environment } from "../../config/environment.ts";
import { DAEMON_KINDS, type DaemonKind, instanceName } from "./settings.ts";

const VERBS = ["start", "start-foreground", "stop", "stop-all"] as const;

/** What a call of jobmanager.sh, taskmanager.sh, zookeeper.sh or masterd-daemon.sh asks for. */
export interface ScriptCall {
  readonly verb: typeof VERBS[number];
  readonly kind: DaemonKind;
  readonly name?: string;
  readonly host?: string;
  /** The options of the daemon. */
  readonly args: readonly string[];
  /** Runs instead of masterd or ZooKeeper. */
  readonly command?: readonly string[];
}

const USAGE = {
  jobmanager: "Usage: jobmanager.sh " +
    "((start|start-foreground) [host] [webui-port] [args])|(stop [host] [webui-port])|stop-all",
  taskmanager: "Usage: taskmanager.sh ((start|start-foreground) [args])|stop|stop-all",
  zookeeper: "Usage: zookeeper.sh ((start|start-foreground) peer-id)|(stop [peer-id])|stop-all",
  daemon: `Usage: masterd-daemon.sh (${VERBS.join("|")}) (${DAEMON_KINDS.join("|")}) ` +
    "[instance] [command...]",
};

/** Parses the name and arguments of a script. Returns the message for the user if they are invalid. */
export function parseScriptCall(
  [script, word = "", ...args]: readonly string[],
  { MASTERD_DAEMON_INSTANCE: instance }: Environment,
): ScriptCall | string {
  const verb = VERBS.find((verb) => verb === word);
  const isStart = word.startsWith("start");
  switch (script) {
    case "jobmanager.sh":
      if (!verb) return USAGE.jobmanager;
      return { verb, kind: "standalonesession", ...parseMaster(args, instance) };
    case "taskmanager.sh":
      if (!verb) return USAGE.taskmanager;
      return { verb, kind: "taskexecutor", name: nameOf(instance), args };
    case "zookeeper.sh": {
      const [id] = args;
      if (!verb) return USAGE.zookeeper;
      if (isStart && !id) return `[ERROR] Missing peer id argument. ${USAGE.zookeeper}.`;
      return { verb, kind: "zookeeper", name: nameOf(id), args: id ? ["--peer-id", id] : [] };
    }
    default: {
      const [daemon = "", name, ...command] = args;
      const kind = DAEMON_KINDS.find((kind) => kind === daemon);
      if (!kind) return `Unknown daemon '${daemon}'. ${USAGE.daemon}.`;
      if (!verb) return `Unexpected argument '${word}'. ${USAGE.daemon}.`;
      if (isStart && command.length === 0) return `No command to start. ${USAGE.daemon}.`;
      return { verb, kind, name: nameOf(name), args: [], command };
    }
  }
}

function parseMaster(
  words: readonly string[],
  instance: string | undefined,
): Pick<ScriptCall, "name" | "host" | "args"> {
  const rest = [...words];
  const nextOperand = () => rest[0]?.startsWith("-") ? undefined : rest.shift();
  const [host, port] = [nextOperand(), nextOperand()];
  return {
    name: nameOf(port ? `${host}-${port}` : instance),
    host,
    args: [...host ? ["--host", host] : [], ...port ? ["--webui-port", port] : [], ...rest],
  };
}

function nameOf(text: string | undefined): string | undefined {
  return text ? instanceName(text) : undefined;
}
