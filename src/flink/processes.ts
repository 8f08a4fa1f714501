import { dirname, join } from "node:path";
import { findProcesses, type ProcessDetails } from "../hosts/daemons/process_table.ts";
import { canonicalConfDir, type DaemonSettings } from "../hosts/daemons/settings.ts";
import { APPLICATION_DAEMON, FLINK_DAEMONS, type FlinkKind } from "./distribution.ts";

type Kind = FlinkKind | "zookeeper";

/** What Flink's scripts start for each kind of daemon. */
const PROGRAMS: Readonly<Record<Kind, readonly { service: string; mainClass: string }[]>> = {
  jobmanager: [FLINK_DAEMONS.jobmanager, APPLICATION_DAEMON],
  taskmanager: [FLINK_DAEMONS.taskmanager],
  zookeeper: [{
    service: "zookeeper",
    mainClass: "org.apache.flink.runtime.zookeeper.FlinkZooKeeperQuorumPeer",
  }],
};

/** The JVMs of this host and configuration, including those that masterd has not started. */
export async function findJvms(
  kind: Kind,
  { confDir, homeDir }: DaemonSettings,
): Promise<ProcessDetails[]> {
  return (await findProcesses(PROGRAMS[kind].map(({ mainClass }) => mainClass))).filter(
    ({ argv }) => {
      const valueOf = (option: string) => argv[argv.indexOf(option) + 1] ?? "";
      const directory = kind === "zookeeper"
        ? dirname(valueOf("--zkConfigFile"))
        : valueOf("--configDir");
      return canonicalConfDir(directory, homeDir) === confDir;
    },
  );
}

/** Stops the daemons that Flink's scripts have started in the background. */
export async function stopWithFlinkScript(kind: Kind, settings: DaemonSettings): Promise<void> {
  const { homeDir, confDir, timeouts } = settings;
  const jvms = await findJvms(kind, settings);
  for (const { service, mainClass } of PROGRAMS[kind]) {
    if (!jvms.some(({ argv }) => argv.includes(mainClass))) continue;
    await new Deno.Command("bash", {
      args: [join(homeDir, "bin/flink-daemon.sh"), "stop-all", service],
      env: { FLINK_CONF_DIR: confDir },
      stdin: "null",
      signal: AbortSignal.timeout(timeouts.lockMs),
    }).spawn().status;
  }
}
