import type { Declaration } from "../../command.ts";
import { COMMON, NO_KEY_EXIT_CODE, text } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const FORWARD: Declaration = {
  name: "forward",
  task: "daemons",
  summary: "Forwards a local port to the program of the current leader",
  notes: [
    "Connects each TCP client to the service address that the leader publishes (masterd.jobmanager.address).",
    "When the leader changes, open connections are closed, and new ones wait for the next leader for up to",
    "masterd.forward.hold-timeout. Workers do the same with masterd.taskmanager.forward.",
    "",
    "Exit codes:",
    "   0  stopped by SIGTERM or SIGINT",
    "   1  cannot start, for example because the port is in use",
    "  64  invalid command line",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "listen": text("[IP:]PORT", "Address for clients (default IP: 127.0.0.1)"),
    ...COMMON,
  },
  examples: [
    [
      "forward --listen 127.0.0.1:7001",
      "Let programs on this host reach the leader at port 7001",
    ],
  ],
  permissions: { ...HOST_ACCESS, run: ["module"] },
  usesLibc: true,
  load: async () => (await import("./forward.ts")).forward,
};
