import type { Declaration } from "../../command.ts";
import { COMMON, flag, HOST_NOTES, NO_VALIDATE } from "../../common_options.ts";
import { HOST_ACCESS } from "../../permissions.ts";

export const ROLLING_RESTART: Declaration = {
  name: "rolling-restart",
  task: "operate",
  summary: "Restarts all daemons, one at a time; leadership moves once",
  scriptUsage: "rolling-restart.sh [--zookeeper] [--force] [-D key=value]... [-z cluster-id]",
  notes: [
    "Restarts the standbys, then the leader after a switchover, then the workers. Each daemon must recover within",
    "MASTERD_RESTART_TIMEOUT seconds (60, plus the stop and ready timeouts of the command).",
    "Stops at the first failure. Repeat -D and -z of start-cluster.",
    "It is refused while another operation restarts or deploys the cluster, or if a change needs a stop of it.",
    "",
    ...HOST_NOTES,
  ],
  options: {
    "zookeeper": flag("Restarts the ZooKeeper servers first"),
    "force": flag(
      "Restarts an unhealthy cluster, without its unreachable daemons; may lose unsaved files, and risks an outage if after-stop fails",
    ),
    ...NO_VALIDATE,
    ...COMMON,
  },
  examples: [[
    "rolling-restart",
    "Restart all masters and workers, for example after a new package",
  ]],
  permissions: HOST_ACCESS,
  load: async () => (await import("./rolling_restart.ts")).rollingRestart,
};
