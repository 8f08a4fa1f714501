/**
 * What to run instead of a command if hosts cannot log in to each other.
 * @module
 */
import type { CommandContext } from "./command_context.ts";
import { scriptPath } from "../os/own_program.ts";

const RESTART = "run `masterd install-units --local --restart` on one host at a time";
const SERVER_SCRIPT = scriptPath("zookeeper.sh");
const onEachHost = (command: string): string => `run \`${command}\` on each host`;

const COUNTERPARTS: Readonly<Record<string, string>> = {
  "init": "add --skip-checks, and copy the configuration to each host",
  "install-units": onEachHost("masterd install-units --local --start"),
  "start-cluster": onEachHost("masterd install-units --local --start"),
  "stop-cluster": onEachHost(
    `${scriptPath("taskmanager.sh")} stop-all; ${scriptPath("jobmanager.sh")} stop-all`,
  ),
  "start-zookeeper-quorum": `run \`${SERVER_SCRIPT} start N\` on the host of each server.N`,
  "stop-zookeeper-quorum": onEachHost(`${SERVER_SCRIPT} stop`),
  "remove-units": onEachHost("masterd remove-units --local"),
  "reload": onEachHost("masterd reload --local"),
  "logs": onEachHost("masterd logs localhost"),
  "rolling-restart": RESTART,
  "migrate-zookeeper": "run `masterd migrate-zookeeper --local` on one host at a time",
  "apply": `copy the configuration yourself, and ${RESTART}`,
  "deploy-cluster": `copy the configuration yourself, and ${RESTART}`,
  "secure":
    "stop all daemons, repeat the command once with --local, and copy the configuration to each host",
  "upgrade": `copy the new version yourself, and ${RESTART}`,
  "add-host": 'follow "Hosts without SSH" in docs/operations.md',
  "remove-host": "run `masterd remove-host HOST --local` on that host, or on another if it is dead",
};

/** If `onFailure` was called, its disposal names the local counterpart of the running command, once for all hosts. */
export function localCounterpart(
  { command = "", flink, printError }: CommandContext,
): Disposable & { onFailure: () => void } {
  const counterpart = flink ? undefined : COUNTERPARTS[command];
  let hasFailed = false;
  return {
    onFailure: () => void (hasFailed = true),
    [Symbol.dispose]() {
      if (hasFailed && counterpart) {
        printError(`If the hosts have no SSH between them, ${counterpart}.`);
      }
    },
  };
}
