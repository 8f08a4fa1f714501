import type { Declaration } from "../../command.ts";
import { COMMON, PRINTING_EXIT_CODES } from "../../common_options.ts";

export const SCRIPT_ENV: Declaration = {
  name: "script-env",
  task: "scripts",
  summary: "Prints the settings for the scripts in bin",
  notes: PRINTING_EXIT_CODES,
  options: COMMON,
  examples: [
    ["script-env", "Print directories, high availability mode and timeouts"],
  ],
  permissions: {},
  load: async () => (await import("./script_env.ts")).scriptEnv,
};
