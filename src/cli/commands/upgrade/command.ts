import type { Declaration } from "../../command.ts";
import { COMMON, flag, NO_KEY_EXIT_CODE, NO_VALIDATE } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const UPGRADE: Declaration = {
  name: "upgrade",
  task: "operate",
  summary: "Installs a new version on all hosts and restarts the daemons one at a time",
  operands: { usage: "BINARY|TARBALL", min: 1, max: 1, values: ["file"] },
  notes: [
    "Run the new binary in the directory of the installation, or set MASTERD_HOME. It replaces masterd and bin,",
    "but not conf. No host is changed until the new binary has accepted the configuration on all of them. Then",
    "the daemons are restarted as by rolling-restart; repeat -D and -z of start-cluster. After a failure or",
    "Ctrl-C, files and daemons return to the old version.",
    "",
    "Exit codes:",
    "   0  all hosts are upgraded",
    "   1  the file is invalid, the cluster is not healthy, or a host failed",
    NO_KEY_EXIT_CODE,
    "  78  the new version rejects the configuration, or ignores a key that is in use",
    " 124  a host did not respond within MASTERD_SSH_TIMEOUT",
    " 255  SSH failed",
  ],
  options: {
    "zookeeper": flag("Also restarts the ZooKeeper servers"),
    "force": flag(
      "Accepts ignored keys, an outage if after-stop fails, an unhealthy cluster or a single master; may lose unsaved files",
    ),
    "no-restart": flag("Only replaces the files"),
    ...NO_VALIDATE,
    ...COMMON,
  },
  examples: [
    ["upgrade /tmp/masterd", "Upgrade a running cluster"],
    ["upgrade --no-restart masterd-VERSION-linux-x86_64.tar.gz", "Upgrade a stopped cluster"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./upgrade.ts")).upgrade,
};
