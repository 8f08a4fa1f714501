import type { Declaration } from "../../command.ts";
import { flag, REPORTING } from "../../common_options.ts";

export const NOTIFY: Declaration = {
  name: "notify",
  task: "operate",
  summary: "Tries the command of masterd.notify",
  notes: [
    "Runs it once, on this host and as the current user, with the event `test`. Needs no running cluster.",
    "",
    "Exit codes:",
    "   0  the command succeeded",
    "   1  it failed, or exceeded masterd.notify-timeout",
    "  78  invalid configuration, or masterd.notify is not set",
  ],
  options: { "test": flag("Sends a test event; required"), ...REPORTING },
  examples: [["notify --test", "Send a test notification"]],
  permissions: { run: true },
  load: async () => (await import("./notify.ts")).notify,
};
