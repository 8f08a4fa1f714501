import type { Declaration } from "../../command.ts";
import { HELP } from "../../common_options.ts";

export const COMPLETION: Declaration = {
  name: "completion",
  task: "setup",
  summary: "Prints a shell completion script",
  notes: [
    "Also completes the names of masters and configuration keys.",
    "",
    "Exit codes:",
    "   0  success",
    "  64  the shell is missing or unknown",
  ],
  operands: { usage: "bash|zsh|fish", min: 1, max: 1, values: [["bash", "zsh", "fish"]] },
  options: HELP,
  examples: [
    ["completion bash >/etc/bash_completion.d/masterd", "Install it for all bash users"],
    [
      "completion zsh >/usr/local/share/zsh/site-functions/_masterd",
      "Install it for all zsh users",
    ],
    [
      "completion fish >~/.config/fish/completions/masterd.fish",
      "Install it for the current fish user",
    ],
  ],
  permissions: {},
  load: async () => (await import("./completion.ts")).completion,
};

export const COMPLETE: Declaration = {
  name: "complete",
  task: "scripts",
  summary: "Lists the candidates for the last word of a command line",
  isInternal: true,
  options: { "": { kind: "rest", placeholder: "WORD...", summary: "The command line" }, ...HELP },
  examples: [["complete -- masterd sta", "List the commands that start with sta"]],
  // Runs masterd to list masters and entries.
  permissions: { run: true },
  load: async () => (await import("./completion.ts")).complete,
};
