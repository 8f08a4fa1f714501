import type { Declaration } from "../../command.ts";
import { COMMON, flag, HOST_NOTES, NO_VALIDATE, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const APPLY: Declaration = {
  name: "apply",
  task: "operate",
  summary: "Makes the cluster match conf, with the least that is needed",
  notes: [
    "Checks conf, prints a plan with what clients will notice, and runs it: it deploys, installs daemon units, starts",
    "and stops daemons, reloads them, or restarts them one at a time. The service moves at most once.",
    "A change that would abandon data is refused with the steps. A refusal has changed no host.",
    "After an interruption or a failure, repeat the command. Repeat -D and -z of start-cluster.",
    "",
    ...HOST_NOTES,
  ],
  options: {
    "dry-run": flag("Prints only the plan"),
    "stop": flag("Allows a stop of the whole cluster, if a change needs one"),
    "files-from": text(
      "HOST",
      "Host whose saved files the first start uses, if the hosts have different ones",
    ),
    ...NO_VALIDATE,
    ...COMMON,
  },
  examples: [
    ["apply --dry-run", "Show what an edit of conf needs"],
    ["apply", "Apply it"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./apply.ts")).apply,
};
