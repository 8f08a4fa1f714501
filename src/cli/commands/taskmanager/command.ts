import type { Declaration } from "../../command.ts";
import { COMMON, DAEMON_EXIT_CODES } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const TASKMANAGER: Declaration = {
  name: "taskmanager",
  task: "daemons",
  summary: "Runs a worker",
  notes: DAEMON_EXIT_CODES,
  options: COMMON,
  examples: [
    ["taskmanager", "Run a worker in the foreground"],
  ],
  permissions: HOST_ACCESS,
  usesLibc: true,
  needsPriority: true,
  load: async () => (await import("./taskmanager.ts")).taskmanager,
};
