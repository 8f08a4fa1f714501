import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { EXIT_CONFIGURATION } from "../../base/exit_codes.ts";
import { abandonAfter } from "../../base/async/abortable.ts";
import { askServer } from "../../diagnosis/ensemble/server_state.ts";
import type { Environment } from "../../config/environment.ts";
import { formatHostPort, type HostPort } from "../../config/values/host_port.ts";
import { DEBIAN_ZOOKEEPER } from "../../zookeeper_daemon/server_choice.ts";
import { connect } from "../../net/connect.ts";
import { higherPriority } from "../../os/priority.ts";
import { findProgramProblem } from "../../supervisor/launch/program_check.ts";
import { OperationError } from "../errors.ts";
import { APACHE_CONF_OPTION, APACHE_MAIN_CLASS, SHADED_MAIN_CLASS } from "./discovery.ts";
import type { StartRequest } from "./start.ts";

/** A server of Apache ZooKeeper whose data directory and configuration file are prepared. */
export interface ApacheServer {
  readonly configFile: string;
  readonly javaOptions: readonly string[];
  readonly readiness: Readiness;
}

/** A server is ready if its reply to `question` begins with `answer` or, without a question, if it accepts connections. */
export interface Readiness extends HostPort {
  readonly question?: string;
  readonly answer?: string;
}

export const DEBIAN_HOME = "/usr/share/zookeeper";
/** What Debian's jar does not refer to: a logging backend, and the classes for TLS. */
const DEBIAN_JARS = ["/usr/share/java/slf4j-simple.jar", "/usr/share/java/netty-codec.jar"];
const PROBE_TIMEOUT_MS = 2000;

/** Without these, glibc keeps the memory that Java needed only for its start and for compiling. */
const MALLOC_DEFAULTS = { MALLOC_ARENA_MAX: 1, MALLOC_MMAP_THRESHOLD_: 16384 };

/** Debian's package logs with slf4j-simple; an Apache release ignores these options. */
const LOG_OPTIONS = [
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
  "-Dorg.slf4j.simpleLogger.showDateTime=true",
  "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
];

/** Flink logs with Log4j 2, which lacks the management beans that ZooKeeper looks for. */
const SHADED_OPTIONS = [
  "-Dorg.apache.logging.log4j.level=WARN",
  "-Dzookeeper.jmx.log4j.disable=true",
];

/**
 * How to start a server, with ZOOKEEPER_HOME, JAVA_HOME, ZK_HEAP and JVMFLAGS. If ZooKeeper is not installed, the copy in
 * `flinkDir` is used.
 */
export async function apacheStart(
  { configFile, javaOptions, readiness }: ApacheServer,
  { environment, confDir, flinkDir }: {
    environment: Environment;
    confDir: string;
    flinkDir?: string;
  },
): Promise<StartRequest> {
  const heap = environment.ZK_HEAP;
  if (heap && !/^[1-9]\d*$/.test(heap)) {
    throw new OperationError(`ZK_HEAP=${heap} is not a number of megabytes.`, {
      exitCode: EXIT_CONFIGURATION,
    });
  }
  const program = flinkDir && !environment.ZOOKEEPER_HOME && !existsSync(DEBIAN_ZOOKEEPER)
    ? [...SHADED_OPTIONS, "-cp", `${flinkDir}/lib/*`, SHADED_MAIN_CLASS]
    : undefined;
  const command = [
    ...higherPriority(),
    // Java decodes paths with the encoding of the locale, which may be unset in a call over SSH.
    ...["env", "LC_ALL=C.UTF-8"],
    ...Object.entries(MALLOC_DEFAULTS).map(([name, own]) => `${name}=${environment[name] || own}`),
    await findJava(environment),
    ...memoryOptions(environment),
    APACHE_CONF_OPTION + confDir,
    ...LOG_OPTIONS,
    ...javaOptions,
    ...environment.JVMFLAGS?.match(/\S+/g) ?? [],
    ...program ?? ["-cp", classPath(environment), APACHE_MAIN_CLASS],
    configFile,
  ];
  return {
    command,
    probe: { address: formatHostPort(readiness), responds: () => responds(readiness) },
  };
}

/**
 * An election needs 5 MB of heap and no optimizing compiler. An option is omitted if the operator has one of its kind:
 * Java refuses two collectors, and prefers the command line to its own variables.
 */
export function memoryOptions(environment: Environment): string[] {
  const { ZK_HEAP, JVMFLAGS, JDK_JAVA_OPTIONS, JAVA_TOOL_OPTIONS, _JAVA_OPTIONS } = environment;
  const heap = ZK_HEAP ? [`-Xmx${ZK_HEAP}m`] : [];
  const own = [...heap, JVMFLAGS, JDK_JAVA_OPTIONS, JAVA_TOOL_OPTIONS, _JAVA_OPTIONS].join(" ");
  const defaults: [option: string, kind: RegExp][] = [
    // Java refuses to start with a maximum below the initial size.
    [`-Xmx${Math.max(256, ...initialHeapsMb(own))}m`, /-Xmx|MaxHeapSize|MaxRAM/],
    ["-Xms8m", /-Xm[sn]|Initial(HeapSize|RAM)|MinHeapSize/],
    ["-XX:MinHeapFreeRatio=20", /HeapFreeRatio|-Xm(in|ax)f/],
    ["-XX:MaxHeapFreeRatio=40", /HeapFreeRatio|-Xm(in|ax)f/],
    ["-XX:+UseSerialGC", /\+Use(G1|Parallel|ConcMarkSweep|Shenandoah|Z)GC/],
    ["-XX:TieredStopAtLevel=1", /Tiered/],
    ["-XX:CICompilerCount=1", /Tiered|CICompilerCount/],
  ];
  return [...heap, ...defaults.filter(([, kind]) => !kind.test(own)).map(([option]) => option)];
}

function initialHeapsMb(options: string): number[] {
  return [...options.matchAll(/(?:-Xms|InitialHeapSize=)(\d+)([kmg]?)/gi)].map(([, size, unit]) =>
    Math.ceil(Number(size) * 1024 ** ["", "k", "m", "g"].indexOf(unit!.toLowerCase()) / 1024 ** 2)
  );
}

async function findJava({ JAVA_HOME }: Environment): Promise<string> {
  const java = JAVA_HOME ? resolve(JAVA_HOME, "bin", "java") : "java";
  if (await findProgramProblem(java, { cwd: "/" }) === undefined) return java;
  throw new OperationError(
    `Cannot run ${java}: set JAVA_HOME, or install a runtime (apt-get install default-jre-headless).`,
  );
}

function classPath({ ZOOKEEPER_HOME }: Environment): string {
  const home = resolve(ZOOKEEPER_HOME || DEBIAN_HOME);
  if (home === DEBIAN_HOME) {
    if (existsSync(DEBIAN_ZOOKEEPER)) return [DEBIAN_ZOOKEEPER, ...DEBIAN_JARS].join(":");
    throw new OperationError(
      "ZooKeeper not found: set ZOOKEEPER_HOME, or install Debian's package (apt-get install zookeeper).",
    );
  }
  // conf configures logging. In releases up to 3.4 the server's own jar is next to lib.
  if (existsSync(`${home}/lib`)) return `${home}/conf:${home}/lib/*:${home}/*`;
  throw new OperationError(
    `ZOOKEEPER_HOME=${ZOOKEEPER_HOME} is not a ZooKeeper release: it has no directory lib.`,
  );
}

export function responds(
  { host: hostname, port, question, answer = "" }: Readiness,
): Promise<boolean> {
  const probe = async (signal: AbortSignal) => {
    if (question === undefined) {
      (await connect({ hostname, port }, { signal })).close();
      return true;
    }
    const reply = await askServer({ hostname, port }, question, { signal });
    return reply !== "" && reply.startsWith(answer);
  };
  return abandonAfter(probe, { act: "Asking", timeoutMs: PROBE_TIMEOUT_MS }).catch(() => false);
}
