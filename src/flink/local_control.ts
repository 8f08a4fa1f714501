import { join } from "node:path";
import { currentUser } from "../config/local_host.ts";
import { findProcesses, type ProcessDetails, sendSignal } from "../hosts/daemons/process_table.ts";
import { canonicalConfDir, type DaemonSettings, readTimeouts } from "../hosts/daemons/settings.ts";
import { startInBackground } from "../hosts/daemons/start.ts";
import { stopInstances } from "../hosts/daemons/stop.ts";
import { OperationError } from "../hosts/errors.ts";
import { ownProgram } from "../os/own_program.ts";
import type { FlinkDaemon } from "./daemon.ts";
import { FLINK_DAEMONS, SUPERVISED_IDENT } from "./distribution.ts";
import { type FlinkInstallation, requireJava } from "./installation.ts";

/** `terminate` and `kill` signal the JVM of a JobManager, which its supervisor then restarts. */
export const FLINK_VERBS = ["check", "start", "restart", "stop-all", "terminate", "kill"] as const;

export type FlinkVerb = typeof FLINK_VERBS[number];

type LocalOptions = Pick<DaemonSettings, "environment" | "output"> & { flink: FlinkInstallation };

/** Acts on a daemon of this host, and returns the exit code. */
export async function controlLocally(
  verb: FlinkVerb,
  daemon: FlinkDaemon,
  options: LocalOptions,
): Promise<number> {
  const { flink, environment } = options;
  const settings = await settingsFor(daemon, options);
  const name = `${daemon.instance}`;
  const { supervised = [], others = [] } = Object.groupBy(
    await findJvms(daemon, settings),
    ({ environment }) =>
      environment?.FLINK_IDENT_STRING?.startsWith(`${SUPERVISED_IDENT}-`) ? "supervised" : "others",
  );
  if (verb === "kill" || verb === "terminate") {
    const jvm = supervised.find(({ argv }) => argv.includes(`rest.bind-port=${name}`));
    if (jvm && await sendSignal(jvm, verb === "kill" ? "SIGKILL" : "SIGTERM")) return 0;
    throw new OperationError(
      `This user runs no JobManager with port ${name} under masterd on host ${settings.host}.`,
    );
  }
  if (verb === "stop-all") {
    if (others.length > 0) await stopWithFlinkScript(daemon, settings);
    await stopInstances({ isAll: true }, settings);
    requireNone(await findJvms(daemon, settings), {
      daemon,
      advice: "Stop it in the way it was started.",
    });
    return 0;
  }
  await requireJava(flink, environment);
  requireNone(others, {
    daemon,
    advice: "Run masterd stop-cluster first; jobs resume from their checkpoints.",
  });
  if (verb === "check") return 0;
  if (verb === "restart") await stopInstances({ isAll: false, name }, settings);
  const command = [
    ...[settings.program, daemon.kind, "--configDir", flink.confDir, "--flink", flink.homeDir],
    ...[
      "--host",
      daemon.host.name,
      daemon.kind === "jobmanager" ? "--webui-port" : "--instance",
      name,
    ],
    ...flink.properties.flatMap((text) => ["-D", text]),
  ];
  return await startInBackground({ name, command }, settings);
}

async function settingsFor(
  { kind, host }: FlinkDaemon,
  { flink, environment, output }: LocalOptions,
): Promise<DaemonSettings> {
  const homeDir = await Deno.realPath(flink.homeDir);
  return {
    ...flink.configuration.env,
    kind: FLINK_DAEMONS[kind].service,
    homeDir,
    confDir: canonicalConfDir(flink.confDir, homeDir),
    program: ownProgram()[0]!,
    isUnwatched: true,
    ident: environment.FLINK_IDENT_STRING || await currentUser() || `${Deno.uid()}`,
    hostname: Deno.hostname(),
    host: host.name,
    environment: { ...environment, MASTERD_DAEMON_OF_CLUSTER: "yes" },
    timeouts: readTimeouts(environment),
    output,
  };
}

async function findJvms(
  { kind }: FlinkDaemon,
  { confDir, homeDir }: DaemonSettings,
): Promise<ProcessDetails[]> {
  return (await findProcesses([FLINK_DAEMONS[kind].mainClass])).filter(({ argv }) =>
    canonicalConfDir(argv[argv.indexOf("--configDir") + 1] ?? "", homeDir) === confDir
  );
}

function requireNone(
  [jvm]: readonly ProcessDetails[],
  { daemon: { kind, host }, advice }: { daemon: FlinkDaemon; advice: string },
): void {
  if (jvm === undefined) return;
  throw new OperationError(
    `A ${
      FLINK_DAEMONS[kind].title
    } (pid: ${jvm.pid}) that this user did not start with masterd start-cluster ` +
      `runs on host ${host.name}. ${advice}`,
  );
}

async function stopWithFlinkScript(
  { kind }: FlinkDaemon,
  { homeDir, confDir, timeouts }: DaemonSettings,
): Promise<void> {
  await new Deno.Command("bash", {
    args: [join(homeDir, `bin/${kind}.sh`), "stop-all"],
    env: { FLINK_CONF_DIR: confDir },
    stdin: "null",
    signal: AbortSignal.timeout(timeouts.lockMs),
  }).spawn().status;
}
