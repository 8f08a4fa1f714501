import type { Declaration } from "../../command.ts";
import { flag, REPORTING, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const RELOAD: Declaration = {
  name: "reload",
  task: "operate",
  summary: "Applies a changed configuration without restarting the command",
  notes: [
    "Each master and worker reads the files of its own host, which masterd apply would deploy first.",
    "Other hosts are called over SSH.",
    "Prints what each daemon has applied, and what the other changes need. Daemons keep their own -D and -z.",
    "To make your program read its own configuration again, use `masterd program reload`.",
    "",
    "Exit codes:",
    "   0  all daemons have accepted the configuration; some changes may need more than a reload",
    "   1  a daemon was not reached, or none is running",
    "  78  invalid configuration, or a daemon has rejected it",
  ],
  options: {
    "local": flag("Reloads only the daemons of this host"),
    "pid": text("PID", "Reloads only this daemon of this host"),
    ...REPORTING,
  },
  examples: [["reload", "Make the daemons of all hosts read their files again"]],
  permissions: HOST_ACCESS,
  load: async () => (await import("./reload.ts")).reload,
};
