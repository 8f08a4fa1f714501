import type { Declaration } from "../../command.ts";
import { flag, HELP, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const GUARD: Declaration = {
  name: "guard",
  task: "daemons",
  summary: "Runs a command for a daemon and kills it when the daemon dies",
  isInternal: true,
  options: {
    "session-file": text("FILE", "Session to close after the daemon died", "file"),
    "addresses": flag("Holds the virtual IP addresses instead of a command"),
    "sasl": flag("Keeps the permission to use Kerberos for that session"),
    "drop-net-admin": flag("Runs the command without the capability to change addresses"),
    "user": text("JSON", "Runs the command as this user"),
    "unset": {
      kind: "list",
      placeholder: "NAME",
      summary: "Runs the command without this variable",
    },
    ...HELP,
  },
  examples: [
    ["guard", "Read requests from standard input; started by masterd only"],
  ],
  permissions: HOST_ACCESS,
  usesLibc: true,
  needsPriority: true,
  load: async () => (await import("./guard.ts")).guard,
};
