/**
 * Inspects or changes the next start of a ZooKeeper server on this host. server_user.ts runs these steps as its user.
 * doctor starts a process for that on each host, so the code that its check does not need is loaded on demand.
 * @module
 */
import { StartError } from "../../base/start_error.ts";
import { readLastStart, writeLastStart } from "../../zookeeper_daemon/last_start.ts";
import {
  checkNextStart,
  findServerData,
  type LocalServer,
  type NextStart,
  planNextStart,
} from "../../zookeeper_daemon/next_start.ts";
import { call } from "../units/systemd.ts";
import { tryJava } from "./java_trial.ts";
import type { StartReport } from "./start_report.ts";
import { loadZooCfg } from "../../config/syntax/conf_file.ts";
import { resolveEmbeddedZooCfg } from "../../config/zoo_cfg/embedded_server.ts";
import { refuseAbandonedData } from "../../zookeeper_daemon/stored_data.ts";
import { APACHE } from "../../zookeeper_daemon/embedded_directory.ts";

export interface StartStep extends LocalServer {
  /** `try` starts a trial server of the origin in `only`, and `select` makes that the origin of the next start. */
  readonly act: "describe" | "check" | "try" | "select";
  /** Set if `environment` may lack variables of the server. Those of its last start are used for them. */
  readonly isEnvironmentPartial?: boolean;
  /** The directories that the sandbox of its daemon unit hides. */
  readonly hidden?: readonly string[];
  /** The content of the configuration directory, for a server whose unit gives it copies. */
  readonly files?: Record<string, string>;
  /** With `files`: uses an empty data directory, because the unit has yet to give this user the real one. */
  readonly skipsData?: boolean;
}

export async function runStartStep(step: StartStep, signal: AbortSignal): Promise<StartReport> {
  if (step.files === undefined) return await runStep(step, signal);
  const parent = await Deno.makeTempDir({ prefix: "masterd-server-" });
  try {
    const confDir = `${parent}/conf`;
    await Deno.mkdir(confDir, { mode: 0o700 });
    for (const [name, text] of Object.entries(step.files)) {
      await Deno.writeTextFile(`${confDir}/${name}`, text);
    }
    if (step.skipsData) {
      const lines = `\n\ndataDir=${parent}/data\ndataLogDir=${parent}/data\n`;
      await Deno.writeTextFile(`${confDir}/zoo.cfg`, lines, { append: true });
    }
    return await runStep({ ...step, confDir }, signal);
  } finally {
    await Deno.remove(parent, { recursive: true });
  }
}

async function runStep(step: StartStep, signal: AbortSignal): Promise<StartReport> {
  const report: StartReport = {};
  try {
    const server = { ...step, environment: await environmentOf(step) };
    const start = await planNextStart(server);
    report.origin = (await planNextStart({ ...server, only: undefined })).apache?.origin ??
      "embedded";
    report.description = start.apache?.description ?? "the embedded server";
    if (start.apache?.origin === "host" && start.zooCfg.servers.length > 1) {
      report.hostVersion = start.apache.version;
    }
    if (step.act === "try" || step.act === "select") await requireSwitchable(start);
    if (step.act === "try" || step.act === "check") await check(start, step);
    if (step.act === "try") {
      const { tryServer } = await import("./trial.ts");
      report.version = await tryServer(start.apache!, start, signal);
    }
    if (step.act === "select") {
      await writeLastStart(start.dataDir, { ...server, isShipped: step.only === "shipped" });
    }
    return report;
  } catch (error) {
    signal.throwIfAborted();
    return { ...report, problem: (error as Error).message };
  }
}

async function environmentOf(step: StartStep): Promise<StartStep["environment"]> {
  const data = step.isEnvironmentPartial &&
    await findServerData(await loadZooCfg(step.confDir, step), step);
  const last = data ? await readLastStart(data.dataDir) : undefined;
  const all = { ...last?.environment, ...step.environment };
  const directories = [all.PATH, last?.environment.PATH].join(":").split(":");
  return {
    ...all,
    JAVA_HOME: all.JAVA_HOME && !isHidden(all.JAVA_HOME, step) ? all.JAVA_HOME : undefined,
    PATH: directories.filter((path) => path && !isHidden(path, step)).join(":"),
  };
}

async function check(start: NextStart, step: StartStep): Promise<void> {
  const paths = await checkNextStart(start);
  if (!step.skipsData) await refuseAbandonedData(start);
  for (const path of paths) {
    if (step.files && path.startsWith(step.confDir)) continue;
    if (isHidden(path, step) || isHidden(await Deno.realPath(path), step)) {
      throw new StartError(`The sandbox of its daemon unit hides ${path}`);
    }
  }
  if (start.apache === undefined) {
    const { checkSecurityFiles } = await import("../../zookeeper_daemon/security.ts");
    return checkSecurityFiles(resolveEmbeddedZooCfg(start.zooCfg, start.peerId), start.zooCfg.file);
  }
  // Unlike the mode, this considers groups and read-only file systems.
  const script =
    'for path; do [ ! -e "$path" ] || [ -w "$path" ] || { echo "Cannot write to $path" >&2; exit 1; }; done';
  const { dataDir, dataLogDir = dataDir } = start;
  await call(
    ["sh", "-c", script, "sh", dataDir, `${dataDir}/${APACHE}`, `${dataLogDir}/${APACHE}`],
  );
  await tryJava(start.apache, start);
}

async function requireSwitchable(start: NextStart): Promise<void> {
  if (start.apache === undefined) {
    throw new StartError("It is the embedded server, whose data Apache ZooKeeper cannot read");
  }
  if (start.apache.origin === "home") {
    throw new StartError(
      `ZOOKEEPER_HOME=${start.environment.ZOOKEEPER_HOME} selects its ZooKeeper: remove that variable from the ` +
        "login profile, and from the daemon unit or its .env file",
    );
  }
  if (await findServerData(start.zooCfg, start) === undefined) {
    throw new StartError(
      "This installation has not started it: run the command in the one that has",
    );
  }
}

function isHidden(path: string, { hidden = [] }: StartStep): boolean {
  return hidden.some((directory) => path.startsWith(`${directory}/`));
}
