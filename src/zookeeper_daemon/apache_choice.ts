/**
 * Chooses the copy of Apache ZooKeeper that a server runs, and its Java.
 * @module
 */
import { access, constants } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { StartError } from "../base/start_error.ts";
import type { Environment } from "../config/environment.ts";
import { listDirectory } from "../os/files.ts";
import { currentUser } from "../os/user_name.ts";
import { readLastStart } from "./last_start.ts";
import { DEBIAN_ZOOKEEPER } from "./server_choice.ts";
import { findShippedJars, type ShippedJars, versionIn } from "./shipped_jars.ts";
import { hasApacheData } from "./embedded_directory.ts";

export const DEBIAN_HOME = "/usr/share/zookeeper";
/** What Debian's jar does not refer to: a logging backend, and the classes for TLS. */
const DEBIAN_JARS = ["/usr/share/java/slf4j-simple.jar", "/usr/share/java/netty-codec.jar"];

/** Java 21 is the only version that RHEL 8, 9 and 10 all have. */
export const INSTALL_JAVA =
  "apt-get install default-jre-headless, or dnf install java-21-openjdk-headless";

/** `host`: Debian's package, or else Flink's copy. */
export type Origin = "shipped" | "host";

export interface ApacheCopy {
  /** `home`: ZOOKEEPER_HOME selects it. */
  readonly origin: Origin | "home";
  readonly description: string;
  /** Only of Debian's package. */
  readonly version?: string;
  /** Empty if the jars must first be unpacked from the binary. */
  readonly classPath: readonly string[];
  /** The files that the server must be able to read. */
  readonly jars: readonly string[];
  readonly shipped?: ShippedJars;
  /** Flink has moved the classes into a package of its own. */
  readonly isShaded?: boolean;
}

export interface ApacheSearch {
  readonly homeDir: string;
  readonly dataDir: string;
  readonly environment: Environment;
  readonly flinkDir?: string;
  /** Accepts no other origin, except ZOOKEEPER_HOME. */
  readonly only?: Origin;
  readonly debianJar?: string;
}

/**
 * A server with data keeps the host's copy until an operator switches it, because otherwise a reboot would mix versions
 * in its ensemble unattended.
 * @throws {StartError} if there is none.
 */
export async function chooseApache(search: ApacheSearch): Promise<ApacheCopy> {
  const { dataDir, environment: { ZOOKEEPER_HOME }, only } = search;
  if (ZOOKEEPER_HOME) return await homeCopy(ZOOKEEPER_HOME, search);
  const keepsHost = await hasApacheData(dataDir) && !(await readLastStart(dataDir))?.isShipped;
  for (const origin of only ? [only] : keepsHost ? ["host", "shipped"] : ["shipped", "host"]) {
    const copy = origin === "shipped"
      ? await shippedCopy(search)
      : await debianCopy(search) ?? flinkCopy(search);
    if (copy) return copy;
  }
  throw new StartError(
    only === "shipped"
      ? "This masterd contains no Apache ZooKeeper, because it was built without Maven"
      : "ZooKeeper not found: set ZOOKEEPER_HOME, or install Debian's package (apt-get install zookeeper)",
  );
}

/**
 * Units store JAVA_HOME, whose directory an update of Java may rename, so the PATH is searched, too.
 * @throws {StartError}
 */
export async function findJava(
  { JAVA_HOME, PATH = Deno.env.get("PATH") }: Environment,
): Promise<string> {
  const ofHome = JAVA_HOME ? [resolve(JAVA_HOME, "bin/java")] : [];
  const onPath = (PATH?.match(/[^:]+/g) ?? []).map((directory) => resolve(directory, "java"));
  let denied: string | undefined;
  for (const path of [...ofHome, ...onPath]) {
    const info = await Deno.stat(path).catch((error) => {
      // PATH often has directories of another user, which say nothing about Java.
      if (error instanceof Deno.errors.PermissionDenied && ofHome.includes(path)) denied = path;
    });
    if (!info?.isFile) continue;
    if (await access(path, constants.X_OK).then(() => true, () => false)) return path;
    denied ??= path;
  }
  if (denied !== undefined) {
    throw new StartError(
      `Cannot run ${denied}: the user ${await currentUser() ?? Deno.uid()} lacks the permission. ` +
        "Let all users read that Java and enter its parents (chmod -R a+rX)",
    );
  }
  throw new StartError(
    `Cannot run ${
      [...ofHome, "java"].join(" or ")
    }: set JAVA_HOME, or install Java (${INSTALL_JAVA})`,
  );
}

async function shippedCopy({ homeDir }: ApacheSearch): Promise<ApacheCopy | undefined> {
  const shipped = await findShippedJars(homeDir);
  if (shipped === undefined) return undefined;
  const jars = [...shipped.sums.keys()].map((name) => join(shipped.directory!, name));
  const description = `Apache ZooKeeper ${shipped.version}, shipped with masterd`;
  return { origin: "shipped", description, classPath: jars, jars, shipped };
}

async function debianCopy(
  { debianJar = DEBIAN_ZOOKEEPER }: ApacheSearch,
): Promise<ApacheCopy | undefined> {
  if (!await Deno.stat(debianJar).catch(() => undefined)) return undefined;
  const version = versionIn(await listDirectory(join(debianJar, "..")));
  return {
    origin: "host",
    description: `Apache ZooKeeper ${version}, from the host's package`,
    version,
    classPath: [debianJar, ...DEBIAN_JARS],
    jars: [debianJar],
  };
}

function flinkCopy({ flinkDir }: ApacheSearch): ApacheCopy | undefined {
  if (flinkDir === undefined) return undefined;
  const description = "Flink's copy of Apache ZooKeeper";
  return {
    origin: "host",
    description,
    classPath: [`${flinkDir}/lib/*`],
    jars: [],
    isShaded: true,
  };
}

async function homeCopy(given: string, search: ApacheSearch): Promise<ApacheCopy> {
  const home = resolve(given);
  const variable = `ZOOKEEPER_HOME=${given}`;
  if (home === DEBIAN_HOME) {
    const copy = await debianCopy(search);
    if (copy) return { ...copy, origin: "home", description: `${copy.description} (${variable})` };
    throw new StartError(`${variable} needs Debian's package (apt-get install zookeeper)`);
  }
  const lib = join(home, "lib");
  const jars = await Array.fromAsync(Deno.readDir(lib), ({ name }) => join(lib, name)).catch(
    (cause) => {
      throw new StartError(
        `${variable} is not a ZooKeeper release: it has no readable directory lib`,
        { cause },
      );
    },
  );
  return {
    origin: "home",
    description: `Apache ZooKeeper ${versionIn(jars.map((path) => basename(path)))} (${variable})`,
    // conf configures logging. In releases up to 3.4 the server's own jar is next to lib.
    classPath: [`${home}/conf`, `${lib}/*`, `${home}/*`],
    jars: jars.filter((path) => path.endsWith(".jar")),
  };
}
