import type { Declaration } from "../../command.ts";
import { HELP, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const DAEMON_SCRIPT: Declaration = {
  name: "daemon-script",
  task: "scripts",
  summary: "Starts or stops daemons on this host for a script in bin",
  isInternal: true,
  options: {
    "pid": text("PID", "Process that becomes the daemon in the foreground"),
    "": {
      kind: "rest",
      placeholder: "SCRIPT [ARGUMENT...]",
      summary: "Name and arguments of the script",
    },
    ...HELP,
  },
  examples: [
    ["daemon-script -- taskmanager.sh stop", "Stop the worker that was started last"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./daemon_script.ts")).daemonScript,
};
