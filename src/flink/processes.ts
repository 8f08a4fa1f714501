import { dirname, join } from "node:path";
import { runTool } from "../os/run_tool.ts";
import { findProcesses, type ProcessDetails } from "../hosts/daemons/process_table.ts";
import { canonicalConfDir, type DaemonSettings } from "../hosts/daemons/settings.ts";
import {
  APPLICATION_DAEMON,
  FLINK_DAEMONS,
  type FlinkKind,
  SUPERVISED_IDENT,
} from "./distribution.ts";

export type Kind = FlinkKind | "zookeeper";

/** What Flink's scripts start for each kind of daemon. */
const PROGRAMS: Readonly<Record<Kind, readonly { service: string; mainClass: string }[]>> = {
  jobmanager: [FLINK_DAEMONS.jobmanager, APPLICATION_DAEMON],
  taskmanager: [FLINK_DAEMONS.taskmanager],
  zookeeper: [{
    service: "zookeeper",
    mainClass: "org.apache.flink.runtime.zookeeper.FlinkZooKeeperQuorumPeer",
  }],
};

export function mainClassesOf(kind: Kind): string[] {
  return PROGRAMS[kind].map(({ mainClass }) => mainClass);
}

/** Whether a supervisor has started this process. */
export function isSupervised({ environment }: ProcessDetails): boolean {
  return environment?.FLINK_IDENT_STRING?.startsWith(`${SUPERVISED_IDENT}-`) ?? false;
}

/** The JVMs of this host and configuration, including those that masterd has not started. */
export async function findJvms(
  kind: Kind,
  { confDir, homeDir }: DaemonSettings,
): Promise<ProcessDetails[]> {
  return (await findProcesses(mainClassesOf(kind))).filter(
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
  const { homeDir, confDir, timeouts, output } = settings;
  const jvms = await findJvms(kind, settings);
  for (const { service, mainClass } of PROGRAMS[kind]) {
    if (!jvms.some(({ argv }) => argv.includes(mainClass))) continue;
    // The script stops all that its PID file lists, which all installations of a user share by default.
    const isOther = (other: ProcessDetails): boolean =>
      other.uid === Deno.uid() && !isSupervised(other) &&
      !jvms.some(({ pid }) => pid === other.pid);
    if ((await findProcesses([mainClass])).some(isOther)) continue;
    const { stdout, stderr } = await runTool(
      ["bash", join(homeDir, "bin/flink-daemon.sh"), "stop-all", service],
      {
        act: "flink-daemon.sh",
        cwd: ".",
        env: { FLINK_CONF_DIR: confDir },
        timeoutMs: timeouts.lockMs,
      },
    ).catch((error: Error) => ({ stdout: "", stderr: `[WARN] ${error.message}.` }));
    if (stdout) output.print(stdout.trimEnd());
    if (stderr) output.printError(stderr.trimEnd());
  }
}
