/** The command line of the Java that runs Apache ZooKeeper. */
import { join } from "node:path";
import { EXIT_CONFIGURATION } from "../../base/exit_codes.ts";
import type { Environment } from "../../config/environment.ts";
import { type ApacheCopy, findJava } from "../../zookeeper_daemon/apache_choice.ts";
import { OperationError } from "../errors.ts";

/** Without these, glibc keeps the memory that Java needed only for its start and for compiling. */
const MALLOC_DEFAULTS = { MALLOC_ARENA_MAX: 1, MALLOC_MMAP_THRESHOLD_: 16384 };
/** Any option but a property or a heap size. Java must still refuse it if the operator has misspelled it. */
const CHECKED_OPTION = /(?<!\S)(?!-D|-Xm[sx])\S/;

/** The shipped server and Debian's log with slf4j-simple; an Apache release ignores these options. */
const LOG_OPTIONS = [
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
  "-Dorg.slf4j.simpleLogger.showDateTime=true",
  "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
];

/** With its default, ZooKeeper 3.9 refuses logins with a password, and servers do not verify each other's names. */
const FIPS_OPTION = "-Dzookeeper.fips-mode=";

/** From this version on, Java warns when Netty loads a native library or uses sun.misc.Unsafe. */
const FIRST_WARNING_JAVA = 24;

/** Java with all options of a server. */
export async function javaCommand(
  copy: ApacheCopy,
  { environment, options }: { environment: Environment; options: readonly string[] },
): Promise<string[]> {
  const { ZK_HEAP: heap, JVMFLAGS, JDK_JAVA_OPTIONS, JAVA_TOOL_OPTIONS } = environment;
  if (heap && !/^[1-9]\d*$/.test(heap)) {
    throw new OperationError(`ZK_HEAP=${heap} is not a number of megabytes.`, {
      exitCode: EXIT_CONFIGURATION,
    });
  }
  const setsFips = [JVMFLAGS, JDK_JAVA_OPTIONS, JAVA_TOOL_OPTIONS].join().includes(FIPS_OPTION);
  const java = await findJava(environment);
  return [
    // Java decodes paths with the encoding of the locale, which may be unset in a call over SSH.
    ...["env", "LC_ALL=C.UTF-8"],
    ...Object.entries(MALLOC_DEFAULTS).map(([name, own]) => `${name}=${environment[name] || own}`),
    java,
    ...memoryOptions(environment),
    ...await accessOptions(java, environment),
    ...LOG_OPTIONS,
    ...copy.shipped && !setsFips ? [`${FIPS_OPTION}false`] : [],
    ...options,
    ...JVMFLAGS?.match(/\S+/g) ?? [],
  ];
}

/** Allows what older versions of Java allow without a warning. Java 8 and 11 would refuse the first option. */
export async function accessOptions(java: string, environment: Environment): Promise<string[]> {
  if ((await versionOf(java) ?? 0) < FIRST_WARNING_JAVA) return [];
  const { JVMFLAGS, JDK_JAVA_OPTIONS, JAVA_TOOL_OPTIONS } = environment;
  const own = [JVMFLAGS, JDK_JAVA_OPTIONS, JAVA_TOOL_OPTIONS].join(" ");
  return [
    "--enable-native-access=ALL-UNNAMED",
    // The property behind --sun-misc-unsafe-memory-access. A Java that drops this option or value would refuse it.
    ...own.includes("-unsafe-memory-access") ? [] : ["-Dsun.misc.unsafe.memory.access=allow"],
  ];
}

/** The first number of the version in the file `release` of Java's home, which saves a start of Java. */
async function versionOf(java: string): Promise<number | undefined> {
  const release = await Deno.realPath(java)
    .then((path) => Deno.readTextFile(join(path, "../../release")))
    .catch(() => "");
  const version = /^JAVA_VERSION="(\d+)/m.exec(release)?.[1];
  return version === undefined ? undefined : Number(version);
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
    // Garbage fills the whole young generation, which by default is a third of the heap.
    ["-XX:NewRatio=5", /NewRatio|NewSize|-Xmn|\+Use\w+GC/],
    ["-XX:TieredStopAtLevel=1", /Tiered/],
    ["-XX:CICompilerCount=1", /Tiered|CICompilerCount/],
    // Older versions of Java lack the last option, or call it experimental.
    ["-XX:+IgnoreUnrecognizedVMOptions", CHECKED_OPTION],
    ["-XX:+UnlockExperimentalVMOptions", CHECKED_OPTION],
    ["-XX:TrimNativeHeapInterval=30000", CHECKED_OPTION],
  ];
  return [...heap, ...defaults.filter(([, kind]) => !kind.test(own)).map(([option]) => option)];
}

function initialHeapsMb(options: string): number[] {
  return [...options.matchAll(/(?:-Xms|InitialHeapSize=)(\d+)([kmg]?)/gi)].map(([, size, unit]) =>
    Math.ceil(Number(size) * 1024 ** ["", "k", "m", "g"].indexOf(unit!.toLowerCase()) / 1024 ** 2)
  );
}
