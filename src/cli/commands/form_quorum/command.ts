import type { Declaration } from "../../command.ts";
import { COMMON, flag, NO_KEY_EXIT_CODE } from "../../common_options.ts";

export const FORM_QUORUM: Declaration = {
  name: "form-quorum",
  task: "operate",
  summary: "Lets ZooKeeper servers without data vote, after a majority has lost its data",
  notes: [
    "The servers of conf/zoo.cfg must be running. They continue with the newest data that one of them has, which",
    "can lack the last writes, or else without data. It needs no SSH.",
    "",
    "Exit codes:",
    "   0  there is a quorum",
    "   1  refused, because a server or a host may have other data",
    "  75  there is still no quorum after MASTERD_START_TIMEOUT (30 s) and another 30 s",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: {
    "force": flag("Gives up the data of servers that do not answer, and unused data on the hosts"),
    ...COMMON,
  },
  examples: [
    ["form-quorum", "Continue with the data of the remaining server"],
    ["form-quorum --force", "Do without a server that is lost for good"],
  ],
  permissions: { net: true },
  load: async () => (await import("./form_quorum.ts")).formQuorum,
};
