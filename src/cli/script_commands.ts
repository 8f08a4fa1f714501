import type { Command } from "./command.ts";
import { COMMON, JSON_OUTPUT } from "./common_options.ts";

/** Commands for the scripts in bin. */
export const SCRIPT_COMMANDS: Readonly<Record<string, Command>> = {
  "masters": {
    summary: "Prints conf/masters: host, web UI port, local or remote",
    options: { ...JSON_OUTPUT, ...COMMON },
    examples: [
      ["masters", "Print conf/masters, tab-separated"],
    ],
    load: async () => (await import("./commands/hosts/hosts.ts")).masters,
  },
  "workers": {
    summary: "Prints conf/workers: host, local or remote",
    options: {
      "report": {
        kind: "flag",
        summary: "Reports problems of the configuration on standard error",
      },
      ...JSON_OUTPUT,
      ...COMMON,
    },
    examples: [
      ["workers", "Print conf/workers, tab-separated"],
    ],
    load: async () => (await import("./commands/hosts/hosts.ts")).workers,
  },
  "quorum-servers": {
    summary: "Prints the servers of conf/zoo.cfg: id, host, local or remote",
    options: { ...JSON_OUTPUT, ...COMMON },
    examples: [
      ["quorum-servers", "Print the servers of conf/zoo.cfg, tab-separated"],
    ],
    load: async () => (await import("./commands/hosts/hosts.ts")).quorumServers,
  },
  "zoo-cfg": {
    summary: "Prints the complete zoo.cfg of one ZooKeeper server",
    options: {
      "peer-id": { kind: "text", placeholder: "N", summary: "Server ID: the N of server.N" },
      "field": { kind: "text", placeholder: "NAME", summary: "Prints only this setting" },
      "install": {
        kind: "flag",
        summary: "Reserves the data directory of the server on this host and writes the file to it",
      },
      "server": {
        kind: "text",
        placeholder: "CHOICE",
        summary:
          "Server to use: auto, embedded or apache; without --peer-id, prints the selected one",
      },
      ...COMMON,
    },
    examples: [
      ["zoo-cfg --peer-id 1", "Print the configuration of server 1"],
      ["zoo-cfg --peer-id 1 --field clientPort", "Print only its client port"],
    ],
    load: async () => (await import("./commands/zoo_cfg/zoo_cfg.ts")).zooCfg,
  },
  "daemon-script": {
    summary: "Starts or stops daemons on this host for a script in bin",
    isInternal: true,
    options: {
      "pid": {
        kind: "text",
        placeholder: "PID",
        summary: "Process that becomes the daemon in the foreground",
      },
      "": {
        kind: "rest",
        placeholder: "SCRIPT [ARGUMENT...]",
        summary: "Name and arguments of the script",
      },
      "help": COMMON["help"]!,
    },
    examples: [
      ["daemon-script -- taskmanager.sh stop", "Stop the worker that was started last"],
    ],
    load: async () => (await import("./commands/daemon_script/daemon_script.ts")).daemonScript,
  },
  "script-env": {
    summary: "Prints the settings for the scripts in bin",
    options: COMMON,
    examples: [
      ["script-env", "Print directories, high availability mode and timeouts"],
    ],
    load: async () => (await import("./commands/script_env/script_env.ts")).scriptEnv,
  },
};
