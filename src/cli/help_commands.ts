import type { Command } from "./command.ts";
import { COMMON } from "./common_options.ts";

/** Commands that help to use masterd. */
export const HELP_COMMANDS: Readonly<Record<string, Command>> = {
  "completion": {
    summary: "Prints a shell completion script",
    notes: ["Also completes the names of masters and configuration keys."],
    operands: { usage: "bash|zsh|fish", min: 1, max: 1, values: [["bash", "zsh", "fish"]] },
    options: { "help": COMMON["help"]! },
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
    load: async () => (await import("./commands/completion/completion.ts")).completion,
  },
};
