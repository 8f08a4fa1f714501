import type { Declaration } from "../../command.ts";
import { COMMON, flag, text } from "../../common_options.ts";

export const ZOO_CFG: Declaration = {
  name: "zoo-cfg",
  task: "scripts",
  summary: "Prints the complete zoo.cfg of one ZooKeeper server",
  notes: [
    "Exit codes:",
    "   0  success",
    "   1  --install cannot write to the data directory",
    "  64  invalid command line",
    "  78  invalid configuration, or the data directory belongs to another server",
  ],
  options: {
    "peer-id": text("N", "Server ID: the N of server.N"),
    "field": text("NAME", "Prints only this setting"),
    "install": flag(
      "Reserves the data directory of the server on this host and writes the file to it",
    ),
    "server": text(
      "CHOICE",
      "Server to use: auto, embedded or apache; without --peer-id, prints the selected one",
    ),
    ...COMMON,
  },
  examples: [
    ["zoo-cfg --peer-id 1", "Print the configuration of server 1"],
    ["zoo-cfg --peer-id 1 --field clientPort", "Print only its client port"],
  ],
  permissions: { net: true, write: true },
  load: async () => (await import("./zoo_cfg.ts")).zooCfg,
};
