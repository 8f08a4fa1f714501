import type { Declaration } from "../../command.ts";
import { COMMON, flag, HELP, HOST_NOTES, NO_VALIDATE } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

/** Units read their settings only from the files, so there is no -D or -z. */
const DIRECTORY = { "config-dir": COMMON["config-dir"]!, ...HELP };

export const INSTALL_UNITS: Declaration = {
  name: "install-units",
  task: "first",
  summary: "Runs the cluster under systemd on all hosts, now and after each boot",
  notes: [
    "Writes and enables the daemon units, starts the cluster like start-cluster, and waits until it is healthy.",
    "Daemons that already run move into their units by a rolling restart. Root and users with sudo get system",
    "units, others user units with lingering. Afterwards, the commands that start and stop daemons use the units.",
    "Without a configuration, or with the unchanged example, it changes nothing.",
    "",
    ...HOST_NOTES,
  ],
  options: {
    "as-root": flag("Runs daemons and commands as root instead of the owner of the installation"),
    "user": flag("Installs user units even with root or sudo"),
    "local": flag("Only writes and enables the daemon units of this host"),
    "start": flag("With --local: also starts the stopped daemon units, without waiting for them"),
    "restart": flag(
      "Like --start, and restarts daemons whose unit, binary or configuration has changed; a leader hands over first",
    ),
    "json": flag("With --local: prints whether anything has changed, as JSON"),
    ...NO_VALIDATE,
    ...DIRECTORY,
  },
  examples: [
    ["install-units", "Start the cluster, and let it survive reboots"],
    ["install-units --local --restart", "Apply the files that were copied to this host"],
  ],
  permissions: HOST_ACCESS,
  load: async () => (await import("./units.ts")).install,
};

export const REMOVE_UNITS: Declaration = {
  name: "remove-units",
  task: "setup",
  summary: "Removes the daemon units of a stopped cluster from all hosts",
  notes: [
    "Configuration, data and drop-in files are kept, and so are the units of a running ZooKeeper, which other",
    "services may use. Units from the templates are disabled. To take one host out, use remove-host.",
    "",
    ...HOST_NOTES,
  ],
  options: {
    "keep-zookeeper": flag("Keeps the units of ZooKeeper even if it is stopped"),
    "local": flag("Only removes the daemon units of this host"),
    ...DIRECTORY,
  },
  examples: [["remove-units", "After stop-cluster: retire the service, or return to the scripts"]],
  permissions: HOST_ACCESS,
  load: async () => (await import("./units.ts")).remove,
};
