import { resolve } from "node:path";

/** The programs and files that Apache ZooKeeper needs to start. */
export interface ZooKeeperInstallation {
  java: string;
  classPath: readonly string[];
}

export const DEBIAN_HOME = "/usr/share/zookeeper";
const DEBIAN_JARS = "/usr/share/java";

/**
 * The release under `ZOOKEEPER_HOME`, which may be Debian's, or else the shipped one.
 * @throws {Error} naming the package or variable that is missing.
 */
export function findZooKeeper(home = Deno.env.get("ZOOKEEPER_HOME")): ZooKeeperInstallation {
  return { java: findJava(), classPath: findClassPath(home) };
}

/**
 * The Java runtime of `JAVA_HOME` or of `PATH`.
 * @throws {Error} naming the package that is missing.
 */
export function findJava(): string {
  const home = Deno.env.get("JAVA_HOME");
  const directories = home ? [`${home}/bin`] : (Deno.env.get("PATH") ?? "").split(":");
  const java = directories.map((directory) => `${directory}/java`).find(exists);
  if (java) return java;
  throw new Error(
    `Cannot find java in ${home ? `JAVA_HOME (${home})` : "PATH"}: ` +
      "install the Debian package default-jre-headless",
  );
}

/**
 * A jar of one of Debian's Java packages.
 * @throws {Error} naming the package that is missing.
 */
export function debianJar(name: string, debianPackage: string): string {
  const path = `${DEBIAN_JARS}/${name}.jar`;
  if (exists(path)) return path;
  throw new Error(`Cannot find ${path}: install the Debian package ${debianPackage}`);
}

function findClassPath(home: string | undefined): string[] {
  if (!home) return shippedJars();
  if (hasReleaseLayout(home)) return [`${home}/*`, `${home}/lib/*`];
  if (home !== DEBIAN_HOME) {
    throw new Error(`Cannot use ZOOKEEPER_HOME ${home}: no lib/zookeeper-*.jar in it`);
  }
  const jar = `${DEBIAN_JARS}/zookeeper.jar`;
  if (!exists(jar)) {
    throw new Error(
      `Cannot find Apache ZooKeeper: install the Debian package zookeeper (${jar}), ` +
        "or set ZOOKEEPER_HOME to an unpacked release",
    );
  }
  // Debian's jar references all its dependencies except a logging backend and those for TLS.
  const tls = ["netty-codec", "netty-resolver"].map((name) => debianJar(name, "libnetty-java"));
  return [jar, debianJar("slf4j-simple", "libslf4j-java"), ...tls];
}

function shippedJars(): string[] {
  const directory = resolve(import.meta.dirname!, "../../.tools/zookeeper");
  if (!exists(directory)) {
    throw new Error("Cannot find Apache ZooKeeper: run tools/zookeeper.sh ensure");
  }
  return Deno.readTextFileSync(`${directory}/SHA256SUMS`).match(/\S+\.jar/g)!.map((name) =>
    `${directory}/${name}`
  );
}

function hasReleaseLayout(home: string): boolean {
  if (!exists(`${home}/lib`)) return false;
  return [...Deno.readDirSync(`${home}/lib`)].some((entry) =>
    /^zookeeper-\d.*\.jar$/.test(entry.name)
  );
}

function exists(path: string): boolean {
  try {
    Deno.statSync(path);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory) {
      return false;
    }
    throw error;
  }
}
