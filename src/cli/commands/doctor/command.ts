import type { Declaration } from "../../command.ts";
import { NO_KEY_EXIT_CODE, REPORTING } from "../../common_options.ts";
import { HOST_ACCESS, STATE_ACCESS } from "../../permissions.ts";

export const DOCTOR: Declaration = {
  name: "doctor",
  task: "inspect",
  summary: "Diagnoses the cluster and suggests how to fix problems",
  operands: { usage: "[HOST:PORT]", min: 0, max: 1, values: ["master"] },
  notes: [
    "Checks the election in ZooKeeper, the masters, the ZooKeeper servers, clocks, the storage, and the",
    "ports, disk and configuration of this host. With HOST:PORT it also reports whether that master can",
    "become leader, and if not, why. It writes nothing to ZooKeeper or S3. To a file storage it writes one",
    "small test file, which it deletes again. It logs in to the hosts of masters and ZooKeeper servers with",
    "SSH, to test their names, the ports between them, and the next start of the servers.",
    "",
    "Exit codes:",
    "   0  no problems; the given master leads or can become leader",
    "   1  there are problems",
    "  69  neither ZooKeeper nor any master can be reached",
    NO_KEY_EXIT_CODE,
    "  78  invalid configuration",
  ],
  options: REPORTING,
  examples: [
    ["doctor", "Diagnose the cluster"],
    ["doctor master2:8081", "Also report why master2 cannot become leader"],
    ["doctor --json | jq -r .verdict.sentence", "Print only the diagnosis"],
  ],
  permissions: { ...HOST_ACCESS, ...STATE_ACCESS },
  load: async () => (await import("./doctor.ts")).doctor,
};
