import { delay } from "../../../base/async/delay.ts";
import { runTogether } from "../../../base/async/run_together.ts";
import { loadSshHosts, type SshHost } from "../../../config/logins.ts";
import { parseHost } from "../../../config/values/host_port.ts";
import { normalHost } from "../../../net/locality.ts";
import { distinctHosts, type Host, locateHosts } from "../../../hosts/host.ts";
import { sshSettings } from "../../../hosts/ssh.ts";
import { describeError } from "../../../base/log/logger.ts";
import { writeLine } from "../../byte_streams.ts";
import type { CommandContext } from "../../command_context.ts";
import { findDirectories, loadFor } from "../../configuration_files.ts";
import { EXIT_FAILED, EXIT_OK } from "../../../base/exit_codes.ts";
import { interruptible } from "../../interruption.ts";
import { fileTag } from "../../../flink/origin.ts";
import { readLocalLogs, type Selection } from "./local_logs.ts";
import { formatLogLine, inOrder, type LogLine, logLineJson } from "./log_line.ts";
import { readRemoteLogs } from "./remote_logs.ts";
import type { Options } from "../../options.ts";
import { localCounterpart } from "../../without_ssh.ts";
import { loadZooCfg } from "../../../config/syntax/conf_file.ts";
import { findUnits, type Unit } from "../../../hosts/units/unit.ts";
import { kindOfData } from "../../../zookeeper_daemon/server_choice.ts";

const DEFAULT_LINES = 100;
/** With `--follow`, lines that arrive within this time are sorted. */
const SORTED_MS = 1000;

/** Prints the logs of all hosts in one stream. */
export async function logs(context: CommandContext): Promise<number> {
  const { options } = context;
  const directories = findDirectories(context);
  const { env: { logDir, sshOptions } } = (await loadFor(context)).configuration;
  const selection: Selection = {
    lines: options.integer("lines", 1_000_000) ?? DEFAULT_LINES,
    isFollowing: options.flag("follow"),
    isFlink: context.flink !== undefined,
  };
  const tag = context.flink && fileTag(context.flink);
  using counterpart = localCounterpart(context);
  const ssh = {
    ...sshSettings(sshOptions, context.environment),
    onFailure: counterpart.onFailure,
    shared: context.connections,
  };
  // The local host is read once, whatever its names.
  const hosts = distinctHosts(await locateHosts(await hostsFor(options, directories.confDir)));
  // Scripts rely on the exit code, which has never depended on a witness that they do not name.
  const needed = await loadSshHosts(directories.confDir, ["masters", "workers"]);
  const isNeeded = ({ name }: Host): boolean =>
    options.operands.length > 0 || needed.has(normalHost(name));
  const format = options.flag("json") ? logLineJson : formatLogLine;
  let exitCode = EXIT_OK;
  let waiting: LogLine[] = [];
  const readAll = async (signal: AbortSignal) => {
    const reading = { show: (line: LogLine) => void waiting.push(line), signal };
    const read = async (host: Host) =>
      host.isLocal
        ? readLocalLogs(
          { host: host.name, logDir, tag, units: await journalUnits(context), selection },
          reading,
        )
        : readRemoteLogs({ host, ssh, directories }, selection, reading);
    await Promise.all(hosts.map(async (host) => {
      await read(host).catch((error) => {
        signal.throwIfAborted();
        context.printError(
          `masterd: Cannot read the logs of ${host.name}: ${describeError(error)}`,
        );
        if (isNeeded(host)) exitCode = EXIT_FAILED;
      });
    }));
  };
  const flush = async () => {
    const lines = inOrder(waiting);
    waiting = [];
    for (const line of lines) if (!await writeLine(context.output, format(line))) return false;
    return true;
  };
  const flushRegularly = async (signal: AbortSignal) => {
    do await delay(SORTED_MS, { signal }); while (await flush());
  };
  return await interruptible(context, async (signal, interruption) => {
    const services = selection.isFollowing ? [readAll, flushRegularly] : [readAll];
    await runTogether(services, signal);
    await flush();
    return interruption.exitCode ?? exitCode;
  });
}

/** The daemon units of this host that write no log file: those of conf/systemd, and those of Apache ZooKeeper. */
async function journalUnits(context: CommandContext): Promise<Unit[]> {
  if (context.flink) return [];
  const place = { ...findDirectories(context), environment: context.environment };
  const server = await loadZooCfg(place.confDir, place).then(
    (zooCfg) => kindOfData(zooCfg, place),
    () => undefined,
  );
  return (await findUnits(place)).filter(({ kind, text }) =>
    text === undefined || kind === "zookeeper" && server !== "embedded"
  );
}

/** The named hosts, or all masters, workers and witnesses. */
async function hostsFor(options: Options, confDir: string): Promise<SshHost[]> {
  const listed = await loadSshHosts(confDir);
  if (options.operands.length === 0) return [...listed.values()];
  return options.operands.map((name) => {
    const host = parseHost(name);
    return listed.get(normalHost(host)) ?? { host };
  });
}
