import type { Declaration } from "../../command.ts";
import { COMMON, flag, NO_KEY_EXIT_CODE, NO_VALIDATE, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const ADD_HOST: Declaration = {
  name: "add-host",
  task: "operate",
  summary: "Adds a host to the running cluster, or replaces one",
  notes: [
    "Checks the host as init does, edits conf, and applies it (with your other edits). With the third host, a single",
    "ZooKeeper server becomes an ensemble of three. After an interruption or a failure, repeat the command.",
    "",
    "Exit codes:",
    "   0  done, or the host already has its place",
    "   1  refused; nothing was changed",
    "  69  ZooKeeper cannot be reached",
    "  75  not completed; fix the reported problem, and repeat the command",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  operands: { usage: "[USER@]HOST[:PORT]", min: 1, max: 1 },
  options: {
    "witness": flag("Adds only a ZooKeeper server"),
    "replace": text(
      "OLD",
      "Gives HOST the place of this dead or running host, including its ZooKeeper server",
    ),
    "all": flag("Acts on all services that use these ZooKeeper servers"),
    "dry-run": flag("Checks the host, and prints the changes of conf without making them"),
    "skip-checks": flag("Does not check the host"),
    ...NO_VALIDATE,
    ...COMMON,
  },
  examples: [
    ["add-host host3", "Add a master on host3"],
    ["add-host host3 --witness", "Let two hosts survive the loss of either"],
    ["add-host host4 --replace host1 --all", "Replace host1 in all services"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./add_host.ts")).addHost,
};
